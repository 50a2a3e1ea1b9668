// The list of whom a host talks to, at the end of the visible range.
import { createMemo, createSignal, Index, Show } from 'solid-js';
import { PEER_CONNECTIONS, PEER_WAITING } from '../../../../src/core/host/waits/series.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { hostPath, link } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { count } from '../../parts/format.ts';
import { type Host, hostName } from '../../store/host.ts';
import { askLast } from './past.ts';
import { peersOf } from './peer-list.ts';
import { useStepped } from './stepped.ts';

const SHOWN_AT_FIRST = 10;
const RECENT_SECONDS = 90;
/** Addresses seldom change, and the list of a large fleet is long. */
const HOSTS_KEPT_MS = 60_000;

export function Peers(props: { hostId: string; view: TimeView }) {
  let known: { readonly hosts: readonly Host[]; readonly atMs: number } | undefined;

  async function ask(end: number, step: number) {
    const range = { start: end - step - RECENT_SECONDS, end };
    const values = await askLast(props.hostId, `${PEER_CONNECTIONS},${PEER_WAITING}`, range);
    if (known === undefined || Date.now() - known.atMs > HOSTS_KEPT_MS)
      known = { hosts: (await request('GET /api/v1/hosts', {})).hosts, atMs: Date.now() };
    return peersOf(values, props.hostId, known.hosts);
  }

  const { answer, problem } = useStepped(
    props.view,
    () => true,
    ({ end, step }) => ask(end, step),
  );
  const [showsAll, setShowsAll] = createSignal(false);
  const peers = createMemo(() => answer() ?? []);
  return (
    <Show
      when={peers().length > 0}
      fallback={problem() && <p class="muted">Connections cannot be read: {problem()}</p>}
    >
      <section class="card panel peers">
        <header>
          <h2>Talks to</h2>
        </header>
        <table>
          <thead>
            <tr>
              <th>Program</th>
              <th>Peer</th>
              <th class="number">Open</th>
              <th class="number" title="Connections without an answer for a second or longer. Long polls count, too.">
                Waiting
              </th>
            </tr>
          </thead>
          <tbody>
            <Index each={showsAll() ? peers() : peers().slice(0, SHOWN_AT_FIRST)}>
              {(peer) => (
                <tr>
                  <td>{peer().programs.join(', ')}</td>
                  <td>
                    <Show when={peer().hostId} fallback={<span class="muted">outside the fleet</span>}>
                      <a href={link(hostPath(peer().hostId))}>{hostName(peer().hostId)}</a>{' '}
                      <span class="muted">{peer().server}</span>
                    </Show>
                  </td>
                  <td class="number">{Math.round(peer().open)}</td>
                  <td class="number">
                    <Show when={peer().waiting > 0}>
                      <span class="pill" data-tone="warn">
                        {Math.ceil(peer().waiting)}
                      </span>
                    </Show>
                  </td>
                </tr>
              )}
            </Index>
          </tbody>
        </table>
        <Show when={peers().length > SHOWN_AT_FIRST && !showsAll()}>
          <button type="button" class="plain small" onClick={() => setShowsAll(true)}>
            Show {count(peers().length - SHOWN_AT_FIRST, 'more peer')}
          </button>
        </Show>
      </section>
    </Show>
  );
}
