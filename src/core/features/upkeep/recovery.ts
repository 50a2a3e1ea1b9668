// What `vedette restore` and `vedette cluster recover` leave in the control group of the new cluster: the losses that somebody has accepted, and
// the hold on its messages. They are documents, so they reach new brokers and later backups.
import type { StoredKind } from '../control/document-kind.ts';
import { type Millis, type ShardId, shardGroup } from '../../base/ids.ts';
import { shortList } from '../../base/text/units.ts';
import { rangeText } from '../../data/history/gaps.ts';

/** Samples that these shards may have acknowledged, and do not have. */
export interface Loss {
  readonly shards: readonly ShardId[];
  /** 0 if any earlier sample may be lost, and with them the hosts. */
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

/** A restored cluster may be a trial, so it sends no messages while it has such a document. */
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

export const shardsText = (shards: readonly ShardId[]): string => shortList(shards.map(shardGroup), 8);

export const lossText = (loss: Loss): string => `samples of ${shardsText(loss.shards)} ${rangeText(loss)} may be lost`;

export const HOLD_TEXT =
  'this cluster was restored from a backup, and sends no messages until an agent of that backup reports, or an admin confirms';
export const CONFIRM_COMMAND = 'vedette api DELETE /api/v1/upkeep/message-hold';
