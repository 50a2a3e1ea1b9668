// Decides between two values of one time, for aggregates and rows. The first value stays, because a rollup may have it. Derived series are
// the exception: `vedette prometheus mend` corrects them, and their later values are in the files as marks.
import { type Chunk, MARKS, SAMPLES } from '../blocks/format.ts';
import { byFirstTime, type LoadedChunks, type Unpacker } from '../blocks/unpacker.ts';
import { isDerived } from '../host-figures/derived.ts';
import type { Millis } from '../../base/ids.ts';
import { isMeasured } from '../series/sample-record.ts';
import { filtered, overlaid, type TimesAndValues } from '../series/sorted-samples.ts';
import type { Work } from '../../base/work.ts';
import type { SeriesChunks } from './found-series.ts';

/** The chunks that `measuredSamples` needs. */
export const measuredChunks = ({ definition, chunks }: SeriesChunks): Chunk[] =>
  chunks.filter(({ kind }) => kind === SAMPLES || (kind === MARKS && isDerived(definition.series)));

/** The samples of the chunks, with the recent ones. @param series has its `measuredChunks`, in the order of their files. */
export function* measuredSamples(
  unpacker: Unpacker,
  loaded: LoadedChunks,
  series: Omit<SeriesChunks, 'chunks'> & { readonly chunks: readonly Chunk[] },
  endMs: Millis,
): Work<TimesAndValues> {
  const ofKind = (kind: Chunk['kind']) => series.chunks.filter((chunk) => chunk.kind === kind && loaded.has(chunk));
  const stored = yield* unpacker.samples(loaded, ofKind(SAMPLES).sort(byFirstTime), endMs);
  const recent = filtered(series.recent, isMeasured);
  if (!isDerived(series.definition.series)) return overlaid(recent, stored);
  const marks = yield* unpacker.samples(loaded, ofKind(MARKS), endMs);
  return overlaid(overlaid(stored, filtered(marks, isMeasured)), recent);
}
