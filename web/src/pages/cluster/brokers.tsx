import { createMemo, Index, Show } from 'solid-js';
import { fixed } from '../../../../src/core/base/text/rounding.ts';
import { lastValue } from '../../answers/answer.ts';
import { hostPath, link } from '../../frame/address.ts';
import { timeText } from '../map/parts.ts';
import { brokerRows, leaderText } from './broker-rows.ts';
import type { ClusterData } from './cluster-data.ts';

export function Brokers(props: { data: ClusterData }) {
  const rows = createMemo(() => brokerRows(props.data.layout(), props.data.map(), props.data.links()));
  const shards = () => lastValue(props.data.layout())?.status.shards.length;
  const isCluster = () => rows().length > 1;
  /** The connections of a broker to the others, as it reports them. */
  const links = (id: string) => {
    const own = props.data.links().filter(({ from }) => from === id);
    const missing = own.filter(({ state }) => state !== 'up').map(({ to }) => to);
    if (own.length === 0) return '–';
    return missing.length === 0 ? `to all ${own.length}` : `not to ${missing.join(', ')}`;
  };
  const latencies = (id: string) =>
    props.data
      .links()
      .flatMap(({ from, to, latencyMs }) =>
        from === id && latencyMs !== null ? `${to} ${fixed(latencyMs, latencyMs < 10 ? 1 : 0)}` : [],
      );
  return (
    <section class="card part">
      <header>
        <h2>Brokers</h2>
        <Show when={isCluster()}>
          <span class="muted small">{leaderText(props.data.layout(), props.data.map())}</span>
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
            <Index each={rows()}>
              {(broker) => (
                <tr data-broker={broker().id}>
                  <th scope="row">
                    <a href={link(hostPath(`vedette/${broker().id}`))} title={`Charts of ${broker().id}`}>
                      {broker().id}
                    </a>
                  </th>
                  <td>
                    <span class="pill" data-tone={broker().state[1]}>
                      {broker().state[0]}
                    </span>
                  </td>
                  <td>
                    <span class="pill" data-tone={isCluster() ? broker().role[1] : undefined}>
                      {broker().role[0]}
                    </span>{' '}
                    <Show when={broker().silentSinceMs}>
                      {(sinceMs) => <span class="muted small silent-since">since {timeText(sinceMs())}</span>}
                    </Show>
                  </td>
                  <td class="number">{broker().leads === null ? '–' : `${broker().leads} of ${shards()}`}</td>
                  <td class="muted wide-only">{links(broker().id)}</td>
                  <td class="muted wide-only">{latencies(broker().id).join(' · ') || '–'}</td>
                  <td class="muted wide-only">{broker().address}</td>
                </tr>
              )}
            </Index>
          </tbody>
        </table>
      </div>
    </section>
  );
}
