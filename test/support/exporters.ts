// Other programs that send samples to a simulated world: Prometheus by remote write, and the Collector by OTLP.
import * as assert from 'uvu/assert';
import type { World } from '../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { opentelemetry, prometheus, vedette } from '../../src/core/data/proto/proto.ts';
import { answerOf } from './scenes.ts';

/** Stands for a stale marker, whose bits JavaScript may not keep. */
export const STALE = 123.456;

/** `name{label=value,…}` and its value. */
export type Page = readonly (readonly [series: string, value: number])[];

function parse(series: string): [name: string, labels: [string, string][]] {
  const [name = '', pairs = ''] = series.replace(/\}$/, '').split('{');
  return [name, pairs === '' ? [] : pairs.split(',').map((pair) => pair.split('=') as [string, string])];
}

export const door = (cluster: World, at: number): BrokerId => {
  const running = cluster.ids.filter((id) => cluster.isRunning(id));
  return running[at % running.length] as BrokerId;
};

async function post(cluster: World, at: number, request: vedette.v1.IWriteRequest) {
  const call = { forwarded: false, remoteAddress: '' };
  const answer = await answerOf(cluster, 'the write', cluster.broker(door(cluster, at)).service.write(request, call));
  assert.is(answer.rejected, 0, answer.reason ?? '');
  return answer;
}

export function write(cluster: World, instance: string, timestamp: number, page: Page, at = 0, job = 'node') {
  const timeseries = page.map(([series, value]) => {
    const [name, own] = parse(series);
    const labels = Object.entries({ __name__: name, instance, job, ...Object.fromEntries(own) });
    return { labels: labels.map(([name, value]) => ({ name, value })), samples: [{ timestamp, value }] };
  });
  return post(cluster, at, { body: writeBody(timeseries) });
}

export function writeBody(timeseries: prometheus.ITimeSeries[]): Uint8Array {
  const bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
  const marker = Buffer.from(Float64Array.of(STALE).buffer);
  for (let found = bytes.indexOf(marker); found >= 0; found = bytes.indexOf(marker))
    bytes.writeBigUInt64LE(0x7ff0000000000002n, found);
  return compressSnappy(bytes);
}

/** @param resource the name of a host, or the attributes of a resource. */
export function collect(cluster: World, resource: string | Record<string, string>, page: Page) {
  const attributes = Object.entries(typeof resource === 'string' ? { 'host.name': resource } : resource);
  const attribute = ([key, stringValue]: readonly [string, string]) => ({ key, value: { stringValue } });
  const metrics = page.map(([series, asDouble]) => {
    const [name, labels] = parse(series);
    const dataPoints = [{ attributes: labels.map(attribute), timeUnixNano: cluster.clock.now() * 1e6, asDouble }];
    if (name.endsWith('.utilization')) return { name, unit: '1', gauge: { dataPoints } };
    if (name.includes('load_average')) return { name, unit: '{thread}', gauge: { dataPoints } };
    const unit = name.endsWith('errors')
      ? '{errors}'
      : name.endsWith('time')
        ? 's'
        : name.includes('inodes')
          ? '{inodes}'
          : 'By';
    return { name, unit, sum: { dataPoints, aggregationTemporality: 2, isMonotonic: /(io|time|errors)$/.test(name) } };
  });
  const resourceMetrics = [{ resource: { attributes: attributes.map(attribute) }, scopeMetrics: [{ metrics }] }];
  const body = opentelemetry.proto.collector.metrics.v1.ExportMetricsServiceRequest.encode({ resourceMetrics });
  return post(cluster, 0, { body: body.finish(), format: vedette.v1.WriteFormat.OTLP_PROTOBUF });
}

export const get = async <T>(cluster: World, path: string): Promise<T> =>
  (await answerOf(cluster, path, cluster.fetchJson(`http-${door(cluster, 0)}:1`, path))).body as T;

export async function promqlAnswer(cluster: World, query: string) {
  const path = `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`;
  const body = await get<unknown>(cluster, path);
  const text =
    body instanceof Uint8Array || typeof body === 'string' ? Buffer.from(body).toString() : JSON.stringify(body);
  return JSON.parse(text) as {
    data: { result: { metric: Record<string, string>; value: [number, string] }[] };
    warnings?: string[];
    infos?: string[];
  };
}

export const promql = async (cluster: World, query: string): Promise<number[]> =>
  (await promqlAnswer(cluster, query)).data.result.map(({ value }) => Number(value[1]));

export const firing = (cluster: World): string[] =>
  cluster
    .broker(door(cluster, 0))
    .alerts.list()
    .alerts.filter(({ state }) => state === 'firing')
    .map(({ rule, hostId }) => `${rule} ${hostId}`)
    .sort();
