import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { isLabelName, isMetricName, matchNames, matchSeries, seriesKey } from '../../../src/core/data/model/names.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('names');
const series = (metric: string, labels: Record<string, string> = {}): SeriesDefinition => ({
  metric,
  labels,
  unit: '1',
  kind: 'gauge',
});

test('in a glob, * matches any text and ? matches one character', () => {
  const table: [pattern: string, text: string, expected: boolean][] = [
    ['*', '', true],
    ['*', 'anything', true],
    ['web-*', 'web-1', true],
    ['web-*', 'db-1', false],
    ['web-?', 'web-1', true],
    ['web-?', 'web-10', false],
    ['*a*b*c', 'xxaxxbxxc', true],
    ['*a*b*c', 'xxaxxcxxb', false],
    ['a.b', 'axb', false],
    ['exact', 'exact', true],
  ];
  for (const [pattern, text, expected] of table)
    assert.is(matchNames([pattern])(text), expected, `${pattern} on ${text}`);
  assert.ok(matchNames([])('whoever'), 'without patterns all names match');
});

test('no glob takes exponential time', () => {
  assert.not(matchNames([`${'*a'.repeat(500)}b`])('a'.repeat(20_000)));
});

test('series are selected by names, globs and labels', () => {
  const read = series('system.disk.io', { 'disk.io.direction': 'read', 'system.device': 'vda' });
  assert.ok(matchSeries(['system.disk.io'])(read));
  assert.ok(matchSeries(['system.*'])(read));
  assert.ok(matchSeries(['system.disk.io{disk.io.direction=read}'])(read));
  assert.not(matchSeries(['system.disk.io{constructor=*}'])(read), 'every object has a constructor');
  assert.ok(matchSeries(['system.disk.io{disk.io.direction="read",system.device=vd*}'])(read));
  assert.not(matchSeries(['system.disk.io{disk.io.direction=write}'])(read));
  assert.not(matchSeries(['system.disk.io{no.such=read}'])(read));
  assert.ok(matchSeries([])(read));
});

test('the error for a malformed selector names the field', () => {
  for (const bad of ['{a=b}', 'name{a=b', 'name{a}', 'name{=b}']) {
    assert.throws(
      () => matchSeries([bad]),
      (error: { code?: string; field?: string }) => error.code === 'INVALID_ARGUMENT' && error.field === 'metrics',
      bad,
    );
  }
});

test('names may have the characters of OpenTelemetry and Prometheus', () => {
  for (const good of ['system.cpu.utilization', 'node_cpu_seconds_total', 'job:rate5m', 'a', 'x'.repeat(200)])
    assert.ok(isMetricName(good), good);
  for (const bad of ['', '1abc', 'with space', 'é', 'x'.repeat(201), 'a{b}']) assert.not(isMetricName(bad), bad);
  assert.ok(isLabelName('cpu.mode'));
  assert.not(isLabelName('a b'));
});

test('the key of a series does not depend on the order of its labels', () => {
  assert.is(seriesKey(series('m', { b: '2', a: '1' })), 'm{a=1,b=2}');
  assert.is(seriesKey(series('m')), 'm');
});

test('the key of a series quotes only the values that could be misread', () => {
  assert.is(seriesKey(series('m', { a: 'x=y', b: 'rw,nosuid', c: '{"d"}' })), 'm{a=x=y,b=rw,nosuid,c={"d"}}');
  assert.is(seriesKey(series('m', { a: '1,b=2' })), 'm{a="1,b=2"}');
  const text = fc.string({ unit: fc.constantFrom('a', 'b', ',', '=', '"', '}', '\\', ',b=', ',c='), maxLength: 3 });
  const labelsByKey = new Map<string, object>();
  for (const labels of fc.sample(fc.dictionary(fc.constantFrom('a', 'b', 'c'), text), 20_000)) {
    const key = seriesKey(series('m', labels));
    assert.equal({ ...labels }, labelsByKey.get(key) ?? { ...labels }, key);
    labelsByKey.set(key, { ...labels });
  }
});

test.run();
