// What PagerDuty makes of vedette's events. A complete broker runs on virtual time.
// level: full
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { NotSent, type SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const test = suite('PagerDuty');

const BROKER = 'broker-1' as BrokerId;
const PAGERDUTY = 'https://events.pagerduty.com/v2/enqueue';

/** Begins with the key `old`, and one alert that is about to fire. */
async function paging() {
  /** `KEY ACTION`, for the accepted events about this alert. */
  const events: string[] = [];
  const busy = new Set<string>();
  const sendMessage: SendMessage = async (_, { body }) => {
    const { routing_key: key = 'webhook', event_action: action = 'told' } = JSON.parse(body) as Record<string, string>;
    if (busy.has(key)) throw new NotSent({ fault: 'passing', reason: 'it answered 429', afterMs: 5_000 });
    if (body.includes('always')) events.push(`${key} ${action}`);
  };
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, sendMessage });
  cluster.start(BROKER);
  await cluster.until('the broker is ready', allReady(cluster));
  const alerts = () => cluster.broker(BROKER).alerts;
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is done', call);
  const put = (fields: object) => done(alerts().putReceiver('pager', { url: PAGERDUTY, ...fields }));
  await put({ secret: 'old' });
  await done(alerts().putRule('always', { promql: 'vector(1)' }, undefined));
  const id = () =>
    alerts()
      .list()
      .alerts.find(({ rule }) => rule === 'always')?.id ?? '';
  return {
    ...{ busy, put },
    acknowledge: () => done(alerts().acknowledge(id(), 'Anna')),
    silence: () => done(alerts().putSilence(null, { rules: ['always'], for: '1h' }, undefined)),
    end: () => done(alerts().deleteRule('always')),
    /** Waits, and returns the new events. */
    async next(): Promise<string[]> {
      await cluster.advance(20_000);
      return events.splice(0);
    },
    async restart() {
      cluster.crash(BROKER);
      cluster.start(BROKER);
      await cluster.until('the broker is ready again', allReady(cluster));
    },
  };
}

for (const [step, action] of [
  ['acknowledge', 'acknowledge'],
  ['end', 'resolve'],
] as const)
  test(`a trigger comes before "${action}", even if PagerDuty was busy when the alert fired`, async () => {
    const story = await paging();
    story.busy.add('old');
    await story.next();
    await story[step]();
    await story.next();
    story.busy.clear();
    assert.equal(await story.next(), ['old trigger', `old ${action}`]);
  });

test('a new key takes over the open incidents, and no answer shows the old one', async () => {
  const { next, put, acknowledge, end } = await paging();
  assert.equal(await next(), ['old trigger']);
  await put({ secret: 'old', dashboard: 'http://mon' });
  assert.equal(await next(), []);
  assert.not.match(JSON.stringify(await put({ secret: 'new' })), /old|former/);
  assert.equal(await next(), ['new trigger', 'old resolve']);
  await acknowledge();
  assert.equal(await next(), ['new acknowledge']);
  await put({ url: `${PAGERDUTY}?routing_key=old` });
  assert.equal(await next(), ['old trigger', 'old acknowledge', 'new resolve']);
  await end();
  assert.equal(await next(), ['old resolve']);
});

test('an incident stays until a key works, also across a restart; a failing old key delays nothing', async () => {
  const { next, put, busy, restart } = await paging();
  await next();
  busy.add('typo').add('old');
  await put({ secret: 'typo' });
  assert.equal(await next(), []);
  await put({ secret: 'new' });
  await restart();
  assert.equal(await next(), ['new trigger']);
  busy.clear();
  assert.equal(await next(), ['old resolve']);
});

test('a silenced alert pages nobody at a new key, and its end reaches the old one', async () => {
  const { next, put, silence, end } = await paging();
  await next();
  await silence();
  await put({ secret: 'new' });
  assert.equal(await next(), []);
  await end();
  assert.equal(await next(), ['new resolve', 'old resolve']);
});

test('alerts also move if a receiver stops being PagerDuty, or becomes it', async () => {
  const { next, put } = await paging();
  await next();
  await put({ url: 'https://example.com/hook' });
  assert.equal(await next(), ['webhook told', 'old resolve']);
  await put({ secret: 'new' });
  assert.equal(await next(), ['new trigger']);
});

test.run();
