// Rebuilds one of the two blocks of a part (write-part.ts). It had the samples that the other one lacks.
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { type BlockFile, MARKS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { rollUp } from '../../../../core/data/history/rollup.ts';
import { firstAtLeast } from '../../../../core/data/history/series-runs.ts';
import { filtered } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { allSeries } from '../blocks/all-series.ts';
import { BlockCache } from '../blocks/block-cache.ts';
import { type BlockPorts, writeBlock } from './write-block.ts';

/** @param whole has all samples and marks of the part. */
export function rebuildBlock(
  ports: BlockPorts,
  whole: BlockFile,
  other: BlockFile,
  path: string,
): Promise<WrittenFile> {
  return writeBlock(ports, path, async (writer) => {
    for await (const series of allSeries(new BlockCache(ports.disk, ports.tools), [whole, other])) {
      const { host, definition, chunks } = series;
      const within = (file: BlockFile) => series.only(chunks.filter(({ block }) => block === file));
      const kept = within(other).samples();
      const lost = filtered(within(whole).samples(), (_, time) => kept.times[firstAtLeast(kept.times, time)] !== time);
      writer.addSamples(host, definition, SAMPLES, lost);
      if (other.isLasting) continue;
      writer.addSamples(host, definition, MARKS, within(whole).marks());
      writer.addRollups(host, definition, rollUp(kept, MINUTE_MS));
    }
  });
}
