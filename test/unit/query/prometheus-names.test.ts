import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { hostCheck } from '../../../src/actors/cluster/access/tokens.ts';
import { parseSeriesName, seriesName } from '../../../src/actors/storage/redis/series-names.ts';
import type { SeriesKind } from '../../../src/core/data/model/frame.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import { parseReportedHostId } from '../../../src/core/base/ids.ts';
import { formerHostId, hostIdFrom, instanceName, mayBeFormerId } from '../../../src/core/base/instances.ts';
import { prometheusName, promqlLabel, promqlName } from '../../../src/core/data/prometheus/names.ts';
import { fromPromqlLabels, toPromqlLabels } from '../../../src/core/data/prometheus/series.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('names in Prometheus');

test('metrics have the names that the OTLP receiver of Prometheus gives them', () => {
  const table: [metric: string, unit: string, kind: SeriesKind, expected: string][] = [
    ['system.cpu.utilization', '1', 'gauge', 'system_cpu_utilization_ratio'],
    ['system.cpu.time', 's', 'counter', 'system_cpu_time_seconds_total'],
    ['system.network.io', 'By', 'counter', 'system_network_io_bytes_total'],
    ['system.network.packet.count', '{packet}', 'counter', 'system_network_packet_count_total'],
    ['system.memory.usage', 'By', 'gauge', 'system_memory_usage_bytes'],
    ['hw.temperature', 'Cel', 'gauge', 'hw_temperature_celsius'],
    ['disk.speed', 'By/s', 'gauge', 'disk_speed_bytes_per_second'],
    ['queue.total.bytes', 'By', 'counter', 'queue_bytes_total'],
    ['node_load1', '1', 'gauge', 'node_load1'],
    ['node_cpu_seconds_total', 's', 'counter', 'node_cpu_seconds_total'],
    ['vendor/metric', '', 'gauge', 'vendor_metric'],
  ];
  for (const [metric, unit, kind, expected] of table) assert.is(promqlName({ metric, unit, kind }), expected);
  const histogram = { metric: 'http.request.duration', unit: 's', kind: 'counter' } as const;
  assert.is(prometheusName(histogram, '_bucket'), 'http_request_duration_seconds_bucket');
  assert.is(prometheusName(histogram, '_count'), 'http_request_duration_seconds_count');
  assert.is(promqlLabel('network.io.direction'), 'network_io_direction');
});

test('a series is the same after conversion to PromQL labels and back', () => {
  const series = {
    metric: 'system.network.io',
    ...hostMetrics['system.network.io'],
    labels: { 'network.interface.name': 'eth0', 'network.io.direction': 'receive' },
  };
  const labels = toPromqlLabels('web-1', series);
  assert.equal(labels, {
    __name__: 'system_network_io_bytes_total',
    network_interface_name: 'eth0',
    network_io_direction: 'receive',
    instance: 'web-1',
  });
  const { decimals: _, ...definition } = series;
  assert.equal(fromPromqlLabels(labels), { host: 'web-1', series: definition });
});

test('series of node_exporter keep their names', () => {
  const labels = { __name__: 'node_cpu_seconds_total', instance: 'web-1:9100', job: 'node', cpu: '0', mode: 'idle' };
  const { host, series } = fromPromqlLabels(labels);
  assert.is(host, 'web-1:9100');
  assert.equal(series, {
    metric: 'node_cpu_seconds_total',
    unit: 's',
    kind: 'counter',
    labels: { cpu: '0', job: 'node', mode: 'idle' },
  });
  assert.equal(toPromqlLabels(host, series), labels);
});

test("Micrometer's process_cpu_usage keeps its name, and only that of a program becomes the agent's", () => {
  const metricOf = (labels: object) => fromPromqlLabels({ __name__: 'process_cpu_usage', ...labels }).series.metric;
  assert.equal([{ job: 'shop' }, { process_executable_name: 'java' }].map(metricOf), [
    'process_cpu_usage',
    'process.cpu.usage',
  ]);
});

test('all metrics of the agent can be told apart', () => {
  const names = Object.entries(hostMetrics).map(([metric, definition]) => promqlName({ metric, ...definition }));
  assert.is(new Set(names).size, names.length, names.join(' '));
});

const texts = fc
  .array(fc.constantFrom(...Array.from('a.~7E%_{}=,"\\ \n数😀'), 'x'.repeat(127)), { minLength: 1, maxLength: 6 })
  .map((parts) => parts.join(''));

test('any instance has an id that brokers accept, and that gives the instance back', () => {
  fc.assert(
    fc.property(texts, (name) => {
      const id = parseReportedHostId(hostIdFrom(name));
      assert.match(id, /^[\w.:@/~-]+$/);
      assert.is(instanceName(id), name);
      assert.ok(id === name || mayBeFormerId(formerHostId(id)));
    }),
  );
  assert.throws(() => parseReportedHostId('~61'), /may hold only/, 'that would be a second id for the host a');
  assert.throws(() => parseReportedHostId('büro'), /a host with this name has the id b~C3~BCro/);
});

test('a token may name a host as its sender does, or as release 0.1.0 did', () => {
  for (const allowed of ['https://a.example/?q=1', 'https://a.example/_q_1-cc8d70f6']) {
    hostCheck([allowed])(hostIdFrom('https://a.example/?q=1'));
    assert.throws(() => hostCheck([allowed])(hostIdFrom('https://a.example/?q=2')));
  }
});

test('any names come back from PromQL labels and from Redis', () => {
  fc.assert(
    fc.property(texts, fc.array(fc.tuple(texts, texts), { maxLength: 3 }), (name, pairs) => {
      const sent = { ...Object.fromEntries(pairs), __name__: name, instance: 'web-1' };
      const { host, series } = fromPromqlLabels(sent);
      assert.equal(toPromqlLabels(host, series), sent);
      assert.equal(parseSeriesName(seriesName(series)), { metric: series.metric, labels: series.labels });
    }),
  );
});

test.run();
