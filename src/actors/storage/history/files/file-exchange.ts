// Copies history files from other brokers: for a shard that has moved here, and in place of damaged or lost files.
//
// Invariant: if a file that this broker lacks is damaged at another broker, or arrives with the wrong checksum, it is marked as missing
// here, so answers report the gap. Its intact pieces are kept.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import { describeError, unavailable, VedetteError } from '../../../../core/base/errors.ts';
import { covers, type HistoryFile, parseHistoryFile } from '../../../../core/data/history/files.ts';
import type { BrokerId, LogIndex, ShardId } from '../../../../core/base/ids.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import type { MonitorClient } from '../../../base/api/monitor-client.ts';
import {
  HISTORY_LEVELS,
  type HistoryLevel,
  type HistoryStore,
  type MissingFiles,
  type OfferedFiles,
} from '../history-store.ts';

const { HistoryRequest, HistoryResponse } = vedette.v1;
const WARNINGS_KEPT = 1_000;

export interface ExchangeDirectory {
  readonly self: BrokerId;
  readonly brokers: () => readonly { readonly id: BrokerId }[];
  readonly client: (broker: BrokerId) => Pick<MonitorClient, 'readHistory'> | null;
  readonly replicasOf: (shard: ShardId) => readonly BrokerId[];
  /** The first entry whose rows this broker has not stored yet; 0 if it does not write the shard's history, or not yet. */
  readonly nextOf: (shard: ShardId) => LogIndex;
}

export interface FileExchange {
  /**
   * Copies the files that this broker lacks. Returns false if there may be more files with entries up to `through`, because a broker that may
   * have them has not answered, or has not written them yet.
   */
  copyMissing(shard: ShardId, through: LogIndex): Promise<boolean>;
  /** True if the broker has finished copying and writes the shard's files itself, and has no damaged file that is intact here. */
  hasHistory(shard: ShardId, broker: BrokerId): Promise<boolean>;
  /** True if this broker is not a replica of the shard, and each of its files of the shard is at every replica, or has expired there. */
  replicasHaveFiles(shard: ShardId): Promise<boolean>;
  /** Asks another broker for the names of its files, or for a piece of one. */
  readonly ask: (broker: BrokerId, request: vedette.v1.IHistoryRequest) => Promise<vedette.v1.HistoryResponse>;
  /** Answers another broker. */
  answer(request: Uint8Array): Promise<Uint8Array>;
}

/** The files of one level of a shard at a broker. */
interface Listing extends MissingFiles {
  readonly level: HistoryLevel;
  readonly files: readonly HistoryFile[];
  /** See `nextOf`. */
  readonly next: LogIndex;
}

export function createFileExchange(
  { self, brokers, client, replicasOf, nextOf }: ExchangeDirectory,
  store: HistoryStore,
  warn: (message: string) => void,
): FileExchange {
  async function ask(broker: BrokerId, request: vedette.v1.IHistoryRequest): Promise<vedette.v1.HistoryResponse> {
    const remote = client(broker);
    if (remote === null) throw unavailable(`${broker} cannot be reached`);
    const answer = await remote.readHistory(HistoryRequest.encode(request).finish(), { forwarded: true });
    return HistoryResponse.decode(answer);
  }

  async function listingsAt(broker: BrokerId, shard: ShardId): Promise<readonly Listing[]> {
    const parse = (names: readonly string[]) => names.flatMap((name) => parseHistoryFile(name) ?? []);
    const listings = await Promise.all(
      HISTORY_LEVELS.map(async (level): Promise<Listing> => {
        const { names, damaged, accepted, expired, next } =
          broker === self ? ownListing(shard, level) : await ask(broker, { shard, level });
        const missing = { damaged: parse(damaged), accepted: parse(accepted), expired: parseHistoryFile(expired) };
        return { level, files: parse(names), ...missing, next };
      }),
    );
    // If the broker stored a part between the two requests, one level could have a part that the other one lacks.
    if (listings.some(({ next }) => next !== listings[0]?.next)) throw unavailable(`${broker} is writing a file`);
    return listings;
  }

  const ownListing = (shard: ShardId, level: HistoryLevel) => ({
    ...namesIn(store, shard, level),
    next: nextOf(shard),
  });

  const { copyFrom, noteExpired } = createCopier(nextOf, ask, store, warn);

  return {
    ask,
    async copyMissing(shard, through) {
      const copied = new Map<BrokerId, readonly Listing[]>();
      let isPending = false;
      for (const { id } of brokers().filter((broker) => broker.id !== self)) {
        try {
          const listings = await listingsAt(id, shard);
          isPending ||= listings.some(({ next }) => next > 0 && next <= through);
          // Files of rollups are copied last, because they mark their entries as stored (see create-history-store.ts).
          for (const listing of listings) await copyFrom(id, shard, listing);
          copied.set(id, listings);
        } catch (error) {
          // Only errors of the local disk need attention. If a broker has not answered, or has merged a file meanwhile, the next attempt
          // may succeed.
          if (!(error instanceof VedetteError) || error.code === 'FAILED_PRECONDITION')
            warn(`copying history from ${id}: ${describeError(error)}`);
        }
      }
      const listings = [...copied.values()].flat();
      // This comes last, because a broker with a longer retention may still have had these files.
      for (const listing of listings) noteExpired(shard, listing);
      for (const { level, accepted } of listings)
        for (const file of accepted) store.markMissing(shard, level, file, 'accepted');
      // A replica that is still copying does not know whether it has all files.
      const hasAll =
        listings.some(({ next }) => next > through) || replicasOf(shard).every((id) => id === self || copied.has(id));
      return hasAll && !isPending;
    },
    async hasHistory(shard, broker) {
      return (await listingsAt(broker, shard)).every(
        ({ level, damaged, next }) => next > 0 && !damaged.some((file) => covers(store.files(shard, level), file)),
      );
    },
    async replicasHaveFiles(shard) {
      const replicas = replicasOf(shard);
      if (replicas.length === 0 || replicas.includes(self)) return false;
      const hasOurs = ({ level, files, expired }: Listing) =>
        store.files(shard, level).every((own) => covers(files, own) || own.toMs <= (expired?.toMs ?? -1));
      for (const id of replicas) {
        const listings = await listingsAt(id, shard).catch(() => null);
        if (listings === null || !listings.every(hasOurs)) return false;
      }
      return true;
    },
    async answer(bytes) {
      const { shard, level: requested, name, offset } = HistoryRequest.decode(bytes);
      const level = HISTORY_LEVELS.find((candidate) => candidate === requested) ?? 'raw';
      const response =
        name === '' ? ownListing(shard, level) : { data: await store.readFile(shard, level, name, offset) };
      return HistoryResponse.encode(response).finish();
    },
  };
}

function createCopier(
  nextOf: ExchangeDirectory['nextOf'],
  ask: FileExchange['ask'],
  store: HistoryStore,
  warn: (message: string) => void,
) {
  const warned = new BoundedMap<string, true>(WARNINGS_KEPT);
  /** A repair is tried every minute. */
  function warnOnce(message: string): void {
    if (!warned.has(message)) warn(message);
    warned.set(message, true);
  }

  /** A broker that writes the shard's history does not copy what it is going to write itself. */
  const isPast = (shard: ShardId, { last }: HistoryFile): boolean => nextOf(shard) === 0 || last < nextOf(shard);
  const shouldCopy = (shard: ShardId, level: HistoryLevel, file: HistoryFile): boolean =>
    isPast(shard, file) && store.lacks(shard, level, file);

  function noteExpired(shard: ShardId, { level, expired }: Listing): void {
    if (expired === null || !shouldCopy(shard, level, expired)) return;
    // This broker may keep its rows longer, and have lost one file. The marker would hide its older files, too.
    const hasOlder = nextOf(shard) > 0 && store.files(shard, level).some(({ first }) => first <= expired.last);
    if (!hasOlder) store.markMissing(shard, level, expired, 'expired');
  }

  async function copyFrom(broker: BrokerId, shard: ShardId, { level, files, damaged }: Listing): Promise<void> {
    const offered: OfferedFiles = {
      intact: files.filter((file) => isPast(shard, file)),
      read: async ({ name }, offset) => (await ask(broker, { shard, level, name, offset })).data,
    };
    // In the order of the log, so that an interrupted copy leaves no hole.
    for (const file of [...files, ...damaged].sort((a, b) => a.first - b.first)) {
      if (!shouldCopy(shard, level, file)) continue;
      const isDamaged = damaged.includes(file);
      if (isDamaged) store.markMissing(shard, level, file, 'damaged');
      try {
        await store.adopt(shard, level, file, offered);
      } catch (error) {
        const code = error instanceof VedetteError ? error.code : null;
        if (code !== 'DATA_LOSS' && !(isDamaged && code === 'NOT_FOUND')) throw error;
        if (!isDamaged) warnOnce(`copying history from ${broker}: ${describeError(error)}`);
        store.markMissing(shard, level, file, 'damaged');
      }
    }
  }

  return { copyFrom, noteExpired };
}

function namesIn(store: HistoryStore, shard: ShardId, level: HistoryLevel) {
  const { damaged, accepted, expired } = store.missing(shard, level);
  const namesOf = (files: readonly HistoryFile[]) => files.map(({ name }) => name);
  return {
    names: namesOf(store.files(shard, level)),
    damaged: namesOf(damaged),
    accepted: namesOf(accepted),
    expired: expired?.name ?? '',
  };
}
