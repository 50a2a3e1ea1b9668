// `vedette cluster rebalance`: transfers the leadership of shards until each broker leads about as many as the others. Replicas stay where they are.
import type { ClusterStatus } from '../../../actors/base/api/admin-service.ts';
import type { AdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import { statusFromProto } from '../../../actors/transports/grpc/admin-codec.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import { describeError, unavailable, VedetteError } from '../../../core/base/errors.ts';
import { type BrokerId, shardGroup } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { evenLeaders } from '../../../core/data/cluster/placement.ts';
import { countText } from '../../../core/base/text/units.ts';
import { cell, table } from '../../common/print/table.ts';

interface Move {
  readonly shard: number;
  readonly from: string;
  readonly to: string;
}

interface Skipped {
  readonly shard: number;
  readonly reason: string;
}

interface Rebalanced {
  readonly moved: readonly Move[];
  readonly skipped: readonly Skipped[];
  /** The number of shards that each broker leads afterwards. */
  readonly leads: Readonly<Record<string, number>>;
}

/** Transfers the leadership of a group, and resolves when `to` leads it. */
export async function transferLeadership(admin: AdminClient, group: string, to: string): Promise<void> {
  const { deadlineMs, clientDeadlineMs } = limits.control;
  const timeout = { attemptMs: deadlineMs, deadlineMs: clientDeadlineMs };
  await admin.ask(adminDefinition.TransferLeadership, { group, to }, timeout);
}

export async function rebalanceLeaders(admin: AdminClient) {
  const status = statusFromProto(await admin.ask(adminDefinition.GetStatus, {}));
  if (status.leader === null)
    throw unavailable('the cluster has no leader, so nothing was moved. See "vedette cluster status"');
  const leaders = new Map(status.shards.map(({ id, leader }) => [id, leader]));
  const moved: Move[] = [];
  const skipped = status.shards.flatMap((shard): Skipped[] => {
    const reason = obstacleOf(shard);
    return reason === null ? [] : [{ shard: shard.id, reason }];
  });
  /** A broker that does not answer would cost a timeout for each shard. */
  const silent = new Map<string, string>();
  for (const move of planMoves(status)) {
    const { shard, to } = move;
    let reason = silent.get(to);
    try {
      if (reason === undefined) await transferLeadership(admin, shardGroup(shard), to);
    } catch (error) {
      if (!(error instanceof VedetteError) || ['UNAUTHENTICATED', 'PERMISSION_DENIED'].includes(error.code))
        throw error;
      reason = `${to} did not take over: ${describeError(error)}`;
      if (error.code === 'UNAVAILABLE') silent.set(to, `${to} did not take over shard-${shard}`);
    }
    if (reason !== undefined) skipped.push({ shard, reason });
    else {
      moved.push(move);
      leaders.set(shard, to);
    }
  }
  const all = [...leaders.values()];
  const leads = Object.fromEntries(status.brokers.map(({ id }) => [id, all.filter((each) => each === id).length]));
  const data: Rebalanced = { moved, skipped, leads };
  return { data, text: () => textOf(data, status), code: skipped.length === 0 ? (0 as const) : (1 as const) };
}

function obstacleOf({ leader, moving }: ClusterStatus['shards'][number]): string | null {
  if (leader === null) return 'it has no leader';
  return moving === undefined ? null : 'its replicas are moving; try again when they have arrived';
}

/** The reason why a broker cannot take over shards; null if it can. */
function unfitness(
  { id, state, membership, storageUncertain }: ClusterStatus['brokers'][number],
  status: ClusterStatus,
) {
  if (state !== 'up') return state;
  if (membership !== 'member') return membership;
  if (status.fullDisks?.includes(id) === true) return 'its disk is full';
  return storageUncertain.length > 0 ? 'its disk is being repaired' : null;
}

function planMoves(status: ClusterStatus): Move[] {
  const fit = status.brokers.filter((broker) => unfitness(broker, status) === null).map(({ id }) => id as BrokerId);
  const shards = status.shards.flatMap((shard) => {
    if (shard.leader === null) return [];
    const leader = shard.leader as BrokerId;
    const replicas = obstacleOf(shard) === null ? (shard.replicas as BrokerId[]) : [];
    const candidates = replicas.filter((id) => fit.includes(id));
    return [{ id: shard.id, leader, candidates: candidates.length > 0 ? candidates : [leader] }];
  });
  const candidates = shards.map((shard) => shard.candidates);
  const planFrom = (first: readonly BrokerId[]): Move[] =>
    evenLeaders(fit, candidates, first).flatMap((to, at) => {
      const shard = shards[at];
      return shard === undefined || shard.leader === to ? [] : [{ shard: shard.id, from: shard.leader, to }];
    });
  const fewest = planFrom(
    shards.map(({ leader, candidates: ids }) => (ids.includes(leader) ? leader : (ids[0] ?? leader))),
  );
  if (fewest.length === 0 || fit.length < status.brokers.length) return fewest;
  // The first replica is the usual leader. The cluster would move the shard there after a minute, so it goes there at once.
  return planFrom(shards.map(({ leader, candidates: [usual = leader] }) => usual));
}

function textOf({ moved, skipped, leads }: Rebalanced, status: ClusterStatus): string {
  const rows = moved.map(({ shard, from, to }) => [cell(shardGroup(shard)), cell(from), cell(to)]);
  const counts = status.brokers.map((broker) => {
    const reason = unfitness(broker, status);
    return `${broker.id} leads ${leads[broker.id]}${reason === null ? '' : ` (${reason})`}`;
  });
  const isEven = moved.length + skipped.length === 0;
  return [
    rows.length === 0 ? '' : `${table(['shard', 'from', 'to'], rows)}\n`,
    ...skipped.map(({ shard, reason }) => `${shardGroup(shard)} was skipped: ${reason}\n`),
    `${isEven ? 'nothing to move' : `moved ${countText(moved.length, 'leader')}`}: ${counts.join(', ')}\n`,
  ].join('');
}
