// Writes the two blocks of a part. Equal samples give equal files.
//
//                     raw        minute
//   a dense series    samples    rollups, marks
//   any other                    samples, marks      its rollups would take more room than its samples
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import { MARKS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { compareTexts } from '../../../../core/data/history/definitions.ts';
import { rollUp } from '../../../../core/data/history/rollup.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { HistoryLevel } from '../history-store.ts';
import type { FreshRun } from './fresh-runs.ts';
import { type BlockPorts, writeBlock } from './write-block.ts';

const byMetricThenHost = ({ run: a }: FreshRun, { run: b }: FreshRun): number =>
  compareTexts(a.series.metric, b.series.metric) || compareTexts(a.host, b.host);

export async function writePart(
  ports: BlockPorts,
  batches: AsyncIterable<readonly FreshRun[]>,
  paths: Readonly<Record<HistoryLevel, string>>,
): Promise<Record<HistoryLevel, WrittenFile>> {
  let minute: WrittenFile | undefined;
  const raw = await writeBlock(ports, paths.raw, async (brief) => {
    minute = await writeBlock(ports, paths.minute, async (lasting) => {
      for await (const batch of batches)
        for (const { run, isDense, rows, marks } of batch.toSorted(byMetricThenHost)) {
          (isDense ? brief : lasting).addSamples(run.host, run, SAMPLES, rows);
          lasting.addSamples(run.host, run, MARKS, marks);
          if (isDense) lasting.addRollups(run.host, run, rollUp(rows, MINUTE_MS));
        }
    });
  });
  return { raw, minute: minute as WrittenFile };
}
