// The definition of a series is one object, which the intake, the schemas and the index of a shard all refer to. This file keeps it small, and
// estimates its memory.
import type { SeriesDefinition } from '../frame.ts';
import { seriesKey } from '../names.ts';
import { identityOf } from '../prometheus/selector.ts';

/** A shorter key takes little more memory than a slice, and is quicker to compare. */
const SLICED_LENGTH_MIN = 80;

/** The `seriesKey`. A long one is a slice of `identityOf`, so V8 keeps its characters once. */
export const sharedKey = (definition: SeriesDefinition, key = seriesKey(definition)): string =>
  key.length < SLICED_LENGTH_MIN ? key : identityOf(definition).slice(-key.length);

/**
 * The heap for a definition with its labels in both forms, its key, and its place in the cache of schemas. Measured with heap snapshots.
 * @param bytes its `definitionBytes`. Its text is in the key, and again in the values that no other series has.
 */
export const definitionHeap = (bytes: number): number =>
  400 + Math.min(2 * bytes, Math.max(bytes + 100, 2 * bytes - 150));
