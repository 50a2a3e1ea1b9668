// The status in the corner of the navigation bar: whether live data arrives. A click shows details.
import { Show } from 'solid-js';
import { duration, timeOfDay } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { clusterHealth, hasMajority, isOverloaded, isSlow } from '../store/cluster.ts';
import { isTransient } from '../parts/api.ts';
import {
  lastArrival,
  latency,
  linkState,
  linkStatus,
  newestRow,
  rowsLeftOut,
  streaming,
} from '../stream/connection.ts';
import { closesLikeAMenu } from './menu.ts';

const QUIET_MS = 5_000;
const LATE_MS = 2_000;
/** Pulled rows are up to two seconds old anyway. */
const PULLED_LATE_MS = 5_000;
const TRANSPORTS = { pull: 'HTTP, every 2 s', websocket: 'WebSocket', webtransport: 'QUIC' } as const;

interface Status {
  /** The CSS class of the mark. */
  readonly state: 'live' | 'suspect' | 'lost' | 'unknown';
  readonly text: string;
}

const sinceRow = () => browserNow() - lastArrival();

const transport = () => linkStatus()?.transport ?? 'websocket';
const isPulling = () => transport() === 'pull';

/** The reason why the dashboard, or a proxy before it, does not accept this page's connection; null if there is none. */
export function refusal(): string | null {
  const problem = linkStatus()?.problem ?? null;
  return problem === null || isTransient(problem) ? null : problem.message;
}

function status(): Status {
  if (refusal() !== null) return { state: 'lost', text: 'connection refused' };
  if (linkState() === 'connecting') return { state: 'unknown', text: 'connecting' };
  if (linkState() === 'lost') return { state: 'lost', text: 'connection lost, trying again' };
  const { state, brokers, brokersUp } = clusterHealth();
  if (isOverloaded()) return { state: 'suspect', text: 'rows may be late' };
  if (state === 'silent') return { state: 'lost', text: 'no broker answers' };
  if (state === 'none' && hasMajority()) return { state: 'lost', text: 'no leader yet' };
  if (state === 'none') return { state: 'lost', text: `no quorum · ${brokersUp} of ${brokers} brokers` };
  if (state === 'partial') return { state: 'suspect', text: 'shards without a leader' };
  if (isSlow()) return { state: 'suspect', text: 'brokers answer slowly' };
  if (streaming().size === 0) return { state: 'live', text: isPulling() ? 'connected · pulls every 2 s' : 'connected' };
  // A page gets only the rows of the hosts that it shows. Others may well report.
  if (sinceRow() > QUIET_MS) return { state: 'unknown', text: 'connected · these hosts are silent' };
  const measured = latency();
  if (measured !== null && measured.p50 > (isPulling() ? PULLED_LATE_MS : LATE_MS))
    return { state: 'suspect', text: `${duration(measured.p50)} behind` };
  if (isPulling()) return { state: 'live', text: 'live · pulls every 2 s' };
  if (measured === null) return { state: 'live', text: 'live' };
  return { state: 'live', text: `live · ${Math.round(measured.p50)} ms` };
}

/** True if the connection is lost, no broker answers, or there is no leader. */
export const isAsleep = () => status().state === 'lost';

export function StatusCorner() {
  const quantiles = () => {
    const measured = latency();
    return measured === null ? '–' : `${Math.round(measured.p50)} / ${Math.round(measured.p99)} ms`;
  };
  return (
    <details
      class="corner"
      ref={closesLikeAMenu}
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
        <dd title={linkStatus()?.fallbackReason}>{TRANSPORTS[transport()]}</dd>
        <Show when={isPulling() && linkStatus()?.fallbackReason}>{(reason) => <dd class="why">{reason()}.</dd>}</Show>
        <dt>Reconnects</dt>
        <dd>{linkStatus()?.reconnects}</dd>
      </dl>
    </details>
  );
}
