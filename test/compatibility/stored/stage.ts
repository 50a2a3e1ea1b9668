// Runs a broker on stored data at a fixed time, and reads what a user can see of that data.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { counterFileAt } from '../../../src/actors/agent/watch/host/counter-file.ts';
import { SteadyCounters } from '../../../src/core/data/linux/steady-counters.ts';
import { tempDirectory } from '../../support/temp.ts';
import { HERE, json, type Program, request, run, type Server, start } from '../program.ts';
import { type Points, pointsOf } from './series.ts';

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** The fixtures are written until shortly before this time, and are opened at it. */
export const NOW = Date.parse('2026-12-01T12:30:00Z');
/** A stored address must belong to nobody. A broker without peers never connects to it. */
export const ADVERTISED = 'broker.invalid:7411';
export const RECEIVER = 'http://receiver.invalid/hooks/not-a-secret';
/** Checks ask name servers themselves, so they get an address. surroundings.mjs replaces the port. */
export const CHECK = 'http://127.0.0.1:1/checks/not-a-secret';

/** An import makes its shard write a file. This host is not in the shard of the other series, so those stay in the log. */
export const IMPORTED_HOST = 'dev-units';
/** The text of the file `boot-id`. */
const BOOT = 'a-boot';

/** The paths that the receiver was sent messages at. */
const received: string[] = [];
/** The path, the secret header and the body of each request of a check. */
const checked = new Set<string>();
const webhook = createServer((request, response) => {
  const { url = '', method, headers } = request;
  void text(request).then(
    (body) => {
      const probe = method === 'GET' ? '' : ` ${method} ${body}`;
      if (url.startsWith('/checks/')) checked.add(`${url} ${String(headers['x-key'])}${probe}`);
      else received.push(url);
      response.writeHead(200, { Connection: 'close' }).end();
    },
    () => {},
  );
});
await once(webhook.listen(0, '127.0.0.1').unref(), 'listening');

/** The clock of this program shows `timeMs` now, and runs on from there. */
export const at = (checkout: string, timeMs: number, env: Record<string, string> = {}): Program => ({
  checkout,
  env: {
    NODE_OPTIONS: `--import=${pathToFileURL(join(HERE, 'stored/surroundings.mjs')).href}`,
    FIXTURE_OFFSET_MS: `${timeMs - Date.now()}`,
    FIXTURE_WEBHOOK: `${(webhook.address() as AddressInfo).port}`,
    VEDETTE_CONTAINERS: 'off',
    VEDETTE_ANNOTATE: 'off',
    ...env,
  },
});

export function pack(directory: string, archive: string): string {
  // A lock names a process of this machine.
  const anonymous = [
    '--exclude=lock',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--sort=name',
    `--mtime=@${NOW / 1000}`,
  ];
  execFileSync('tar', ['--sparse', ...anonymous, '-czf', archive, '-C', directory, '.']);
  return archive;
}

export function unpack(archive: string): string {
  const directory = tempDirectory('fixture');
  execFileSync('tar', ['-xzf', archive, '-C', directory]);
  return directory;
}

export interface Broker extends Server {
  readonly grpc: string;
  readonly origin: string;
  readonly api: string;
}

export async function startBroker(program: Program, data: string, ...flags: string[]): Promise<Broker> {
  const advertised = ['--advertise', ADVERTISED, '--advertise-http', 'broker.invalid:7511'];
  return listen(program, await freePortBase(2), '--data', data, ...advertised, ...flags);
}

export async function restoreBroker(program: Program, backup: string, ...flags: string[]): Promise<Broker> {
  const [base, data] = [await freePortBase(2), tempDirectory('restored')];
  await run(program, 'restore', backup, '--data', data, '--grpc', `127.0.0.1:${base + 1}`, ...flags);
  return listen(program, base, '--data', data);
}

async function listen(program: Program, base: number, ...flags: string[]): Promise<Broker> {
  const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
  const server = start(program, 'broker', '--id', 'b1', '--grpc', grpc, '--http', http, ...flags);
  const api = `http://${http}/api/v1`;
  const isComplete = async (path: string) => (await json<{ complete: boolean }>(`${api}/${path}`)).complete;
  await server.until(
    'it is ready',
    async () => (await request(`http://${http}/readyz`)).ok && (await isComplete('hosts')) && isComplete('alerts'),
  );
  return { ...server, grpc, origin: `http://${http}`, api };
}

/** The last import is only in the log. Its samples are found once the broker has written them to a file. */
export function awaitImport(broker: Broker): Promise<void> {
  const path = `query?query={job="imported",instance="${IMPORTED_HOST}"}[1d]&time=${NOW / 1000}`;
  return broker.until(
    'the import is in a file',
    async () => Object.keys(await pointsOf(broker.origin, path, NOW)).length > 0,
  );
}

export interface Rows {
  readonly timestamps: number[];
  readonly columns: { metric: string; labels: Record<string, string>; values: (number | null)[] }[];
}

/** Returns the samples of each series as `time value` pairs. The order of series and of labels is not promised. */
export async function samplesOf({ api }: Broker, host: string, query: string): Promise<Record<string, string>> {
  const url = `${api}/hosts/${host}/metrics?${query}`;
  const { timestamps, columns, ...rest } = await json<Rows & { complete: boolean }>(url);
  if (!rest.complete) throw new Error(`${url} is incomplete: ${JSON.stringify(rest)}`);
  return Object.fromEntries(
    columns.map((column) => [
      nameOf(column),
      column.values.flatMap((value, row) => (value === null ? [] : `${(timestamps[row] ?? 0) - NOW} ${value}`)).join(),
    ]),
  );
}

export function nameOf(series: { metric: string; labels?: object; unit?: string; kind?: string }): string {
  const { metric, labels = {}, unit = '', kind = 'gauge' } = series;
  return `${metric} ${JSON.stringify(Object.entries(labels).sort())} ${kind.toLowerCase()} ${unit}`.trim();
}

export type Item = Record<string, unknown>;
export const pick = (item: unknown, ...keys: string[]): Item =>
  Object.fromEntries(keys.map((key) => [key, (item as Item)[key]]));

const ALERT_FIELDS = ['id', 'rule', 'hostId', 'beganMs', 'firedMs', 'endedMs', 'notified', 'severity', 'acknowledged'];
const CHECK_FIELDS = 'name version url every timeout from expect headers insecure heartbeat lastPingMs'.split(' ');

/** Everything but samples. It leaves out what a later version may word differently, or has built in. */
export async function documentsOf({ api }: Broker, token: string): Promise<Item> {
  const list = async (path: string, field: string) =>
    (await json<Record<string, Item[]>>(`${api}/${path}`))[field] ?? [];
  const byName = (items: Item[], key: string) => Object.fromEntries(items.map((item) => [String(item[key]), item]));
  const alert = (each: Item) => pick(each, ...ALERT_FIELDS);
  const dashboards = await list('dashboards', 'dashboards');
  const isOwn = ({ rule }: Item) => String(rule).startsWith('own-');
  const rules = byName(await list('alerts/rules', 'rules'), 'name');
  const withToken = (text: string) => fetch(`${api}/tokens`, { headers: { Authorization: `Bearer ${text}` } });
  const documents = {
    hosts: byName(
      (await list('hosts', 'hosts')).map((host) => pick(host, 'hostId', 'labels', 'firstSeen', 'shard')),
      'hostId',
    ),
    rules: Object.entries(rules).flatMap(([name, each]) =>
      name.startsWith('own-') ? [pick(each, 'rule', 'version')] : [],
    ),
    changedBuiltInRule: pick(rules['cpu-high']?.['rule'], 'threshold', 'metric'),
    alerts: (await list('alerts', 'alerts')).filter(isOwn).map(alert),
    pastAlerts: (await list('alerts', 'past')).filter(isOwn).map(alert),
    // The window begins at the time of the request.
    silences: (await list('silences', 'silences')).map((silence) => ({ ...silence, window: undefined })),
    receivers: (await list('alerts/receivers', 'receivers')).map((each) => ({ ...each, routeTimes: undefined })),
    recordingRules: await list('recording-rules', 'rules'),
    checks: (await list('checks', 'checks')).map((check) => pick(check, ...CHECK_FIELDS)),
    dashboards: await Promise.all(
      dashboards.map(({ name }) => json(`${api}/dashboards/${encodeURIComponent(String(name))}`)),
    ),
    annotations: (await list('annotations', 'annotations')).filter(({ change }) => change === undefined),
    tokens: byName(await list('tokens', 'tokens'), 'id'),
    statusWithToken: (await withToken(token)).status,
    settings: await json(`${api}/cluster/config`),
    audit: byName(await list('audit', 'changes'), 'index'),
  };
  return JSON.parse(JSON.stringify(documents)) as Item;
}

/** Answers hide the path of a receiver's URL. A test message shows it. */
export async function pathOfReceiver({ api }: Broker): Promise<string | undefined> {
  received.length = 0;
  await json(`${api}/alerts/receivers/ops/test`, 'POST', {});
  return received.at(-1);
}

/** Answers hide the secrets of a check. An agent that runs it shows them. */
export async function requestsOfChecks(checker: Server, count: number): Promise<string[]> {
  await checker.until('it has run the checks', () => checked.size >= count);
  return [...checked].sort();
}

export async function sqlRows(program: Program, data: string): Promise<unknown[]> {
  // blocks.ts compares the dense hosts, and deleted.ts the deleted ones.
  const own = "where host not like 'vedette/%' and host not like 'dense%' and host not like 'deleted-%'";
  const query = `select 'samples' as "table", host, metric, labels, unit, kind, count(*) as count, sum(value) as sum from samples ${own} group by all
    union all select 'minutes', host, metric, labels, unit, kind, sum(count), sum(sum) from minutes ${own} group by all order by all`;
  const lines = (await run(program, 'sql', query, '--data', data, '--json')).trim().split('\n');
  return lines.map((line) => JSON.parse(line) as unknown);
}

export async function openRecording(program: Program, file: string): Promise<Item> {
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const inspector = start(program, 'inspect', file, '--listen', address);
  const read = () => json<Item>(`http://${address}/api/v1/recording`);
  await inspector.until('it serves the recording', async () => (await read()) !== undefined);
  try {
    return { ...(await read()), chart: await json(`http://${address}/api/v1/charts/raft`) };
  } finally {
    await inspector.stop();
  }
}

/** What the release itself read from its fixtures. */
export interface Contents {
  /** An admin's token of the fixture's cluster. It opens nothing else. */
  readonly token: string;
  readonly documents: Item;
  /** By host and query. */
  readonly samples: Record<string, Record<string, Record<string, string>>>;
  readonly sql: unknown[];
  readonly queued: { readonly query: string; readonly samples: Record<string, string> };
  /** The answers of PromQL by request. Release 0.1.0 lacks this and the next two. */
  readonly series?: Record<string, Points>;
  readonly scraped?: Points;
  readonly checked?: string[];
  /** Releases before 0.3.0 lack this and the next. */
  readonly team?: Item;
  /** The state of the agent's counters, and the series that tell of the service that it remembers. */
  readonly agent?: { readonly counters: string; readonly services: Record<string, string> };
  /** Releases before 0.4.0 lack this and the next, and the rows of blocks.ts. */
  readonly onCall?: Item;
  /** The problems of containers that the agent remembers. */
  readonly containers?: string[];
  /** Releases before 0.5.0 lack this and the next, and the backup in a bucket. */
  readonly causes?: Item;
  /** The results of checks that an agent has queued. */
  readonly results?: Points;
  /** Releases before 0.6.0 lack this. */
  readonly accepted?: Item;
  /** The answers of PromQL about senders.ts. Releases before 0.7.0 lack this and the next, and the hosts of deleted.ts. */
  readonly senders?: Record<string, Points>;
  /** The scrapes that an agent has queued for a target of its prometheus.yml on the loopback. */
  readonly loopback?: Points;
  readonly recording: Item;
  /** The fields of `vedette scenario run --json`. */
  readonly verdict: string[];
}

/** With `all`, an agent would connect to the servers of this machine. */
function startAgent({ checkout, env }: Program, { grpc }: Broker, data: string, ...flags: string[]): Server {
  const program = { checkout, env: { ...env, VEDETTE_WATCH: 'basic' } };
  return start(program, 'agent', '--data', data, '--brokers', grpc, ...flags);
}

/** Starts the agent of the host `queued` on its directory. @param engine the variables from `startEngine`. With them, it finds no service. */
export function startQueued(program: Program, broker: Broker, data: string, engine: Record<string, string>): Server {
  const scrape = ['--scrape', 'app=http://127.0.0.1:1/metrics', '--scrape-interval', '1s'];
  const flags = ['--host-id', 'queued', '--services', 'auto', '--programs', 'off', ...scrape];
  return startAgent({ ...program, env: { ...program.env, ...engine } }, broker, data, ...flags);
}

export const CHECKER = ['--host-id', 'prober', '--label', 'runs=checks', '--run-checks', '--programs', 'off'];

export function startChecker(program: Program, broker: Broker, data = tempDirectory('checker')): Server {
  checked.clear();
  return startAgent(program, broker, data, ...CHECKER);
}

/** Returns the samples of an agent's queue that reach the broker. */
export async function sentRows(agent: Server, broker: Broker, query: string): Promise<Record<string, string>> {
  // Rows are sent in order, so a new one comes after the whole queue. Scrapes have another queue, so their samples must not count.
  const newRows = `metrics=system.memory.*&start=${NOW}&end=${NOW + HOUR}`;
  const hasNewRow = async () => Object.values(await samplesOf(broker, 'queued', newRows)).some(Boolean);
  await agent.until('it sends a new row', hasNewRow);
  const samples = Object.entries(await samplesOf(broker, 'queued', query));
  return Object.fromEntries(samples.filter(([, values]) => values !== ''));
}

/** Returns the samples of these series that an agent had queued. They are sent in order, so a new one comes after the whole queue. */
async function sentSeries(agent: Server, { origin }: Broker, selector: string): Promise<Points> {
  const hourUntil = (timeMs: number) => pointsOf(origin, `query?query=${selector}[1h]&time=${timeMs / 1000}`, NOW);
  const hasNewSample = async () => Object.keys(await hourUntil(NOW + HOUR)).length > 0;
  await agent.until(`it sends a new sample of ${selector}`, hasNewSample);
  return hourUntil(NOW - 1);
}

export const sentScrapes = (agent: Server, broker: Broker) =>
  sentSeries(agent, broker, '{instance="queued",job="app"}');
/** The agent no longer scrapes this target, so no new sample shows that all have arrived. */
export const loopbackScrapes = ({ origin }: Broker) =>
  pointsOf(origin, `query?query={job="local"}[1h]&time=${(NOW - 1) / 1000}`, NOW);
export const sentResults = (checker: Server, broker: Broker) =>
  sentSeries(checker, broker, 'check_up{instance="prober"}');

/** Returns the first value of each series that says whether a remembered service is up. */
export async function rememberedServices(agent: Server, { origin }: Broker) {
  const read = () => pointsOf(origin, `query?query=nginx_up[1h]&time=${(NOW + HOUR) / 1000}`, NOW);
  await agent.until('it reports the service', async () => Object.keys(await read()).length > 0);
  return Object.fromEntries(
    Object.entries(await read()).map(([name, points]) => [name, points.split(/[ ,]/)[1] ?? '']),
  );
}

/** The state that an agent takes from its directory, if its host has not been restarted. */
export const countersIn = (data: string): string =>
  new SteadyCounters(counterFileAt(join(data, 'counters')).load(BOOT)).text;

const RECORDED_FIELDS = {
  machines: ['id', 'kind', 'machine'],
  transitions: ['id', 'at', 'event', 'from', 'to'],
  messages: ['from', 'to', 'type', 'term', 'sentAt', 'arrivedAt'],
  faults: ['kind', 'on', 'from', 'to'],
};

/** The lists of a recording are long, so each is replaced by its length, its last item and a hash. */
export function digestOf(recording: Item): Item {
  const lists = Object.entries(RECORDED_FIELDS).map(([name, fields]) => {
    const items = (recording[name] as Item[]).map((item) => pick(item, ...fields));
    const sha256 = createHash('sha256').update(JSON.stringify(items)).digest('hex');
    return [name, { length: items.length, last: items.at(-1), sha256 }] as const;
  });
  const { root, arrows } = recording['chart'] as { root: Item; arrows: unknown[] };
  const chart = { root: root['name'], arrows: arrows.length };
  return { chart, ...pick(recording, 'title', 'from', 'to'), ...Object.fromEntries(lists) };
}
