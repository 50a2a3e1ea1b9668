// The dashboard without a network: connections of browsers, their subscriptions, and the choice of brokers.
import { of, Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_FIGURES } from '../../../src/actors/base/api/metrics-text.ts';
import { isReply, type Route } from '../../../src/actors/base/api/http-route.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { BrowserConnection } from '../../../src/actors/dashboard/live/browser-connection.ts';
import { createDashboard } from '../../../src/actors/dashboard/dashboard.ts';
import type { FetchJson } from '../../../src/actors/dashboard/cluster-routes.ts';
import { invalidArgument, unavailable, VedetteError } from '../../../src/core/base/errors.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createTestBrowser } from '../../support/test-browser.ts';
import { everyCall } from '../../support/calls.ts';

const test = suite('dashboard');

// ---------------------------------------------------------------- a dashboard with fake brokers

type Request = vedette.v1.ISubscribeRequest;
interface Upstream {
  readonly broker: string;
  readonly request: Request;
  readonly inbox: Subject<vedette.v1.SubscribeResponse>;
  closed: boolean;
}

const BROKERS = ['b1', 'b2', 'b3'] as const;
const never = <T>() => new Promise<T>(() => {});

function dashboard(answer: Partial<MonitorClient> = {}, fetchJson: FetchJson = () => never()) {
  const states = new Map<string, 'frozen' | 'cut off'>();
  const clock = createVirtualClock();
  const upstreams: Upstream[] = [];
  const asked: string[] = [];
  const clients = (address: string): MonitorClient => ({
    ...everyCall(never<never>),
    address,
    reportMetrics: () => assert.unreachable() as never,
    async listBrokers() {
      if (states.get(address) === 'frozen') await never();
      const brokers = BROKERS.map((brokerId) => ({
        brokerId,
        grpcAddress: brokerId,
        httpAddress: `http-${brokerId}`,
        state: brokerId === address || !states.has(address) ? 'up' : 'down',
      }));
      return vedette.v1.ListBrokersResponse.create({ clusterId: 'c', brokers });
    },
    subscribe(request) {
      const upstream: Upstream = { broker: address, request, inbox: new Subject(), closed: false };
      upstreams.push(upstream);
      return {
        inbox: upstream.inbox,
        pause() {},
        resume() {},
        close: () => (upstream.closed = true),
      };
    },
    close() {},
    ...Object.fromEntries(
      Object.entries(answer).map(([name, call]) => [
        name,
        (...args: never[]) => {
          asked.push(address);
          return (call as (...args: never[]) => unknown).apply({ address }, args);
        },
      ]),
    ),
  });
  const connections = new Subject<BrowserConnection>();
  const inspector = createInspector({ clock });
  const board = createDashboard({
    say: () => {},
    warn: () => {},
    seeds: BROKERS,
    clients,
    fetchJson,
    connections,
    processFigures: () => ({ ...NO_FIGURES, residentBytes: 4096, cpuSeconds: 1.5, uptimeSeconds: 60 }),
    askSupervisor: null,
    drawChart: async ({ machine }) => `<svg>${machine}</svg>`,
    clock,
    random: createRandom(1),
    inspector,
  });

  function browser(subprotocol?: string) {
    const opened = createTestBrowser(subprotocol);
    connections.next(opened.connection);
    return opened;
  }

  const route = async (path: string, params: Record<string, string> = {}, query = '') => {
    const found = board.routes.find((each: Route) => each.method === 'GET' && each.path === path);
    return found?.handle({ params, query: new URLSearchParams(query), headers: {}, body: undefined });
  };
  const last = () => upstreams.at(-1) as Upstream;
  return { clock, board, connections, browser, upstreams, last, asked, route, states, inspector };
}

const response = (fields: vedette.v1.ISubscribeResponse = {}) => vedette.v1.SubscribeResponse.create(fields);
const rows = (cursor: string) => response({ cursor, conflatedRows: 1 });
/** Lets the callbacks of settled promises run. */
const settled = async () => {
  for (let turn = 0; turn < 100; turn++) await Promise.resolve();
};

test('a browser that has left before it is served does no harm', () => {
  const { board, connections } = dashboard();
  connections.next({ ...createTestBrowser().connection, closed: of(undefined) });
  assert.is(board.browsers, 0);
});

test('a subscription can be changed while it starts or moves to another broker', () => {
  const { browser, clock, last, upstreams } = dashboard();
  const { say } = browser();
  say({ op: 'subscribe', id: 's', hosts: ['a'] });
  const first = last();
  say({ op: 'update', id: 's', hosts: ['b'] });
  assert.ok(first.closed);
  assert.equal(last().request.hostIds, ['b']);
  last().inbox.error(unavailable('gone'));
  say({ op: 'update', id: 's', hosts: ['c'] });
  clock.advance(100);
  assert.equal([last().request.hostIds, upstreams.length], [['c'], 3]);
  say({ op: 'update', id: 's', hosts: ['d'] });
  assert.equal([last().request.hostIds, upstreams.length], [['d'], 4]);
});

test('the chart of a subscription has its name, and is live only while a broker feeds it', () => {
  const { clock, browser, last, inspector } = dashboard();
  const states = () => inspector.machines({ q: 'dashboard/subscription' }).map(({ id, state }) => `${id} ${state}`);
  browser().say({ op: 'subscribe', id: 's', name: 'mine' });
  clock.advance(0);
  last().inbox.next(rows('1'));
  assert.equal(states(), ['dashboard/subscription/1/mine live']);
  last().inbox.complete();
  browser().say({ op: 'subscribe', id: 's' });
  clock.advance(60_000);
  assert.equal(states(), ['dashboard/subscription/1/mine unfed', 'dashboard/subscription/2 unfed']);
  while (last().closed) clock.advance(100);
  last().inbox.next(rows('2'));
  assert.equal(states(), ['dashboard/subscription/1/mine live', 'dashboard/subscription/2 live']);
});

test('a subscription is not live while its broker reaches no majority, although the stream stays open', async () => {
  const { clock, browser, last, inspector, states } = dashboard();
  const stateAfterPings = async () => {
    await settled();
    clock.advance(limits.dashboard.membersIntervalMs);
    await settled();
    return inspector.machine('dashboard/subscription/1')?.state;
  };
  browser().say({ op: 'subscribe', id: 's' });
  last().inbox.next(rows('1'));
  assert.is(await stateAfterPings(), 'live');
  for (const broker of BROKERS) states.set(broker, 'cut off');
  assert.is(await stateAfterPings(), 'unfed');
  assert.not(last().closed);
  states.clear();
  assert.is(await stateAfterPings(), 'live');
});

test('after a broker is lost, a subscription is not live for a moment at another one that reaches no majority', async () => {
  const { clock, browser, last, inspector, states } = dashboard();
  const visited = () => inspector.machine('dashboard/subscription/1')?.transitions.map(({ to }) => to);
  async function loseBroker(cursor: string): Promise<void> {
    last().inbox.error(unavailable('gone'));
    while (last().closed) clock.advance(10);
    last().inbox.next(rows(cursor));
    await settled();
  }
  await settled();
  browser().say({ op: 'subscribe', id: 's' });
  clock.advance(0);
  last().inbox.next(rows('1'));
  await loseBroker('2');
  assert.equal(visited(), ['live', 'unfed', 'live']);
  for (const broker of BROKERS) states.set(broker, 'cut off');
  await loseBroker('3');
  await loseBroker('4');
  assert.equal(visited(), ['live', 'unfed', 'live', 'unfed']);
});

test('a pong has a problem while no broker that answers reaches a majority', async () => {
  const { clock, browser, states } = dashboard();
  const { say, messages } = browser();
  async function pongAfterPings(): Promise<string> {
    await settled();
    clock.advance(limits.dashboard.membersIntervalMs);
    await settled();
    say({ op: 'ping' });
    return JSON.stringify(messages.at(-1));
  }
  states.set('b1', 'cut off');
  assert.not.match(await pongAfterPings(), 'problem');
  for (const broker of BROKERS) states.set(broker, 'cut off');
  assert.match(await pongAfterPings(), '"problem":{"code":"UNAVAILABLE","message":"no broker reaches a majority');
  states.clear();
  assert.not.match(await pongAfterPings(), 'problem');
});

test('a stream never continues at the broker that has just failed, even if other requests take turns in the meantime', async () => {
  const { browser, clock, last, route } = dashboard({ listHosts: noHosts });
  browser().say({ op: 'subscribe', id: 's' });
  for (let round = 0; round < 10; round++) {
    const failed = last();
    for (let n = 0; n <= round; n++) await route('/api/v1/hosts');
    if (round % 2 === 0) {
      failed.inbox.next(rows(`c${round}`));
      failed.inbox.error(unavailable('gone'));
    } else clock.advance(limits.dashboard.answerTimeoutMs);
    clock.advance(50);
    assert.not(last().broker === failed.broker);
    assert.ok(round % 2 === 0 || failed.closed, 'a silent stream is closed');
  }
});

test('a browser that reads old rows while the shared stream moves to another broker can read all later rows', () => {
  const { browser, clock, upstreams } = dashboard();
  const row = (cursor: string, hasSchema: boolean) =>
    response({
      cursor,
      schemas: hasSchema ? [{ schemaId: 1, series: [{ metric: 'load' }] }] : [],
      frames: [{ hostId: cursor, schemaId: 1, timestampsMs: [1], packed: new Uint8Array(8) }],
    });
  const answer = (at: number, ...rows: vedette.v1.SubscribeResponse[]) => {
    for (const each of rows) upstreams[at]?.inbox.next(each);
    clock.advance(1);
  };
  browser().say({ op: 'subscribe', id: 's', delivery: 'every' });
  answer(0, row('c1', true));
  const late = browser('vedette.v1.proto');
  late.say({ op: 'subscribe', id: 's', delivery: 'every', cursor: 'c0' });
  clock.advance(1);
  assert.is(upstreams[1]?.request.untilCursor, 'c1');
  answer(0, row('c2', false));
  upstreams[0]?.inbox.error(unavailable('gone'));
  clock.advance(100);
  answer(2, row('c3', true));
  answer(1, row('c1', true));
  upstreams[1]?.inbox.complete();
  clock.advance(1);
  // The late browser continues on its own stream, up to the newest row of the shared stream.
  assert.equal([upstreams[3]?.request.cursor, upstreams[3]?.request.untilCursor], ['c1', 'c3']);
  answer(3, row('c2', true), row('c3', false));
  upstreams[3]?.inbox.complete();
  clock.advance(1);
  answer(2, row('c4', false));
  const schemaIds = new Set<number>();
  const seen = late.binary.flatMap((bytes) => {
    const { schemas, frames } = vedette.v1.SubscribeResponse.decode(bytes.subarray(2));
    for (const { schemaId } of schemas) schemaIds.add(schemaId ?? 0);
    return frames.map(({ hostId, schemaId }) => `${hostId} ${schemaIds.has(schemaId ?? 0)}`);
  });
  assert.equal(seen, ['c1 true', 'c2 true', 'c3 true', 'c4 true']);
});

test('the window limits the number of unacknowledged messages', () => {
  const { browser, clock, last } = dashboard();
  const { say, messages } = browser();
  const cursors = () => {
    clock.advance(1);
    return messages.flatMap(({ cursor }) => cursor ?? []);
  };
  say({ op: 'subscribe', id: 's', window: 2 });
  for (const cursor of ['c1', 'c2', 'c3', 'c4']) last().inbox.next(rows(cursor));
  assert.equal(cursors(), ['c1', 'c2']);
  say({ op: 'ack', id: 's', cursor: 'nothing of ours' });
  assert.equal(cursors(), ['c1', 'c2']);
  say({ op: 'ack', id: 's', cursor: 'c1' });
  assert.equal(cursors(), ['c1', 'c2', 'c3']);
  say({ op: 'ack', id: 's', cursor: 'c3' });
  assert.equal(cursors(), ['c1', 'c2', 'c3', 'c4']);
});

test('a refused subscription ends without affecting the others, and its id can be used again', () => {
  const { browser, last } = dashboard();
  const { say, messages } = browser();
  say({ op: 'subscribe', id: 's', cursor: 'x' });
  last().inbox.next(response({ cursor: 'now' }));
  assert.is(last().request.cursor, 'x');
  last().inbox.error(invalidArgument('cursor', 'no cursor of this cluster'));
  assert.equal(messages.at(-1)?.['error'], {
    code: 'INVALID_ARGUMENT',
    message: 'no cursor of this cluster',
    field: 'cursor',
  });
  say({ op: 'subscribe', id: 's' });
  last().inbox.next(rows('c1'));
  assert.equal(
    messages.map(({ op }) => op),
    ['error', 'subscribed', 'data'],
  );
});

test('invalid messages get an error and change nothing; after too many, the connection is closed', () => {
  const { browser, upstreams } = dashboard();
  const viewer = browser();
  const { say, messages, sayRaw } = viewer;
  const code = () => (messages.at(-1)?.['error'] as { code: string } | undefined)?.code;
  say({ op: 'subscribe', id: 's' });
  say({ op: 'subscribe', id: 's' });
  assert.is(code(), 'ALREADY_EXISTS');
  say({ op: 'subscribe', id: 't', kind: 'top' });
  assert.match(String(Reflect.get(messages.at(-1)?.['error'] as object, 'message')), /rows, topk, aggregate/);
  say({ op: 'subscribe', id: '主'.repeat(90) });
  assert.is(Reflect.get(messages.at(-1)?.['error'] as object, 'field'), 'id');
  say({ op: 'subscribe', id: 't', kind: 'topk' });
  assert.is(Reflect.get(messages.at(-1)?.['error'] as object, 'field'), 'metric');
  say({ op: 'unsubscribe', id: 'nobody' });
  assert.is(code(), 'NOT_FOUND');
  assert.is(upstreams.length, 1);
  const most = limits.dashboard.subscriptionsPerConnectionMax;
  for (let n = 1; n < most; n++) say({ op: 'subscribe', id: `n${n}` });
  say({ op: 'subscribe', id: 'one more' });
  assert.is(code(), 'RESOURCE_EXHAUSTED');
  for (let n = 1; n < limits.dashboard.malformedMessagesMax; n++) sayRaw('{');
  assert.is(code(), 'INVALID_ARGUMENT');
  assert.is(viewer.closedWith, 0);
  sayRaw(Uint8Array.of(1));
  assert.is(viewer.closedWith, 1008);
  assert.ok(upstreams.every(({ closed }) => closed));
});

test('streams end when their browser disconnects, and when the dashboard stops', () => {
  const { board, browser, upstreams } = dashboard();
  const first = browser();
  const second = browser();
  // Equal requests would share one stream.
  first.say({ op: 'subscribe', id: 's', hosts: ['web-1'] });
  second.say({ op: 'subscribe', id: 's', hosts: ['web-2'] });
  const openStreams = () => upstreams.filter(({ closed }) => !closed).map(({ request }) => request.hostIds);
  assert.equal([board.browsers, openStreams()], [2, [['web-1'], ['web-2']]]);

  first.close();
  assert.equal([board.browsers, openStreams()], [1, [['web-2']]]);

  board.stop();
  assert.equal([board.browsers, openStreams()], [0, []]);
  assert.is(second.closedWith, 1001);
});

test('the metrics include the process, the viewers and the known brokers', async () => {
  const { board, browser, route } = dashboard();
  const [first, second] = [browser(), browser()];
  for (const id of ['s', 't']) first.say({ op: 'subscribe', id });
  second.say({ op: 'subscribe', id: 's' });
  await settled();
  const figures = async () => {
    const answer = await route('/metrics');
    assert.ok(isReply(answer));
    assert.match(answer.contentType ?? '', 'text/plain; version=0.0.4');
    const lines = String(answer.body).trimEnd().split('\n');
    return lines.filter((line) => /^(process|vedette_uptime|vedette_dashboard_(?!query))/.test(line));
  };
  const own = ['process_resident_memory_bytes 4096', 'process_cpu_seconds_total 1.5', 'vedette_uptime_seconds 60'];
  const viewers = (browsers: number, subscriptions: number) => [
    `vedette_dashboard_browsers ${browsers}`,
    `vedette_dashboard_subscriptions ${subscriptions}`,
    `vedette_dashboard_streams ${Math.min(1, subscriptions)}`,
    'vedette_dashboard_live_queries 0',
    'vedette_dashboard_brokers 3',
  ];
  assert.equal(await figures(), [...own, ...viewers(2, 3)]);
  first.say({ op: 'unsubscribe', id: 's' });
  assert.equal(await figures(), [...own, ...viewers(2, 2)]);
  board.stop();
  assert.equal(await figures(), [...own, ...viewers(0, 0)]);
});

test('a pull ends with what it has when it is large, or its broker fails or is silent, and leaves no stream open', async () => {
  const { board, clock, upstreams, last } = dashboard();
  const route = board.routes.find(({ path }) => path === '/api/v1/pull');
  async function pull(then: (upstream: Upstream) => void) {
    const body = { op: 'subscribe', id: 's', cursor: 'c1' };
    const answer = route?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body });
    last().inbox.next(response({ cursor: 'now' }));
    await settled();
    assert.equal([last().request.cursor, last().request.untilCursor], ['c1', 'now']);
    last().inbox.next(rows('c2'));
    then(last());
    const { messages, more } = (await answer) as { messages: { cursor: string }[]; more: boolean };
    return [messages.map(({ cursor }) => cursor), more];
  }
  const frames = [{ schemaId: 1, packed: new Uint8Array(limits.dashboard.pullBytes) }];
  const large = response({ cursor: 'c3', schemas: [{ schemaId: 1 }], frames });
  assert.equal(await pull(({ inbox }) => [large, rows('c4')].forEach((each) => inbox.next(each))), [
    ['c2', 'c3'],
    true,
  ]);
  assert.equal(await pull(({ inbox }) => inbox.error(unavailable('gone'))), [['c2'], false]);
  assert.equal(await pull(() => clock.advance(limits.dashboard.pullSilenceMs)), [['c2'], false]);
  assert.ok(upstreams.every(({ closed }) => closed));
});

test('the response to a ping has the time', () => {
  const { browser, clock } = dashboard();
  const { say, messages } = browser();
  say({ op: 'ping' });
  assert.equal(messages, [{ op: 'pong', atMs: clock.now() }]);
});

// ---------------------------------------------------------------- the choice of brokers

const noHosts = () => Promise.resolve(vedette.v1.ListHostsResponse.create({ complete: true }));

test('if a broker is slow, the next one is asked, too, and the first response counts', async () => {
  const slow = new Set<string>();
  const { clock, route, asked } = dashboard({
    listHosts() {
      if (slow.size === 0) slow.add(this.address ?? '');
      return slow.has(this.address ?? '') ? never() : noHosts();
    },
  });
  const answer = route('/api/v1/hosts');
  await settled();
  assert.is(asked.length, 1);
  clock.advance(limits.dashboard.callTimeoutMs);
  assert.equal(await answer, { hosts: [], complete: true, reason: '' });
  assert.is(new Set(asked).size, 2);
  clock.advance(10_000);
  assert.is(asked.length, 2, 'no more brokers are asked after a response');
});

test('brokers take turns; a failed call goes to the next one; if all fail twice, the error names each', async () => {
  let failing = true;
  const { route, clock, asked } = dashboard({
    listHosts() {
      return failing ? Promise.reject(unavailable(`${this.address} is away`)) : noHosts();
    },
  });
  await settled();
  const failure = Promise.resolve(route('/api/v1/hosts')).then(
    () => assert.unreachable(),
    (error: VedetteError) => {
      assert.is(error.code, 'UNAVAILABLE');
      for (const broker of BROKERS) assert.match(error.message, `${broker}: ${broker} is away`);
    },
  );
  await settled();
  assert.equal([...asked].sort(), [...BROKERS]);
  clock.advance(limits.dashboard.callRetry.maxMs);
  await failure;
  assert.is(asked.length, 2 * BROKERS.length);
  // The brokers respond again when the pool polls them.
  clock.advance(limits.dashboard.membersIntervalMs);
  await settled();
  failing = false;
  asked.length = 0;
  for (let call = 0; call < 2 * BROKERS.length; call++) await route('/api/v1/hosts');
  assert.equal([...new Set(asked)].sort(), [...BROKERS]);
});

/** A dashboard that has sent a query to one broker. No broker answers it; `fail` ends the calls in their order. */
async function slowQuery(path: string) {
  const fail: ((error: VedetteError) => void)[] = [];
  const slowly = () => new Promise<never>((_, reject) => fail.push(reject));
  const board = dashboard({ aggregate: slowly, topK: slowly });
  await settled();
  const outcome = { code: '' };
  board.route(path, {}, 'metric=load').catch(({ code }: VedetteError) => (outcome.code = code));
  async function wait(ms: number): Promise<void> {
    for (let waited = 0; waited < ms; waited += 100) {
      board.clock.advance(100);
      await settled();
    }
  }
  return { ...board, fail, outcome, wait };
}

for (const path of ['/api/v1/aggregate', '/api/v1/topk']) {
  const timeout = new VedetteError('DEADLINE_EXCEEDED', 'too late');

  test(`a heavy query to ${path} stays with a working broker, also when it runs out of time`, async () => {
    const { asked, fail, outcome, wait } = await slowQuery(path);
    await wait(limits.dashboard.callDeadlineMs);
    fail[0]?.(timeout);
    await wait(1_000);
    assert.equal([asked.length, outcome.code], [1, 'DEADLINE_EXCEEDED']);
  });

  for (const state of ['frozen', 'cut off'] as const)
    test(`a query to ${path} leaves a broker that is ${state}, and stays with the next one`, async () => {
      const { asked, fail, outcome, wait, states } = await slowQuery(path);
      states.set(asked[0] ?? '', state);
      await wait(limits.dashboard.callTimeoutMs);
      assert.is(asked.length, 2);
      fail[0]?.(timeout);
      await wait(1_000);
      assert.equal([asked.length, outcome.code], [2, '']);
    });
}

test('a request that every broker would refuse is sent only once', async () => {
  const { route, asked } = dashboard({ listHosts: () => Promise.reject(invalidArgument('hostIds', 'no such')) });
  await route('/api/v1/hosts').then(
    () => assert.unreachable(),
    (error: VedetteError) => assert.is(error.field, 'hostIds'),
  );
  assert.is(asked.length, 1);
});

test('requests for the state of the cluster skip a broker that is slow over HTTP; if none is known yet, the error says so', async () => {
  const asked: string[] = [];
  const { clock, route } = dashboard({}, (address) => {
    asked.push(address);
    return asked.length === 1 ? never() : Promise.resolve({ status: 200, body: { leader: address } });
  });
  await route('/api/v1/cluster/status').then(
    () => assert.unreachable(),
    (error: VedetteError) => assert.match(error.message, 'none is known yet'),
  );
  await settled();
  const answer = route('/api/v1/cluster/status');
  await settled();
  clock.advance(limits.dashboard.callTimeoutMs);
  const { body } = (await answer) as { body: { leader: string } };
  assert.is(body.leader, asked[1]);
});

test('if brokers refuse its requests, the dashboard is not ready, and says why', async () => {
  const { route } = dashboard({}, async () => ({
    status: 403,
    body: { error: { message: 'no name of this server' } },
  }));
  await settled();
  const { status, body } = (await route('/readyz')) as { status: number; body: object };
  const reasons = BROKERS.map((id) => `${id}: no name of this server`);
  assert.equal([status, body], [503, { ready: false, reasons }]);
});

test('if a broker refuses a change, the next one is tried; if all refuse, the response is their error', async () => {
  const asked: string[] = [];
  const { board } = dashboard({}, async (address) => {
    asked.push(address);
    return asked.length === 2 ? { status: 202, body: {} } : { status: 403, body: { by: address } };
  });
  await settled();
  const removal = board.routes.find(({ method }) => method === 'DELETE');
  const remove = () =>
    removal?.handle({ params: { id: 'b9' }, query: new URLSearchParams(), headers: {}, body: undefined });
  assert.is(((await remove()) as { status: number }).status, 202);
  assert.is(asked.length, 2);
  const refused = (await remove()) as { status: number; body: object };
  assert.equal([refused.status, refused.body], [403, { by: asked.at(-1) }]);
  assert.is(asked.length, 2 + BROKERS.length);
});

test('a new silence goes to the next broker only if it certainly was not created', async () => {
  const answers: (() => ReturnType<FetchJson>)[] = [];
  const { board } = dashboard({}, () => answers.shift()?.() ?? never());
  await settled();
  const creation = board.routes.find(({ method, path }) => method === 'POST' && path === '/api/v1/silences');
  const create = async () => creation?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body: {} });
  const forbidden = async () => ({ status: 403, body: {} });
  const created = async () => ({ status: 200, body: {} });

  answers.push(() => Promise.reject(unavailable('nothing listens')), forbidden, created);
  assert.is(((await create()) as { status: number }).status, 200);

  answers.push(forbidden, () => Promise.reject(new VedetteError('DEADLINE_EXCEEDED', 'no answer')), created);
  const error = (await create().catch((thrown: unknown) => thrown)) as VedetteError;
  assert.is(answers.length, 1, 'the third broker is not asked');
  assert.is(error.code, 'DEADLINE_EXCEEDED');
  assert.match(error.message, /the outcome is unknown.*silence/);
});

test('viewers of the same top k share one query, and each gets every result', async () => {
  let value = 0;
  const { board, browser, clock, asked } = dashboard({
    topK: () =>
      Promise.resolve(
        vedette.v1.TopKResponse.create({ rows: [{ hostId: 'h', value: ++value, samples: 5 }], complete: true }),
      ),
  });
  const browsers = Array.from({ length: 100 }, () => browser());
  for (const { say } of browsers) say({ op: 'subscribe', id: 's', kind: 'topk', metric: 'load', everyMs: 500 });
  await settled();
  const [first, second] = browsers;
  assert.ok(first !== undefined && second !== undefined);
  const { atMs, ...result } = first.messages[1] ?? {};
  assert.equal(first.messages[0], { op: 'subscribed', id: 's' });
  const row = { hostId: 'h', value: 1, samples: 5, other: false };
  assert.equal(result, { op: 'topk', id: 's', rows: [row], hostsConsidered: 0, complete: true });
  assert.is(atMs, clock.now());

  second.stopReading();
  for (let turn = 0; turn < 3; turn++) {
    clock.advance(500);
    await settled();
  }
  assert.equal([asked.length, first.messages.length], [4, 5]);
  assert.is(second.messages.length, 3, 'a browser that does not read gets no further results');
  second.readOn();
  assert.equal(second.messages.at(-1), first.messages.at(-1), 'when it reads again, it gets the newest result');

  for (const { say } of browsers) say({ op: 'unsubscribe', id: 's' });
  clock.advance(5_000);
  await settled();
  assert.is(asked.length, 4, 'without viewers the query stops');
  board.stop();
});

test('a live query that times out at the brokers pauses like any other slow one', async () => {
  const body = Buffer.from('{"status":"error","errorType":"timeout","error":"query timed out"}');
  const timedOut = vedette.v1.PrometheusResponse.create({ status: 503, body });
  const { browser, clock, asked } = dashboard({
    prometheus: () => new Promise((resolve): void => void clock.after(5_000, () => resolve(timedOut))),
  });
  browser().say({ op: 'subscribe', id: 's', kind: 'promql', query: 'heavy' });
  for (let second = 0; second < 30; second++) {
    await settled();
    clock.advance(1_000);
  }
  assert.is(asked.length, 2);
});

test('a live query outlasts an error that comes from the data, and asks again soon', async () => {
  const good = { status: 200, body: Buffer.from('{"status":"success"}') };
  const clash = { status: 422, body: Buffer.from('{"status":"error","errorType":"execution","error":"many-to-many"}') };
  const answers = [good, clash];
  const { browser, clock } = dashboard({
    prometheus: async () => vedette.v1.PrometheusResponse.create(answers.shift() ?? good),
  });
  const { say, messages } = browser();
  say({ op: 'subscribe', id: 's', kind: 'promql', query: 'a / b', everyMs: 60_000 });
  for (let second = 0; second < 8; second += Number(answers.length === 0)) {
    await settled();
    clock.advance(1_000);
  }
  assert.equal(
    messages.map(({ op }) => op),
    ['subscribed', 'promql', 'problem', 'promql'],
  );
});

test('the refusal of a new live query says in a field whether the data is the reason', async () => {
  async function refusalOf(errorType: string) {
    const body = Buffer.from(JSON.stringify({ status: 'error', errorType, error: 'no' }));
    const { browser, clock } = dashboard({
      prometheus: async () => vedette.v1.PrometheusResponse.create({ status: 422, body }),
    });
    const { say, messages } = browser();
    say({ op: 'subscribe', id: 's', kind: 'promql', query: 'a / b' });
    await settled();
    clock.advance(1_000);
    await settled();
    return messages.at(-1);
  }
  const error = { code: 'INVALID_ARGUMENT', message: 'no', field: 'query' };
  assert.equal(await refusalOf('execution'), { op: 'error', id: 's', error: { reason: 'data', ...error } });
  assert.equal(await refusalOf('bad_data'), { op: 'error', id: 's', error });
});

test('a live query that has only waited for a leader does not pause', async () => {
  const body = Buffer.from('{"status":"success","warnings":["shard 1 has no leader"]}');
  const late = vedette.v1.PrometheusResponse.create({ status: 200, body });
  const { browser, clock, asked } = dashboard({
    prometheus: () => new Promise((resolve): void => void clock.after(5_000, () => resolve(late))),
  });
  browser().say({ op: 'subscribe', id: 's', kind: 'promql', query: 'up', everyMs: 1_000 });
  for (let second = 0; second < 30; second++) {
    await settled();
    clock.advance(1_000);
  }
  assert.ok(asked.length >= 4);
});

for (const [who, callerName] of [
  ['another token', 'other'],
  ['another connection', 'greedy'],
] as const)
  test(`a subscriber with 256 slow queries leaves room at the brokers, and ${who} gets its turn`, async () => {
    const answer = vedette.v1.PrometheusResponse.create({ status: 200, body: Buffer.from('{"status":"success"}') });
    const { board, connections, clock, asked } = dashboard({
      prometheus: () => new Promise((resolve): void => void clock.after(300, () => resolve(answer))),
    });
    function watch(name: string, queries: readonly string[]) {
      const { connection, say, messages } = createTestBrowser();
      connections.next({ ...connection, callerName: name });
      for (const query of queries) say({ op: 'subscribe', id: query, kind: 'promql', query });
      return messages;
    }
    for (const name of ['a', 'b', 'c', 'd'])
      watch(
        'greedy',
        Array.from({ length: 64 }, (_, number) => `${name}${number}`),
      );
    const messages = watch(callerName, ['up']);
    await settled();
    assert.ok(asked.length <= 9, `${asked.length} queries are at the brokers`);
    for (let round = 0; round < 3; round++) {
      clock.advance(300);
      await settled();
    }
    assert.is(messages[1]?.['op'], 'promql');
    board.stop();
  });

test('a caller that fills a dashboard with live queries gets no new ones, but others do', async () => {
  const { board, browser, connections, clock } = dashboard();
  const request = { op: 'subscribe', id: 's', kind: 'promql', query: 'one_more' };
  function watch(query: string) {
    const { say, messages } = browser();
    say({ ...request, query });
    return messages;
  }
  for (let n = 0; n < limits.dashboard.liveQueriesMax; n++) watch(`${n}`);
  const shared = watch('0');
  const refused = watch(request.query);
  const pull = board.routes.find(({ path }) => path === '/api/v1/pull');
  const pulled = pull?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body: request });
  clock.advance(1);
  assert.equal(shared, []);
  assert.match(JSON.stringify(refused), /"op":"error".*RESOURCE_EXHAUSTED/);
  assert.equal(await pulled, { messages: refused, more: false });
  const ranking = browser();
  const other = createTestBrowser();
  connections.next({ ...other.connection, callerName: 'other' });
  ranking.say({ op: 'subscribe', id: 's', kind: 'topk', metric: 'load' });
  other.say(request);
  clock.advance(1);
  assert.match(JSON.stringify(ranking.messages), 'RESOURCE_EXHAUSTED');
  assert.equal(other.messages, []);
  board.stop();
});

test('viewers of one PromQL query share its evaluation, also those that pull one after another', async () => {
  const body = Buffer.from('{"status":"success"}');
  const { board, browser, clock, asked } = dashboard({
    prometheus: async () => vedette.v1.PrometheusResponse.create({ status: 200, body }),
  });
  const request = { op: 'subscribe', id: 's', kind: 'promql', query: 'up' };
  const result = { op: 'promql', id: 's', atMs: clock.now(), status: 'success' };
  const pull = board.routes.find(({ path }) => path === '/api/v1/pull');
  for (let n = 0; n < 20; n++) {
    const pulled = pull?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body: request });
    clock.advance(1);
    assert.equal(await pulled, { messages: [result], more: false });
  }
  const viewer = browser();
  viewer.say(request);
  clock.advance(1);
  assert.equal(viewer.messages.at(-1), result);
  viewer.close();
  clock.advance(5_000);
  await settled();
  assert.is(asked.length, 1);
});

test('alerts are read without a token or log lines, and sent when they change or cannot be read', async () => {
  let answer = { status: 200, body: { alerts: [] } as object };
  const requests = new Set<string>();
  const { browser, clock } = dashboard({}, async (_, path, change) => {
    requests.add(JSON.stringify({ path, change }));
    return answer;
  });
  await settled();
  const { say, messages } = browser();
  say({ op: 'subscribe', id: 's', kind: 'alerts', logLines: true });
  const firing = { status: 200, body: { alerts: ['a'] } };
  for (answer of [answer, firing, { status: 503, body: {} }, firing]) {
    await settled();
    clock.advance(1_050);
  }
  await settled();
  assert.equal(
    messages.map((message) => message['alerts'] ?? message['op']),
    ['subscribed', [], ['a'], 'problem', ['a']],
  );
  assert.equal([...requests], ['{"path":"/api/v1/alerts"}']);
});

test('a live query continues while no broker responds, and ends when it is refused', async () => {
  let error = unavailable('no quorum');
  const { browser, clock, asked } = dashboard({ aggregate: () => Promise.reject(error) });
  const { say, messages } = browser();
  say({ op: 'subscribe', id: 's', kind: 'aggregate', metric: 'load', by: 'region', fn: 'average' });
  await settled();
  clock.advance(limits.dashboard.callRetry.maxMs);
  await settled();
  assert.equal([messages.length, asked.length], [0, 2 * BROKERS.length]);
  error = invalidArgument('function', 'unknown function "average"');
  clock.advance(1_000);
  await settled();
  const refusal = { code: 'INVALID_ARGUMENT', message: 'unknown function "average"', field: 'fn' };
  assert.equal(messages, [{ op: 'error', id: 's', error: refusal }]);
  say({ op: 'unsubscribe', id: 's' });
  assert.is(Reflect.get(messages.at(-1)?.['error'] as object, 'code'), 'NOT_FOUND');
});

test('the size of a response about a host is limited', async () => {
  const timestampsMs = Array.from({ length: 10_000 }, (_, at) => at);
  const columns = Array.from({ length: 25 }, (_, at) => ({ metric: `m${at}`, values: timestampsMs }));
  let pages = 0;
  const { route } = dashboard({
    getMetrics: () => {
      pages++;
      const frame = { timestampsMs, columns };
      return Promise.resolve(vedette.v1.MetricsResponse.create({ frame, nextPageToken: 'more', complete: true }));
    },
  });
  await route('/api/v1/hosts/{id}/metrics', { id: 'h' }).then(
    () => assert.unreachable(),
    (error: VedetteError) => assert.equal([error.code, error.field], ['RESOURCE_EXHAUSTED', 'start']),
  );
  assert.is(pages, limits.dashboard.answerValuesMax / 250_000 + 1);
});

test('aggregated metrics of a host share their timestamps, count towards the size of a batch, and end when the caller leaves', async () => {
  const timestampsMs = Array.from({ length: 3_000 }, (_, at) => at);
  const series = [
    { group: { metric: 'a' }, timestampsMs: [2, 3_000], values: [7, 8] },
    { group: { metric: 'b' }, timestampsMs, values: timestampsMs },
  ];
  const { board, asked } = dashboard({
    aggregate: async () => vedette.v1.AggregateResponse.create({ series, complete: true }),
  });
  type Results = { results: { response?: { columns: { values: number[] }[] }; error?: { code: string } }[] };
  async function batch(count: number, signal = new AbortController().signal) {
    const body = { requests: Array.from({ length: count }, () => ({ hostId: 'h', step: '1s' })) };
    const found = board.routes.find(({ path }) => path === '/api/v1/query/batch');
    const answer = await found?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body, signal });
    return (answer as Results).results[0];
  }
  const [a, b] = (await batch(1))?.response?.columns ?? [];
  assert.equal([a?.values.slice(1, 3), a?.values.at(-1)], [[Number.NaN, 7], 8]);
  assert.equal(b?.values, [...timestampsMs, Number.NaN]);
  assert.is((await batch(400))?.error?.code, 'RESOURCE_EXHAUSTED');
  asked.length = 0;
  await batch(5, AbortSignal.abort());
  assert.equal(asked, []);
});

test.run();
