// Writes blocks to memory, and reads them back.
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import { allSeries } from '../../src/actors/storage/history/blocks/all-series.ts';
import { BlockCache } from '../../src/actors/storage/history/blocks/block-cache.ts';
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { nativeUnpack } from '../../src/actors/base/stores/native-functions.ts';
import { BlockWriter } from '../../src/core/data/blocks/block-writer.ts';
import { ByteWriter } from '../../src/core/data/blocks/bytes.ts';
import type { Unpack } from '../../src/core/data/blocks/column.ts';
import { type BlockTools, CHECKSUM_BYTES, MARKS, SAMPLES } from '../../src/core/data/blocks/format.ts';
import { packColumn } from '../../src/core/data/blocks/pack-column.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../src/core/data/blocks/rollup-chunk.ts';
import { unpackColumn } from '../../src/core/data/blocks/unpack-column.ts';
import { rollUp } from '../../src/core/data/history/rollup.ts';
import type { RunDefinition } from '../../src/core/data/history/series-runs.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { STALE } from '../../src/core/data/series/sample-record.ts';
import type { TimesAndValues } from '../../src/core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../src/core/base/text/units.ts';
import { createVirtualClock } from '../../src/streams/time/virtual-clock.ts';

/** The reader in TypeScript, and that in C++ if it was built. */
export const READERS: readonly Unpack[] = nativeUnpack === null ? [unpackColumn] : [unpackColumn, nativeUnpack];

export interface TestSeries {
  readonly host: string;
  readonly definition: RunDefinition;
  readonly samples?: TimesAndValues;
  readonly marks?: TimesAndValues;
  readonly rollups?: Rollups;
}

/** Equal only for equal bits. */
export const bitsOf = (values: Float64Array = new Float64Array(0)): string =>
  Buffer.from(values.buffer, values.byteOffset, values.byteLength).toString('hex');

export const samplesOf = (times: readonly number[], values: readonly number[]): TimesAndValues => ({
  times: Float64Array.from(times),
  values: Float64Array.from(values),
});

export const definitionOf = (metric: string, labels: Record<string, string> = {}): RunDefinition => ({
  series: { metric, labels, unit: 's', kind: 'gauge' },
  labels: JSON.stringify(labels),
});

/** A column, and room for a checksum. */
export function columnOf(values: Float64Array): Uint8Array {
  const out = new ByteWriter();
  packColumn(out, values);
  out.uint32(0);
  return out.written().slice();
}

/** The position after the column and the bits of its first values, or null if it is refused. */
export function readColumn(unpack: Unpack, bytes: Uint8Array, count: number): string | null {
  const into = new Float64Array(count);
  const next = unpack(bytes, 0, bytes.length - CHECKSUM_BYTES, into, 0, count);
  return next < 0 ? null : `${next} ${bitsOf(into)}`;
}

export function blockOf(all: readonly TestSeries[], tools = blockTools): Uint8Array {
  const out = new ByteWriter();
  const writer = new BlockWriter(tools, (bytes) => out.append(bytes));
  for (const { host, definition, samples, marks, rollups } of all) {
    if (samples !== undefined) writer.addSamples(host as HostId, definition, SAMPLES, samples);
    if (marks !== undefined) writer.addSamples(host as HostId, definition, MARKS, marks);
    if (rollups !== undefined) writer.addRollups(host as HostId, definition, rollups);
  }
  writer.finish();
  return out.written().slice();
}

/** Everything about a series, for comparisons. */
export function textOf({ host, definition, samples, marks, rollups }: TestSeries): string {
  const columns = [samples?.times, samples?.values, marks?.times, marks?.values];
  columns.push(...ROLLUP_COLUMNS.map((field) => rollups?.[field]));
  return JSON.stringify([host, definition.series, columns.map((column) => bitsOf(column))]);
}

/** Returns `textOf` each series, sorted. @param blocks in the order of the log. */
export async function readBlocks(blocks: readonly Uint8Array[], tools: Partial<BlockTools> = {}): Promise<string[]> {
  const clock = createVirtualClock();
  const after = clock.after.bind(clock);
  // Each read of the disk ends by itself.
  clock.after = (delay, fire) => {
    queueMicrotask(() => clock.step());
    return after(delay, fire);
  };
  const disk = createMemoryDisk(clock);
  const files = blocks.map((bytes, number) => {
    const path = `/${number}.block`;
    disk.open(path, 'create').writeSync(bytes, 0);
    return { path, bytes: bytes.length, isLasting: true };
  });
  const texts: string[] = [];
  for await (const series of allSeries(new BlockCache(disk, { ...blockTools, ...tools }), files))
    texts.push(textOf({ ...series, samples: series.samples(), marks: series.marks(), rollups: series.rollups() }));
  return texts.sort();
}

const uneven = samplesOf([1000, 2003, 2998, 61_000, 62_001, 125_000], [1.25, 1.5, 7, 7, 0.25, 3]);

/** Has each kind of chunk and timeline, and two chunks that overlap in time. */
export const SMALL_BLOCK: readonly TestSeries[] = [
  { host: 'a', definition: definitionOf('load'), samples: uneven, rollups: rollUp(uneven, MINUTE_MS) },
  { host: 'a', definition: definitionOf('load'), samples: samplesOf([1500, 2500, 70_000], [1, 1 / 3, 2]) },
  { host: 'b', definition: definitionOf('up', { job: 'é' }), samples: samplesOf([0, 15_000, 30_000], [1, 1, 1]) },
  { host: 'b', definition: definitionOf('up', { job: 'x' }), marks: samplesOf([45_000], [STALE]) },
];
