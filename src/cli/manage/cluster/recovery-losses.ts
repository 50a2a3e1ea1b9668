// The losses of a restore or a recovery, as they go into the data directory.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrokerLog, LogEntry } from '../../../actors/base/stores/log/log-store.ts';
import type { RecoveryPlan } from '../../../actors/cluster/control/recovery.ts';
import type { SoleVoter } from '../../../actors/cluster/raft/sole-voter.ts';
import { stampOfEntry } from '../../../actors/cluster/shard/shard-entry.ts';
import { HOLDINGS_NOTE, type Holdings } from '../../../actors/features/upkeep/holdings.ts';
import { type GroupId, groupNumber, type Millis, type ShardId } from '../../../core/base/ids.ts';
import { lossesOf } from '../../../core/features/upkeep/recovery.ts';
import { holdingsIn } from '../../common/local-holdings.ts';

/** Samples are usually stored within this time. */
const DELAY_MS = 10_000;
/** Elections add entries without a time after the last one that has it. */
const LAST_ENTRIES = 16;

export const shardsAmong = (groups: readonly { readonly group: GroupId }[]): ShardId[] =>
  groups.flatMap(({ group }) => (group === 'control' ? [] : groupNumber(group) - 1));

/** The time of the last data that the log has of a shard; 0 if it has none. */
async function lastStampOf(log: BrokerLog, { group }: SoleVoter): Promise<Millis> {
  const { firstIndex, lastIndex } = log.recovered(group);
  for (let index = lastIndex; index >= Math.max(firstIndex, lastIndex - LAST_ENTRIES); index--) {
    const [entry] = await new Promise<readonly LogEntry[]>((done) => {
      log.read(group, index, index, 1, (error, entries) => done(error === null ? entries : []));
    });
    if (entry?.kind === 'data') return stampOfEntry(entry.payload);
  }
  return 0;
}

/** A shard at risk may lack anything. Of another, the lost brokers may have gone on without this one, if they were a majority. */
export async function lossesOfRecovery(log: BrokerLog, plan: RecoveryPlan, now: Millis): Promise<Holdings['losses']> {
  const shards = plan.groups.filter(({ group }) => group !== 'control');
  const outvoted = shards.filter(({ risk, before }) => risk === null && before.voters.length > 2);
  // An idle shard has no late entry, so the busiest one tells how long this broker has followed the others.
  let lastMs = 0;
  for (const shard of outvoted) lastMs = Math.max(lastMs, await lastStampOf(log, shard));
  return {
    ...lossesOf(shardsAmong(shards.filter(({ risk }) => risk !== null)), 0, now),
    ...lossesOf(shardsAmong(outvoted), Math.max(0, Math.round(Math.min(lastMs, now)) - DELAY_MS), now),
  };
}

/** Writes the note that the broker would write when it starts. */
export function noteHoldings(data: string, shards: readonly ShardId[], losses: Holdings['losses']): void {
  const holdings: Holdings = { shards, losses: { ...holdingsIn(data).losses, ...losses } };
  writeFileSync(join(data, `${HOLDINGS_NOTE}.json`), JSON.stringify(holdings), { flush: true });
}
