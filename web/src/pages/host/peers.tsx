// The list of whom a host talks to, at the end of the visible range.
import { createMemo, createSignal, Index, Show } from 'solid-js';
import { PEER_CONNECTIONS, PEER_WAITING } from '../../../../src/core/host/waits/series.ts';
import { combine, lastValue, mapAnswer } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import type { TimeView } from '../../charts/time-view.ts';
import { hostPath, link } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { createFleet } from '../../store/fleet.ts';
import { hostName } from '../../store/host.ts';
import { askLast } from './past.ts';
import { peersOf } from './peer-list.ts';
import { useStepped } from './stepped.ts';

const SHOWN_AT_FIRST = 10;
const RECENT_SECONDS = 90;
/** Addresses seldom change, and the list of a large fleet is long. */
const HOSTS_EVERY_MS = 60_000;

export function Peers(props: { hostId: string; view: TimeView }) {
  const fleet = createFleet({ everyMs: HOSTS_EVERY_MS });
  const connections = useStepped(props.view, ({ end, step }) =>
    askLast(props.hostId, `${PEER_CONNECTIONS},${PEER_WAITING}`, { start: end - step - RECENT_SECONDS, end }),
  );
  const answer = createMemo(() =>
    mapAnswer(combine({ values: connections.answer(), list: fleet.list() }), ({ values, list }) =>
      peersOf(values, props.hostId, list.hosts),
    ),
  );
  const [showsAll, setShowsAll] = createSignal(false);
  const peers = createMemo(() => lastValue(answer()) ?? []);
  return (
    <Answered answer={answer()} what="the connections" isNone={({ length }) => length === 0} loading="">
      {() => (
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
      )}
    </Answered>
  );
}
