// level: full
// An import makes many files. Writing the next one reads only the few that may have the same samples, however many there are.
import { basename } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { allSeries } from '../../../src/actors/storage/history/blocks/all-series.ts';
import { BlockCache } from '../../../src/actors/storage/history/blocks/block-cache.ts';
import { blockTools } from '../../../src/actors/storage/history/blocks/node-tools.ts';
import { createEngine } from '../../../src/actors/storage/history/engine/engine.ts';
import { listFiles, withSize } from '../../../src/actors/storage/history/files/listed-files.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import type { SampleRecord } from '../../../src/core/data/model/frame.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { openHistory } from '../../support/filled-history.ts';
import { shared } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('old samples in files');
const NOW = Date.UTC(2026, 11, 10);
const FILES = 10;
const SAMPLES = 12;
const schema = schemaOf(
  Array.from({ length: FILES }, (_, pod) => ({ metric: 'm', labels: { pod: `${pod}` }, unit: '', kind: 'gauge' })),
);

const sample = (time: number, column: number, value = 1): SampleRecord => ({
  ...{ host: 'h' as HostId, schema, times: Float64Array.of(time) },
  ...{ columns: Uint16Array.of(column), values: Float64Array.of(value) },
});
const stretch = (number: number, column = 0) =>
  Array.from({ length: SAMPLES }, (_, at) => sample(NOW - ((number + 2) * SAMPLES - at) * (HOUR_MS / 4), column));
const live = (number: number) => schema.series.map((_, column) => sample(NOW + 1000 * number, column));

function openWriter() {
  const data = tempDirectory('old-samples');
  const real = createNodeDisk();
  let parts = new Set<string>();
  const disk: Disk = {
    ...real,
    open(path, mode) {
      if (mode === 'read') parts.add(basename(path).split('.')[0] ?? '');
      return real.open(path, mode);
    },
  };
  const engine = createEngine({
    disk,
    tools: blockTools,
  });
  const store = openHistory(data, { engine: shared(engine) });
  /** Returns the number of earlier parts that were read. */
  async function write(records: SampleRecord[]): Promise<number> {
    parts = new Set();
    const entry = store.storedThrough(0) + 1;
    const chunks = [records];
    const times = records.map((record) => record.times[0] ?? 0);
    const gap = { afterMs: Math.max(...times.filter((time) => time < NOW)), beforeMs: Math.max(...times) };
    await store.store(0, { first: entry, last: entry, gap }, async () => chunks.shift() ?? null);
    return parts.size;
  }
  async function valuesOf(kind: 'samples' | 'marks'): Promise<number[]> {
    const files = listFiles(real, data).flatMap(({ raw, minute }) => [...raw.files, ...minute.files]);
    const values: number[] = [];
    // One block at a time, because a read of several would hide a sample that is in two.
    for (const file of files)
      for await (const series of allSeries(new BlockCache(real, blockTools), [withSize(real, file)]))
        values.push(...series[kind]().values);
    return values;
  }
  return { write, rows: async () => (await valuesOf('samples')).length, marks: () => valuesOf('marks') };
}

const ORDERS: Readonly<Record<string, (file: number) => SampleRecord[]>> = {
  'oldest first': (file) => stretch(FILES - file),
  'newest first': (file) => stretch(file),
  'series by series': (file) => stretch(0, file),
};

for (const [name, imported] of Object.entries(ORDERS))
  test(`${name}, beside live samples: a file reads few others, and what is sent again is stored once`, async () => {
    const { write, rows, marks } = openWriter();
    const reads: number[] = [];
    for (let file = 0; file < FILES; file++) {
      const [first, ...others] = imported(file) as [SampleRecord];
      reads.push(await write([{ ...first, values: Float64Array.of(Number.NaN) }, ...others, ...live(file)]));
    }
    // The first sample replaces a NaN.
    reads.push(await write([...imported(3), ...live(FILES)]));
    assert.ok(Math.max(...reads) <= 3, `the files read ${reads.join(', ')} others`);
    assert.is(await rows(), FILES * (SAMPLES - 1) + 1 + (FILES + 1) * FILES);
    assert.equal(
      (await marks()).filter((value) => !Number.isNaN(value)),
      [1],
    );
  });

test.run();
