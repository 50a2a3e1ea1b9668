// Reads how far remote write has got in a shard.

type Position = readonly [index: number, coveredMs: number];

/** Earlier releases saved only the index of the log entry. */
export const migratePosition = (saved: Position | number): Position => (typeof saved === 'number' ? [saved, 0] : saved);
