// The brokers of `bench agents`: with TLS, tokens, and the defaults that users get.
import { appendFileSync, readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { openEndMark } from '../../src/actors/base/stores/log/end-mark.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { describeError } from '../../src/core/base/errors.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { sleep, start, stop } from '../support/children.ts';
import { now } from '../support/figures.ts';
import { type AgentAccess, startAgent } from './agent.ts';
import type { Tally, Target } from './target.ts';
import { freePorts, launcher, type Tls } from './tls.ts';

const READY_WITHIN_MS = 60_000;
const BALANCED_WITHIN_MS = 10_000;
/** Each row has one sample of this metric. */
const IN_EACH_ROW = 'system_uptime_seconds';
/** The name for a host whose agent is killed, which leaves its last rows in doubt. */
export const UNCOUNTED_HOST = 'doomed' as HostId;

export const valuesOf = (metrics: string, name: string) =>
  Array.from(metrics.matchAll(new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, 'gm')), ([, labels = '', value]) => ({
    labels,
    value: Number(value),
  }));

/** Takes the highest value that a broker has for each set of labels, and adds those up. */
function highest(texts: readonly string[], name: string): number {
  const byLabels = new Map<string, number>();
  for (const { labels, value } of texts.flatMap((metrics) => valuesOf(metrics, name)))
    byLabels.set(labels, Math.max(value, byLabels.get(labels) ?? 0));
  return [...byLabels.values()].reduce((sum, value) => sum + value, 0);
}

function pausesIn(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { labels, value } of valuesOf(texts.join(''), 'vedette_pauses_total')) {
    const [, cause = ''] = labels.split('"');
    counts.set(cause, value + (counts.get(cause) ?? 0));
  }
  return counts;
}

/** A new cluster spreads its leaders in its first seconds. Those changes must not count as elections. */
async function whenBalanced(metrics: () => Promise<string[]>): Promise<void> {
  for (const began = now(); now() - began < BALANCED_WITHIN_MS; await sleep(500)) {
    const shardsLed = (await metrics()).map(
      (of) =>
        valuesOf(of, 'vedette_raft_leader').filter(({ labels, value }) => value > 0 && !labels.includes('control'))
          .length,
    );
    if (Math.max(...shardsLed) - Math.min(...shardsLed) <= 1) return;
  }
}

export interface ClusterOptions {
  /** The launcher of another release. */
  readonly program?: string;
  /** Further flags of the brokers. */
  readonly more?: Readonly<Record<string, string>>;
  /** The first of two ports for each broker, in place of free ones. */
  readonly port?: number;
  readonly agent?: typeof startAgent;
  readonly env?: Readonly<Record<string, string>>;
}

export interface Cluster extends Required<Target> {
  readonly access: AgentAccess;
  createToken(role: 'agent' | 'viewer'): Promise<string>;
  /** The rows that a query finds. Rejects if the answer is partial. */
  countRows(tally: Tally): Promise<number>;
}

export async function startCluster(
  directory: string,
  tls: Tls,
  count: number,
  shards: number,
  { program = launcher, more = {}, env = {}, agent = startAgent, port }: ClusterOptions = {},
): Promise<Cluster> {
  const ports = port === undefined ? await freePorts(2 * count) : Array.from({ length: 2 * count }, (_, n) => port + n);
  const brokers = ports.slice(0, count).map((grpc, n) => ({
    id: `b${n + 1}`,
    address: `127.0.0.1:${grpc}`,
    http: ports[count + n] ?? 0,
    data: `${directory}/b${n + 1}`,
  }));
  const replicas = Math.min(3, count);
  const peers = brokers.map(({ id, address }) => `${id}=${address}`).join(',');
  const common = { certs: tls.directory, peers, shards, replicas, ...more };
  const boot = ({ id, address, http, data }: (typeof brokers)[number]) => {
    const flags = Object.entries({ id, grpc: address, http: `127.0.0.1:${http}`, data, ...common });
    const args = ['broker', ...flags.map(([name, value]) => `--${name}=${value}`)];
    return start(program, args, `${data}.log`, undefined, env);
  };
  const processes = brokers.map(boot);
  const first = brokers[0]?.http ?? 0;

  async function createToken(role: string): Promise<string> {
    const answer = await tls.ask(first, '/api/v1/tokens', { role, hosts: [] });
    return (JSON.parse(answer) as { token: string }).token;
  }

  async function whenReady(): Promise<string> {
    for (const began = now(); ; await sleep(200)) {
      try {
        await Promise.all(brokers.map(({ http }) => tls.ask(http, '/readyz')));
        return await createToken('agent');
      } catch (error) {
        if (now() - began < READY_WITHIN_MS && processes.every(({ exitCode }) => exitCode === null)) continue;
        const logs = brokers.map(({ data }) => readFileSync(`${data}.log`, 'utf8')).join('');
        throw new Error(`the brokers are not ready: ${describeError(error)}\n${logs}`, { cause: error });
      }
    }
  }

  const warn = (message: string) => appendFileSync(`${directory}/agents.log`, `${message}\n`);
  const trust = createSecureContext({ ca: readFileSync(`${tls.directory}/ca.crt`) });
  const access = { brokers: brokers.map(({ address }) => address), trust, token: await whenReady(), warn };
  const metrics = () => Promise.all(brokers.map(({ http }) => tls.ask(http, '/metrics')));
  const disk = createNodeDisk();
  await whenBalanced(metrics);

  async function countRows({ beganAt }: Pick<Tally, 'beganAt'>): Promise<number> {
    const query = `sum(count_over_time(${IN_EACH_ROW}{instance!="${UNCOUNTED_HOST}"}[${Math.ceil((Date.now() - beganAt) / 1_000) + 10}s]))`;
    const answer = JSON.parse(await tls.ask(first, `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`)) as {
      data: { result: { value: [number, string] }[] };
      warnings?: string[];
    };
    if (answer.warnings?.length) throw new Error(`a query warns: ${answer.warnings.join('; ')}`);
    return Number(answer.data.result[0]?.value[1] ?? 0);
  }

  return {
    processes,
    access,
    createToken,
    countRows,
    connect: (host, clock, tally) => agent(host, clock, tally, access),
    async counts() {
      // Each batch of the log is one sync, and has a running number.
      const syncs = brokers.map(({ data }) => openEndMark(disk, `${data}/log`).found ?? Number.NaN);
      const texts = await metrics();
      return {
        syncs,
        terms: highest(texts, 'vedette_raft_term'),
        entries: highest(texts, 'vedette_raft_commit_index'),
        pauses: pausesIn(texts),
        heapBytes: highest(texts, 'vedette_heap_bytes'),
        rowBytes: highest(texts, 'vedette_window_bytes'),
      };
    },
    async missing({ beganAt, ackedRows, ackedSamples }) {
      const applied = (await metrics()).reduce((sum, of) => sum + highest([of], 'vedette_samples_applied_total'), 0);
      // Brokers also store samples about themselves, which could hide a loss. So a query counts the rows, too.
      if (applied < replicas * ackedSamples) return `the replicas lack ${replicas * ackedSamples - applied} samples`;
      const rows = await countRows({ beganAt });
      return rows === ackedRows ? '' : `a query finds ${rows} of ${ackedRows} rows`;
    },
    ask: (path, turn) => tls.ask(brokers[turn % count]?.http ?? 0, path),
    logs: () => new Map(brokers.map(({ id, data }) => [id, readFileSync(`${data}.log`, 'utf8')])),
    stop: async () => void (await Promise.all(processes.map((child) => stop(child)))),
    startAgain: () => void processes.splice(0, count, ...brokers.map(boot)),
  };
}
