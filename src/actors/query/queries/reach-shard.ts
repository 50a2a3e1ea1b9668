// Finds the replica that answers a query: the leader of the shard, here or on another broker, with retries while the leader changes; or any
// replica, if that is enough. If the link to the leader is broken, another replica answers, after it has asked the leader what is committed.
import { describeError, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { CallOptions, MonitorClient } from '../../base/api/monitor-client.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { sleep } from '../../../streams/time/sleep.ts';

/** Two ways to answer a query: from a replica here, or by a request to another broker. */
export interface ShardQuery<T> {
  readReplica(shard: Shard): T | Promise<T>;
  askBroker(client: MonitorClient, options: CallOptions): Promise<T>;
  /** Multiplies the usual timeout. */
  readonly timeoutFactor?: number;
}

export interface ReachShard {
  /**
   * The result includes everything acknowledged before the call. @param forwarded true if another broker forwarded the query.
   * @throws VedetteError the error of the leader, or UNAVAILABLE if no leader was found in time.
   */
  atLeader<T>(shard: ShardId, forwarded: boolean, reading: ShardQuery<T>): Promise<T>;
  /** The result includes what the replica has applied. @throws like `atLeader`. */
  atAnyReplica<T>(shard: ShardId, forwarded: boolean, reading: ShardQuery<T>): Promise<T>;
  /**
   * Resolves when this replica has applied everything acknowledged before the call. A follower asks its leader what that is.
   * @throws VedetteError UNAVAILABLE if no quorum confirms it in time; RESOURCE_EXHAUSTED if too many reads are waiting.
   */
  confirm(shard: Shard): Promise<void>;
  /** The replicas for which `confirm` resolves. */
  confirmed(shards: readonly Shard[]): Promise<Shard[]>;
  /** The broker to ask for a shard in this attempt: the leader, or a replica that may reach it. Null if none is known. */
  leader(shard: ShardId, attempt: number): BrokerId | null;
  /** Another broker with a replica of the shard. Successive attempts go through all of them. */
  replica(shard: ShardId, attempt: number): BrokerId | null;
  /** Waits between two attempts. */
  pause(): Promise<void>;
}

const { deadlineMs, attemptMs, confirmMs, retryMs, readsMax } = limits.queries;

/** Errors after which a retry may succeed. */
export const isTransient = (error: unknown): boolean =>
  error instanceof VedetteError && (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED');

export function createReachShard(directory: Directory, clock: Clock): ReachShard {
  /** The broker that last answered for each shard, usually its leader. It is tried first if the leader is uncertain. */
  const lastLeaders = new Map<ShardId, BrokerId>();

  const isUp = (broker: BrokerId): boolean =>
    broker === directory.self || directory.brokers.some(({ id, state }) => id === broker && state === 'up');

  /** The other brokers with a replica of a shard, connected ones first. */
  function replicas(shard: ShardId): BrokerId[] {
    const others = directory.replicasOf(shard).filter((id) => id !== directory.self);
    return [...others.filter(isUp), ...others.filter((id) => !isUp(id))];
  }

  function leader(shard: ShardId, attempt: number): BrokerId | null {
    const knownLeader = directory.leaderOf(shard);
    // A replica here knows the current leader, unless the link to that leader is broken. Otherwise the known leader may be out of date. Then all
    // replicas are tried in turn.
    if (directory.shards.has(shard) && knownLeader !== null && isUp(knownLeader)) return knownLeader;
    const order = new Set(
      [lastLeaders.get(shard), knownLeader ?? undefined, ...replicas(shard)].filter((id) => id !== undefined),
    );
    return [...order][attempt % Math.max(1, order.size)] ?? null;
  }

  function confirm({ id, raft }: Shard): Promise<void> {
    const confirmed = new Promise<void>((resolve, reject) => {
      raft.read((error) => (error === null ? resolve() : reject(error)));
    });
    return withTimeout(
      clock,
      confirmMs + directory.slackMs(),
      `${directory.self} got no response from a quorum of shard ${id}`,
      confirmed,
    );
  }

  async function confirmed(shards: readonly Shard[]): Promise<Shard[]> {
    const found: Shard[] = [];
    for (let at = 0; at < shards.length; at += readsMax) {
      const batch = shards.slice(at, at + readsMax);
      const outcomes = await Promise.allSettled(batch.map(confirm));
      found.push(...batch.filter((_, n) => outcomes[n]?.status === 'fulfilled'));
    }
    return found;
  }

  function ask<T>(broker: BrokerId, timeLeft: Millis, { askBroker, timeoutFactor = 1 }: ShardQuery<T>): Promise<T> {
    const client = directory.client(broker);
    if (client === null) throw unavailable(`${directory.self} has no address for ${broker}`);
    const deadline = Math.max(1, Math.min(attemptMs * timeoutFactor + directory.slackMs(), timeLeft));
    return withTimeout(
      clock,
      deadline,
      `no response from ${broker}`,
      askBroker(client, { forwarded: true, deadlineMs: deadline }),
    );
  }

  async function tryLeader<T>(shard: ShardId, attempt: number, timeLeft: Millis, reading: ShardQuery<T>): Promise<T> {
    const broker = leader(shard, attempt);
    const local = directory.shards.get(shard);
    if (broker === null) throw unavailable(`shard ${shard} has no leader at the moment`);
    if (broker === directory.self && local !== undefined) {
      await confirm(local);
      return reading.readReplica(local);
    }
    const answer = await ask(broker, timeLeft, reading);
    lastLeaders.set(shard, broker);
    return answer;
  }

  function replicaHere(shard: ShardId): Shard {
    const local = directory.shards.get(shard);
    if (local === undefined) throw unavailable(`${directory.self} holds no replica of shard ${shard}`);
    return local;
  }

  return {
    leader,
    replica: (shard, attempt) => {
      const order = replicas(shard);
      return order[attempt % Math.max(1, order.length)] ?? null;
    },
    pause: () => sleep(clock, retryMs),
    confirm,
    confirmed,
    async atLeader(shard, forwarded, reading) {
      if (forwarded) {
        const local = replicaHere(shard);
        await confirm(local);
        return reading.readReplica(local);
      }
      const until = clock.monotonic() + deadlineMs * (reading.timeoutFactor ?? 1) + directory.slackMs();
      for (let attempt = 0; ; attempt++) {
        try {
          return await tryLeader(shard, attempt, until - clock.monotonic(), reading);
        } catch (error) {
          if (!isTransient(error)) throw error;
          if (clock.monotonic() + retryMs >= until)
            throw unavailable(`shard ${shard} could not be read: ${describeError(error)}`);
        }
        await sleep(clock, retryMs);
      }
    },
    async atAnyReplica(shard, forwarded, reading) {
      const local = directory.shards.get(shard);
      if (local !== undefined || forwarded) return reading.readReplica(replicaHere(shard));
      let last: unknown = unavailable(`no replica of shard ${shard} is known`);
      for (const broker of replicas(shard)) {
        try {
          return await ask(broker, deadlineMs * (reading.timeoutFactor ?? 1) + directory.slackMs(), reading);
        } catch (error) {
          if (!isTransient(error)) throw error;
          last = error;
        }
      }
      throw unavailable(`no replica of shard ${shard} responds: ${describeError(last)}`);
    },
  };
}
