// What a query gets of the files of one shard.
import type { BlockFile } from '../../../../core/data/blocks/format.ts';
import type { FileTimes } from '../../../../core/data/history/files.ts';
import type { KeptRange } from '../../../../core/data/history/spans.ts';
import type { Millis } from '../../../../core/base/ids.ts';

export interface TimedBlock extends BlockFile, FileTimes {}

export interface ShardBlocks extends KeptRange {
  /** Those that may have times in the range: first the level `raw`, then `minute`, each in the order of the log. So later marks come later. */
  readonly blocks: readonly TimedBlock[];
  /** The last time of the range for which files are damaged, or have expired at both levels; null if there is none. */
  missingThroughMs(): Millis | null;
}

export const latest = (...times: readonly (Millis | null)[]): Millis | null =>
  times.reduce((one, other) => (one === null || other === null ? (one ?? other) : Math.max(one, other)), null);
