// JSON of OTLP is stored in either spelling, and the sender learns what is lost.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { finish } from '../../../../src/core/base/work.ts';
import { decodeOtlp } from '../../../../src/core/data/protocols/otlp-request.ts';
import { Refusals } from '../../../../src/core/data/protocols/refusals.ts';
import { reportFromOtlp } from '../../../support/otlp.ts';

const attribute = (key: string, value: object) => ({ key, value });
const times = { startTimeUnixNano: '1800000000000000000', timeUnixNano: '1800000060000000000' };
const sum = {
  aggregationTemporality: 1,
  isMonotonic: true,
  dataPoints: [
    { ...times, attributes: [attribute('route', { stringValue: '/cart' })], asInt: '7' },
    { ...times, asDouble: 2.5 },
  ],
};
const histogram = {
  aggregationTemporality: 2,
  dataPoints: [{ ...times, count: '3', sum: 4, bucketCounts: ['1', '2'], explicitBounds: [1] }],
};
const metrics = [
  { name: 'orders', sum },
  { name: 'wait', histogram },
];
const resource = { attributes: [attribute('service.name', { stringValue: 'shop' })] };
const REQUEST = JSON.stringify({ resourceMetrics: [{ resource, scopeMetrics: [{ scope: { name: 'a' }, metrics }] }] });

function read(json: string) {
  const batch = { refusals: new Refusals(), warning: '' };
  const { series, deltas } = reportFromOtlp({ resourceMetrics: finish(decodeOtlp(Buffer.from(json), true, batch)) });
  return { series, deltas, refused: batch.refusals.count, reason: batch.refusals.reason || batch.warning };
}

test('other spellings and harmless fields change nothing', () => {
  const expected = read(REQUEST);
  assert.equal([expected.series.length, expected.deltas.length, expected.reason], [4, 2, '']);
  const scopes = JSON.stringify([{ instrumentationLibrary: { name: 'a' }, metrics }]);
  const exemplar = JSON.stringify({ asDouble: 1, filteredAttributes: [attribute('a', { intValue: 1 })] });
  for (const json of [
    REQUEST.replaceAll(/"\w+":/g, (name) => name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)),
    REQUEST.replace('scopeMetrics', 'instrumentationLibraryMetrics').replace('"scope"', '"instrumentationLibrary"'),
    REQUEST.replace('"scopeMetrics"', `"instrumentationLibraryMetrics":${scopes},"scopeMetrics"`),
    REQUEST.replace(':1,', ':"AGGREGATION_TEMPORALITY_DELTA",').replace('true', '"true"'),
    REQUEST.replace(':1,', ':"1",').replaceAll('"1800000060000000000"', '"1.80000006e18"'),
    REQUEST.replaceAll('{"', '{"comingSoon":{"level":3},"labels":[],"'),
    REQUEST.replace('"asInt"', `"exemplars":[${exemplar}],"asInt"`).replace('"count"', '"min":0,"count"'),
  ])
    assert.equal(read(json), expected, json);
});

test('the answer names a field that costs samples or labels, at any depth', () => {
  for (const [known, written, refused, reason] of [
    [
      'resourceMetrics',
      'data',
      3,
      'the field "data" is not understood, so its data is not stored; use resourceMetrics',
    ],
    ['scopeMetrics', 'scopes', 3, '"resourceMetrics.scopes"'],
    ['"resource"', '"origin"', 0, '"resourceMetrics.origin"'],
    ['"resource":{', '"resource":{"host.name":"web-1",', 0, 'resource.host.name" is not understood'],
    ['"asDouble"', '"http.route":"/","asDouble"', 0, 'its data is not stored; use attributes'],
    [JSON.stringify(resource), '{"service":"shop"}', 0, 'resource.service" is not understood'],
    [JSON.stringify(resource), JSON.stringify(resource.attributes), 0, 'resourceMetrics.resource is [{'],
    [JSON.stringify(sum), JSON.stringify([sum]), 2, 'it must be an object'],
    [REQUEST, `[${REQUEST}]`, 3, 'the body is [{'],
    ['"sum":{', '"intSum":{', 2, 'use gauge or sum or'],
    ['dataPoints', 'points', 0, 'sum.points" is not understood, so its data is not stored; use dataPoints'],
    ['"asDouble"', '"tags":{"route":"/"},"asDouble"', 0, 'use attributes'],
    ['"stringValue":"/cart"', '"string":"/cart"', 0, 'use stringValue or'],
    ['aggregationTemporality', 'aggregationTemporalty', 0, 'use aggregationTemporality'],
    ['aggregationTemporality', 'temporality', 0, 'use aggregationTemporality'],
    ['bucketCounts', 'bucketCount', 0, 'use bucketCounts'],
    ['bucketCounts', 'buckets', 0, 'dataPoints.buckets"'],
    [':1,', ':"DELTA",', 2, 'is "DELTA", so its data is not stored; it must be 1 for deltas'],
    ['"7"', '"seven"', 1, 'dataPoints.asInt is "seven"'],
    ['["1","2"]', '["1",null]', 1, 'it must be a list of numbers'],
  ] as const) {
    const found = read(REQUEST.replace(known, written));
    assert.match(found.reason, reason);
    assert.is(found.refused, refused, written);
  }
});

test('a wrong value costs only its data point', () => {
  const { series, deltas } = read(REQUEST.replace('"7"', '"seven"'));
  assert.equal([series, deltas], [read(REQUEST).series, read(REQUEST).deltas.slice(1)]);
});

test.run();
