// The button that saves the results as CSV. It asks again, because the page has only the largest series.
import { createSignal } from 'solid-js';
import { askAll } from '../../panels/ask.ts';
import type { PanelAnswer } from '../../panels/panel-data.ts';
import { asWritten } from '../../panels/panel-spec.ts';
import { duration } from '../../parts/format.ts';
import { csvOf } from './csv.ts';

/** The browser needs the address of the file until it has begun to save it. */
const KEPT_MS = 60_000;

export function Download(props: {
  answer: PanelAnswer | null;
  /** Gets what the user must know about the file. */
  onNotes: (notes: readonly string[]) => void;
}) {
  const [isBusy, setBusy] = createSignal(false);
  const queries = () => props.answer?.results.filter(({ series }) => series.length > 0) ?? [];

  async function save({ grid: shown }: PanelAnswer): Promise<void> {
    setBusy(true);
    props.onNotes([]);
    const asked = queries();
    const { grid, results } = await askAll(asked, shown, { largest: 0 });
    setBusy(false);
    const problems = results.flatMap(({ problem }) => (problem === '' ? [] : `No file was saved: ${problem}`));
    if (problems.length > 0) return props.onNotes(problems);
    const longer = `The file has a value every ${duration(grid.step * 1000)}, because an answer has at most a million.`;
    props.onNotes([
      ...(grid.step > shown.step ? [longer] : []),
      ...results.flatMap(({ warnings }) => warnings.map((text) => `About the file: ${text}`)),
    ]);
    const written = results.map((result, at) => ({ ...result, promql: asWritten(asked[at] ?? result) }));
    const href = URL.createObjectURL(new Blob(csvOf(written), { type: 'text/csv;charset=utf-8' }));
    const time = new Date(Math.floor(grid.end) * 1000).toISOString().replace(/[-:]|\.000/g, '');
    Object.assign(document.createElement('a'), { href, download: `vedette-${time}.csv` }).click();
    setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
  }

  return (
    <button
      type="button"
      disabled={isBusy() || queries().length === 0}
      onClick={() => props.answer && void save(props.answer)}
    >
      {isBusy() ? 'Loading all series …' : 'Download CSV'}
    </button>
  );
}
