// The streams within a process: who gets a message, in which order, and where an exception goes.
import { strict as assert } from 'node:assert';
import { filter, Subject } from 'rxjs';
import { test } from 'uvu';
import { Channel, consume, routeBy } from '../../../src/streams/channel.ts';
import { assemble } from '../../../src/streams/stops.ts';

interface Letter {
  readonly to: string;
  readonly text: string;
}

test('a message reaches only the stream of its key, and only while that is open', () => {
  const seen: string[] = [];
  const post = new Channel<Letter>();
  const routes = routeBy(
    post,
    ({ to }) => to,
    ({ text }) => seen.push(`nobody: ${text}`),
  );
  const open = (key: string, name: string) =>
    consume(routes.open(key), {
      next: ({ text }) => seen.push(`${name}: ${text}`),
      complete: () => seen.push(`${name} ends`),
    });
  open('a', 'first');
  open('b', 'other');
  post.next({ to: 'a', text: '1' });
  open('a', 'second');
  post.next({ to: 'a', text: '2' });
  routes.close('a');
  post.next({ to: 'a', text: '3' });
  routes.stop();
  post.next({ to: 'b', text: '4' });
  assert.deepEqual(seen, ['first: 1', 'first ends', 'second: 2', 'second ends', 'nobody: 3', 'other ends']);
});

test('a watcher sees a message before its consumer acts on it', () => {
  const seen: string[] = [];
  const channel = new Channel<string>();
  consume(channel, (message) => seen.push(`consumer: ${message}`));
  const watching = channel.subscribe((message) => seen.push(`watcher: ${message}`));
  channel.next('1');
  watching.unsubscribe();
  channel.next('2');
  assert.deepEqual(seen, ['watcher: 1', 'consumer: 1', 'consumer: 2']);
});

test("a consumer's exception reaches the sender, through a Subject and a route, and the consumer stays subscribed", () => {
  const post = new Subject<Letter>();
  consume(routeBy(post, ({ to }) => to).open('a'), ({ text }) => assert.fail(text));
  assert.throws(() => post.next({ to: 'a', text: 'first' }), { message: 'first' });
  assert.throws(() => post.next({ to: 'a', text: 'second' }), { message: 'second' });
});

test("a consumer's exception also reaches the sender through an operator", () => {
  const channel = new Channel<string>();
  consume(channel.pipe(filter((text) => text !== '')), (text) => assert.fail(text));
  assert.throws(() => channel.next('wrong'), { message: 'wrong' });
});

test('parts stop once, the newest first, even if one of them throws', () => {
  const stopped: string[] = [];
  const stops = assemble((added) => added);
  stops.add({ stop: () => stopped.push('part') });
  stops.add({ cancel: () => assert.fail('the timer is stuck') });
  stops.add({ unsubscribe: () => stopped.push('subscription') });
  assert.throws(() => stops.stop(), { message: 'the timer is stuck' });
  stops.stop();
  stops.add({ stop: () => stopped.push('late') });
  assert.deepEqual(stopped, ['subscription', 'part', 'late']);
});

test.run();
