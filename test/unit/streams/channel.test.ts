// The streams within a process: who gets a message, in which order, and where an exception goes.
import { strict as assert } from 'node:assert';
import {
  BehaviorSubject,
  buffer,
  catchError,
  concatMap,
  config,
  filter,
  map,
  merge,
  mergeAll,
  mergeMap,
  NEVER,
  type Observable,
  of,
  pairwise,
  startWith,
  Subject,
  take,
  takeUntil,
  tap,
} from 'rxjs';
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

const OPERATORS: Record<string, (source: Observable<string>) => Observable<string>> = {
  'one operator': (source) => source.pipe(filter(Boolean)),
  'four operators': (source) =>
    source.pipe(
      map(String),
      startWith(''),
      pairwise(),
      map(([, now]) => now),
    ),
  'a merge of merges': (source) => merge(NEVER, merge(source, NEVER)),
  'an inner stream': (source) => source.pipe(concatMap((text) => of(text).pipe(map(String)))),
  'operators that handle errors': (source) =>
    source.pipe(
      tap({ error: () => assert.fail('the stream has no error') }),
      catchError(() => NEVER),
      takeUntil(NEVER),
    ),
};

for (const [name, through] of Object.entries(OPERATORS))
  test(`a consumer's exception reaches the sender through ${name}, and the stream goes on`, () => {
    for (const source of [new Channel<string>(), new Subject<string>()]) {
      const seen: string[] = [];
      consume(through(source), {
        next: (text) => (text === 'wrong' ? assert.fail(text) : seen.push(text)),
        error: () => seen.push('error'),
        complete: () => seen.push('end'),
      });
      assert.throws(() => source.next('wrong'), { message: 'wrong' });
      source.next('right');
      assert.throws(() => source.next('wrong'), { message: 'wrong' });
      assert.deepEqual(seen, ['right']);
    }
  });

test('the exception for a message that an operator passes on later reaches whoever lets it pass', () => {
  const source = new Channel<string>();
  const tick = new Subject<void>();
  consume(source.pipe(buffer(tick), map(String)), (text) => assert.fail(text));
  for (const text of ['first', 'second']) {
    source.next(text);
    assert.throws(() => tick.next(), { message: text });
  }
});

test('the exception for the value of a promise is an uncaught one, and the stream goes on', async () => {
  const source = new Channel<string>();
  const later = mergeMap((text: string) => Promise.resolve(text));
  consume(source.pipe(later, map(String), map(String)), (text) => assert.fail(text));
  for (const text of ['first', 'second']) {
    const uncaught = new Promise<Error>((resolve) => (config.onUnhandledError = resolve));
    source.next(text);
    assert.equal((await uncaught).message, text);
  }
  config.onUnhandledError = null;
});

test('no exception vanishes: that of the first value, of an operator, of the end, or one of several', () => {
  const ignored = { next: (text: string) => assert.fail(text), error() {} };
  const current = new BehaviorSubject('at once');
  assert.throws(() => consume(current, ignored), { message: 'at once' });
  assert.equal(current.observed, false);

  const source = new Channel<string[]>();
  const failing = map(() => assert.fail('operator'));
  consume(source.pipe(filter(Boolean), filter(Boolean), failing), {});
  assert.throws(() => source.next([]), { message: 'operator' });
  consume(source.pipe(filter(Boolean), take(1)), { complete: () => assert.fail('end') });
  assert.throws(() => source.next([]), { message: 'end' });
  consume(source.pipe(mergeAll()), ignored);
  assert.throws(
    () => source.next(['a', 'b']),
    ({ errors }: AggregateError) => errors.map(({ message }: Error) => message).join() === 'a,b',
  );
});

test('a consumer that sends to its own stream gets the exception for that message', () => {
  const source = new Channel<string>();
  consume(source.pipe(map(String), map(String)), (text) => {
    if (text === 'inner') assert.fail(text);
    assert.throws(() => source.next('inner'), { message: 'inner' });
  });
  source.next('outer');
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
