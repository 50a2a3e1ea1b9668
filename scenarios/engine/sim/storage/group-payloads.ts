// Finds the payloads of one group in a log segment, so that a fault can damage only this group.
import { crc32c } from '../../../../src/core/base/crc32c.ts';
import { type GroupId, groupNumber } from '../../../../src/core/base/ids.ts';
import { SEGMENT_HEADER_BYTES } from '../../../../src/core/data/raft-log/log-format.ts';
import { type ReadBatch, readBatch } from '../../../../src/core/data/raft-log/log-tail.ts';
import type { Extent } from './sim-disk.ts';

function payloadsIn({ header, records, end }: ReadBatch, group: number): Extent[] {
  const extents: Extent[] = [];
  let from = end - header.payloadBytes;
  for (const record of records) {
    if (record.type !== 'entries' && record.type !== 'copied') continue;
    for (const { bytes } of record.entries) {
      if (record.group === group && bytes > 0) extents.push({ from, to: from + bytes });
      from += bytes;
    }
  }
  return extents;
}

/** Stops at the first batch that is damaged. */
export function payloadsOfGroup(segment: Uint8Array, id: GroupId): Extent[] {
  const group = groupNumber(id);
  const read = (at: number, length: number) => segment.subarray(at, at + length);
  const extents: Extent[] = [];
  for (let at = SEGMENT_HEADER_BYTES; at < segment.length; ) {
    const batch = readBatch(read, at, segment.length, crc32c);
    if (batch.found !== 'whole') break;
    extents.push(...payloadsIn(batch, group));
    at = batch.end;
  }
  return extents;
}
