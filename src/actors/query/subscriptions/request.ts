// Checks the request of a subscriber.
import { type Cursor, decodeCursor, NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { ClusterId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import { checkPatterns } from '../queries/check-request.ts';
import { shardsOf } from '../queries/list-hosts.ts';

export interface SubscriptionOptions {
  /** True if every row is delivered, and not only the newest one of each host. */
  readonly every: boolean;
  /** True if events of hosts, brokers and alerts are delivered, too. */
  readonly events: boolean;
  readonly rateHz: number;
  /** The cursor to continue from; null if there is none. */
  readonly cursor: Cursor | null;
  /** Without a cursor: how far back to start; 0: from now on. */
  readonly backfillMs: Millis;
  readonly shards: readonly ShardId[];
  /** The subscription ends when everything up to this cursor is delivered. Null if no end was requested, or it cannot be reached. */
  readonly until: Cursor | null;
}

const { patternsMax, rateHzMax } = limits.subscriptions;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function checkSubscribeRequest(
  request: vedette.v1.SubscribeRequest,
  cluster: ClusterId,
  directory: Directory,
): SubscriptionOptions {
  checkPatterns(request.hostIds, 'host_ids', patternsMax);
  checkPatterns(request.metrics, 'metrics', patternsMax);
  const labels = Object.entries(request.labelFilters).map((pair) => pair.join('='));
  checkPatterns(labels, 'label_filters', patternsMax);
  const every = request.delivery === vedette.v1.Delivery.EVERY;
  if (!every && request.delivery !== vedette.v1.Delivery.LATEST)
    throw invalidArgument('delivery', `delivery must be LATEST (0) or EVERY (1), not ${request.delivery}`);
  const rateHz = request.maxRateHz;
  if (!(rateHz >= 0 && rateHz <= rateHzMax))
    throw invalidArgument('max_rate_hz', `max_rate_hz must be from 0 (no limit) to ${rateHzMax}, not ${rateHz}`);
  if (every && rateHz > 0)
    throw invalidArgument('max_rate_hz', 'max_rate_hz works only with LATEST, because EVERY delivers every row');
  const { shardCount } = directory;
  for (const shard of request.shards) {
    if (shard >= shardCount)
      throw invalidArgument('shards', `there is no shard ${shard}; the shards are 0 to ${shardCount - 1}`);
  }
  const cursor = request.cursor === '' ? null : decodeCursor(request.cursor, cluster, shardCount);
  const shards = wantedShards(request, directory);
  const last = request.untilCursor === '' ? null : decodeCursor(request.untilCursor, cluster, shardCount);
  return {
    every,
    events: request.events,
    rateHz,
    cursor,
    backfillMs: request.backfillMs,
    shards,
    until: last !== null && isReachable(last, cursor, shards) ? last : null,
  };
}

/** False if the end is before the start in some shard, or has no position there. Then the subscription cannot end exactly there. */
function isReachable(last: Cursor, begin: Cursor | null, shards: readonly ShardId[]): boolean {
  if (last.control < (begin?.control ?? 0)) return false;
  return shards.every((shard) => {
    const end = last.shards[shard] ?? NOT_BEGUN;
    return end !== NOT_BEGUN && end >= (begin?.shards[shard] ?? NOT_BEGUN);
  });
}

/** The shards that the request needs, in ascending order. */
const wantedShards = ({ hostIds, shards }: vedette.v1.SubscribeRequest, directory: Directory): ShardId[] =>
  [...new Set(shards.length > 0 ? shards : shardsOf(hostIds, directory))].sort((a, b) => a - b);
