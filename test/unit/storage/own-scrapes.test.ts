// An import leaves out only the samples that vedette has scraped itself.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isWithin, ownScrapes } from '../../../src/cli/prometheus/own-scrapes.ts';
import type { Api } from '../../../src/cli/prometheus/systems.ts';

const TARGET = { job: 'node', instance: 'db:9100' };
const NOON = Date.UTC(2026, 0, 1, 12);

/** A system whose `up` has a value each minute. */
const withUp = (labels: object, offsetSeconds: number, ups: readonly number[]) =>
  (async (path: string) => {
    if (path === 'rules') return { data: { groups: [{ rules: [{ name: 'busy' }] }] } };
    const values = ups.map((up, minute) => [NOON / 1000 + 60 * minute + offsetSeconds, `${up}`]);
    return { data: { result: [{ metric: { __name__: 'up', ...labels }, values }] } };
  }) as Api;

async function leftOut(name: string, labels: object, ups: readonly number[]): Promise<number[]> {
  const systems = { prometheus: withUp(TARGET, 30, [1, 1, 1, 1, 1]), vedette: withUp(labels, 0, ups) };
  const spans = (await ownScrapes(systems, NOON, NOON + 300_000))({ __name__: name, ...TARGET });
  return [0, 1, 2, 3, 4].filter((minute) => isWithin(spans, NOON + 60_000 * minute + 30_000));
}

test('the minutes in which the scrapes of vedette have failed are imported', async () => {
  assert.equal(await leftOut('load', TARGET, [1, 1, 0, 1, 1]), [0, 3]);
});

test('an equal target of another site is imported, and so is the result of a rule', async () => {
  assert.equal(await leftOut('load', { ...TARGET, site: 'other' }, [1, 1, 1, 1, 1]), []);
  assert.equal(await leftOut('busy', TARGET, [1, 1, 1, 1, 1]), []);
});

test.run();
