// level: full
// What the statecharts of running brokers are told, and what they make of it, as their streams show it.
import { strict as assert } from 'node:assert';
import { filter, map, type Observable } from 'rxjs';
import { test } from 'uvu';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { consume } from '../../../src/streams/channel.ts';
import type { ChartStreams } from '../../../src/streams/charts/transition.ts';
import { answerOf, startAgent, started } from '../../support/scenes.ts';

/** Returns a list that grows with the stream. */
function collect<T>(stream: Observable<T>): T[] {
  const all: T[] = [];
  stream.subscribe((each) => all.push(each));
  return all;
}

const messagesOf = ({ inbox }: ChartStreams) => collect(inbox.pipe(map(({ type }) => type)));

const storyOf = ({ transitions }: ChartStreams) =>
  collect(
    transitions.pipe(
      filter(({ changesState }) => changesState),
      map(({ event, to }) => `${event.type.startsWith('xstate.after') ? 'timeout' : event.type} → ${to}`),
    ),
  );

const follow = (cluster: World, broker: BrokerId, chart: string) =>
  cluster.inspector(broker).follow(`${broker}/${chart}`);

function rolesIn(cluster: World, shard: number) {
  const leader = cluster.ids.find((id) => cluster.broker(id).shards.get(shard)?.raft.status.serving);
  const follower = cluster.ids.find((id) => id !== leader);
  assert.ok(leader && follower);
  return { leader, follower };
}

test('a host reports, falls silent and is deleted; its neighbour hears nothing of that', async () => {
  const cluster = await started(1, 3, 1);
  const { leader } = rolesIn(cluster, 0);
  // The charts do not run yet. Their streams wait for them.
  const story = storyOf(follow(cluster, leader, 'host/web-1'));
  const neighbour = messagesOf(follow(cluster, leader, 'host/web-2'));

  const { agent } = startAgent(cluster, 'web-1', 1);
  startAgent(cluster, 'web-2', 2);
  await cluster.until('web-1 is online', () => story.length === 1);
  agent.stop();
  await cluster.until('web-1 is offline', () => story.length === 3);
  await answerOf(cluster, 'web-1 is deleted', cluster.broker(leader).admin.forgetHost('web-1'));

  assert.deepEqual(story, ['beat → online', 'timeout → suspect', 'timeout → offline', 'forget → retired']);
  assert.ok(neighbour.includes('beat') && !neighbour.includes('forget'));
});

test('a broker stops: it hands its shard over, and ends its subscription', async () => {
  const cluster = await started(2, 3, 1);
  const { leader } = rolesIn(cluster, 0);
  const broker = storyOf(follow(cluster, leader, 'broker'));
  const subscription = storyOf(follow(cluster, leader, 'subscription/1'));
  const members = cluster.ids.map((id) => storyOf(follow(cluster, id, 'raft/shard-0')));
  const request = { delivery: vedette.v1.Delivery.EVERY, hostIds: ['*'] };
  cluster
    .client(`mem-${leader}:1`)
    .subscribe(request)
    .inbox.subscribe({ error() {} });
  await cluster.until('the subscription is open', () => subscription.length > 0);

  cluster.stop(leader, () => {});
  await cluster.until('the broker has stopped', () => !cluster.isRunning(leader));
  await cluster.advance(100);

  assert.deepEqual(broker, ['stop → stopping', 'drained → stopped']);
  assert.deepEqual(subscription, ['opened → live', 'closed → closed']);
  assert.deepEqual(
    members.find((story) => story[0]?.startsWith('timeoutNow')),
    ['timeoutNow → candidate', 'voteReply → leader.settling', 'applied → leader.serving'],
  );
});

for (const [what, chart, role] of [
  ["a peer's Raft message", 'raft/shard-0', 'follower'],
  ["a host's heartbeat", 'host/web-1', 'leader'],
] as const)
  test(`an assertion that fails on ${what} ends the simulation, at the same moment in every run`, async () => {
    async function failedAt(): Promise<number> {
      const cluster = await started(3, 3, 1);
      const id = rolesIn(cluster, 0)[role];
      consume(follow(cluster, id, chart).transitions, ({ event }) => {
        assert.ok(event.type !== 'append' && event.type !== 'beat', 'a planted assertion');
      });
      startAgent(cluster, 'web-1', 1);
      await assert.rejects(cluster.advance(10_000), { message: 'a planted assertion' });
      return cluster.clock.monotonic();
    }
    assert.equal(await failedAt(), await failedAt());
  });

test.run();
