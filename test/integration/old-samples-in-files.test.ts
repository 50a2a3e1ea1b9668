// level: full
// An import makes many files. Writing the next one reads only the few that may have the same samples, however many there are.
import { renameSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { ask, openDatabase } from '../../src/actors/history/engine/database.ts';
import { marksIn, unpackMarks } from '../../src/actors/history/engine/marks.ts';
import { filesOf } from '../../src/actors/history/engine/selection.ts';
import { writePart } from '../../src/actors/history/engine/write-part.ts';
import { schemaOf } from '../../src/actors/shard/schemas.ts';
import type { SampleRecord } from '../../src/core/frame.ts';
import { historyFile } from '../../src/core/history/files.ts';
import type { HostId } from '../../src/core/ids.ts';
import { HOUR_MS } from '../../src/core/units.ts';
import { tempDirectory } from '../support/temp.ts';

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

async function openWriter() {
  const directory = tempDirectory('old-samples');
  const connection = await (await openDatabase(1, 2e8, directory)).connect();
  const stored: string[] = [];
  let named = new Set<string>();
  const counting = new Proxy(connection, {
    get:
      (target, name) =>
      (...all: unknown[]) => {
        for (const path of stored) if (String(all[0]).includes(path)) named.add(path);
        return Reflect.apply(Reflect.get(target, name) as () => unknown, target, all);
      },
  }) satisfies DuckDBConnection;
  /** Returns the number of earlier files that were read. */
  async function write(records: SampleRecord[]): Promise<number> {
    named = new Set();
    const paths = { raw: `${directory}/raw`, minute: `${directory}/minute` };
    const written = await writePart(counting, records, paths, stored);
    if (written === null) return named.size;
    const entry = stored.length + 1;
    const { name } = historyFile({ ...written, ...written.raw, first: entry, last: entry });
    renameSync(paths.raw, `${directory}/${name}`);
    stored.push(`${directory}/${name}`);
    return named.size;
  }
  const rows = async () => (await ask(connection, `select count(*)::double from ${filesOf(stored)}`)).numbers(0)[0];
  const marks = async () =>
    (await marksIn(connection, stored)).flatMap(unpackMarks).flatMap(({ values }) => [...values]);
  return { write, rows, marks };
}

const ORDERS: Readonly<Record<string, (file: number) => SampleRecord[]>> = {
  'oldest first': (file) => stretch(FILES - file),
  'newest first': (file) => stretch(file),
  'series by series': (file) => stretch(0, file),
};

for (const [name, imported] of Object.entries(ORDERS))
  test(`${name}, beside live samples: a file reads few others, and what is sent again is stored once`, async () => {
    const { write, rows, marks } = await openWriter();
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
