// Keeps a broker's routine messages about the same in number, however many peers it has. Clusters of up to five brokers are not affected.
import type { Millis } from '../../../core/base/ids.ts';

/** Between two and three, so that four peers still get every heartbeat. By default, this makes about 50 a second. */
const HEARTBEATS_PER_INTERVAL = 2.5;
/** The largest cluster needs this much with the default interval. A longer `--heartbeat` sends few enough as it is. */
const REST_MAX_MS: Millis = 550;
const PEERS_PER_ROUND = 4;

/** The time that a broker adds between two heartbeats, or two pulses, to one peer. Its silence is noticed up to that much later. */
export function restMsFor(peers: number, heartbeatMs: Millis): Millis {
  const intervals = Math.max(1, Math.floor(peers / HEARTBEATS_PER_INTERVAL));
  return Math.min(REST_MAX_MS, Math.round((intervals - 1) * heartbeatMs));
}

/** The time until the wall clock shows a multiple of `intervalMs`. A timer may fire early, so one that is very near is skipped. */
export function untilMultiple(now: Millis, intervalMs: Millis): Millis {
  return (Math.round(now / intervalMs) + 1) * intervalMs - now;
}

/** True at one tick in each rest. It is the same tick for all brokers whose clocks agree. */
export const isSharedTick = (now: Millis, restMs: Millis, heartbeatMs: Millis): boolean =>
  Math.round(now / heartbeatMs) % (Math.floor(restMs / heartbeatMs) + 1) === 0;

/** The peers whose turn it is to get a message that is not urgent. */
export function inTurn<Peer>(peers: readonly Peer[], round: number): Peer[] {
  const rounds = Math.ceil(peers.length / PEERS_PER_ROUND);
  return peers.filter((_, at) => at % rounds === round % rounds);
}
