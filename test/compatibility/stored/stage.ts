// Runs a broker on stored data at a fixed time, and reads what a user can see of that data.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { HERE, json, type Program, request, run, type Server, start } from '../program.ts';

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** The fixtures are written until shortly before this time, and are opened at it. */
export const NOW = Date.parse('2026-12-01T12:30:00Z');
/** A stored address must belong to nobody. A broker without peers never connects to it. */
export const ADVERTISED = 'broker.invalid:7411';
export const RECEIVER = 'http://receiver.invalid/hooks/not-a-secret';

/** The paths that the receiver was sent messages at. */
const received: string[] = [];
const webhook = createServer((message, response) => {
  received.push(message.url ?? '');
  response.writeHead(200, { Connection: 'close' }).end();
});
await once(webhook.listen(0, '127.0.0.1').unref(), 'listening');

/** The clock of this program shows `timeMs` now, and runs on from there. */
export const at = (checkout: string, timeMs: number, env: Record<string, string> = {}): Program => ({
  checkout,
  env: {
    NODE_OPTIONS: `--import=${pathToFileURL(join(HERE, 'stored/surroundings.mjs')).href}`,
    FIXTURE_OFFSET_MS: `${timeMs - Date.now()}`,
    FIXTURE_WEBHOOK: `${(webhook.address() as AddressInfo).port}`,
    ...env,
  },
});

export function unpack(archive: string): string {
  const directory = tempDirectory('fixture');
  execFileSync('tar', ['-xzf', archive, '-C', directory]);
  return directory;
}

export interface Broker extends Server {
  readonly grpc: string;
  readonly api: string;
}

export async function startBroker(program: Program, data: string, ...flags: string[]): Promise<Broker> {
  const advertised = ['--advertise', ADVERTISED, '--advertise-http', 'broker.invalid:7511'];
  return listen(program, await freePortBase(2), '--data', data, ...advertised, ...flags);
}

export async function restoreBroker(program: Program, backup: string): Promise<Broker> {
  const [base, data] = [await freePortBase(2), tempDirectory('restored')];
  await run(program, 'restore', backup, '--data', data, '--grpc', `127.0.0.1:${base + 1}`);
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
  return { ...server, grpc, api };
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

type Item = Record<string, unknown>;
const pick = (item: unknown, ...keys: string[]): Item =>
  Object.fromEntries(keys.map((key) => [key, (item as Item)[key]]));

/** Everything but samples. It leaves out what a later version may word differently, or has built in. */
export async function documentsOf({ api }: Broker, token: string): Promise<Item> {
  const list = async (path: string, field: string) =>
    (await json<Record<string, Item[]>>(`${api}/${path}`))[field] ?? [];
  const byName = (items: Item[], key: string) => Object.fromEntries(items.map((item) => [String(item[key]), item]));
  const alert = (each: Item) => pick(each, 'id', 'rule', 'hostId', 'beganMs', 'firedMs', 'endedMs', 'notified');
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
    silences: await list('silences', 'silences'),
    receivers: await list('alerts/receivers', 'receivers'),
    recordingRules: await list('recording-rules', 'rules'),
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

export async function sqlRows(program: Program, data: string): Promise<unknown[]> {
  const own = "where host not like 'vedette/%'";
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
  readonly recording: Item;
  /** The fields of `vedette scenario run --json`. */
  readonly verdict: string[];
}

/** Starts an agent on a queue, and returns the samples that reach the broker. */
export async function sendQueue(
  program: Program,
  broker: Broker,
  data: string,
  query: string,
): Promise<Record<string, string>> {
  const agent = start(program, 'agent', '--host-id', 'queued', '--data', data, '--brokers', broker.grpc);
  // Rows are sent in order, so a new one comes after the whole queue.
  const hasNewRow = async () =>
    Object.values(await samplesOf(broker, 'queued', `start=${NOW}&end=${NOW + HOUR}`)).some(Boolean);
  await agent.until('it sends a new row', hasNewRow).finally(() => agent.stop());
  const samples = Object.entries(await samplesOf(broker, 'queued', query));
  return Object.fromEntries(samples.filter(([, values]) => values !== ''));
}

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
