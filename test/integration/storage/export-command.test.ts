// level: slow
// `vedette export` writes the history of a broker as Parquet.
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { HostId } from '../../../src/core/base/ids.ts';
import type { Deletions } from '../../../src/core/data/model/deletions.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { countParquet, filesBelow, openHistory, PART, START, storeParts } from '../../support/filled-history.ts';
import { convert, migrate, turnIntoParquet } from '../../support/old-parquet.ts';
import { FOREVER } from '../../support/open-store.ts';
import { tempDirectory } from '../../support/temp.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('vedette export');

async function runExport(data: string, target: string) {
  const { closed, output } = startVedette('export', target, '--data', data, '--json');
  const code = await closed;
  const report = JSON.parse(/^\{.*/m.exec(output())?.[0] ?? '{}') as {
    written: number;
    skipped: number;
    damaged: string[];
  };
  return { ...report, code, output: output() };
}

const both = (samples: number) => [samples, samples];

test('exports Parquet, converted files and blocks once each, and changes nothing in the data directory', async () => {
  const data = tempDirectory('export-data');
  const target = `${tempDirectory('export')}/new`;
  await storeParts(openHistory(data), 1, 2);
  await turnIntoParquet(data);
  let left = 1;
  await migrate(data, { convert: (...call) => (left-- > 0 ? convert(...call) : Promise.reject(new Error('not yet'))) });
  await storeParts(openHistory(data), 3);
  writeFileSync(`${data}/history/blocks/raw/shard-0/4-4.block.part`, 'a draft');
  const state = () => filesBelow(data).map((path) => [path, statSync(path).mtimeMs]);
  const before = state();
  const first = await runExport(data, target);
  assert.equal([first.code, first.written], [0, 6], first.output);
  assert.equal(state(), before);
  assert.equal(await countParquet(target), both(3 * PART.samples));

  await migrate(data);
  const second = await runExport(data, target);
  assert.equal([second.written, second.skipped], [0, 6]);
});

test('has no row twice after a merge, and keeps what has expired at the broker', async () => {
  const data = tempDirectory('export-data');
  const [early, late, last] = ['early', 'late', 'last'].map((name) => tempDirectory(name)) as [string, string, string];
  const store = openHistory(data, { retention: { ...FOREVER, rawMs: HOUR_MS } });
  await storeParts(store, 1, 3);
  for (const target of [early, late]) await runExport(data, target);
  await storeParts(store, 4, 8);
  await store.tidy(START + 8 * PART.ms);
  assert.is(store.files(0, 'raw').length, 1);
  await runExport(data, early);
  assert.equal(await countParquet(early), both(8 * PART.samples));

  await store.tidy(START + 3 * HOUR_MS);
  assert.is(store.files(0, 'raw').length, 0);
  for (const target of [late, last]) assert.is((await runExport(data, target)).code, 0);
  assert.equal(await countParquet(late), [3 * PART.dense + 8 * PART.lasting, 8 * PART.samples]);
  assert.equal(await countParquet(last), [8 * PART.lasting, 8 * PART.samples]);
});

test('leaves out what was deleted, takes it out of an earlier export, and agrees with sql', async () => {
  const data = tempDirectory('export-data');
  const [early, late] = ['early', 'late'].map((name) => tempDirectory(name)) as [string, string];
  const store = openHistory(data);
  await storeParts(store, 1, 3);
  await runExport(data, early);
  async function assertSamples(samples: number, ...targets: string[]): Promise<void> {
    store.progress(0).noteDeletions();
    await store.tidy(START);
    for (const target of targets) {
      await runExport(data, target);
      assert.equal(await countParquet(target), both(samples), target);
    }
    const query = 'select (select count(*) from samples) as a, (select sum(count) from minutes) as b';
    const { closed, output } = startVedette('sql', '--data', data, '--json', query);
    await closed;
    assert.match(output(), `{"a":${samples},"b":${samples}}`);
  }

  let deletions: Deletions = new Map([['agent' as HostId, [{ index: 4 }]]]);
  store.follow(() => ({ deletions: () => deletions, appliedIndex: 9 }));
  await storeParts(store, 4);
  await assertSamples(PART.dense + 4 * PART.lasting, early, late);
  await storeParts(store, 5, 8);
  await assertSamples(5 * PART.dense + 8 * PART.lasting, early);
  assert.is(store.files(0, 'raw').length, 1);

  // As release 0.7.0 has recorded it. The time is within a chunk.
  deletions = new Map([['exporter' as HostId, [{ index: 9, beforeMs: START + 2 * PART.ms }]]]);
  await assertSamples(5 * PART.dense + 6 * PART.lasting, tempDirectory('last'));
});

test('names damaged and lost files, exports the others, and the rest when they are back', async () => {
  const data = tempDirectory('export-data');
  const target = tempDirectory('export');
  await storeParts(openHistory(data), 1, 3);
  const paths = filesBelow(`${data}/history/blocks/raw`).slice(0, 2) as [string, string];
  const contents = paths.map((path) => readFileSync(path));
  writeFileSync(paths[0], readFileSync(paths[0]).fill(255, 4, 8));
  rmSync(paths[1]);
  const { code, damaged } = await runExport(data, target);
  assert.equal([code, damaged.sort()], [1, paths]);
  assert.equal(await countParquet(target), [PART.samples, 3 * PART.samples]);

  for (const [at, path] of paths.entries()) writeFileSync(path, contents[at] ?? '');
  assert.is((await runExport(data, target)).code, 0);
  assert.equal(await countParquet(target), both(3 * PART.samples));
});

test('refuses a directory in the data directory', async () => {
  const data = tempDirectory('export-data');
  await storeParts(openHistory(data), 1);
  assert.match((await runExport(data, `${data}/history`)).output, 'export to a directory outside it');
});

test.run();
