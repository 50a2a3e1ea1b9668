// The output of `vedette top` and `vedette query`.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { bar, shorten, sparkline, valueText } from '../../../src/cli/common/print/figures-text.ts';
import { paintFor, widthOf } from '../../../src/cli/common/print/paint.ts';
import { querySeries, withEmptySteps } from '../../../src/cli/ask/query-screen.ts';
import { programLines } from '../../../src/cli/ask/top-programs.ts';
import { stableOrder, topLines } from '../../../src/cli/ask/top-screen.ts';

const test = suite('figures on a terminal');
const plain = paintFor({ isTTY: true }, { NO_COLOR: '1' });
const rows = (values: Record<string, number>) =>
  Object.entries(values)
    .map(([hostId, value]) => ({ hostId, value, samples: 1, other: false }))
    .sort((a, b) => b.value - a.value);

test('hosts keep their places until one is clearly ahead of another', () => {
  const first = stableOrder([], rows({ a: 50, b: 40, c: 30 }));
  assert.equal(first, ['a', 'b', 'c']);
  assert.equal(stableOrder(first, rows({ a: 50, b: 51, c: 30 })), ['a', 'b', 'c'], '2 % ahead');
  assert.equal(stableOrder(first, rows({ a: 50, b: 60, c: 30 })), ['b', 'a', 'c']);
  assert.equal(stableOrder(first, rows({ a: 50, b: 40, d: 45 })), ['a', 'd', 'b'], 'c has gone, d is new');
  assert.equal(stableOrder(first, rows({ c: 90, a: 10, b: 9.9 })), ['c', 'a', 'b']);
});

test('programs are shown with their place and host, and their names cannot control the terminal', () => {
  const dump = { name: 'pg_dump', unit: 'backup.service', container: '', hostId: 'db-3', hosts: 1, value: 6.1 };
  const programs = [dump, { ...dump, name: 'a\u001bb', unit: '', hosts: 12, value: 0.5 }];
  const lines = programLines(
    { subject: 'programs', by: 'cpu', period: 'the last 5m' },
    { programs, hostsConsidered: 20, complete: true },
    60,
    plain,
  );
  assert.match(lines[2] ?? '', /^pg_dump +backup\S+ +db-3 +6\.10 cores +█+$/);
  assert.match(lines[3] ?? '', /^a\\u001bb +12 hosts +0\.50 cores/);
  assert.ok(lines.every(({ length }) => length <= 60));
});

test('values have readable units', () => {
  const texts: [value: number, unit: string, text: string][] = [
    [0.314, '1', '31.4 %'],
    [1536, 'By', '1.5 KiB'],
    [2_097_152, 'By/s', '2 MiB/s'],
    [12_345, '{packet}/s', '12.3k/s'],
    [1_234, '', '1234'],
    [0.000_123_4, 's', '0.000123 s'],
    [-2.5e9, '{request}', '-2.5G'],
    [Number.NaN, 's', '–'],
  ];
  for (const [value, unit, text] of texts) assert.is(valueText(value, unit, 'system.cpu.utilization'), text);
  assert.is(valueText(1.5, '1', 'system.cpu.load_average.1m'), '1.5');
});

test('a sparkline fills the available width, with gaps for missing values', () => {
  assert.is(sparkline([0, 7, Number.NaN, 3.5], 10), '▁█ ▅');
  assert.is(sparkline([1, 1, 5, 5, 9, 9], 3), '▁▅█');
  assert.is(sparkline([], 5), '');
  assert.is(sparkline([3, 3], 5), '▅▅', 'a constant');
  assert.is(sparkline([1, 0.5, 0], 5, [0, 1]), '█▅▁', 'shares');
  assert.is(bar(0.5, 3), '█▌');
  assert.is(shorten('web-frontend-0017', 9), 'web-…0017');
});

test('a narrow terminal shows the whole title, and lines that fit', () => {
  const answer = { rows: rows({ 'a-host-with-a-long-name': 0.5 }), hostsConsidered: 1, complete: true };
  const view = {
    title: 'system.cpu.utilization, avg of the last 5m',
    metric: 'system.cpu.utilization',
    unit: '1',
  };
  const trend = new Map([['a-host-with-a-long-name', Array.from({ length: 40 }, (_, at) => at)]]);
  const lines = topLines(view, answer, ['a-host-with-a-long-name'], trend, widthOf({}, { COLUMNS: '50' }), plain);
  assert.equal(lines.slice(0, 3), ['system.cpu.utilization', 'avg of the last 5m', '1 of 1 host']);
  assert.ok(
    lines.every((line) => line.length <= 50),
    lines.join('\n'),
  );
});

test('lines fit into 80 columns, and have no colours with NO_COLOR', () => {
  const values = Object.fromEntries(
    Array.from({ length: 5 }, (_, at) => [`a-host-with-quite-a-long-name-${at}`, 1 - at / 10]),
  );
  const answer = { rows: rows(values), hostsConsidered: 9, complete: false, incompleteReason: 'shard 3 is away' };
  const view = { title: 'system.cpu.utilization', metric: 'system.cpu.utilization', unit: '1' };
  const trend = new Map(Object.keys(values).map((host) => [host, Array.from({ length: 40 }, (_, at) => at)]));
  const top = topLines(view, answer, stableOrder([], answer.rows), trend, 80, plain);
  assert.match(top.join('\n'), '5 of 9 hosts');
  assert.match(top.at(-1) ?? '', 'Incomplete: shard 3 is away');
  const columns = ['eth0', 'a-device-with-a-long-name-indeed'].map((device) => ({
    metric: 'system.network.packet.dropped',
    labels: { device, direction: 'receive' },
    unit: '{packet}',
    kind: 'gauge' as const,
    values: Array.from({ length: 360 }, (_, at) => at),
  }));
  const query = querySeries('web-1', { complete: true, columns }, 80, plain);
  for (const line of [...top, ...query]) {
    assert.ok(line.length <= 80, line);
    assert.not.match(line, '\x1b');
  }
});

test('the trend of a query is blank where the host has no samples, and keeps short peaks', () => {
  const timestamps = [...Array(40).keys()].map((at) => (at < 20 ? at : at + 80) * 1_000);
  const columns = [
    {
      metric: 'depth',
      labels: {},
      unit: '',
      kind: 'gauge' as const,
      values: timestamps.map((_, at) => [9, 0, 5, 5][at] ?? 1),
    },
  ];
  const answer = withEmptySteps({ complete: true, timestamps, columns }, { startMs: 0, endMs: 120_000, stepMs: 1_000 });
  assert.match(querySeries('web-1', answer, 120, plain, 'max').at(-1) ?? '', /█▅▁{8} {40}▁{10}/);
});

test.run();
