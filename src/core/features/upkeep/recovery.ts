// What `vedette restore` and `vedette cluster recover` leave in the control group of the new cluster: its losses, and the hold on what
// it sends to other systems. They are documents, so they reach new brokers and later backups.
import type { StoredKind } from '../control/document-kind.ts';
import { type Millis, type ShardId, shardGroup } from '../../base/ids.ts';
import { shortList } from '../../base/text/units.ts';
import { rangeText } from '../../data/history/gaps.ts';

/** Samples that these shards may have acknowledged, and do not have. */
export interface Loss {
  readonly shards: readonly ShardId[];
  /** 0 if any earlier sample may be lost, and with them the hosts. */
  readonly fromMs: Millis;
  /** `OPEN_END` until the restored cluster has started. */
  readonly toMs: Millis;
}

/** By the names of their documents. */
export type Losses = Readonly<Record<string, Loss>>;

/** The last time that a `Date` can hold. */
export const OPEN_END: Millis = 8.64e15;

/** A restored cluster may be a trial, so it writes to no other system while it has such a document. */
export interface MessageHold {
  /** The time of the backup. */
  readonly savedMs: Millis;
}

export const lossKind: StoredKind<Loss> = { name: 'loss', read: (_, stored) => stored as Loss };
export const messageHoldKind: StoredKind<MessageHold> = {
  name: 'message-hold',
  read: (_, stored) => stored as MessageHold,
};

/** A longer list might not fit into a document. */
const SHARDS_IN_LOSS = 256;

/** The losses of these shards, by the names of their documents. */
export function lossesOf(shards: readonly ShardId[], fromMs: Millis, toMs: Millis): Record<string, Loss> {
  const losses: Record<string, Loss> = {};
  for (let at = 0; at < shards.length; at += SHARDS_IN_LOSS)
    losses[`${fromMs}-${toMs}-${shards[at]}`] = { shards: shards.slice(at, at + SHARDS_IN_LOSS), fromMs, toMs };
  return losses;
}

/** The last time of the range at which one of the shards may have lost samples; null if there is none. */
export function lostThrough(
  losses: readonly Loss[],
  shards: readonly { readonly id: ShardId }[],
  { startMs, endMs }: { readonly startMs: Millis; readonly endMs: Millis },
): Millis | null {
  let throughMs: Millis | null = null;
  for (const loss of losses)
    if (loss.fromMs <= endMs && loss.toMs >= startMs && shards.some(({ id }) => loss.shards.includes(id)))
      throughMs = Math.max(throughMs ?? 0, Math.min(loss.toMs, endMs));
  return throughMs;
}

/** Adds the recorded losses, and returns `known` itself if nothing changes. The earlier end counts, because a replayed log has older versions. */
export function nextLosses(
  known: Losses,
  recorded: ReadonlyMap<string, Loss>,
  isExpired: (loss: Loss) => boolean,
): Losses {
  const news = [...recorded].filter(([name, { toMs }]) => toMs < (known[name]?.toMs ?? Number.POSITIVE_INFINITY));
  const next = Object.entries({ ...known, ...Object.fromEntries(news) }).filter(([, loss]) => !isExpired(loss));
  const isSame = next.length === Object.keys(known).length && next.every(([name, loss]) => known[name] === loss);
  return isSame ? known : Object.fromEntries(next);
}

/** A gap is a loss with a start, such as the time between a backup and its restore. The other losses are those of whole shards. */
export const isGap = ({ fromMs }: Pick<Loss, 'fromMs'>): boolean => fromMs > 0;

export const shardsText = (shards: readonly ShardId[]): string => shortList(shards.map(shardGroup), 8);

export function lossText(loss: Loss): string {
  const range =
    loss.toMs === OPEN_END
      ? `from ${new Date(loss.fromMs).toISOString()} until the restored cluster starts`
      : rangeText(loss);
  return `samples of ${shardsText(loss.shards)} ${range} may be lost`;
}

export const HOLD_TEXT =
  'this cluster was restored from a backup, and may be a trial. It holds its messages, heartbeats, nightly backups, remote write and copy in Redis until an agent of that backup reports, or an admin confirms';
export const HOLD_ADVICE = 'If this is no trial, run: vedette api DELETE /api/v1/upkeep/message-hold';
