// Merges blocks. Short chunks are unpacked and joined, and long ones are copied as they are, so a sample is packed again only once or twice.
// Every piece is checked as it is read, so the new file cannot give damaged samples a valid checksum.
import type { BlockWriter, WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { type BlockFile, type Chunk, MARKS, ROLLUPS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { areInOrder, byFirstTime } from '../../../../core/data/blocks/unpacker.ts';
import { joinMinutes } from '../../../../core/data/history/join-minutes.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import { allSeries, type WholeSeries } from '../blocks/all-series.ts';
import { BlockCache } from '../blocks/block-cache.ts';
import { type BlockPorts, writeBlock } from './write-block.ts';

/** The head of such a chunk and its row in the index take a hundredth of a byte for each value. */
const LONG_CHUNK = 1024;

export function mergeBlocks(ports: BlockPorts, blocks: readonly BlockFile[], path: string): Promise<WrittenFile> {
  return writeBlock(ports, path, async (writer) => {
    for await (const series of allSeries(new BlockCache(ports.disk, ports.tools), blocks)) {
      addChunks(writer, series, SAMPLES);
      const marks = series.marks();
      writer.addSamples(series.host, series.definition, MARKS, marks);
      // Marks that replace a rollup would not replace one that has further samples (corrections.ts).
      addChunks(writer, series, ROLLUPS, marks.values.some(isMeasured) ? (rollups) => rollups : joinMinutes);
    }
  });
}

function addChunks(
  writer: BlockWriter,
  series: WholeSeries,
  kind: typeof SAMPLES | typeof ROLLUPS,
  join = joinMinutes,
): void {
  const { host, definition, loaded } = series;
  const chunks = series.chunks.filter((chunk) => chunk.kind === kind).sort(byFirstTime);
  const short: Chunk[] = [];
  function joinShort(): void {
    if (short.length === 0) return;
    const some = series.only(short.splice(0));
    if (kind === SAMPLES) writer.addSamples(host, definition, kind, some.samples());
    else writer.addRollups(host, definition, join(some.rollups()));
  }
  // Late samples are sorted in, because queries read overlapping chunks more slowly.
  const mayCopy = areInOrder(chunks);
  for (const chunk of chunks) {
    if (mayCopy && chunk.timeline.count >= LONG_CHUNK) {
      joinShort();
      writer.addChunk(host, definition, chunk, loaded);
    } else short.push(chunk);
  }
  joinShort();
}
