// A scope of OTLP is the library that has measured a metric. It is usually no label, as in Prometheus. But two libraries of one program may
// report the same metric with the same attributes, and then one value would replace the other.
import { cached } from '../../base/cached.ts';
import type { opentelemetry } from '../proto/proto.ts';
import { each, type Work } from '../../base/work.ts';
import { attributesOf, unitsOf } from './otlp-resources.ts';

type ResourceMetrics = opentelemetry.proto.collector.metrics.v1.IResourceMetrics;
type Metric = opentelemetry.proto.collector.metrics.v1.IMetric;
type Labels = Readonly<Record<string, string>>;

interface Scoped<Item> {
  readonly item: Item;
  readonly name: string;
  readonly version: string;
}

/** Returns labels for the data points that only their scope tells apart. All of them get some, because the order of scopes may change. */
export function* scopeLabelsOf(request: readonly ResourceMetrics[]): Work<Map<object, Labels>> {
  const labels = new Map<object, Labels>();
  for (const { scopeMetrics } of request) {
    const byMetric = new Map<string, Scoped<Metric>[]>();
    for (const { scope, metrics } of scopeMetrics ?? []) {
      const [name, version] = [scope?.name ?? '', scope?.version ?? ''];
      for (const item of metrics ?? []) {
        cached(byMetric, `${item.name} ${item.unit}`, () => []).push({ item, name, version });
        yield 100;
      }
    }
    for (const metrics of byMetric.values()) if (metrics.length > 1) yield* addLabels(metrics, labels);
  }
  return labels;
}

function* addLabels(metrics: readonly Scoped<Metric>[], labels: Map<object, Labels>): Work<void> {
  const byAttributes = new Map<string, Scoped<object>[]>();
  for (const { item, name, version } of metrics) {
    const data = item.gauge ?? item.sum ?? item.histogram ?? item.exponentialHistogram ?? item.summary;
    for (const point of data?.dataPoints ?? []) {
      const attributes = attributesOf(point.attributes);
      cached(byAttributes, JSON.stringify(attributes), () => []).push({ item: point, name, version });
      yield unitsOf(attributes);
    }
  }
  for (const points of byAttributes.values()) {
    const versions = new Map<string, Set<string>>();
    yield* each(points, 100, ({ name, version }) => cached(versions, name, () => new Set()).add(version));
    yield* each(points, 100, ({ item, name, version }) => {
      // The version is left out if the name is enough, so that an upgrade of the library continues the series.
      if (versions.get(name)?.size !== 1) labels.set(item, { otel_scope_name: name, otel_scope_version: version });
      else if (versions.size > 1) labels.set(item, { otel_scope_name: name });
    });
  }
}
