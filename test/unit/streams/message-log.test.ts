// The messages between brokers, as the inspector shows them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerPool } from '../../../src/actors/dashboard/brokers/broker-pool.ts';
import { askAllProcesses } from '../../../src/actors/dashboard/machines.ts';
import { pairMessages } from '../../../src/actors/base/inspector/pair-messages.ts';
import type { RecordedMessage } from '../../../src/actors/base/inspector/recording.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { isVote } from '../../../src/streams/charts/message-log.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { started } from '../../support/scenes.ts';

test('votes are always kept, other messages only while somebody watches, and lost ones have no arrival time', async () => {
  const cluster = await started(1);
  const logs = cluster.ids.map((id) => cluster.inspector(id).messages);
  const since = (moment: number) => logs.flatMap((log) => log.since(moment));
  assert.ok(since(0).length > 0 && since(0).every(isVote));

  const began = cluster.clock.now();
  const { leader } = cluster.broker(cluster.ids[0] as BrokerId).view.status();
  cluster.links.inject(`mem-${leader}:1`, '*', { cut: true });
  cluster.links.inject('*', `mem-${leader}:1`, { cut: true });
  await cluster.advance(3_000);
  const seen = pairMessages(since(began));
  const isWithLeader = ({ from, to }: RecordedMessage) => from === leader || to === leader;
  assert.ok(seen.some((message) => message.type === 'vote' && !isWithLeader(message) && message.arrivedAt !== null));
  const lost = seen.filter(isWithLeader);
  assert.ok(lost.length > 0 && lost.every(({ arrivedAt }) => arrivedAt === null));

  await cluster.advance(11_000);
  assert.ok(logs.every(({ seen: messages }) => !messages.observed));
  assert.ok(since(began).length > 0 && since(0).every(isVote));
});

test('a message whose sender has died is known from its receiver', () => {
  const half = { from: 'a', to: 'b', type: 'append', term: 3, number: 7 } as const;
  const seen = [{ ...half, end: 'arrived', at: 5 }] as unknown as Parameters<typeof pairMessages>[0];
  assert.equal(pairMessages(seen), [{ from: 'a', to: 'b', type: 'append', term: 3, sentAt: 5, arrivedAt: 5 }]);
});

test('messages that a broker received before it died do not look lost', async () => {
  const clock = createVirtualClock();
  const at = clock.now();
  const half = { from: 'a', to: 'b', type: 'append', term: 3, number: 7 };
  const seen = new Map([
    ['http-a', [{ ...half, end: 'sent', at }]],
    ['http-b', [{ ...half, end: 'arrived', at: at + 1 }]],
  ]);
  const ask = askAllProcesses({
    pool: { brokers: ['a', 'b'].map((id) => ({ id, httpAddress: `http-${id}` })) } as unknown as BrokerPool,
    async fetchJson(address) {
      if (!seen.has(address)) throw new Error('connection refused');
      return { status: 200, body: { seen: seen.get(address), complete: true } };
    },
    askSupervisor: null,
    drawChart: async () => '',
    inspector: createInspector({ clock }),
    clock,
  });
  const arrivals = async () => {
    const answer = (await ask({ about: 'messages', withinMs: 5_000 })) as { readonly messages: RecordedMessage[] };
    return answer.messages.map(({ arrivedAt }) => arrivedAt);
  };
  assert.equal(await arrivals(), [at + 1]);
  seen.delete('http-b');
  assert.equal(await arrivals(), [at + 1]);
});

test.run();
