// level: slow
// watchdog: 120s
// The client in Node.js, with a cluster whose environment names a proxy, and a network that the test can cut.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect as dial, createServer, type Socket } from 'node:net';
import type { StatelyActorEvent, StatelyInspectionEvent } from '@statelyai/inspect';
import { filter, firstValueFrom } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { WebSocketServer } from 'ws';
import { createMachine } from 'xstate';
import {
  ApiError,
  type Client,
  connect,
  type Sample,
  samplesOf,
  type Status,
  type Transition,
  type Update,
} from '../../../src/client/node.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const METRIC = 'system.memory.utilization';

let cluster: ClusterProcess;
let vedette: Client;
const clients: Client[] = [];
let proxied = 0;
const outgoingProxy = createServer((socket) => {
  proxied++;
  socket.destroy();
}).unref();

const failureOf = (promise: Promise<unknown>) =>
  promise.then(
    () => assert.unreachable() as never,
    (error: ApiError) => error,
  );

/** A relay to the dashboard that lets through everything, everything but WebSockets, or nothing. */
async function createNetwork(passes: 'all' | 'http' | 'nothing') {
  const sockets = new Set<Socket>();
  const relay = createServer((client) => {
    sockets.add(client.on('error', () => {}));
    client.once('data', (head) => {
      if (passes === 'nothing' || (passes === 'http' && /^upgrade:/im.test(head.toString())))
        return void client.destroy();
      const upstream = dial(Number(new URL(cluster.url).port), '127.0.0.1').on('error', () => client.destroy());
      upstream.write(head);
      client.on('close', () => upstream.destroy());
      client.pipe(upstream).pipe(client);
    });
  }).unref();
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(relay.address() as AddressInfo).port}/vedette`,
    allowAll: () => void (passes = 'all'),
    /** Also breaks the open connections. */
    pass(what: typeof passes) {
      passes = what;
      for (const socket of sockets) socket.destroy();
    },
  };
}

let written = 0;
/** Stores the next number as a sample of the host `counter`. */
async function write(metric: string): Promise<number> {
  const value = ++written;
  const dataPoints = [{ timeUnixNano: `${Date.now()}000000`, asDouble: value }];
  const resource = { attributes: [{ key: 'host.name', value: { stringValue: 'counter' } }] };
  const resourceMetrics = [{ resource, scopeMetrics: [{ metrics: [{ name: metric, gauge: { dataPoints } }] }] }];
  const bytes = Buffer.from(JSON.stringify({ resourceMetrics }));
  assert.equal(await vedette.request('POST /otlp/v1/metrics', { bytes, contentType: 'application/json' }), {});
  return value;
}

test.before(async () => {
  await once(outgoingProxy.listen(0, '127.0.0.1'), 'listening');
  const proxy = `http://127.0.0.1:${(outgoingProxy.address() as AddressInfo).port}`;
  for (const name of ['http_proxy', 'https_proxy', 'grpc_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'])
    process.env[name] = proxy;
  for (const name of ['no_proxy', 'NO_PROXY', 'no_grpc_proxy']) delete process.env[name];
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 2 --hosts 2 --base-path /vedette'.split(' '));
  vedette = connect(`${cluster.url}/vedette/`);
  const hasRows = async () => (await vedette.topK({ metric: METRIC, start: '-1m' })).rows.length === 3;
  await until('all hosts have reported', () => hasRows().catch(() => false), 30_000);
});
test.after(async () => {
  for (const client of [vedette, ...clients]) client.close();
  await cluster.stop();
});

test('the cluster and its commands ignore the proxy of the environment', async () => {
  const command = startVedette('hosts', '--brokers', cluster.brokers[0] ?? '');
  assert.is(await command.closed, 0, command.output());
  assert.match(command.output(), 'web-1');
  assert.is(proxied, 0);
});

test('queries take lists, dates and durations, and agree with each other', async () => {
  const { timestamps, columns } = await vedette.rows('web-1', { metrics: [METRIC, 'system.uptime'] });
  const [time = 0] = timestamps;
  const value = columns.find(({ metric }) => metric === METRIC)?.values[0];
  assert.is(columns.length, 2);
  const selection = {
    metric: METRIC,
    fn: 'last',
    hosts: ['nobody', 'web-1'],
    start: new Date(time - 1),
    end: time + 1,
  };
  assert.is((await vedette.topK({ ...selection, k: 1 })).rows[0]?.value, value);
  assert.equal((await vedette.aggregate({ ...selection, by: ['host'] })).series[0]?.values, [value]);

  const query = 'system_memory_utilization_ratio{instance="web-1"}';
  const { data } = await vedette.promql(query, { time });
  assert.equal(data.resultType === 'vector' && data.result[0]?.value, [time / 1000, String(value)]);
  const range = await vedette.promqlRange('vector(1)', { start: '-1m', step: 30_000 });
  assert.is(range.data.result[0]?.values?.length, 3);
  assert.match(await vedette.request('GET /metrics'), '# TYPE');
});

test('errors name what is wrong, also those of PromQL and of subscriptions', async () => {
  const unknown = await failureOf(vedette.rows('web-11'));
  assert.instance(unknown, ApiError);
  assert.is(unknown.code, 'NOT_FOUND');
  assert.is((await failureOf(vedette.promql('sum('))).code, 'INVALID_ARGUMENT');
  assert.is((await failureOf(vedette.rows('..'))).field, 'id');
  for (const transport of ['websocket', 'pull'] as const) {
    const client = connect(cluster.url, { transport });
    assert.match((await failureOf(firstValueFrom(client.subscribe({ cursor: 'x' })))).message, 'cursor is malformed');
    assert.match((await failureOf(firstValueFrom(client.watchTopK({ metric: METRIC, fn: 'x' })))).message, '"x"');
    assert.is((await firstValueFrom(client.watchAggregate({ metric: METRIC, by: 'host' }))).series.length, 3);
  }
  assert.is((await failureOf(firstValueFrom(connect(`${cluster.url}/other`).subscribe()))).code, 'NOT_FOUND');
  assert.throws(() => connect('localhost:8080'), /is not a URL such as/);
  assert.throws(() => connect(cluster.url, { ca: 'ca.crt' }), /content of a PEM file/);
});

test('streams take the names and labels of queries, and warn about those that select nothing', async () => {
  const metric = 'system_memory_utilization_ratio';
  const typo = 'system.memory.utilisation';
  const region = (await vedette.hosts()).hosts.find(({ hostId }) => hostId === 'web-1')?.labels['region'] ?? '';
  const labels = { region, system_memory_state: 'us*' };
  const usage = 'system_memory_usage_bytes';
  const meant = (await vedette.topK({ metric: usage, labels })).rows.map(({ hostId }) => `${hostId} used`);
  assert.ok(meant.length > 0 && meant.length < 3);
  async function tryOver(transport: 'websocket' | 'pull'): Promise<void> {
    const client = connect(cluster.url, { transport });
    clients.push(client);
    const updates: Update[] = [];
    client.subscribe({ metrics: [usage, typo], labels, backfillMs: 60_000 }).subscribe((one) => updates.push(one));
    assert.is((await firstValueFrom(client.watchTopK({ metric }))).rows.length, 3);
    assert.match(
      String((await firstValueFrom(client.watchAggregate({ metric: typo }))).warnings),
      `did you mean ${METRIC}?`,
    );
    const warnings = () => updates.flatMap((update) => update.warnings ?? []);
    await until('the warning arrives', () => warnings().length > 0);
    assert.equal(warnings(), [`no host reports "${typo}"; did you mean ${METRIC}?`]);
    const got = updates.flatMap(samplesOf).map((one) => `${one.hostId} ${one.labels['system.memory.state']}`);
    assert.equal(new Set(got), new Set(meant));
    client.close();
  }
  await Promise.all([tryOver('websocket'), tryOver('pull')]);
});

test('PromQL and alerts are streamed, and continue after the network was cut', async () => {
  const network = await createNetwork('all');
  const client = connect(network.url);
  clients.push(client);
  const { atMs, ...answer } = await firstValueFrom(client.watchPromql('time()'));
  assert.equal(answer, await vedette.promql('time()', { time: atMs }));
  assert.is((await failureOf(firstValueFrom(client.watchPromql('sum(')))).code, 'INVALID_ARGUMENT');
  const clash = 'label_replace(vector(1), "a", "b", "", "") or vector(2)';
  assert.is((await failureOf(firstValueFrom(client.watchPromql(`(${clash}) / on() (${clash})`)))).reason, 'data');
  assert.is((await failureOf(firstValueFrom(client.watchPromql('1', { windowMs: 1_000 })))).field, 'stepMs');
  let times: number[] = [];
  let rules: string[] | undefined;
  client
    .watchPromql('1', { windowMs: 4_000, stepMs: 1_000 })
    .subscribe(({ data }) => (times = data.result[0]?.values?.map(([time]) => time * 1000) ?? []));
  client.watchAlerts().subscribe(({ alerts }) => (rules = alerts.map(({ rule }) => rule)));
  await until('both have emitted', () => times.length === 5 && rules !== undefined);
  network.pass('http');
  const cutMs = Date.now();
  await vedette.request('PUT /api/v1/alerts/rules/{name}', { params: { name: 'one' }, body: { promql: 'vector(1)' } });
  await until('both continue', () => Math.max(...times) > cutMs && rules?.includes('one') === true, 30_000);
  client.close();
});

test('a stream of PromQL names a metric that nobody reports, but not one that is only filtered', async () => {
  const warningsOf = async (query: string) => (await firstValueFrom(vedette.watchPromql(query))).warnings;
  assert.match(
    `${await warningsOf('sum(process_cpu_secnds_total)')}`,
    /no host reports .* process_cpu_seconds_total\?/,
  );
  assert.is(await warningsOf('process_cpu_seconds_total < 0'), undefined);
});

test('a transport that is not used says why', async () => {
  const client = connect(cluster.url, { transport: 'webtransport' });
  client.keepOpen();
  const status = await firstValueFrom(client.status.pipe(filter(({ state }) => state === 'live')));
  client.close();
  assert.is(status.transport, 'websocket');
  assert.match(status.fallbackReason, 'Node.js does not have it');
});

test('a subscription gets each sample once, through a cut before its first row, pulling, and back on a WebSocket', async () => {
  const network = await createNetwork('all');
  const client = connect(network.url);
  clients.push(client);
  let status: Status | undefined;
  client.status.subscribe((next) => (status = next));
  const updates: Update[] = [];
  const numbers = () => updates.flatMap(samplesOf).map(({ value }) => value);
  const agentRows: Sample[] = [];
  client.subscribe({ metrics: ['number'], warnings: false }).subscribe((update) => updates.push(update));
  // A synthetic host may still be sending its past.
  const beganMs = Date.now();
  client
    .subscribe({ hosts: ['web-1'], metrics: [METRIC] })
    .subscribe((update) => agentRows.push(...samplesOf(update).filter(({ timeMs }) => timeMs >= beganMs)));
  // To begin anew with this backfill would repeat the first numbers.
  const recent: Sample[] = [];
  const impatient = client.subscribe({ metrics: ['number'], backfillMs: 600_000, catchUpMs: 1 });
  impatient.subscribe((update) => recent.push(...samplesOf(update)));
  await until('rows arrive', () => agentRows.length > 0);

  network.pass('nothing');
  const sent = [await write('number')];
  await until('the connection is lost', () => status?.state === 'lost');
  assert.is(status?.problem?.code, 'UNREACHABLE');
  network.pass('http');
  await until('the first number is pulled', () => numbers().length === 1);
  assert.is(status?.transport, 'pull');
  sent.push(await write('number'));
  await until('the second number is pulled', () => numbers().length === 2);
  network.pass('nothing');
  sent.push(await write('number'));
  await until('the connection is lost again', () => status?.state === 'lost');
  // The client begins to pull, and then finds that a WebSocket gets through after all.
  network.pass('http');
  await firstValueFrom(client.status.pipe(filter(({ state }) => state === 'live')));
  network.allowAll();
  await until('the WebSocket is back', () => status?.transport === 'websocket' && status.state === 'live');
  sent.push(await write('number'));
  await until('all numbers have arrived', () => numbers().includes(written) && recent.at(-1)?.value === written);
  client.close();
  assert.is(status?.state, 'idle');
  assert.equal(numbers(), sent);
  assert.equal(
    recent.map(({ value }) => value),
    sent,
  );
  const times = agentRows.map(({ timeMs }) => timeMs);
  const stored = await vedette.rows('web-1', { metrics: [METRIC], start: times[0] ?? 0 });
  assert.equal(times, stored.timestamps.slice(0, times.length));

  // Another program continues after the first update.
  const later: number[] = [];
  const next = vedette.subscribe({ metrics: ['number'], cursor: updates[0]?.cursor });
  next.subscribe((update) => later.push(...samplesOf(update).map(({ value }) => value)));
  await until('it has caught up', () => later.includes(written));
  vedette.close();
  assert.equal(later, sent.slice(1));
});

async function runExample(name: string, ...lines: RegExp[]): Promise<void> {
  const child = spawn(process.execPath, [`examples/${name}.mjs`, cluster.url]);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  try {
    await until('it draws', () => child.exitCode !== null || lines.every((line) => line.test(output)));
    assert.is(child.exitCode, null, output);
  } finally {
    child.kill();
  }
}

test('the terminal dashboard of examples/ shows the busiest hosts, and their events', () =>
  runExample('terminal-dashboard', /^web-1 +[█·]{40} \d+ %$/m, /online$/m));

test('the example of the guide prints a query and the alerts', () =>
  runExample('watch', /web-1 \d+ %/, /^active alerts: \d/m));

test('transitions are streamed, also those of a subscription that has ended', async () => {
  const seen: Transition[] = [];
  const watch = vedette
    .watchTransitions({ machines: 'dashboard/subscription/*', backfillMs: 0 })
    .subscribe((one) => seen.push(one));
  await until('the stream has begun', async () => {
    await firstValueFrom(vedette.subscribe({ backfillMs: 10_000, warnings: false }));
    return seen.some(({ event }) => event === 'started');
  });
  const id = seen.find(({ event }) => event === 'started')?.machine ?? '';
  const states = () => seen.filter(({ machine }) => machine === id).map(({ to }) => to);
  await until('it has ended', () => states().includes('closed'));
  watch.unsubscribe();
  assert.equal(states(), ['opening', 'live', 'closed']);
  assert.ok(seen.every(({ machine }) => machine.startsWith('dashboard/subscription/')));
  const { state, endedAt } = await vedette.request('GET /api/v1/machines/{id}', { params: { id } });
  assert.equal([state, typeof endedAt], ['closed', 'number']);
});

test("the example for Stately's inspector sends charts that xstate reads, and their states", async () => {
  const inspector = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(inspector, 'listening');
  const events: StatelyInspectionEvent[] = [];
  inspector.on('connection', (socket) =>
    socket.on('message', (text: Buffer) => events.push(JSON.parse(text.toString()))),
  );
  const url = `ws://127.0.0.1:${(inspector.address() as AddressInfo).port}`;
  const child = spawn(process.execPath, ['examples/stately-inspector.mjs', cluster.url, url], { stdio: 'ignore' });
  try {
    const ofControl = () => events.filter(({ sessionId }) => sessionId === 'broker-1/raft/control');
    const snapshots = () => ofControl().flatMap((event) => (event.type === '@xstate.snapshot' ? [event.snapshot] : []));
    await until('the leader serves', () => JSON.stringify(snapshots()).includes('serving'));
    const [first] = ofControl() as StatelyActorEvent[];
    const chart = createMachine(JSON.parse(first?.definition ?? ''));
    assert.ok(chart.resolveState(snapshots().at(-1) as never).matches({ leader: 'serving' }));
  } finally {
    child.kill();
    inspector.close();
  }
});

test.run();
