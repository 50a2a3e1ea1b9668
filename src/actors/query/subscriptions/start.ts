// Where a subscription starts: at its cursor, some time ago (`backfillMs`), or now.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { createPositions, type Positions } from './feed.ts';
import type { SubscriptionOptions } from './request.ts';

export interface SubscriptionStart {
  /** The time at which the subscription was opened. */
  readonly began: Millis;
  /** The start time for shards without a position; null: from now on. */
  readonly sinceMs: Millis | null;
  /** The part of the backfill that is too long ago, such as the first hour if two were requested and one is allowed. */
  readonly gap: vedette.v1.IGap | null;
  /** The position in each shard. The feeds move them on, and each cursor is made of them. */
  readonly positions: Positions;
}

export function subscriptionStart(
  options: SubscriptionOptions,
  now: Millis,
  backfillMaxMs: Millis,
  shardCount: number,
): SubscriptionStart {
  const { sinceMs, gap } = startTime(options, now, backfillMaxMs);
  const positions = createPositions(shardCount, sinceMs ?? now - limits.subscriptions.skewMs);
  for (const shard of options.shards) positions.indexes[shard] = options.cursor?.shards[shard] ?? NOT_BEGUN;
  return { began: now, sinceMs, gap, positions };
}

function startTime(
  { cursor, backfillMs }: SubscriptionOptions,
  now: Millis,
  backfillMaxMs: Millis,
): Pick<SubscriptionStart, 'sinceMs' | 'gap'> {
  if (cursor !== null) return { sinceMs: cursor.coveredMs, gap: null };
  if (backfillMs === 0) return { sinceMs: null, gap: null };
  const sinceMs = now - Math.min(backfillMs, backfillMaxMs);
  if (backfillMs <= backfillMaxMs) return { sinceMs, gap: null };
  const reason = `subscriptions can start at most ${backfillMaxMs / 60_000} minutes ago`;
  return { sinceMs, gap: { fromMs: now - backfillMs, toMs: sinceMs, reason } };
}
