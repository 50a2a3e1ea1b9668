// The audit log, with a search.
import { createSignal, For } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { createLongList } from '../alerts/long-list.tsx';

const POLL_MS = 15_000;
const SHOWN = 100;
const KINDS = [
  ['all', 'All'],
  ['changes', 'Changes'],
  ['logins', 'Logins'],
] as const;
const TIME = new Intl.DateTimeFormat('sv', { dateStyle: 'short', timeStyle: 'medium' });

export function Audit() {
  const log = createRouteAnswer('GET /api/v1/audit', { everyMs: POLL_MS, rowKey: 'index' });
  const entries = () => lastValue(log())?.changes ?? [];
  const [kind, setKind] = createSignal<(typeof KINDS)[number][0]>('all');
  const list = createLongList(
    () => entries().filter(({ isLogin }) => kind() !== (isLogin ? 'changes' : 'logins')),
    ({ atMs, who, what }) => `${TIME.format(atMs)} ${who} ${what}`,
    SHOWN,
  );
  return (
    <>
      <div class="head">
        <list.Search label="Search the audit log" />
        <Segmented label="Kind of entry" choices={KINDS} chosen={kind()} onChoose={setKind} />
      </div>
      <Answered
        answer={log()}
        what="the audit log"
        isNone={() => entries().length === 0}
        none={<p class="card empty muted">The log is empty.</p>}
      >
        {() => (
          <>
            <ul class="card settings-list audit-log">
              <For each={list.shown()} fallback={<li class="muted">Nothing matches.</li>}>
                {(entry) => (
                  <li>
                    <span class="muted">{TIME.format(entry.atMs)}</span>
                    <span>{entry.who}</span>
                    <span class="wide">{entry.what}</span>
                  </li>
                )}
              </For>
            </ul>
            <list.More />
          </>
        )}
      </Answered>
    </>
  );
}
