// Reading and writing samples in the protocols of other programs: remote write, OTLP, and the text format of Prometheus.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { type HostRows, type SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { opentelemetry, prometheus } from '../../../src/core/data/proto/proto.ts';
import { reportFromOtlp } from '../../support/otlp.ts';
import { type Report, reportFromRemoteWrite } from '../../support/remote-write.ts';
import { WriteRequestDraft } from '../../../src/core/data/protocols/encode-write-request.ts';
import { SentSeries } from '../../../src/core/data/protocols/sent-series.ts';
import { seriesKey } from '../../../src/core/data/model/names.ts';
import { pack } from '../../../src/core/data/model/series-codec.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';

const { ExportMetricsServiceRequest } = opentelemetry.proto.collector.metrics.v1;

const seriesOf = ({ series }: Report) =>
  series.map(({ host, definition, times, values }) => {
    const { unit, kind } = definition;
    return [host, seriesKey(definition), unit, kind, times.map((time, at) => [time, values[at]])];
  });

const timeseries = (labels: Record<string, string>, samples: [number, number][]) => ({
  labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
  samples: samples.map(([timestamp, value]) => ({ timestamp, value })),
});
const writeRequest = (...series: ReturnType<typeof timeseries>[]) =>
  prometheus.WriteRequest.encode({ timeseries: series }).finish();

test('remote write: the instance is the host, and the name of a metric gives its unit and kind', () => {
  const report = reportFromRemoteWrite(
    writeRequest(
      timeseries({ __name__: 'node_cpu_seconds_total', cpu: '0', instance: 'web-1:9100', job: 'node' }, [
        [1000, 5],
        [2000, 6],
      ]),
      timeseries({ __name__: 'job:load:avg' }, [[1000, 1]]),
      timeseries({ __name__: 'calls_constructor' }, [[1000, 1]]),
      timeseries({ __name__: 'probe', instance: 'https://a.example/?q=1' }, [[1000, 1]]),
    ),
  );
  assert.deepEqual(seriesOf(report), [
    [
      'web-1:9100',
      'node_cpu_seconds_total{cpu=0,job=node}',
      's',
      'counter',
      [
        [1000, 5],
        [2000, 6],
      ],
    ],
    ['vedette/no-host', 'job:load:avg', '', 'gauge', [[1000, 1]]],
    ['vedette/no-host', 'calls_constructor', '', 'gauge', [[1000, 1]]],
    ['https://a.example/~3Fq~3D1', 'probe', '', 'gauge', [[1000, 1]]],
  ]);
});

test('instances that are not valid host ids stay different hosts', () => {
  const instances = ['北京', '上海', `${'x'.repeat(130)}1`, `${'x'.repeat(130)}2`];
  const all = instances.map((instance) => timeseries({ __name__: 'probe', instance }, [[1000, 1]]));
  assert.equal(new Set(reportFromRemoteWrite(writeRequest(...all)).series.map(({ host }) => host)).size, 4);
});

test('samples that cannot be stored are counted, with a reason', () => {
  const report = reportFromRemoteWrite(
    writeRequest(
      timeseries({ __name__: 'a\0b', instance: 'x' }, [
        [1, 1],
        [2, 1],
      ]),
      timeseries({ __name__: 'ok', instance: 'x' }, [[1, 1]]),
    ),
  );
  assert.deepEqual(
    [report.series.length, report.rejected, report.reason],
    [1, 2, 'the name of a metric is "a\\u0000b"; a name cannot be empty or __proto__, or hold a NUL'],
  );
});

test('OTLP: two libraries that would share a series get their names as labels', () => {
  const library = (name: string, version: string, ...methods: string[]) => {
    const dataPoints = methods.map((stringValue) => ({ attributes: [{ key: 'm', value: { stringValue } }], asInt: 1 }));
    return { scope: { name, version }, metrics: [{ name: 'calls', gauge: { dataPoints } }] };
  };
  const keysOf = (...scopeMetrics: object[]) => {
    const request = ExportMetricsServiceRequest.fromObject({ resourceMetrics: [{ scopeMetrics }] });
    return reportFromOtlp(request).series.map(({ definition }) => seriesKey(definition));
  };
  assert.deepEqual(keysOf(library('http', '1', 'GET', 'PUT'), library('fetch', '1', 'GET')), [
    'calls{m=GET,otel_scope_name=http}',
    'calls{m=PUT}',
    'calls{m=GET,otel_scope_name=fetch}',
  ]);
  assert.deepEqual(keysOf(library('http', '1', 'GET'), library('http', '2', 'GET')), [
    'calls{m=GET,otel_scope_name=http,otel_scope_version=1}',
    'calls{m=GET,otel_scope_name=http,otel_scope_version=2}',
  ]);
  assert.deepEqual(keysOf(library('http', '1', 'GET'), library('http', '1', 'GET')), ['calls{m=GET}', 'calls{m=GET}']);
});

test('remote write: a series without a name is refused with its labels', () => {
  const { rejected, reason } = reportFromRemoteWrite(writeRequest(timeseries({ instance: 'h', a: 'b' }, [[1, 1]])));
  assert.equal(rejected, 1);
  assert.equal(reason, 'the series {a="b", instance="h"} has no label __name__, which names its metric');
});

test('OTLP: gauges, sums, histograms and summaries; host and service come from the resource', () => {
  const text = (key: string, value: string) => ({ key, value: { stringValue: value } });
  const point = { timeUnixNano: '1700000000123000000', attributes: [text('http.route', '/'), text('empty', '')] };
  const report = reportFromOtlp(
    ExportMetricsServiceRequest.fromObject({
      resourceMetrics: [
        {
          resource: { attributes: [text('host.name', 'web-1'), text('service.name', 'shop')] },
          scopeMetrics: [
            {
              metrics: [
                { name: 'queue.length', gauge: { dataPoints: [{ ...point, asInt: '7' }] } },
                {
                  name: 'requests',
                  sum: { isMonotonic: true, aggregationTemporality: 2, dataPoints: [{ ...point, asDouble: 3 }] },
                },
                {
                  name: 'changes',
                  unit: '1',
                  sum: { aggregationTemporality: 1, dataPoints: [{ ...point, asDouble: 3 }] },
                },
                {
                  name: 'request.duration',
                  unit: 's',
                  histogram: {
                    aggregationTemporality: 2,
                    dataPoints: [{ ...point, count: 4, sum: 2.5, bucketCounts: [1, 2, 1], explicitBounds: [0.1, 1] }],
                  },
                },
              ],
            },
          ],
        },
      ],
    }),
  );
  const labels = 'http.route=/,job=shop';
  const at = 1_700_000_000_123;
  assert.deepEqual(seriesOf(report), [
    ['web-1', `queue.length{${labels}}`, '', 'gauge', [[at, 7]]],
    ['web-1', `requests_total{${labels}}`, '', 'counter', [[at, 3]]],
    ['web-1', `request_duration_seconds_bucket{${labels},le=0.1}`, '', 'counter', [[at, 1]]],
    ['web-1', `request_duration_seconds_bucket{${labels},le=1}`, '', 'counter', [[at, 3]]],
    ['web-1', `request_duration_seconds_bucket{${labels},le=+Inf}`, '', 'counter', [[at, 4]]],
    ['web-1', `request_duration_seconds_count{${labels}}`, '', 'counter', [[at, 4]]],
    ['web-1', `request_duration_seconds_sum{${labels}}`, 's', 'counter', [[at, 2.5]]],
  ]);
  assert.deepEqual(
    report.deltas.map(({ series, values, timeMs }) => [series.map(seriesKey), values, timeMs]),
    [[[`changes{${labels}}`], [3], at]],
  );
});

/** The series of resources that have one gauge each, without `target_info`. */
function keysOfGauges(...resources: (readonly [ofResource: object, ofPoint: object])[]): string[] {
  const attributes = (all: object) =>
    Object.entries(all).map(([key, value]) => ({
      key,
      value: typeof value === 'string' ? { stringValue: value } : value,
    }));
  const resourceMetrics = resources.map(([ofResource, ofPoint]) => ({
    resource: { attributes: attributes({ 'host.name': 'web-1', ...ofResource }) },
    scopeMetrics: [
      { metrics: [{ name: 'm', gauge: { dataPoints: [{ attributes: attributes(ofPoint), asInt: 1 }] } }] },
    ],
  }));
  const { series } = reportFromOtlp(ExportMetricsServiceRequest.fromObject({ resourceMetrics }));
  return series.flatMap(({ definition }) => (definition.metric === 'm' ? seriesKey(definition) : []));
}

test('OTLP: an attribute called job does not join the series of different resources', () => {
  assert.deepEqual(
    keysOfGauges(
      [{ 'service.name': 'shop' }, { job: 'mail' }],
      [{ 'service.name': 'blog' }, { job: 'mail' }],
      [{ 'service.name': 'mail' }, { job: 'mail' }],
      [{ 'service.name': 'cron', job: 'backup' }, {}],
    ),
    [
      'm{job=mail,resource.job=shop}',
      'm{job=mail,resource.job=blog}',
      'm{job=mail}',
      'm{job=cron,resource.job=backup}',
    ],
  );
});

test('OTLP: maps, bytes and nested lists in attributes become texts', () => {
  const nested = (depth: number): object =>
    depth === 0 ? { intValue: 1 } : { arrayValue: { values: [nested(depth - 1)] } };
  const map = { kvlistValue: { values: ['z', 'y'].map((key) => ({ key, value: nested(0) })) } };
  assert.deepEqual(keysOfGauges([{}, { a: map }], [{}, { a: { bytesValue: 'AP8=' } }], [{}, { a: nested(12) }]), [
    'm{a={"y":"1","z":"1"}}',
    'm{a=AP8=}',
    `m{a=${'['.repeat(12)}"1"${']'.repeat(12)}}`,
  ]);
});

function requestOf(rows: readonly HostRows[]): Uint8Array {
  const draft = new WriteRequestDraft();
  new SentSeries(0).addEntry({ stampMs: 0, rows, samples: [], hosts: [] }, draft);
  return Buffer.concat(Array.from(draft.requests(), ({ body }) => body));
}

test('rows sent by remote write are read as the same samples', () => {
  const schema = schemaOf([
    { metric: 'system.cpu.utilization', labels: { 'cpu.mode': 'user' }, unit: '1', kind: 'gauge' },
    { metric: 'node_load1', labels: { job: 'node', zone: 'a' }, unit: '', kind: 'gauge' },
  ]);
  const rows = (host: string, timestamps: number[], values: number[]): HostRows => ({
    host: host as HostId,
    schema,
    timestamps,
    packed: pack(Float64Array.from(values)),
  });
  const body = requestOf([
    rows('web-1', [1_700_000_000_000, 1_700_000_001_000], [0.5, 0.25, 3, Number.NaN]),
    rows('web-2', [1_700_000_000_000], [0.1, 1]),
    rows('web-1', [1_700_000_002_000], [0.125, 4]),
  ]);
  const sent = prometheus.WriteRequest.decode(body).timeseries.map(({ labels }) =>
    labels?.map(({ name }) => name).join(),
  );
  assert.deepEqual(sent.slice(0, 2), ['__name__,cpu_mode,instance', '__name__,instance,job,zone']);
  assert.deepEqual(seriesOf(reportFromRemoteWrite(body)), [
    [
      'web-1',
      'system.cpu.utilization{cpu.mode=user}',
      '1',
      'gauge',
      [
        [1_700_000_000_000, 0.5],
        [1_700_000_001_000, 0.25],
        [1_700_000_002_000, 0.125],
      ],
    ],
    [
      'web-1',
      'node_load1{job=node,zone=a}',
      '',
      'gauge',
      [
        [1_700_000_000_000, 3],
        [1_700_000_002_000, 4],
      ],
    ],
    ['web-2', 'system.cpu.utilization{cpu.mode=user}', '1', 'gauge', [[1_700_000_000_000, 0.1]]],
    ['web-2', 'node_load1{job=node,zone=a}', '', 'gauge', [[1_700_000_000_000, 1]]],
  ]);
});

test('a series is sent in order of time, even if the other series of its host come and go', () => {
  const gauge = (metric: string): SeriesDefinition => ({ metric, labels: {}, unit: '', kind: 'gauge' });
  const [usual, larger] = [schemaOf([gauge('load')]), schemaOf([gauge('disk'), gauge('load')])];
  const blocks: HostRows[] = [];
  // The last row is late.
  for (const [at, schema] of [
    [0, usual],
    [2, larger],
    [3, usual],
    [1, usual],
  ] as const) {
    const packed = pack(new Float64Array(schema.series.length).fill(at));
    blocks.push({ host: 'web-1' as HostId, schema, timestamps: [1_000 * at], packed });
  }
  const sent = reportFromRemoteWrite(requestOf(blocks)).series.filter(({ definition }) => definition.metric === 'load');
  assert.deepEqual(
    sent.flatMap(({ times }) => times),
    [0, 1_000, 2_000, 3_000],
  );
});

test.run();
