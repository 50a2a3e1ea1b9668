// The outages of an opened check, and the runs of a job.
import { createEffect, createMemo, createSignal, Index, type JSX, on, Show } from 'solid-js';
import { lengthText, outagesNote, runsNote } from '../../../../src/core/features/checks/history-words.ts';
import { lastValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { inLocalTime } from '../../answers/local-times.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { dayAndSecond, dayAndTime, longDuration } from '../../parts/format.ts';
import type { Check } from './checks-data.ts';

const EVERY_MS = 30_000;
const PATIENCE_MS = 15_000;
const FIRST_ROWS = 5;

function List<Row>(props: {
  title: string;
  heads: readonly string[];
  rows: readonly Row[];
  note: string;
  children: (row: () => Row) => JSX.Element;
}) {
  const [isWhole, setWhole] = createSignal(false);
  return (
    <div>
      <h2>{props.title}</h2>
      <Show when={props.rows.length > 0}>
        <table aria-label={props.title}>
          <thead>
            <tr>
              <Index each={props.heads}>{(head) => <th>{head()}</th>}</Index>
            </tr>
          </thead>
          <tbody>
            <Index each={isWhole() ? props.rows : props.rows.slice(0, FIRST_ROWS)}>{props.children}</Index>
          </tbody>
        </table>
      </Show>
      <Show when={props.rows.length > FIRST_ROWS}>
        <button type="button" aria-expanded={isWhole()} onClick={() => setWhole(!isWhole())}>
          {isWhole() ? 'Show fewer' : `Show ${props.rows.length - FIRST_ROWS} more`}
        </button>
      </Show>
      <p class="muted small">{props.note}</p>
    </div>
  );
}

export function CheckHistory(props: { check: Check }) {
  const answer = createRouteAnswer('GET /api/v1/checks/{name}/history', {
    call: () => ({ params: { name: props.check.name } }),
    everyMs: EVERY_MS,
    patienceMs: PATIENCE_MS,
  });
  const history = () => lastValue(answer());
  const isFresh = () => answer().state === 'fresh';
  const news = createMemo(() => `${props.check.state} ${props.check.lastPingMs}`);
  createEffect(on(news, () => void answer.refresh(), { defer: true }));
  return (
    <div class="check-history" data-answer={answer().state}>
      <AnswerNote answer={answer()} what="the history" />
      <Show when={props.check.url === '' && history()}>
        {(known) => (
          <List
            title="Runs"
            heads={['Ended', 'Duration', 'Result']}
            rows={known().runs}
            note={isFresh() ? runsNote(known()) : ''}
          >
            {(run) => (
              <tr>
                <td>{dayAndSecond(run().atMs)}</td>
                <td>{run().durationMs === undefined ? '–' : `about ${longDuration(run().durationMs ?? 0)}`}</td>
                <td>
                  <span data-tone={run().failure === undefined ? '' : 'bad'}>{run().failure ?? 'success'}</span>
                </td>
              </tr>
            )}
          </List>
        )}
      </Show>
      <Show when={history()}>
        {(known) => (
          <List
            title="Outages"
            heads={['Began', 'Down for', 'Reason']}
            rows={known().outages}
            note={isFresh() ? outagesNote(known()) : ''}
          >
            {(outage) => (
              <tr>
                <td>{dayAndTime(outage().startMs)}</td>
                <td>
                  {lengthText(outage().downMs)}
                  {outage().endMs === null && <span data-tone="bad">, so far</span>}
                </td>
                <td>{inLocalTime(outage().reason) || <span class="muted">not known</span>}</td>
              </tr>
            )}
          </List>
        )}
      </Show>
    </div>
  );
}
