// level: full
// Large fleets get shorter answers: only the hosts that matter to a rule, and only those that have changed. Nothing may get lost by that.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createLocalPool } from '../../../src/actors/base/api/query-client.ts';
import { createFetchHosts } from '../../../src/actors/query/queries/fetch-hosts.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { vedette } from '../../../src/core/data/proto/proto.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit, startAgent } from '../../support/scenes.ts';
import { scrapedBroker } from '../../support/scraped-broker.ts';

const LOAD: SeriesDefinition = { metric: 'load', labels: {}, unit: '1', kind: 'gauge' };
const world = createWorld({ brokers: 3, shards: 8, replicas: 1, seed: 1 });
const [first, , last] = world.ids as [BrokerId, BrokerId, BrokerId];
const pool = () => createLocalPool(world.broker(first).service);
const report = (host: string, value: number) =>
  commit(world, hostRows(host, [LOAD], [Math.floor(world.clock.now())], [value]));

test.before(async () => {
  for (const id of world.ids) world.start(id);
  await world.until('all brokers are ready', allReady(world));
  for (let n = 0; n < 120; n++) await report(`h${n}`, n);
});

test('shards return the hosts beyond a limit, and those that have an alert', async () => {
  async function hostsFor(screen: vedette.v1.IHostScreen) {
    const asked = pool().call((client) => client.aggregate({ metric: 'load', groupBy: ['host'], screen }));
    return (await answerOf(world, 'the values', asked)).series.map(({ group }) => group?.['host']);
  }
  assert.equal(await hostsFor({ limit: 117, kept: ['h5', 'gone'] }), ['h118', 'h119', 'h5']);
  assert.equal(await hostsFor({ limit: 2, isBelow: true }), ['h0', 'h1']);
});

test('a host with an alert is still read when its value is normal, so a short recovery does not end the alert', async () => {
  const { cluster, put, add, alerts } = await scrapedBroker();
  const { page } = add('web-1', 'app', { load: 9 }, { everyMs: 1_000 });
  await put('busy', { metric: 'load', fn: 'last', window: '10s', threshold: 5, for: '12s' });
  const state = () => alerts().list().alerts[0]?.state;
  await cluster.until('it fires', () => state() === 'firing', 30_000);
  page['load'] = 1;
  await cluster.until('it no longer fires', () => state() !== 'firing', 60_000);
  assert.is(state(), 'recovering');
});

test('a list that is kept up by its changes equals a new one, also with a missing shard', async () => {
  const { service } = world.broker(first);
  let fetched = 0;
  const listHosts: typeof service.listHosts = async (request, context) => {
    const answer = await service.listHosts(request, context);
    fetched += answer.hosts?.length ?? 0;
    return answer;
  };
  const kept = createFetchHosts(createLocalPool({ ...service, listHosts }));
  async function compare() {
    fetched = 0;
    const [list, fresh] = await answerOf(world, 'the lists', Promise.all([kept([]), createFetchHosts(pool())([])]));
    assert.equal(list, fresh);
    return { fetched, complete: list.complete, state: list.hosts.find(({ hostId }) => hostId === 'a')?.state };
  }
  assert.is((await compare()).fetched, 120);
  await report('h7', 1);
  assert.is((await compare()).fetched, 0);
  const { agent } = startAgent(world, 'a', 1);
  await world.advance(5_500);
  assert.equal(await compare(), { fetched: 1, complete: true, state: 'online' });
  agent.stop();
  await world.advance(30_000);
  assert.equal(await compare(), { fetched: 1, complete: true, state: 'offline' });
  world.crash(last);
  assert.is((await compare()).complete, false);
});

test('a silence for the offline host asks no shard, so it does not wait for the missing one', async () => {
  await world.advance(5_000);
  const { alerts } = world.broker(first);
  async function silence(fields: object) {
    const began = world.clock.monotonic();
    const saved = await answerOf(world, 'a silence', alerts.putSilence(null, { for: '1h', ...fields }, undefined));
    return { waits: world.clock.monotonic() - began >= limits.queries.listMs, warns: Boolean(saved.warnings?.length) };
  }
  assert.equal(await silence({ hosts: ['nobody'] }), { waits: true, warns: true });
  assert.equal(await silence({ hosts: ['a'], labels: { rloe: 'db' } }), { waits: true, warns: true });
  assert.equal(await silence({ hosts: ['a'], rules: ['host-offline'] }), { waits: false, warns: false });
  assert.equal(await silence({ hosts: ['a'], rules: ['host-ofline'] }), { waits: false, warns: true });
});

test.run();
