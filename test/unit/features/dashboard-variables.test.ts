// The variables and macros of dashboards. The expected texts are those that Grafana sends to Prometheus.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Variable } from '../../../src/core/features/saved-dashboards/model.ts';
import {
  ALL,
  chosenOf,
  fillMacros,
  fillVariables,
  variablesIn,
} from '../../../src/core/features/saved-dashboards/variables.ts';

const options = [{ value: 'a.b:80', text: 'First' }, { value: 'c' }];
const fill = (text: string, selected: string[], fields: Partial<Variable> = {}, as: 'query' | 'text' = 'query') =>
  fillVariables(text, new Map([['x', chosenOf({ name: 'x', kind: 'list', options, ...fields }, selected)]]), as);

test('a variable has three spellings, and other names stay', () => {
  assert.is(fill(`$x \${x}y [[x]] $xy $1 $hosts $constructor`, ['c']), 'c cy c $xy $1 $hosts $constructor');
  assert.equal(variablesIn(`$a \${b:pipe} [[c]] $a $`), ['a', 'b', 'c']);
});

test('one value stays text in its string, unless it is a whole matcher', () => {
  assert.is(fill('"$x"', ['a.b"\\$&']), String.raw`"a.b\"\\$&"`);
  assert.is(fill('up{$x}', ['job="a"']), 'up{job="a"}');
});

test('a variable that allows several values is a regular expression', () => {
  assert.is(fill('$x', ['a.b:80'], { multiple: true }), String.raw`a\\.b:80`);
  assert.is(fill('$x', ['C:\\', '"|'], { multiple: true }), String.raw`(C:\\\\|\\\"\\|)`);
  assert.is(fill('$x', [ALL], { all: true }), String.raw`(a\\.b:80|c)`);
  assert.is(fill(`$x \${x:pipe}`, [ALL], { all: true, allValue: '.+' }), '.+ .+');
});

test('a format chooses how the values are joined, and a title shows their texts', () => {
  const formats = ['pipe', 'csv', 'regex', 'doublequote', 'text', 'glob'].map((format) => `\${x:${format}}`).join(' ');
  assert.is(
    fill(formats, ['a.b:80', 'c'], { multiple: true }),
    String.raw`a.b:80|c a.b:80,c (a\.b:80|c) "a.b:80","c" First + c {a.b:80,c}`,
  );
  assert.is(fill('On $x', [ALL], { all: true, allValue: '.+' }, 'text'), 'On All');
});

test('macros follow the step and the range', () => {
  const times = { stepSeconds: 15, rangeSeconds: 3_600, endMs: 7_200_000 };
  assert.is(
    fillMacros(`$__interval $__interval_ms $__rate_interval $__range \${__range_s}s $__range_ms $__from`, times),
    '15s 15000 60s 3600s 3600s 3600000 3600000',
  );
  assert.is(fillMacros(`\${__to:date:seconds} \${__auto:30:10} \${__auto:30:300}`, times), '7200 120s 300s');
  assert.is(fillMacros('$__rate_interval', { ...times, stepSeconds: 120 }), '135s');
  assert.is(fillMacros('$__rate_interval', { ...times, scrapeSeconds: 60 }), '240s');
});

test.run();
