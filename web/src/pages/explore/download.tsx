// The buttons that save the results as CSV. They ask again, because the page has only the largest series.
import { createSignal } from 'solid-js';
import { askAll } from '../../panels/ask.ts';
import type { PanelResults } from '../../panels/panel-data.ts';
import { asWritten } from '../../panels/panel-spec.ts';
import { duration } from '../../parts/format.ts';
import { csvOf, type Dialect, forSpreadsheets } from './csv.ts';

/** The browser needs the address of the file until it has begun to save it. */
const KEPT_MS = 60_000;
const GIVE_UP_MS = 120_000;

export function Download(props: {
  answer: PanelResults | undefined;
  /** Gets what the user must know about the file. */
  onNotes: (notes: readonly string[]) => void;
}) {
  const [isBusy, setBusy] = createSignal(false);
  const queries = () => props.answer?.results.filter(({ series }) => series.length > 0) ?? [];

  async function save({ grid: shown }: PanelResults, dialect?: Dialect): Promise<void> {
    setBusy(true);
    props.onNotes([]);
    const asked = queries();
    const { grid, results } = await askAll(asked, shown, { largest: 0, signal: AbortSignal.timeout(GIVE_UP_MS) });
    setBusy(false);
    const problems = results.flatMap(({ problem }) => (problem === '' ? [] : `No file was saved: ${problem}`));
    if (problems.length > 0) return props.onNotes(problems);
    const longer = `The file has a value every ${duration(grid.step * 1000)}, because an answer has at most a million.`;
    props.onNotes([
      ...(grid.step > shown.step ? [longer] : []),
      ...results.flatMap(({ warnings }) => warnings.map((text) => `About the file: ${text}`)),
    ]);
    const written = results.map((result, at) => ({ ...result, promql: asWritten(asked[at] ?? result) }));
    const href = URL.createObjectURL(new Blob(csvOf(written, dialect), { type: 'text/csv;charset=utf-8' }));
    const time = new Date(Math.floor(grid.end) * 1000).toISOString().replace(/[-:]|\.000/g, '');
    Object.assign(document.createElement('a'), { href, download: `vedette-${time}.csv` }).click();
    setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
  }

  const isOff = () => isBusy() || queries().length === 0;
  const ownDialect = () => forSpreadsheets(navigator.language, Intl.DateTimeFormat().resolvedOptions().timeZone);
  return (
    <>
      <button
        type="button"
        title="For programs: times in UTC"
        disabled={isOff()}
        onClick={() => props.answer && void save(props.answer)}
      >
        {isBusy() ? 'Loading all series …' : 'Download CSV'}
      </button>
      <button
        type="button"
        title="CSV with the numbers and the time zone of this browser"
        disabled={isOff()}
        onClick={() => props.answer && void save(props.answer, ownDialect())}
      >
        Download for a spreadsheet
      </button>
    </>
  );
}
