// Gets the files of a part from the leader of its shard. All replicas would write the same ones, and a copy costs a small share of that.
//
//   a part has ended ─▶ ask the leader ─▶ it has the files ─▶ fetch both ─▶ the store checks and syncs them ─▶ the entries may leave the log
//                          ▲     │ └─ anything else ─▶ this replica writes the files itself
//                          └─────┘ it is at this part, for at most `leaderWaitMs`
//
// Invariant: nothing depends on the leader. The log keeps the entries until the files are stored here, in either way.
import { type HistoryFile, type Part, parseHistoryFile } from '../../../core/data/history/files.ts';
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { finish, joinBytes } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { sleep } from '../../../streams/time/sleep.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { FileExchange } from './files/file-exchange.ts';
import type { CopiedFile, HistoryLevel, HistoryStore, PartCopy } from './history-store.ts';

export interface PartCopyPorts {
  readonly self: BrokerId;
  readonly ask: FileExchange['ask'];
  readonly store: Pick<HistoryStore, 'storedThrough'>;
  readonly clock: Clock;
}

export interface WantedPart extends Part {
  /** The time of the oldest sample in its entries. */
  readonly oldestMs: Millis;
}

const { leaderAskMinMs, leaderAskMaxMs, leaderWaitMs } = limits.history;

/** Returns a function that gives the files of a part, or null if this replica should write them itself. */
export function copyPartOf(shard: Shard, { self, ask, store, clock }: PartCopyPorts) {
  return async (part: WantedPart): Promise<PartCopy | null> => {
    const until = clock.monotonic() + leaderWaitMs;
    for (let delayMs: Millis = leaderAskMinMs; ; delayMs = Math.min(2 * delayMs, leaderAskMaxMs)) {
      const { leader } = shard.raft.status;
      if (leader === null || leader === self || shard.isStopped) return null;
      try {
        const { names, next } = await ask(leader, { shard: shard.id, level: 'minute' });
        const last = parseHistoryFile(names.at(-1) ?? '')?.last ?? 0;
        if (last >= part.last) return await fetchPart(ask, leader, shard.id, part);
        // A leader that has not stored the part before this one may be unable to, and must not slow down the others.
        const isAtPart = last >= store.storedThrough(shard.id) && next > 0 && next <= part.last;
        if (!isAtPart || clock.monotonic() >= until) return null;
      } catch {
        // The leader cannot be reached, or has merged the files meanwhile.
        return null;
      }
      await sleep(clock, delayMs);
    }
  };
}

async function fetchPart(
  ask: FileExchange['ask'],
  leader: BrokerId,
  shard: ShardId,
  part: WantedPart,
): Promise<PartCopy | null> {
  // A file that begins at another time than the entries here may lack some of their rows. Its name has whole seconds.
  const isWanted = (file: HistoryFile | null) =>
    file?.last === part.last && file.first <= part.first && Math.abs(file.fromMs - part.oldestMs) < 1_000;

  async function fetchFile(level: HistoryLevel): Promise<CopiedFile | null> {
    const { names, damaged, expired } = await ask(leader, { shard, level });
    const file = names.map(parseHistoryFile).find(isWanted);
    // A file leaves out the samples that earlier files have. The leader cannot know those in the files that it lacks.
    const lacking = [...damaged, expired].flatMap((name) => parseHistoryFile(name) ?? []);
    if (!file || lacking.some(({ toMs }) => toMs >= part.oldestMs)) return null;
    const chunks: Uint8Array[] = [];
    for (let offset = 0; ; ) {
      const { data } = await ask(leader, { shard, level, name: file.name, offset });
      if (data.length === 0) return { file, contents: finish(joinBytes(chunks)) };
      chunks.push(data);
      offset += data.length;
    }
  }

  const raw = await fetchFile('raw');
  const minute = raw && (await fetchFile('minute'));
  return raw && minute && { raw, minute };
}
