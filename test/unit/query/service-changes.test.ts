// "What changed?" for the series of PostgreSQL, Redis and nginx. They come by remote write 1.0, which does not say what a counter is.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { measure } from '../../../src/core/features/explain/points.ts';
import { compare } from '../../../src/core/features/explain/score.ts';
import { changeSentence } from '../../../src/core/features/explain/sentences.ts';
import { fromPromqlLabels } from '../../../src/core/data/prometheus/series.ts';

const test = suite('changes of services');
const START_MS = 1_800_000_000_000;
const PERIODS = { beforeMs: START_MS - 600_000, startMs: START_MS + 1, endMs: START_MS + 120_000 };

/** @param valueAt gets the seconds since the range began. @returns '' if the series has no notable change. */
function said(name: string, labels: Record<string, string>, valueAt: (second: number) => number): string {
  const { series } = fromPromqlLabels({ __name__: name, ...labels });
  const times = Float64Array.from({ length: 49 }, (_, at) => PERIODS.beforeMs + 15_000 * at);
  const points = measure(series, { times, values: times.map((time) => valueAt((time - START_MS) / 1000)) });
  const found = points && compare(points, PERIODS);
  return found?.notable
    ? changeSentence([{ hostId: 'db-1', ...series, unit: points?.unit ?? '', ...found }], false)
    : '';
}

const counter = (before: number, during: number) => (second: number) => 1e6 + second * (second < 0 ? before : during);

test('counters are rates, and have a title', () => {
  const shop = { job: 'postgresql', datid: '16384', datname: 'shop' };
  assert.is(
    said('pg_stat_database_xact_commit', shop, counter(20, 300)),
    '`PostgreSQL commits (shop)` is up from 20/s to 300/s',
  );
  assert.is(said('pg_stat_database_xact_commit', shop, counter(20, 20)), '');
  assert.is(
    said('nginx_connections_accepted', { job: 'edge' }, counter(40, 0)),
    '`nginx accepted connections (edge)` is down from 40/s to 0/s',
  );
  assert.is(
    said('redis_evicted_keys_total', { job: 'redis' }, counter(0, 50)),
    '`Redis evicted keys` is up from 0/s to 50/s',
  );
});

test('sessions that pile up are no counter, and a few more are no news', () => {
  const idle = { state: 'idle' };
  assert.is(
    said('pg_stat_activity_count', idle, (second) => 5 + Math.max(0, second)),
    '`PostgreSQL sessions (idle)` is up from 5 to 72.5',
  );
  assert.is(
    said('pg_stat_activity_count', idle, (second) => (second > 0 ? 6 : 2)),
    '',
  );
});

test('the age of transaction ids is not given in seconds', () => {
  assert.is(said('pg_database_wraparound_age_datfrozenxid_seconds', {}, counter(0, 9_000)), '');
});

test.run();
