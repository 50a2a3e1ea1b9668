// Reads OpenTelemetry's protocol for metrics (OTLP), as programs and collectors send it.
//
//   labels        the attributes of the data point, and the labels of its resource (otlp-resources.ts)
//   histogram     request.duration, in seconds ─▶ request_duration_seconds_bucket{le=…}, …_sum and …_count, as in Prometheus
//   exponential   request_duration_seconds, as a native histogram
//   cumulative    its samples name their sender and their start time, for the leader of their shard (otlp-sender.ts)
//   delta         the same series; the leader of their shard adds it up (otlp-deltas.ts)
//   target_info   1, with the attributes of the resource
import type { SeriesDefinition, SeriesKind } from '../model/frame.ts';
import { problemWithInstance } from '../model/label-check.ts';
import { problemWithSeries } from '../model/series-check.ts';
import { hash32 } from '../../base/hash.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { hostIdFrom } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { labelOf } from '../model/names.ts';
import { prometheusName } from '../prometheus/names.ts';
import { opentelemetry } from '../proto/proto.ts';
import { STALE } from '../series/sample-record.ts';
import type { Work } from '../../base/work.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';
import { coversNoInterval, type Delta, usableStart } from './otlp-deltas.ts';
import { nativeOf, problemWithBuckets } from './otlp-histograms.ts';
import { type Attributes, attributesOf, type Resource, resourcesOf, unitsOf } from './otlp-resources.ts';
import { scopeLabelsOf } from './otlp-scopes.ts';
import type { ReportedSeries } from './reported-series.ts';
import { sourceOf } from '../host-figures/sources.ts';
import { checkLabelBytes, type SampleBatch } from './sample-batch.ts';

const { AggregationTemporality } = opentelemetry.proto.collector.metrics.v1;
type Otlp = typeof opentelemetry.proto.collector.metrics.v1;
type Metrics = InstanceType<Otlp['ExportMetricsServiceRequest']>;
type Metric = opentelemetry.proto.collector.metrics.v1.IMetric;
type Labels = SeriesDefinition['labels'];
type Named = Omit<SeriesDefinition, 'labels'>;

interface DataPoint {
  readonly attributes?: Attributes;
  readonly startTimeUnixNano?: number | null;
  readonly timeUnixNano?: number | null;
  readonly flags?: number | null;
}
interface Distribution extends DataPoint {
  readonly count?: number | null;
  readonly sum?: number | null;
}

/** One of the samples that a data point becomes. */
type Sample = readonly [series: Named, value: number, more?: Labels];

const NO_RECORDED_VALUE = 1;
const NANOS_PER_MS = 1e6;
/** `target_info` has one sample in this time. PromQL looks back five times as far. */
const INFO_EVERY_MS = 60_000;

const isStale = ({ flags }: DataPoint): boolean => ((flags ?? 0) & NO_RECORDED_VALUE) !== 0;

/** A start after the time of its point is wrong, and counts as missing. */
const startOf = ({ startTimeUnixNano: start, timeUnixNano: time }: DataPoint): number =>
  (start ?? 0) <= (time ?? 0) ? (start ?? 0) / NANOS_PER_MS : 0;

/** An SDK sends all its counts in each request, so the first of their starts stays the same while its process runs. */
function firstStart({ metrics }: Resource): number {
  let first = Number.POSITIVE_INFINITY;
  for (const metric of metrics) {
    const summed = metric.sum ?? metric.histogram ?? metric.exponentialHistogram;
    if (summed?.aggregationTemporality !== AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE) continue;
    for (const point of summed.dataPoints ?? []) first = Math.min(first, startOf(point) || first);
  }
  return Number.isFinite(first) ? first : 0;
}

/** A label costs as much as this many more characters. */
const LABEL_BYTES = 8;

const measuresMachine = ({ metrics }: Resource): boolean =>
  metrics.some(({ name }) => name?.startsWith('system.') && sourceOf(`${name.replaceAll('.', '_')}_`) !== null);

/** What the resources of a request share. */
interface Target {
  readonly batch: OtlpBatch;
  /** Includes the labels of rejected points. */
  labelBytes: number;
}

type OtlpBatch = Pick<SampleBatch, 'addSeries' | 'addDelta' | 'beginSender' | 'namesSenders' | 'refusals' | 'warning'>;

/** The refusals count data points. */
export function* readOtlpMetrics({ resourceMetrics }: Pick<Metrics, 'resourceMetrics'>, batch: OtlpBatch): Work<void> {
  const target = { batch, labelBytes: 0 };
  const scopeLabels = yield* scopeLabelsOf(resourceMetrics);
  for (const resource of yield* resourcesOf(resourceMetrics, batch.namesSenders)) {
    const reader = new ResourceReader(target, resource, scopeLabels);
    const { sender } = resource;
    for (const { scope, metrics } of resource.scopes) {
      batch.beginSender({ ...sender, process: hash32(`${sender.process} ${scope?.name ?? ''}`) });
      for (const metric of metrics ?? []) yield* reader.read(metric);
      yield 200;
    }
    // All its processes may share this series.
    batch.beginSender({ ...sender, process: 0 });
    yield* reader.addInfo();
    if (!('host.name' in resource.info) && measuresMachine(resource))
      batch.warning ||= `the metrics of a machine have no host.name, so they are stored under the instance ${JSON.stringify(resource.instance)}, and get no card and no alerts of a host. Add the processor resourcedetection to the Collector, with the detector system`;
    yield unitsOf(resource.info);
  }
}

class ResourceReader {
  readonly #target: Target;
  readonly #resource: Resource;
  readonly #scopeLabels: ReadonlyMap<DataPoint, Labels>;
  readonly #host: HostId;
  readonly #problem: string;
  /** Stands in for the start time of a gauge that has none. Not with an id, which the Collector gives to scraped targets, whose series come and go. */
  readonly #firstStart: number;
  /** The time of the first point in each interval of `INFO_EVERY_MS`. */
  readonly #infoTimes = new Map<number, Millis>();

  constructor(target: Target, resource: Resource, scopeLabels: ReadonlyMap<DataPoint, Labels>) {
    this.#target = target;
    this.#resource = resource;
    this.#scopeLabels = scopeLabels;
    this.#host = hostIdFrom(resource.instance);
    this.#problem = problemWithInstance(resource.instance);
    this.#firstStart = resource.hasId ? 0 : firstStart(resource);
  }

  *read(metric: Metric): Work<void> {
    yield 500;
    const { name, gauge, sum, histogram, exponentialHistogram, summary } = metric;
    const summed = sum ?? histogram ?? exponentialHistogram;
    if ((name?.length ?? 0) + (metric.unit?.length ?? 0) > 2 * limits.frames.labelValueMax) {
      const points = (gauge ?? summed ?? summary)?.dataPoints?.length ?? 0;
      return this.#target.batch.refusals.add(
        'labels',
        points,
        `the name or the unit of the metric ${name?.slice(0, 200)} is too long`,
      );
    }
    const isDelta = summed?.aggregationTemporality === AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA;
    const reject = (problem: string) =>
      this.#target.batch.refusals.add('value', 1, `a data point of ${name} ${problem}`);
    const series = plain(metric, sum?.isMonotonic ? 'counter' : 'gauge');
    for (const point of (gauge ?? sum)?.dataPoints ?? []) {
      const value = point.asDouble ?? point.asInt ?? (isStale(point) ? STALE : null);
      if (value === null) reject('has no value; set asDouble or asInt');
      else if (isDelta && sum?.isMonotonic && value < 0 && !isStale(point))
        reject(`is ${value}, but a monotonic sum cannot fall`);
      else yield* this.#add(point, isDelta, [[series, value]]);
    }
    for (const point of histogram?.dataPoints ?? []) {
      const [bounds, counts] = [point.explicitBounds ?? [], point.bucketCounts ?? []];
      const problem = problemWithBuckets(bounds, counts, isStale(point) ? null : (point.count ?? 0));
      if (problem !== '') {
        reject(problem);
        continue;
      }
      const bucket = part(metric, '_bucket');
      let below = 0;
      const buckets = (counts.length > 0 || isStale(point) ? [...bounds, '+Inf'] : []).map(
        (bound, at): Sample => [bucket, (below += counts[at] ?? 0), { le: String(bound) }],
      );
      yield* this.#add(point, isDelta, [...buckets, ...totals(metric, point)]);
    }
    for (const point of summary?.dataPoints ?? []) {
      const quantiles = (point.quantileValues ?? []).map(
        ({ quantile, value }): Sample => [series, value ?? 0, { quantile: String(quantile ?? 0) }],
      );
      yield* this.#add(point, false, [...quantiles, ...totals(metric, point)]);
    }
    for (const point of exponentialHistogram?.dataPoints ?? []) {
      const native = isStale(point) ? null : nativeOf(point);
      if (typeof native === 'string') {
        reject(native);
        continue;
      }
      const ofSum = part(metric, '_sum');
      const whole = { ...ofSum, metric: ofSum.metric.slice(0, -'_sum'.length) };
      yield* this.#add(point, isDelta, [[whole, 0]], native);
    }
  }

  /** As in Prometheus, a resource that has nothing but its name gets none. But only this series tells a machine from a service's instance. */
  *addInfo(): Work<void> {
    const { service, info } = this.#resource;
    const namesMachine = 'host.name' in info && 'job' in service && measuresMachine(this.#resource);
    if (this.#infoTimes.size === 0 || (!namesMachine && Object.keys(info).every((name) => name === 'host.name')))
      return;
    const definition = {
      metric: 'target_info',
      labels: labelsOf(overlaid(info, service)),
      unit: '',
      kind: 'gauge',
    } as const;
    const times = [...this.#infoTimes.values()].sort((a, b) => a - b);
    const series = { host: this.#host, definition, times, values: times.map(() => 1), isUncounted: true };
    if (problemWithSeries(definition) === '') yield* this.#target.batch.addSeries([series]);
  }

  /** Adds all samples of a point, or none. */
  *#add(
    point: DataPoint,
    isDelta: boolean,
    samples: readonly Sample[],
    histogram?: NativeHistogram | null,
  ): Work<void> {
    // Other processes may go on sending deltas for the series, so one without a value does not end it.
    if (isDelta && isStale(point)) return;
    const { batch } = this.#target;
    const { service, identity } = this.#resource;
    const own = { ...attributesOf(point.attributes), ...this.#scopeLabels.get(point) };
    const common = overlaid(identity, overlaid(service, own));
    const time = Math.round((point.timeUnixNano ?? 0) / NANOS_PER_MS);
    const startMs = startOf(point) || (samples[0]?.[0].kind === 'gauge' ? this.#firstStart : 0);
    const units = unitsOf(common);
    const bytes = Object.entries(common).reduce(
      (sum, [name, text]) => sum + LABEL_BYTES + name.length + text.length,
      0,
    );
    const all: ReportedSeries[] = [];
    for (const [series, value, more = {}] of samples) {
      checkLabelBytes((this.#target.labelBytes += bytes + series.metric.length + series.unit.length));
      yield units;
      const definition = { ...series, labels: labelsOf(common, more) };
      const problem = this.#problem || problemWithSeries(definition);
      if (problem !== '') return batch.refusals.add('labels', 1, problem);
      const values = [isStale(point) ? STALE : value];
      all.push({
        host: this.#host,
        definition,
        times: [time],
        values,
        startMs,
        isUncounted: all.length > 0,
        ...(histogram !== undefined && { histogram }),
      });
    }
    yield* isDelta ? this.#addDelta(point, time, all) : batch.addSeries(all);
    if (isStale(point)) return;
    const interval = Math.floor(time / INFO_EVERY_MS);
    this.#infoTimes.set(interval, Math.min(time, this.#infoTimes.get(interval) ?? time));
  }

  *#addDelta(point: DataPoint, timeMs: Millis, all: readonly ReportedSeries[]): Work<void> {
    const { batch } = this.#target;
    const { definition, histogram } = all[0] as ReportedSeries;
    const values = all.map((one) => one.values[0] ?? 0);
    if (![...values, histogram?.sum ?? 0].every(Number.isFinite))
      return batch.refusals.add(
        'value',
        1,
        `a delta of ${definition.metric} is NaN or infinite, so it cannot be added`,
      );
    const { startTimeUnixNano, timeUnixNano } = point;
    const delta: Delta = {
      host: this.#host,
      series: all.map((one) => one.definition),
      values,
      startMs: usableStart(Math.round((startTimeUnixNano ?? 0) / NANOS_PER_MS), timeMs),
      timeMs,
      fingerprint: hash32(
        JSON.stringify([this.#resource.sender.process, startTimeUnixNano, timeUnixNano, values, histogram]),
      ),
      ...(batch.namesSenders && { sender: this.#resource.sender }),
      ...(coversNoInterval(startTimeUnixNano ?? 0, timeUnixNano ?? 0, timeMs) && { isNew: true }),
    };
    yield* batch.addDelta(histogram ? { ...delta, histogram } : delta);
  }
}

/** A label that would be hidden gets the prefix `resource.`, because it may be all that keeps two resources apart. */
function overlaid(ofResource: Labels, others: Labels): Labels {
  const kept = Object.entries(ofResource).map(([name, text]) => [
    (labelOf(others, name) ?? text) === text ? name : `resource.${name}`,
    text,
  ]);
  return { ...Object.fromEntries(kept), ...others };
}

/** In PromQL, an empty label is the same as none. */
const labelsOf = (some: Labels, more: Labels = {}): Labels =>
  Object.fromEntries(
    Object.entries({ ...some, ...more })
      .filter(([, text]) => text !== '')
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );

function totals(metric: Metric, point: Distribution): Sample[] {
  const count: Sample = [part(metric, '_count'), point.count ?? 0];
  return typeof point.sum === 'number' || isStale(point) ? [count, [part(metric, '_sum'), point.sum ?? 0]] : [count];
}

/** A name without a dot is stored as Prometheus writes it (core/data/prometheus/names.ts). */
function plain({ name, unit, gauge }: Metric, kind: SeriesKind): Named {
  // Sums that may fall and quantiles are stored as gauges. With the unit 1, they would be taken for ratios.
  const isCount = unit === '1' && kind === 'gauge' && !gauge;
  const series = { metric: name ?? '', unit: isCount ? '' : (unit ?? ''), kind };
  return series.metric.includes('.') ? series : { ...series, metric: prometheusName(series) };
}

function part({ name, unit }: Metric, suffix: '_bucket' | '_count' | '_sum'): Named {
  const metric = prometheusName({ metric: name ?? '', unit: unit ?? '', kind: 'counter' }, suffix);
  return { metric, unit: suffix === '_sum' ? (unit ?? '') : '', kind: 'counter' };
}
