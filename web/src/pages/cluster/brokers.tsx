import { For, Show } from 'solid-js';
import { fixed } from '../../../../src/core/base/text/rounding.ts';
import { hostPath, link } from '../../frame/address.ts';
import type { Broker, ClusterData } from './cluster-data.ts';
import { lacksHistory } from './missing-history.tsx';

const STATES: Readonly<Record<string, readonly [words: string, tone: string]>> = {
  up: ['up', 'ok'],
  suspect: ['late', 'warn'],
  down: ['down', 'bad'],
};

function stateOf(
  { state, membership, storageUncertain }: Broker,
  hasGaps: boolean,
): readonly [words: string, tone: string] {
  if (state !== 'up') return STATES[state] ?? [state, 'warn'];
  if (membership !== 'member') return [membership, 'warn'];
  if (storageUncertain.length > 0) return ['up, storage uncertain', 'warn'];
  return hasGaps ? ['up, lacks history', 'warn'] : ['up', 'ok'];
}

export function Brokers(props: { data: ClusterData }) {
  const shards = () => props.data.status?.shards.length ?? 0;
  const isCluster = () => props.data.brokers.length > 1;
  const pill = (broker: Broker) => stateOf(broker, lacksHistory(props.data, broker.id));
  /** The connections of a broker to the others, as it reports them. */
  const links = (id: string) => {
    const own = props.data.links.filter(({ from }) => from === id);
    const missing = own.filter(({ state }) => state !== 'up').map(({ to }) => to);
    if (own.length === 0) return '–';
    return missing.length === 0 ? `to all ${own.length}` : `not to ${missing.join(', ')}`;
  };
  const latencies = (id: string) =>
    props.data.links.flatMap(({ from, to, latencyMs }) =>
      from === id && latencyMs !== null ? `${to} ${fixed(latencyMs, latencyMs < 10 ? 1 : 0)}` : [],
    );
  return (
    <section class="card part">
      <header>
        <h2>Brokers</h2>
        <Show when={isCluster() && props.data.status}>
          {(status) => (
            <span class="muted small">
              {status().leader === null ? 'no leader' : `${status().leader} leads`} · term {status().term}
            </span>
          )}
        </Show>
      </header>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th>Broker</th>
              <th>State</th>
              <th>Role</th>
              <th class="number">Leads</th>
              <th class="wide-only">Links</th>
              <th class="wide-only" title="Round-trip time of a request between two brokers">
                Latency, ms
              </th>
              <th class="wide-only">Address</th>
            </tr>
          </thead>
          <tbody>
            <For each={props.data.brokers}>
              {(broker) => (
                <tr data-broker={broker.id}>
                  <th scope="row">
                    <a href={link(hostPath(`vedette/${broker.id}`))} title={`Charts of ${broker.id}`}>
                      {broker.id}
                    </a>
                  </th>
                  <td>
                    <span class="pill" data-tone={pill(broker)[1]}>
                      {pill(broker)[0]}
                    </span>
                  </td>
                  <td>
                    <span class="pill" data-tone={broker.role === 'leader' && isCluster() ? 'lead' : undefined}>
                      {broker.role}
                    </span>
                  </td>
                  <td class="number">
                    {broker.leads.length} of {shards()}
                  </td>
                  <td class="muted wide-only">{links(broker.id)}</td>
                  <td class="muted wide-only">{latencies(broker.id).join(' · ') || '–'}</td>
                  <td class="muted wide-only">{broker.grpc}</td>
                </tr>
              )}
            </For>
          </tbody>
        </table>
      </div>
    </section>
  );
}
