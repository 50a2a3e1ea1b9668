// Reads the whole log when it is opened, and checks every batch. core/data/raft-log/log-opening.ts decides what happens with each.
//
//   segments ─▶ batches ─▶ replay ─▶ group indexes ─▶ groups that may have lost records become uncertain
//                  └─ damage: warn, skip it, and mark every group uncertain that may have records in it
//
// Invariants
//   1. Only an interrupted write at the very end is truncated, with a warning. It can only be the last batch, because the next batch
//      is written after its sync. If the end mark (end-mark.ts) has a later batch than the log, durable batches are lost: that is damage.
//   2. After any other damage the files stay exactly as they are.
//   3. A group is intact only if the log proves it: after all damage, the running checksum of its records (its chain) continues or its full
//      state is recorded, and every entry in its log was found. Otherwise it is uncertain, and keeps the entries before the first missing
//      one.
//   4. The result is recorded before anything else is written. Until then, every opening comes to the same result.
import { groupFromNumber } from '../../../../core/base/ids.ts';
import {
  batchesAhead,
  type Crc32c,
  ALL_OTHER_GROUPS,
  SEGMENT_HEADER_BYTES,
} from '../../../../core/data/raft-log/log-format.ts';
import { decideBody, decideLink, type LastBatch, linkOf } from '../../../../core/data/raft-log/log-opening.ts';
import {
  findBatch,
  type FoundBatch,
  type ReadAt,
  type ReadBatch,
  readBatch,
} from '../../../../core/data/raft-log/log-tail.ts';
import { type GroupIndexes, hasAllStates, replay } from './replay.ts';
import { brokenChainError, type SegmentFile } from './segment-files.ts';
import type { TailCache } from './tail-cache.ts';

export interface RecoveredLog {
  readonly last: NonNullable<LastBatch>;
  /** The offset of the next batch in the last segment. */
  readonly end: number;
  /** True if records may be lost. The log must then continue in a new segment that begins with the state of every group. */
  readonly foundUncertain: boolean;
}

export interface RecoveryPorts {
  readonly groups: GroupIndexes;
  readonly cache: TailCache;
  readonly crc32c: Crc32c;
  readonly warn: (message: string) => void;
  /** True if the cluster has no other broker. Nobody could repair a lost end then, so the groups continue without it. */
  readonly isAlone: boolean;
}

/** Bytes read at once; more if a batch is larger. */
const READ_BYTES = 2 * 1024 * 1024;

/** The position while reading the segments. */
interface Position {
  readonly last: LastBatch;
  /** The offset in the segment. */
  readonly end: number;
  /** The last bytes could not be read, and no batch was found after them. */
  readonly unreadable: boolean;
}

/**
 * @param mark the last batch that is known to have been durable.
 * @throws VedetteError DATA_LOSS if a batch does not follow the one before: files of several logs are mixed.
 */
export function recover(segments: readonly SegmentFile[], mark: number | null, ports: RecoveryPorts): RecoveredLog {
  const beginning = { number: 0, crc: 0 };
  const hasFirstSegment = segments[0] === undefined || segments[0].number === 1;
  let position: Position = { last: hasFirstSegment ? beginning : null, end: SEGMENT_HEADER_BYTES, unreadable: false };
  // A large fleet has gigabytes of log. New memory for each read would take longer than the reads and their checksums.
  const room = new Uint8Array(Math.min(READ_BYTES, Math.max(0, ...segments.map(({ file }) => file.size()))));
  segments.forEach((segment, at) => {
    const before = segments[at - 1];
    if (before !== undefined && segment.number !== before.number + 1)
      ports.warn(`log segments between ${before.path} and ${segment.path} are missing`);
    position = readSegment(segment, at === segments.length - 1, position, mark, { room, ...ports });
  });
  const { last, end, unreadable } = position;
  const hasLostEnd = endsBefore(last, mark);
  const goesOn = ports.isAlone && segments.length > 0;
  if (hasLostEnd) {
    const outlook = goesOn ? '. No other broker has them, so this one continues without them' : '';
    const where = segments.at(-1)?.path ?? 'its first segment';
    ports.warn(`the log has lost its end, in or after ${where}: acknowledged writes are missing${outlook}`);
  }
  if (unreadable || (hasLostEnd && !goesOn)) markUncertain(ports.groups);
  const foundUncertain = recordUncertain(ports);
  return { last: last ?? beginning, end, foundUncertain: foundUncertain || unreadable || hasLostEnd };
}

const endsBefore = (last: LastBatch, mark: number | null): boolean =>
  mark !== null && (last === null || batchesAhead(mark, last.number) > 0);

function markUncertain(groups: GroupIndexes): void {
  for (const index of groups.values()) if (index.knowledge === 'known') index.knowledge = 'uncertain';
}

/**
 * Marks the groups that are uncertain by invariant 3, and removes their entries from the first missing one on. @returns true if there are
 * such groups.
 */
function recordUncertain({ groups, warn }: RecoveryPorts): boolean {
  const uncertain: number[] = [];
  for (const [group, index] of groups) {
    const missing = index.firstMissing();
    if (index.knowledge === 'known' && missing === null) continue;
    uncertain.push(group);
    index.knowledge = 'known';
    index.intact = false;
    if (missing !== null) index.truncateAfter(missing - 1);
  }
  if (uncertain.length > 0)
    warn(
      `log records of ${namesOf(uncertain)} may be lost: this broker does not vote or acknowledge writes there until the leader has repaired its log`,
    );
  return uncertain.length > 0;
}

const namesOf = (groups: readonly number[]): string =>
  groups.map((group) => (group === ALL_OTHER_GROUPS ? 'all other groups' : groupFromNumber(group))).join(', ');

function readSegment(
  segment: SegmentFile,
  isLast: boolean,
  before: Position,
  mark: number | null,
  ports: RecoveryPorts & { readonly room: Uint8Array },
): Position {
  const { path, file } = segment;
  const { groups, cache, crc32c, warn } = ports;
  const size = file.size();
  const read = bufferedReader(segment, size);
  const readOver = bufferedReader(segment, size, ports.room);
  let { last, unreadable } = before;
  let at = SEGMENT_HEADER_BYTES;

  /** Reads one batch. @returns false at the end of the segment. */
  function step(): boolean {
    const quick = readBatch(readOver, at, size, crc32c);
    // The search for the next batch must not overwrite what is left of this one.
    const found = quick.found === 'whole' ? quick : readBatch(read, at, size, crc32c);
    const nextOffset = isBroken(found) ? findBatch(read, found.next, size, last, crc32c) : -1;
    switch (decideBody(found.found, nextOffset < 0 ? 'none' : 'batch', isLast ? 'last' : 'earlier')) {
      case 'end':
        return false;
      case 'cut':
        cut();
        return false;
      case 'quarantine':
        return quarantine(isBroken(found) ? found.read : null, nextOffset);
      default:
        if (found.found === 'whole') replayBatch(found);
        return true;
    }
  }

  function cut(): void {
    const what = endsBefore(last, mark) ? 'an incomplete batch' : 'an interrupted write';
    warn(`${path}: removed ${what} of ${size - at} bytes at byte ${at}`);
    file.truncateSync(at);
    file.syncSync();
  }

  function quarantine(readable: ReadBatch | null, nextOffset: number): boolean {
    const follows = nextOffset < 0 ? '' : `; intact records follow at byte ${nextOffset}`;
    warn(
      `${path} is damaged at byte ${at}${follows}. The file is kept, and renamed to .damaged when it is no longer needed`,
    );
    segment.damaged = true;
    if (readable !== null && readable.end <= size) {
      replayBatch(readable);
      return true;
    }
    if (readable !== null) replayBatch(readable);
    else unreadable = true;
    at = nextOffset < 0 ? size : nextOffset;
    return nextOffset >= 0;
  }

  function replayBatch(batch: ReadBatch): void {
    const link = linkOf(batch.header, last);
    const decision = decideLink(link);
    if (decision === 'refuse') throw brokenChainError(path, at);
    if (decision === 'markUncertain') {
      if (!hasAllStates(batch) && !unreadable)
        warn(`${path}: batches are missing before batch ${batch.header.number} at byte ${at}`);
      markUncertain(groups);
    }
    if (at === SEGMENT_HEADER_BYTES) segment.canBeginLog = hasAllStates(batch);
    replay(batch, segment.number, groups, isLast ? cache : null);
    last = { number: batch.header.number, crc: batch.header.crc };
    at = batch.end;
    unreadable = false;
  }

  while (step());
  return { last, end: at, unreadable };
}

const isBroken = (found: FoundBatch): found is Extract<FoundBatch, { found: 'torn' | 'damaged' }> =>
  found.found === 'torn' || found.found === 'damaged';

/** @param room if given, a read may overwrite the results of earlier ones. */
function bufferedReader({ file }: SegmentFile, size: number, room?: Uint8Array): ReadAt {
  let buffer: Uint8Array = new Uint8Array(0);
  let bufferOffset = 0;
  return (at, length) => {
    const end = Math.min(size, at + length);
    if (end <= at) return buffer.subarray(0, 0);
    if (at < bufferOffset || end > bufferOffset + buffer.length) {
      buffer = file.readSync(at, Math.min(size - at, Math.max(length, READ_BYTES)), room);
      bufferOffset = at;
    }
    return buffer.subarray(at - bufferOffset, end - bufferOffset);
  };
}
