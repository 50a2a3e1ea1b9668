// The health of the cluster. It is read every few seconds, and more often while something is wrong.
import { createComputed, createMemo, createRoot, createSignal } from 'solid-js';
import { freshValue } from '../answers/answer.ts';
import { createAnswer, noteCutOff } from '../answers/read.ts';
import { type Json, ApiError, request } from '../parts/api.ts';
import { isSubscribed, lastArrival, linkState } from '../stream/connection.ts';
import { fetchHosts } from './long-lists.ts';

export interface ClusterHealth {
  /**
   * `quorum`: every shard has a leader. `partial`: some or all have none. `none`: no shard has one, nor does the control group. `silent`:
   * no broker responds. `unknown`: there is no answer yet, or the request failed in another way.
   */
  readonly state: 'unknown' | 'quorum' | 'partial' | 'none' | 'silent';
  readonly brokers: number;
  readonly brokersUp: number;
  readonly shards: number;
  readonly shardsLed: number;
  /** The ids of the overloaded brokers. */
  readonly overloaded: readonly string[];
  readonly storage: Json<'StorageStatus'> | null;
  /** The reason why no rows arrive although there is a quorum; '' if they do, or if the brokers give none. */
  readonly missing: string;
}

/** The times for which samples and the rollups of minutes are kept. */
export type Retention = Json<'Retention'>;

const HEALTHY_POLL_MS = 5_000;
const UNHEALTHY_POLL_MS = 1_000;
const SILENT_MS = 5_000;
const SLOW_MS = 3_000;
/** An overload is shown for this time after the last answer of the brokers. */
const OVERLOAD_KEPT_MS = 30_000;
const openedAt = Date.now();
let answeredAt = 0;
const unknown: ClusterHealth = {
  state: 'unknown',
  brokers: 0,
  brokersUp: 0,
  shards: 0,
  shardsLed: 0,
  overloaded: [],
  storage: null,
  missing: '',
};
let last = unknown;
let slowTimer: ReturnType<typeof setTimeout> | undefined;

const [retention, setRetention] = createSignal<Retention | null>(null, {
  equals: (a, b) => a?.samplesMs === b?.samplesMs && a?.minutesMs === b?.minutesMs && a?.bytesMax === b?.bytesMax,
});
/** True from when a request for the status takes long, until one is quick again. Overloaded brokers are slow to say that they are. */
const [isSlow, setSlow] = createSignal(false);
export { isSlow, retention };

/** True if the states and values of hosts are outdated. */
export const isClusterUnavailable = () => clusterHealth().state === 'none' || clusterHealth().state === 'silent';

export const hasMajority = ({ brokersUp, brokers } = clusterHealth()) => 2 * brokersUp > brokers;

/** The report of an overload may be old, so it does not count once the brokers are silent or have lost their majority. */
export function isOverloaded(health: ClusterHealth = clusterHealth()): boolean {
  const { overloaded, state } = health;
  return overloaded.length > 0 && state !== 'silent' && (state !== 'none' || hasMajority(health));
}

function healthOf({ leader, brokers, shards, overloaded = [], storage }: Json<'ClusterStatus'>): ClusterHealth {
  const shardsLed = shards.filter((shard) => shard.leader !== null).length;
  const state = shardsLed === shards.length ? 'quorum' : leader === null && shardsLed === 0 ? 'none' : 'partial';
  const brokersUp = brokers.filter((broker) => broker.state === 'up').length;
  return {
    state,
    brokers: brokers.length,
    brokersUp,
    shards: shards.length,
    shardsLed,
    // The last report of a broker outlasts its crash.
    overloaded: overloaded.filter((id) => brokers.some((broker) => broker.id === id && broker.state !== 'down')),
    storage,
    missing: '',
  };
}

/** Overloaded brokers often fail to answer. */
const lastOverloaded = () => (Date.now() - answeredAt < OVERLOAD_KEPT_MS && isOverloaded(last) ? last.overloaded : []);

async function ask(signal: AbortSignal): Promise<ClusterHealth> {
  try {
    const status = await request('GET /api/v1/cluster/status', { signal });
    answeredAt = Date.now();
    setRetention(status.retention ?? null);
    const health = healthOf(status);
    const isQuiet = isSubscribed() && Date.now() - Math.max(lastArrival(), openedAt) > SILENT_MS;
    if (health.state !== 'quorum' || health.overloaded.length > 0 || !isQuiet) return health;
    // A shard has a leader again, but may not be able to answer yet.
    const { reason } = await fetchHosts();
    return { ...health, missing: reason };
  } catch (error) {
    if (signal.aborted) throw error;
    // If the dashboard does not respond, the state of the brokers is unknown, and the page shows a lost connection instead. And brokers are not
    // silent as long as rows arrive.
    const isRefused = error instanceof ApiError && error.code === 'UNAVAILABLE';
    const isSilent = isRefused && Date.now() - lastArrival() > SILENT_MS;
    const health = { ...unknown, overloaded: lastOverloaded() };
    return isSilent ? { ...health, state: 'silent', brokers: last.brokers } : health;
  }
}

async function askAndTime(signal: AbortSignal): Promise<ClusterHealth> {
  const askedAt = Date.now();
  slowTimer ??= setTimeout(() => setSlow(true), SLOW_MS);
  const found = await ask(signal);
  // The wait goes on if no broker answered: a request to frozen brokers fails just before it would count as slow.
  if (found.state !== 'silent') {
    clearTimeout(slowTimer);
    slowTimer = undefined;
  }
  // A request that fails does not show that the brokers are quick.
  if (answeredAt >= askedAt) setSlow(Date.now() - askedAt >= SLOW_MS);
  return found;
}

async function check(_: undefined, signal: AbortSignal): Promise<ClusterHealth> {
  let found = await askAndTime(signal);
  // A new problem is checked by a second request, because elections take just a fraction of a second. Meanwhile, the previous answer ages.
  if (found.state !== 'quorum' && found.state !== 'unknown' && found.state !== last.state) {
    await new Promise((resolve) => setTimeout(resolve, UNHEALTHY_POLL_MS));
    found = await askAndTime(signal);
  }
  last = found;
  return last;
}

export const clusterHealth = createRoot(() => {
  const answer = createAnswer({
    name: 'health of the cluster',
    ask: check,
    everyMs: (now) => (now?.state === 'quorum' && now.missing === '' ? HEALTHY_POLL_MS : UNHEALTHY_POLL_MS),
    inBackground: true,
    ignoresCutOff: true,
  });
  return createMemo((): ClusterHealth => freshValue(answer()) ?? { ...unknown, overloaded: lastOverloaded() });
});

createRoot(() => {
  const lostPart = createMemo(() => {
    if (linkState() === 'lost') return 'dashboard';
    return clusterHealth().state === 'silent' ? 'brokers' : null;
  });
  createComputed(() => noteCutOff(lostPart() !== null));
});
