// The status in the corner of the navigation bar: whether live data arrives. A click shows details.
import { createEffect, createSignal, onCleanup, Show } from 'solid-js';
import { duration, timeOfDay } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { clusterHealth, hasMajority, isOverloaded, isSlow } from '../store/cluster.ts';
import {
  lastArrival,
  latency,
  linkState,
  newestRow,
  webTransportProblem,
  reconnects,
  rowsLeftOut,
  streaming,
  transport,
} from '../stream/connection.ts';

const QUIET_MS = 5_000;
const LATE_MS = 2_000;

interface Status {
  /** The CSS class of the mark. */
  readonly state: 'live' | 'suspect' | 'lost' | 'unknown';
  readonly text: string;
}

const sinceRow = () => browserNow() - lastArrival();

function status(): Status {
  if (linkState() === 'connecting') return { state: 'unknown', text: 'connecting' };
  if (linkState() === 'lost') return { state: 'lost', text: 'connection lost, trying again' };
  const { state, brokers, brokersUp } = clusterHealth();
  if (isOverloaded() && (state !== 'none' || hasMajority())) return { state: 'suspect', text: 'brokers overloaded' };
  if (state === 'silent') return { state: 'lost', text: 'no broker answers' };
  if (state === 'none' && hasMajority()) return { state: 'lost', text: 'no leader yet' };
  if (state === 'none') return { state: 'lost', text: `no quorum · ${brokersUp} of ${brokers} brokers` };
  if (state === 'partial') return { state: 'suspect', text: 'shards without a leader' };
  if (isSlow()) return { state: 'suspect', text: 'brokers answer slowly' };
  if (streaming().size === 0) return { state: 'live', text: 'connected' };
  if (sinceRow() > QUIET_MS) return { state: 'unknown', text: `connected · no rows for ${duration(sinceRow())}` };
  const measured = latency();
  if (measured === null) return { state: 'live', text: 'live' };
  if (measured.p50 > LATE_MS) return { state: 'suspect', text: `${duration(measured.p50)} behind` };
  return { state: 'live', text: `live · ${Math.round(measured.p50)} ms` };
}

/** True if the connection is lost, no broker answers, or there is no leader. */
export const isAsleep = () => status().state === 'lost';

export function StatusCorner() {
  const [isOpen, setOpen] = createSignal(false);
  let corner!: HTMLDetailsElement;
  const close = (event: Event) => {
    if (!corner.contains(event.target as Node)) setOpen(false);
  };
  createEffect(() => {
    if (!isOpen()) return;
    addEventListener('click', close);
    onCleanup(() => removeEventListener('click', close));
  });
  const quantiles = () => {
    const measured = latency();
    return measured === null ? '–' : `${Math.round(measured.p50)} / ${Math.round(measured.p99)} ms`;
  };
  return (
    <details
      class="corner"
      ref={corner}
      open={isOpen()}
      onToggle={() => setOpen(corner.open)}
      data-state={status().state}
      data-last-row={lastArrival()}
      data-transport={transport()}
    >
      <summary>
        <i class="mark" data-state={status().state} />
        <span>{status().text}</span>
      </summary>
      <dl>
        <dt>Brokers available</dt>
        <dd>{clusterHealth().brokers === 0 ? '–' : `${clusterHealth().brokersUp} of ${clusterHealth().brokers}`}</dd>
        <Show when={clusterHealth().storage?.kind !== 'embedded' && clusterHealth().storage}>
          {(storage) => (
            <>
              <dt>Storage</dt>
              <dd title={storage().reason}>
                {storage().kind} {storage().state}
              </dd>
            </>
          )}
        </Show>
        <dt title="From the measurement on the host until it arrives here">Latency, median / p99</dt>
        <dd>{quantiles()}</dd>
        <dt>Newest row</dt>
        <dd>{newestRow() === 0 ? '–' : timeOfDay(newestRow())}</dd>
        <dt title="Rows that were skipped because this page or its connection was too slow">Rows skipped</dt>
        <dd>{rowsLeftOut()}</dd>
        <dt>Time zone</dt>
        <dd>{Intl.DateTimeFormat().resolvedOptions().timeZone}</dd>
        <dt>Connection</dt>
        <dd title={webTransportProblem()}>{transport() === 'webtransport' ? 'QUIC' : 'WebSocket'}</dd>
        <dt>Reconnects</dt>
        <dd>{reconnects()}</dd>
      </dl>
    </details>
  );
}
