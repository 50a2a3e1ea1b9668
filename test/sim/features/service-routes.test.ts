// Dismissing and forgetting services: whole brokers and agents on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { AgentServices } from '../../../src/actors/agent/agent.ts';
import { loadSchemas } from '../../../src/actors/base/api/check-body.ts';
import { createLocalPool } from '../../../src/actors/base/api/query-client.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { serviceRoutes } from '../../../src/actors/features/services/service-routes.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import type { HostService } from '../../../src/core/data/model/host-service.ts';
import { allReady, answerOf, startAgent } from '../../support/scenes.ts';

const test = suite('dismissing and forgetting services');
const REDIS: HostService = { name: 'redis', port: 6379, state: 'found' };
const redisOn = (host: string) => ({ host, name: 'redis', port: 6379 });

async function started(brokers: number): Promise<World> {
  const cluster = createWorld({ brokers, shards: 1, replicas: brokers, seed: 1, startMs: 1_700_000_000_000 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

/** It reports to the last broker, and requests go to the first. */
const startHost = (cluster: World, name: string, services: Partial<AgentServices> = {}) =>
  startAgent(cluster, name, 1, 1_000, {
    brokers: cluster.addresses.slice(-1),
    services: { list: () => [REDIS], stop() {}, ...services },
  }).agent;

async function call(cluster: World, method: string, last: string, body?: object): Promise<unknown> {
  const { documents, service, forgetService } = cluster.broker('broker-1' as BrokerId);
  const routes = serviceRoutes(documents, createLocalPool(service), forgetService);
  const route = routes.find((one) => one.method === method && one.path.endsWith(last));
  const answer = route?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body });
  return answerOf(cluster, last, Promise.resolve(answer));
}

/** Resolves to the text for the audit log, or to that of the error. */
const post = (cluster: World, last: string, body: object): Promise<string> =>
  call(cluster, 'POST', last, body).then((reply) => (reply as { change: string }).change, describeError);

const dismiss = (cluster: World, hosts: string[], dismissed = true) =>
  post(cluster, 'dismissals', { services: hosts.map(redisOn), dismissed });

async function dismissedHosts(cluster: World): Promise<string[]> {
  const { dismissals } = (await call(cluster, 'GET', 'dismissals')) as Json<'DismissalList'>;
  return dismissals.map(({ host }) => host).sort();
}

// Virtual time would run on while the first request loads the schemas.
test.before(async () => void (await loadSchemas()));

test('only listed services are dismissed, and each can be taken back', async () => {
  const cluster = await started(1);
  for (const name of ['db-1', 'db-2', 'db-3']) startHost(cluster, name);
  await cluster.advance(10_000);
  assert.is(await dismiss(cluster, ['db-1', 'db-2', 'later']), 'dismissed redis:6379 on db-1, redis:6379 on db-2');
  await dismiss(cluster, ['db-1']);
  assert.equal(await dismissedHosts(cluster), ['db-1', 'db-2']);
  assert.match(await dismiss(cluster, ['later']), 'nothing to dismiss');
  assert.is(await dismiss(cluster, ['db-1'], false), 'took back the dismissal of redis:6379 on db-1');
  assert.equal(await dismissedHosts(cluster), ['db-2']);
});

test('an agent at another broker forgets a service with its dismissal, or the user learns why not', async () => {
  const cluster = await started(2);
  startHost(cluster, 'db-1', { forget: (name, port) => (name === 'redis' && port === 6379 ? 'forgotten' : 'unknown') });
  startHost(cluster, 'runs', { forget: () => 'running' });
  startHost(cluster, 'full', { forget: () => assert.unreachable('the disk is read-only') as never });
  startHost(cluster, 'bare');
  const gone = startHost(cluster, 'gone');
  await cluster.advance(10_000);
  gone.stop();
  await dismiss(cluster, ['db-1', 'runs']);
  const forget = (host: string) => post(cluster, 'forget', redisOn(host));
  assert.is(await forget('db-1'), 'forgot the service redis:6379 on db-1');
  assert.match(await forget('runs'), /redis on runs is not forgotten: it still runs.*--service redis:6379=off/);
  assert.match(await forget('full'), 'the disk is read-only');
  assert.match(await forget('bare'), 'its agent watches no services');
  assert.match(await forget('gone'), 'its agent is not connected');
  assert.match(await forget('typo'), 'there is no redis:6379 on typo');
  assert.equal(await dismissedHosts(cluster), ['runs']);
});

test.run();
