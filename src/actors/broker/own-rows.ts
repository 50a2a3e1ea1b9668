// The broker reports its own metrics as a host (core/data/model/own-hosts.ts), with an agent that has a session in this process. So they are stored like
// all rows: while there is no quorum they wait on disk, and afterwards nothing is missing.
import { Subject } from 'rxjs';
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { quantileOf } from '../../core/data/model/histogram.ts';
import type { AgentId, BrokerId, Millis } from '../../core/base/ids.ts';
import { ownHostOf } from '../../core/data/model/own-hosts.ts';
import { fromPromqlLabels } from '../../core/data/prometheus/series.ts';
import { vedette } from '../../core/data/proto/proto.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { Wire } from '../../streams/wire.ts';
import { createAgent, type AgentPorts } from '../agent/agent.ts';
import type { Collector } from '../agent/collector.ts';
import type { MonitorService } from '../base/api/monitor-service.ts';
import type { Metric } from '../base/api/metrics-text.ts';
import type { Broker } from './broker.ts';

export interface OwnRowsPorts
  extends Pick<AgentPorts, 'clock' | 'random' | 'inspector' | 'queue' | 'schemas' | 'version'> {
  readonly self: BrokerId;
  readonly broker: Pick<Broker, 'service' | 'durations'>;
  readonly metrics: () => readonly Metric[];
}

const OWN_ROWS_EVERY_MS: Millis = 5_000;

export function reportOwnRows({ self, broker, metrics, ...ports }: OwnRowsPorts): { stop(): void } {
  const { clock, random } = ports;
  const { service } = broker;
  return createAgent({
    ...ports,
    hostId: ownHostOf(self),
    agentId: `${self}-${random.integer(0, 0xffff_ffff).toString(16)}` as AgentId,
    labels: { 'vedette.process': 'broker' },
    intervalMs: OWN_ROWS_EVERY_MS,
    brokers: [self],
    clients: () => ({ reportMetrics: () => openLocalSession(service, clock) }),
    collector: createOwnCollector(broker.durations, metrics),
    // The broker itself logs whether it can take rows.
    say: () => {},
    warn: () => {},
  });
}

const { ReportRequest, ReportResponse } = vedette.v1;

/** A session with a broker in the same process. */
function openLocalSession(
  service: MonitorService,
  clock: Clock,
): Wire<vedette.v1.ReportResponse, vedette.v1.IReportRequest> {
  const requests = new Subject<vedette.v1.ReportRequest>();
  const inbox = new Subject<vedette.v1.ReportResponse>();
  const closed = new Subject<void>();
  const responses = {
    send(response: vedette.v1.IReportResponse) {
      const message = ReportResponse.decode(ReportResponse.encode(response).finish());
      clock.defer(() => inbox.next(message));
      return true;
    },
    drained: new Subject<void>(),
    closed,
    close: (error?: Error) => clock.defer(() => (error === undefined ? inbox.complete() : inbox.error(error))),
  };
  const end = () => clock.defer(() => requests.complete());
  service.reportMetrics(
    { requests, responses, pause() {}, resume() {} },
    { forwarded: false, remoteAddress: 'this broker' },
  );
  return {
    inbox,
    outbox: {
      next(request) {
        const message = ReportRequest.decode(ReportRequest.encode(request).finish());
        clock.defer(() => requests.next(message));
      },
      error: end,
      complete: end,
    },
  };
}

/** The quantiles to report. They are computed from the durations since the last sample. */
const QUANTILES = [0.5, 0.99];

function createOwnCollector(durations: Broker['durations'], metrics: () => readonly Metric[]): Collector {
  const lastCounts = { writes: [...durations.writes.counts], queries: [...durations.queries.counts] };
  let series: readonly SeriesDefinition[] = [];
  let seriesNames = '';

  function quantiles(of: keyof Broker['durations'], name: string): Metric {
    const counts = [...durations[of].counts];
    const since = counts.map((count, at) => count - (lastCounts[of][at] ?? 0));
    lastCounts[of] = counts;
    return [
      name,
      'gauge',
      '',
      QUANTILES.map((share) => [{ quantile: String(share) }, quantileOf(since, share)] as const),
    ];
  }

  return {
    collect(timestamp) {
      const values = [
        ...metrics(),
        quantiles('writes', 'vedette_write_duration_seconds'),
        quantiles('queries', 'vedette_query_duration_seconds'),
      ].flatMap(([name, type, , value]) =>
        (typeof value === 'number' ? [[{}, value] as const] : value).map(
          // Drop the label `reason`: each new text would create a new series.
          ([{ reason: _, ...labels }, each]: readonly [Readonly<Record<string, string>>, number]) => ({
            name,
            type,
            labels,
            each,
          }),
        ),
      );
      const newNames = JSON.stringify(values.map(({ name, labels }) => [name, labels]));
      if (newNames !== seriesNames)
        series = values.map(({ name, type, labels }) => fromPromqlLabels({ ...labels, __name__: name }, type).series);
      seriesNames = newNames;
      return { timestamp, series, values: Float64Array.from(values, ({ each }) => each) };
    },
  };
}
