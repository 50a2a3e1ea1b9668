// Opens the files of a log and prepares them for writing. An empty directory gets its first segment. If recovery found that groups may have
// lost records, a new segment notes that before anything else is written. On a full disk, the batch writer creates that segment later.
import { batchesAhead, encodeBatch, SEGMENT_HEADER_BYTES } from '../../../../core/data/raft-log/log-format.ts';
import { type Disk, isNoSpace } from '../disk/disk.ts';
import { type BatchWriterStart, type GroupStates, stateRecords } from './batch-writer.ts';
import { type EndMark, openEndMark } from './end-mark.ts';
import { stateOf } from './group-index.ts';
import { recover, type RecoveryPorts } from './recovery.ts';
import { createSegment, openSegments, type SegmentFile } from './segment-files.ts';

export interface OpenedLog {
  /** The segments by their number, in ascending order. */
  readonly segments: Map<number, SegmentFile>;
  readonly storeId: Uint8Array;
  readonly start: BatchWriterStart;
  readonly endMark: EndMark;
  /** The number of the last batch that was found. After damage, `start` continues far beyond it. */
  readonly found: number;
}

/**
 * Unreadable batches had numbers, too. After damage the numbers skip far ahead, so that an old batch that becomes readable again is never
 * taken for a later one.
 */
const SKIPPED_NUMBERS = 2 ** 24;

/** @throws VedetteError see openLog in create-log-store.ts; all files are closed then. */
export function openFiles(disk: Disk, directory: string, newId: () => Uint8Array, ports: RecoveryPorts): OpenedLog {
  const { segments: found, storeId = newId() } = openSegments(disk, directory, ports.warn);
  const segments = new Map(found.map((segment) => [segment.number, segment]));
  const endMark = openEndMark(disk, directory);
  const add = (number: number): SegmentFile => {
    const segment = createSegment(disk, directory, number, storeId);
    segments.set(number, segment);
    return segment;
  };
  try {
    const recovered = recover(found, endMark.found, ports);
    const states: GroupStates = new Map([...ports.groups].map(([group, index]) => [group, stateOf(index)]));
    let segment = found.at(-1) ?? add(1);
    let { last, end, foundUncertain: needsSegment } = recovered;
    // The numbers also skip the mark, because a loss of power may bring that mark back.
    const lostBatches = Math.max(0, batchesAhead(endMark.found ?? last.number, last.number));
    if (needsSegment) last = { number: (last.number + lostBatches + SKIPPED_NUMBERS - 1) >>> 0, crc: last.crc };
    try {
      if (needsSegment) {
        segment = add(segment.number + 1);
        [end, needsSegment] = [SEGMENT_HEADER_BYTES, false];
        ({ last, end } = writeStates(segment, last, states, ports));
      }
      // The process may have ended before it synced or marked its last batch. From now on, that batch counts as acknowledged.
      if (last.number !== (endMark.found ?? 0)) {
        segment.file.syncSync();
        endMark.write(last.number);
      }
    } catch (error) {
      if (!isNoSpace(error)) throw error;
    }
    const bytes = [...segments.values()].reduce((sum, { file }) => sum + file.size(), 0) - segment.file.size() + end;
    const start = { segment, last, end, bytes, states, needsSegment };
    return { segments, storeId, endMark, start, found: recovered.last.number };
  } catch (error) {
    for (const { file } of segments.values()) file.close();
    endMark.close();
    throw error;
  }
}

/** Writes the state of every group as the first batch of a new segment. Durable when it returns. */
function writeStates(segment: SegmentFile, last: BatchWriterStart['last'], states: GroupStates, ports: RecoveryPorts) {
  const number = (last.number + 1) >>> 0;
  const { head, crc, groups, chains } = encodeBatch(
    stateRecords(states),
    { number, previousCrc: last.crc, payloadBytes: 0 },
    (group) => ports.groups.get(group)?.chain ?? 0,
    ports.crc32c,
  );
  segment.file.writeSync(head, SEGMENT_HEADER_BYTES);
  segment.file.syncSync();
  segment.canBeginLog = true;
  groups.forEach((group, g) => {
    const index = ports.groups.get(group);
    if (index !== undefined) index.chain = chains[g] ?? 0;
  });
  return { last: { number, crc }, end: SEGMENT_HEADER_BYTES + head.length };
}
