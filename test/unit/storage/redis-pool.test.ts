// The pool of connections to Redis, with fake connections.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import {
  type ReplyCallback,
  redisCommand,
  type RedisCommand,
  type RedisLinkEvents,
} from '../../../src/actors/storage/redis/link.ts';
import { createPool } from '../../../src/actors/storage/redis/pool.ts';
import type { RedisMode } from '../../../src/core/base/net/storage-url.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('pool of connections to Redis');

interface FakeLink {
  readonly name: string;
  readonly events: RedisLinkEvents;
  readonly sent: { readonly command: RedisCommand; readonly done: ReplyCallback }[];
  isClosed: boolean;
}

function start(mode: RedisMode = 'single') {
  const clock = createVirtualClock();
  const inspector = createInspector({ clock });
  const links: FakeLink[] = [];
  const changes: string[] = [];
  const pool = createPool({
    id: 'broker-1/storage',
    role: 'primary',
    mode,
    clock,
    random: createRandom(1),
    inspector,
    changed: () => changes.push(inspector.machine('broker-1/storage')?.state ?? ''),
    open(_, name, events) {
      const link: FakeLink = { name, events, sent: [], isClosed: false };
      links.push(link);
      return {
        // Responds to pings at once.
        send: (command, done) =>
          command.name === 'ping' ? clock.defer(() => done(null, 'PONG')) : link.sent.push({ command, done }),
        close: () => (link.isClosed = true),
      };
    },
  });
  const open = () => links.filter(({ isClosed }) => !isClosed);
  const last = (): FakeLink => {
    const link = links.at(-1);
    if (link === undefined) throw new Error('no link');
    return link;
  };
  const answers: string[] = [];
  const send = (bytes = 10) =>
    pool.send(redisCommand('set', 'x', 'x', new Uint8Array(bytes)), (error, reply) =>
      answers.push(error === null ? String(reply) : error.message),
    );
  return { clock, pool, links, open, last, send, answers, changes };
}

test('commands are refused with a reason until there is a connection', () => {
  const { clock, pool, last, send, answers } = start();
  send();
  assert.equal(answers, [], 'the callback is not called synchronously');
  clock.step();
  assert.match(answers.pop() ?? '', /^no connection to Redis/);
  last().events.ended('connect ECONNREFUSED');
  assert.equal([pool.state, pool.reason], ['backoff', 'connect ECONNREFUSED']);
  send();
  clock.step();
  assert.match(answers.pop() ?? '', /ECONNREFUSED/);

  clock.advance(200);
  last().events.opened();
  assert.equal([pool.state, pool.reason], ['ready', '']);
  send();
  last().sent[0]?.done(null, 'OK');
  assert.equal(answers, ['OK']);
  assert.equal(last().name, 'vedette:broker-1/storage');
  pool.stop();
  assert.is(clock.pending, 0);
});

test('more connections are opened under load, the least busy one gets the next command, and idle ones are closed', () => {
  const { clock, pool, links, open, last, send } = start();
  last().events.opened();
  send(1 << 20);
  assert.is(links.length, 1);
  send(1 << 20);
  assert.is(links.length, 2, 'the first connection is busy');
  send();
  assert.is(links.length, 2, 'one at a time');
  assert.is(links[0]?.sent.length, 3);
  last().events.opened();
  send();
  assert.is(links[1]?.sent.length, 1);
  for (let more = 0; more < 20; more++) {
    send(1 << 20);
    last().events.opened();
  }
  assert.is(links.length, 4, 'there is a limit');
  assert.is(pool.figures.open, 4);

  for (const { sent } of links) for (const { done } of sent.splice(0)) done(null, 'OK');
  assert.is(pool.figures.busyBytes, 0);
  clock.advance(130_000);
  assert.is(open().length, 1);
  assert.is(open()[0], links[0]);
  pool.stop();
});

test('the commands in flight on a connection are limited', () => {
  const { clock, last, send, answers, pool } = start();
  last().events.opened();
  send(17 << 20);
  send();
  clock.step();
  assert.match(answers[0] ?? '', /too many commands to Redis are pending/);
  pool.stop();
});

test('a broken connection is replaced, with growing backoff', () => {
  const { clock, links, last, changes, pool } = start();
  last().events.opened();
  last().events.ended('closed');
  const began = clock.monotonic();
  for (let attempt = 0; attempt < 12; attempt++) {
    const before = links.length;
    while (links.length === before) clock.step();
    last().events.ended('connect ECONNREFUSED');
  }
  assert.ok(clock.monotonic() - began > 5_000, 'there is a backoff between attempts');
  assert.ok(clock.monotonic() - began < 12 * 5_000, 'the backoff is limited');
  clock.advance(5_000);
  last().events.opened();
  assert.is(pool.state, 'ready');
  assert.equal(changes.slice(0, 5), ['connecting', 'ready', 'backoff', 'connecting', 'backoff']);
  pool.stop();
});

test('the connection to a full server stays open, and is ready again when no write is refused any more', () => {
  const { clock, pool, links, last, send } = start();
  last().events.opened();
  send();
  last().sent.pop()?.done(new Error("OOM command not allowed when used memory > 'maxmemory'."), null);
  assert.is(pool.state, 'degraded');
  assert.match(pool.reason, /^OOM/);
  clock.advance(2_000);
  send();
  last().sent.pop()?.done(new Error('WRONGTYPE Operation against a key'), null);
  clock.advance(1_001);
  assert.equal([pool.state, links.length], ['ready', 1], 'an error for one key does not affect the connection');
  pool.stop();
});

test('if the primary has become a replica, the new primary is searched for at once', () => {
  const { clock, pool, links, last, send } = start('sentinel');
  last().events.opened();
  send();
  links[0]?.sent.pop()?.done(new Error("READONLY You can't write against a read only replica."), null);
  assert.ok(links[0]?.isClosed);
  assert.is(pool.state, 'failingOver');
  for (let attempt = 0; attempt < 5; attempt++) {
    last().events.ended('the server is a read-only replica');
    clock.advance(250);
  }
  last().events.opened();
  assert.is(pool.state, 'ready');
  links[0]?.events.ended('what the old one says does not count');
  assert.is(pool.state, 'ready');
  pool.stop();
});

test('the connection to a Redis Cluster stays open if a slot has no primary', () => {
  const { clock, pool, links, last, send } = start('cluster');
  last().events.opened();
  send();
  last().sent.pop()?.done(new Error('CLUSTERDOWN Hash slot not served'), null);
  assert.is(pool.state, 'failingOver');
  send();
  last().sent.pop()?.done(null, 'OK');
  clock.advance(3_001);
  assert.equal([pool.state, links.length], ['ready', 1]);
  pool.stop();
});

test.run();
