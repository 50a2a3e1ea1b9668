// A client that pulls gets the dashboard's last result of a query, whether it is new or not.
import { mock } from 'node:test';
import type { Observable } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ApiError } from '../../../src/client/api-error.ts';
import type { Status } from '../../../src/client/link.ts';
import type { Queries } from '../../../src/client/queries.ts';
import { createSubscriptions } from '../../../src/client/subscriptions.ts';
import type { Message, OpenTransport, TransportEvents } from '../../../src/client/transport.ts';

function connect() {
  let dashboard!: TransportEvents;
  const sent: Message[] = [];
  const pull: OpenTransport = (events) => {
    dashboard = events;
    return { send: (message) => void sent.push(message), close() {} };
  };
  const transports = { pull, websocket: undefined, webtransport: undefined };
  const client = createSubscriptions({} as Queries, { transports, forced: 'pull' });
  client.keepOpen();
  dashboard.opened();
  return { client, dashboard, sent };
}

function timesOf(results: Observable<{ readonly atMs: number }>): number[] {
  const times: number[] = [];
  results.subscribe(({ atMs }) => times.push(atMs));
  return times;
}

test('each subscriber gets a result of PromQL once, also after the clock was set back', () => {
  const { client, dashboard } = connect();
  const first = timesOf(client.watchPromql('up'));
  const second = timesOf(client.watchPromql('up'));
  for (const atMs of [10, 10, 20, 20, 5]) for (const id of ['s1', 's2']) dashboard.message({ op: 'promql', id, atMs });
  client.close();
  assert.equal(first, [10, 20, 5]);
  assert.equal(second, first);
});

test('a list of alerts is repeated only on request', () => {
  const { client, dashboard } = connect();
  const changes = timesOf(client.watchAlerts());
  const all = timesOf(client.watchAlerts({ repeats: true }));
  for (const atMs of [10, 10, 20])
    for (const id of ['s1', 's2']) dashboard.message({ op: 'alerts', id, atMs, alerts: [] });
  client.close();
  assert.equal(changes, [10]);
  assert.equal(all, [10, 10, 20]);
});

test('the status and each subscription tell when no broker feeds the dashboard', () => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const { client, dashboard } = connect();
  const seen: string[] = [];
  client.status.subscribe(({ state, problem }) => seen.push(`${state}: ${problem?.message ?? 'fine'}`));
  client.subscribe({ onProblem: ({ code }) => seen.push(`rows ${code}`) }).subscribe();
  client.watchPromql('up', { onProblem: ({ code }) => seen.push(`query ${code}`) }).subscribe();
  dashboard.message({ op: 'pong', atMs: 0, problem: { code: 'UNAVAILABLE', message: 'no broker answers' } });
  mock.timers.tick(15_000);
  dashboard.message({ op: 'pong', atMs: 0 });
  assert.equal(seen, ['live: fine', 'live: no broker answers', 'rows UNAVAILABLE', 'query UNAVAILABLE', 'live: fine']);
  client.close();
  mock.timers.reset();
});

test('a query that has worked outlasts the refusals of a restarted dashboard, but a new one does not', () => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const { client, dashboard, sent } = connect();
  const seen: string[] = [];
  const watch = () =>
    client.watchPromql('a / b', { onProblem: ({ code }) => seen.push(code) }).subscribe({
      next: () => seen.push('result'),
      error: ({ message }: Error) => seen.push(`ended: ${message}`),
    });
  const refuse = (id: string, code: string, message: string, reason?: string) =>
    dashboard.message({ op: 'error', id, error: { code, message, reason } });
  watch();
  dashboard.message({ op: 'promql', id: 's1', atMs: 1 });
  for (const code of ['INVALID_ARGUMENT', 'RESOURCE_EXHAUSTED']) {
    refuse('s1', code, 'many-to-many', code === 'INVALID_ARGUMENT' ? 'data' : undefined);
    sent.length = 0;
    mock.timers.tick(5_000);
    assert.is(sent.filter(({ op }) => op === 'subscribe').length, 1);
  }
  dashboard.message({ op: 'promql', id: 's1', atMs: 2 });
  assert.equal(seen.splice(0), ['result', 'FAILED_PRECONDITION', 'RESOURCE_EXHAUSTED', 'result']);
  watch();
  refuse('s2', 'INVALID_ARGUMENT', 'many-to-many', 'data');
  refuse('s1', 'INVALID_ARGUMENT', 'too large');
  assert.equal(seen, ['ended: many-to-many', 'ended: too large']);
  client.close();
  mock.timers.reset();
});

test('a program that does not follow the status is warned once if no dashboard answers', () => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const warn = mock.method(console, 'warn', () => {});
  const { client, dashboard } = connect();
  dashboard.closed(new ApiError('UNREACHABLE', 'http://127.0.0.1:8080 does not answer'));
  for (let second = 0; second < 30; second++) mock.timers.tick(1_000);
  client.close();
  const warnings = warn.mock.calls.flatMap((call) => call.arguments);
  mock.reset();
  assert.equal(warnings, ['vedette: http://127.0.0.1:8080 does not answer; trying again']);
});

function connectWithSocket() {
  const events = {} as Record<'pull' | 'websocket', TransportEvents>;
  const open =
    (kind: keyof typeof events): OpenTransport =>
    (given) => {
      events[kind] = given;
      return { send() {}, close() {} };
    };
  const transports = { pull: open('pull'), websocket: open('websocket'), webtransport: undefined };
  const client = createSubscriptions({} as Queries, { transports, forced: undefined });
  const statuses: Status[] = [];
  client.status.subscribe((status) => statuses.push(status));
  client.keepOpen();
  return { client, events, statuses };
}

test('while the dashboard is down, the status says so once, and blames no proxy', () => {
  mock.timers.enable({ apis: ['setTimeout'] });
  const { client, events, statuses } = connectWithSocket();
  for (let attempt = 0; attempt < 10; attempt++) {
    events.websocket.closed();
    events.pull.closed(new ApiError('UNREACHABLE', 'it does not answer'));
    mock.timers.tick(1_500);
  }
  // It is back between the two attempts.
  events.websocket.closed();
  events.pull.opened();
  assert.equal(
    statuses.map(({ state, problem, fallbackReason }) => [state, problem?.message, fallbackReason]),
    [
      ['idle', undefined, ''],
      ['connecting', undefined, ''],
      ['connecting', 'it does not answer', ''],
      ['lost', 'it does not answer', ''],
      ['live', undefined, ''],
    ],
  );
  mock.timers.tick(1_000);
  events.websocket.closed();
  assert.match(
    statuses.at(-1)?.fallbackReason ?? '',
    'a proxy must pass on',
    'the WebSocket fails beside a working pull',
  );
  client.close();
  mock.timers.reset();
});

test.run();
