// The audit log, with a search.
import { createSignal, For, Show } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { type Json, messageOf, request } from '../../parts/api.ts';
import { createLoader } from '../../parts/loader.ts';
import { poll } from '../../parts/poll.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { createLongList } from '../alerts/long-list.tsx';
import { Problem } from '../../parts/problem.tsx';

const POLL_MS = 15_000;
const SHOWN = 100;
const KINDS = [
  ['all', 'All'],
  ['changes', 'Changes'],
  ['logins', 'Logins'],
] as const;
const TIME = new Intl.DateTimeFormat('sv', { dateStyle: 'short', timeStyle: 'medium' });

export function Audit() {
  const [log, setLog] = createStore<Json<'AuditLog'>>({ changes: [] });
  const [kind, setKind] = createSignal<(typeof KINDS)[number][0]>('all');
  const loader = createLoader(
    () => request('GET /api/v1/audit'),
    (answer) => setLog(reconcile(answer, { key: 'index' })),
  );
  poll(() => POLL_MS, loader.load);
  const list = createLongList(
    () => log.changes.filter(({ isLogin }) => kind() !== (isLogin ? 'changes' : 'logins')),
    ({ atMs, who, what }) => `${TIME.format(atMs)} ${who} ${what}`,
    SHOWN,
  );
  return (
    <>
      <div class="head">
        <list.Search label="Search the audit log" />
        <Segmented label="Kind of entry" choices={KINDS} chosen={kind()} onChoose={setKind} />
      </div>
      <Problem text={loader.error() ? messageOf(loader.error()) : null} />
      <Show when={log.complete === false}>
        <p class="notice" role="status">
          Entries may be missing: {log.incompleteReason}.
        </p>
      </Show>
      <Show when={log.changes.length > 0 || (loader.loadedMs() && log.complete !== false)}>
        <ul class="card settings-list audit-log">
          <For
            each={list.shown()}
            fallback={<li class="muted">{log.changes.length > 0 ? 'Nothing matches.' : 'The log is empty.'}</li>}
          >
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
      </Show>
    </>
  );
}
