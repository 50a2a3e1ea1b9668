// Stores a request of a scrape at a broker of release 0.1.0, which lacks the method Write. The samples go as rows, in a short session of their
// own. Its Hello names no host, and it sends no heartbeats, so the broker does not take it for the host's agent.
import { unavailable } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { formerHostId, hostIdFrom } from '../../../core/instances.ts';
import { limits } from '../../../core/limits.ts';
import { fromPromqlLabels, type PromqlType } from '../../../core/prometheus/series.ts';
import { prometheus, type vedette } from '../../../core/proto.ts';
import { problemOf, unmarked } from '../../../core/protocols/old-rows.ts';
import { uncompressSnappy } from '../../../core/protocols/snappy.ts';
import { seriesBytes, seriesToProto } from '../../../core/series-codec.ts';
import { each, type Work } from '../../../core/work.ts';
import { runWork, withDeadline, whenAborted } from '../../../streams/run-work.ts';
import type { MonitorClient } from '../../api/monitor-client.ts';
import type { ReporterPorts } from '../broker-link.ts';

/** The samples of a request that were not stored. */
export interface Refusal {
  readonly rejected: number;
  /** The reason for the first of them; '' if there is none. */
  readonly reason: string;
}

type Ports = Pick<ReporterPorts, 'agentId' | 'version' | 'clock'> & { readonly signal: AbortSignal };

/** The limit of release 0.1.0 for the series of a frame. */
const SERIES_BYTES_MAX = 352 * 1024;

const TYPES: readonly PromqlType[] = ['unknown', 'counter', 'gauge', 'histogram', 'unknown', 'summary'];
/** Units of work (core/work.ts) for one series. */
const SERIES_UNITS = 5_000;

export async function writeAsRows(
  client: Pick<MonitorClient, 'reportMetrics'>,
  body: Uint8Array,
  { agentId, version, clock, signal }: Ports,
): Promise<Refusal> {
  const { frames, refusals } = await runWork(framesOf(body), clock, signal);
  const deadline = { timeoutMs: limits.scrape.requestMs, timedOut: () => unavailable('no answer'), signal };
  const rejections = await withDeadline(clock, deadline, (ended) =>
    report(client, { agentId, version }, frames, ended),
  );
  refusals.push(...rejections.map(({ samples, reason }) => ({ rejected: samples ?? 0, reason: reason ?? '' })));
  return { rejected: refusals.reduce((sum, { rejected }) => sum + rejected, 0), reason: refusals[0]?.reason ?? '' };
}

function report(
  client: Pick<MonitorClient, 'reportMetrics'>,
  hello: vedette.v1.IHello,
  frames: vedette.v1.IHostFrame[],
  signal: AbortSignal,
): Promise<vedette.v1.IRejection[]> {
  const { inbox, outbox } = client.reportMetrics();
  return new Promise<vedette.v1.IRejection[]>((resolve, reject) => {
    whenAborted(signal, reject);
    inbox.subscribe({
      next({ ackedSequence, rejections }) {
        if (ackedSequence > 0) resolve(rejections);
      },
      error: reject,
      complete: () => reject(unavailable('the broker closed the session')),
    });
    outbox.next({ hello });
    outbox.next({ batch: { sequence: 1, frames } });
  }).finally(() => outbox.complete());
}

function* framesOf(body: Uint8Array): Work<{ frames: vedette.v1.IHostFrame[]; refusals: Refusal[] }> {
  const { symbols, timeseries } = prometheus.v2.Request.decode(uncompressSnappy(body));
  const frames: vedette.v1.IHostFrame[] = [];
  const refusals: Refusal[] = [];
  const lastFrames = new Map<Millis, { readonly columns: vedette.v1.IColumn[]; bytes: number }>();
  yield* each(timeseries, SERIES_UNITS, ({ labelsRefs, samples, metadata }) => {
    const { timestamp, value } = samples?.[0] ?? {};
    // Rows cannot hold NaN or a stale marker.
    if (Number.isNaN(value)) return;
    const texts = (labelsRefs ?? []).map((ref) => symbols[ref] ?? '');
    const labels = texts.flatMap((name, at) => (at % 2 === 0 ? [[name, texts[at + 1] ?? ''] as const] : []));
    const read = fromPromqlLabels(Object.fromEntries(labels), TYPES[metadata?.type ?? 0]);
    const series = unmarked(read.series);
    // The broker would refuse a whole frame for this series.
    const problem = problemOf(series);
    if (problem !== '') {
      refusals.push({ rejected: 1, reason: `${problem}; that needs a broker newer than release 0.1.0` });
      return;
    }
    const time = timestamp ?? 0;
    const bytes = seriesBytes([series]);
    let frame = lastFrames.get(time);
    if (frame === undefined || frame.bytes + bytes > SERIES_BYTES_MAX) {
      frame = { columns: [], bytes: 0 };
      lastFrames.set(time, frame);
      frames.push({ hostId: formerHostId(hostIdFrom(read.host)), timestampsMs: [time], columns: frame.columns });
    }
    frame.bytes += bytes;
    frame.columns.push({ ...seriesToProto(series), values: [value ?? 0] });
  });
  return { frames, refusals };
}
