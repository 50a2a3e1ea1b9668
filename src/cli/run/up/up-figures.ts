// Reads the figures for the screen from the HTTP API of the brokers.
import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { http } from '../../../actors/transports/http/node-http.ts';
import type { StorageStatus } from '../../../actors/base/api/admin-service.ts';
import type { Json } from '../../../actors/base/api/table/json.ts';
import { POOL } from '../../../actors/transports/http/node-http.ts';

export interface Figures {
  /** The leader of the control group. */
  readonly leader: string | null;
  /** The number of shards that each broker leads. */
  readonly leads: ReadonlyMap<string, number>;
  /** Null unless all brokers respond. A partial sum would look like a drop. */
  readonly rowsPerSecond: number | null;
  readonly hosts: number | null;
  /** The state of the additional storage, such as `redis ready`; '' if there is none. */
  readonly storage: string;
}

export const noFigures: Figures = { leader: null, leads: new Map(), rowsPerSecond: null, hosts: null, storage: '' };

type StatusAnswer = Json<'ClusterStatus'>;
type MetricsAnswer = Json<'BrokerFigures'>;

const TIMEOUT_MS = 800;

/**
 * @param brokersNow returns the HTTP addresses of all brokers. @param replicas the number of replicas of each shard.
 * @returns a function that reads the current figures. Rates cover the time since its last call.
 */
export function clusterFigures(
  brokersNow: () => readonly string[],
  replicas: number,
  timeoutMs = TIMEOUT_MS,
): () => Promise<Figures> {
  let before: { readonly rows: number; readonly at: number } | null = null;
  return async () => {
    const brokerHttp = brokersNow();
    const copies = Math.min(brokerHttp.length, replicas);
    const [status, ...perBroker] = await Promise.all([
      firstOf<StatusAnswer>(brokerHttp, '/api/v1/cluster/status', timeoutMs),
      ...brokerHttp.map((address) => ask<MetricsAnswer>(address, '/api/v1/cluster/metrics', timeoutMs)),
    ]);
    const answered = perBroker.filter((answer) => answer !== null);
    const allAnswered = answered.length === brokerHttp.length;
    const rows = answered.reduce((total, { ackedRows }) => total + ackedRows, 0);
    const now = performance.now();
    const seconds = before === null ? 0 : (now - before.at) / 1000;
    // After a restart, a broker counts from zero.
    const newRows = before === null || !allAnswered || rows < before.rows ? null : rows - before.rows;
    before = allAnswered ? { rows, at: now } : null;
    const leads = new Map<string, number>();
    for (const { leader } of status?.shards ?? []) if (leader !== null) leads.set(leader, (leads.get(leader) ?? 0) + 1);
    return {
      leader: status?.leader ?? null,
      leads,
      rowsPerSecond: newRows === null || seconds === 0 ? null : newRows / seconds,
      storage: status === null ? '' : storageText(status.storage),
      // Each broker counts the hosts that it has a replica of.
      hosts: allAnswered ? Math.round(answered.reduce((total, { hosts }) => total + hosts, 0) / copies) : null,
    };
  };
}

export interface TroubleScreen {
  readonly say: (line: string) => void;
  /** Called with the ids of the overloaded brokers after each check. */
  readonly overloaded: (brokers: readonly string[]) => void;
}

const CHECK_EVERY_MS = 2_000;
/** Overloaded brokers answer late. */
const CHECK_TIMEOUT_MS = 10_000;

/**
 * Tells the screen when Redis fails or falls behind, when brokers are overloaded, and when that is over.
 * @returns a function that stops this.
 */
export function watchTrouble(
  brokersNow: () => readonly string[],
  isReady: () => boolean,
  { say, overloaded }: TroubleScreen,
): () => void {
  let failedChecks = 0;
  let isStopped = false;
  let timer: NodeJS.Timeout | undefined;
  async function check(): Promise<void> {
    const status = await firstOf<StatusAnswer>(brokersNow(), '/api/v1/cluster/status', CHECK_TIMEOUT_MS);
    if (isStopped) return;
    if (status !== null) overloaded(status.overloaded ?? []);
    const storage = status?.storage;
    if (storage?.kind === 'redis' && isReady()) {
      // Right after the start, Redis is briefly behind.
      if (storage.state !== 'ready' && ++failedChecks === DEGRADED_AFTER)
        say(`the storage is degraded: ${storage.reason.replace(/\.$/, '')}. Rows are kept, and written to Redis later`);
      if (storage.state === 'ready') {
        if (failedChecks >= DEGRADED_AFTER) say('the storage is ready again');
        failedChecks = 0;
      }
    }
    timer = setTimeout(() => void check(), CHECK_EVERY_MS);
  }
  void check();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

/** The storage is reported as degraded after this many failed checks in a row. */
const DEGRADED_AFTER = 2;

function storageText({ kind, state, reason }: StorageStatus): string {
  if (kind === 'embedded' && state === 'ready') return '';
  return reason === '' ? `${kind} ${state}` : `${kind} ${state}: ${reason}`;
}

const agent = new http.Agent(POOL);

/** Null unless the answer is a success. It does not use `fetch`, which follows http_proxy if NODE_USE_ENV_PROXY is set. */
export async function ask<T>(address: string, path: string, timeoutMs: number): Promise<T | null> {
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      http
        .get(`http://${address}${path}`, { agent, signal: AbortSignal.timeout(timeoutMs) }, resolve)
        .on('error', reject);
    });
    const body = await json(response);
    return response.statusCode === 200 ? (body as T) : null;
  } catch {
    return null;
  }
}

async function firstOf<T>(addresses: readonly string[], path: string, timeoutMs: number): Promise<T | null> {
  for (const address of addresses) {
    const answer = await ask<T>(address, path, timeoutMs);
    if (answer !== null) return answer;
  }
  return null;
}
