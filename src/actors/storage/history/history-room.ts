// Admits old samples (core/data/history/old-samples.ts) only while the size limit of no broker would remove files to make room for them.
//
//   the size of a broker's files  +  its old samples that wait in the log  +  those admitted here since it has answered   ≤  its limit
//
// Only the first is a real size. The others are upper bounds, so the sender may have to wait until they have become files.
//
// Invariants:
//   1. A broker that stops answering keeps its last answer, and all that is admitted after it counts against it.
//   2. Nothing is admitted until each broker with replicas has answered once.
//   3. A broker with a limit answers only while it has caught up with its logs. Otherwise it would grant the same room twice.
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { HistoryStore } from './history-store.ts';
import type { ShardHistory } from './shard-history.ts';

export interface HistoryRoom {
  /**
   * Calls `store` if all brokers have room for so many more bytes. It does not matter which of them have the shards.
   * @throws HistoryFull, or HistoryBusy if there may be room soon.
   */
  admit<T>(bytes: number, store: () => Promise<T>): Promise<T>;
  /** Answers another broker. Null if it asks for something else. @throws VedetteError UNAVAILABLE while this one catches up. */
  answer(request: Uint8Array): Uint8Array | null;
}

export interface HistoryRoomPorts {
  readonly directory: Pick<
    Directory,
    'self' | 'brokers' | 'client' | 'slackMs' | 'shardCount' | 'replicasOf' | 'isCurrent'
  >;
  readonly store: Pick<HistoryStore, 'retention' | 'usage'>;
  readonly clock: Clock;
}

export class HistoryFull extends VedetteError {
  constructor(message: string) {
    super('FAILED_PRECONDITION', message, { field: 'retention-bytes' });
  }
}

export class HistoryBusy extends VedetteError {
  constructor(broker: BrokerId, cause: string) {
    const message = `old samples have to wait: ${broker} ${cause}, and may be near its --retention-bytes`;
    super('UNAVAILABLE', message, { retryAfterMs: limits.history.roomMs });
  }
}

/** See `HistoryRoom` in history.proto. */
interface Room {
  readonly bytesMax: number;
  readonly bytesUsed: number;
  readonly bytesWaiting: number;
}

interface Report extends Room {
  /** The part of all admitted bytes that it includes. */
  readonly countedBytes: number;
  readonly askedAt: Millis;
}

const { HistoryRequest, HistoryResponse } = vedette.v1;
const { oldSamplesShare, unwrittenShare, roomMs, roomLagMs } = limits.history;

const SILENT = 'does not answer or has not caught up';

const shardsOf = (directory: HistoryRoomPorts['directory'], broker: BrokerId): ShardId[] =>
  Array.from({ length: directory.shardCount }, (_, id) => id).filter((id) => directory.replicasOf(id).includes(broker));

function ownRoom({ directory, store }: HistoryRoomPorts, histories: ReadonlyMap<unknown, ShardHistory>): Room {
  const limit = store.retention?.bytesMax ?? 0;
  const bytesMax = Number.isFinite(limit) ? limit : 0;
  // A history knows its oldest unstored sample only when it has read all of its log.
  const hasCaughtUp = (id: ShardId) =>
    directory.isCurrent(id) &&
    (histories.get(id)?.unstoredFromMs() ?? Number.NEGATIVE_INFINITY) > Number.NEGATIVE_INFINITY;
  if (bytesMax > 0 && !shardsOf(directory, directory.self).every(hasCaughtUp))
    throw unavailable(`${directory.self} has not caught up with its logs`);
  let bytesWaiting = 0;
  for (const history of histories.values()) {
    // The sender may be waiting for the end of a part.
    history.endHour();
    bytesWaiting += history.waitingBytes();
  }
  return { bytesMax, bytesUsed: store.usage().bytes, bytesWaiting };
}

export function createHistoryRoom(ports: HistoryRoomPorts, histories: ReadonlyMap<unknown, ShardHistory>): HistoryRoom {
  const { directory, clock } = ports;
  const reports = new Map<BrokerId, Report>();
  /** Requests that have ended, and that a follower may not have applied yet. Oldest first. */
  const ended: { readonly bytes: number; readonly at: Millis }[] = [];
  let admittedBytes = 0;
  let countedBytes = 0;
  let askedAt = Number.NEGATIVE_INFINITY;
  let answers: Promise<unknown> = Promise.resolve();

  async function roomOf(broker: BrokerId): Promise<Room | null> {
    if (broker === directory.self) return ownRoom(ports, histories);
    const options = { forwarded: true, deadlineMs: roomMs + directory.slackMs() };
    const answer = await directory.client(broker)?.readHistory(HistoryRequest.encode({ room: true }).finish(), options);
    if (answer === undefined) return null;
    const { room } = HistoryResponse.decode(answer);
    return { bytesMax: room?.bytesMax ?? 0, bytesUsed: room?.bytesUsed ?? 0, bytesWaiting: room?.bytesWaiting ?? 0 };
  }

  function askAll(): Promise<unknown> {
    const at = clock.monotonic();
    while (ended[0] !== undefined && ended[0].at <= at - roomLagMs) countedBytes += ended.shift()?.bytes ?? 0;
    const asked = { countedBytes, askedAt: at };
    const all = directory.brokers.map(async ({ id }) => {
      const room = await roomOf(id).catch(() => null);
      if (room !== null) reports.set(id, { ...room, ...asked });
    });
    askedAt = Number.POSITIVE_INFINITY;
    return Promise.all(all).finally(() => {
      askedAt = clock.monotonic();
    });
  }

  function check(bytes: number): void {
    const limited = directory.brokers.flatMap(({ id }) => {
      const report = reports.get(id);
      return report === undefined || report.bytesMax === 0 ? [] : [{ id, ...report }];
    });
    for (const { id, bytesMax, bytesUsed } of limited)
      if (bytesUsed >= oldSamplesShare * bytesMax || bytesUsed + bytes > unwrittenShare * bytesMax)
        throw new HistoryFull(fullText(id, bytesUsed, bytesMax));
    for (const { id } of directory.brokers)
      if (!reports.has(id) && shardsOf(directory, id).length > 0) throw new HistoryBusy(id, SILENT);
    for (const report of limited) {
      const unwritten = report.bytesWaiting + admittedBytes - report.countedBytes;
      if (report.bytesUsed + unwritten + bytes <= unwrittenShare * report.bytesMax) continue;
      const isSilent = report.askedAt < askedAt - 5 * roomMs - directory.slackMs();
      throw new HistoryBusy(report.id, isSilent ? SILENT : 'has not written the earlier ones to files yet');
    }
  }

  return {
    async admit(bytes, storeSamples) {
      if (clock.monotonic() - askedAt >= roomMs) answers = askAll();
      await answers;
      check(bytes);
      admittedBytes += bytes;
      return storeSamples().finally(() => ended.push({ bytes, at: clock.monotonic() }));
    },
    answer: (request) =>
      HistoryRequest.decode(request).room ? HistoryResponse.encode({ room: ownRoom(ports, histories) }).finish() : null,
  };
}

function fullText(broker: BrokerId, bytesUsed: number, bytesMax: number): string {
  const advice = bytesUsed < oldSamplesShare * bytesMax ? ', or send fewer in a request' : '';
  return (
    `more old samples could make retention delete others: the history of ${broker} has ${sizeText(bytesUsed)}, and may take only ${sizeText(bytesMax)}. ` +
    `Start it with a larger --retention-bytes${advice}`
  );
}
