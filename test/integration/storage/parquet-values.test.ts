// level: slow
// Parquet becomes blocks and blocks become Parquet without a loss.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { blockTools } from '../../../src/actors/storage/history/blocks/node-tools.ts';
import { HISTORY_LEVELS } from '../../../src/actors/storage/history/history-store.ts';
import { convertFile } from '../../../src/actors/broker/migrations/parquet-to-block.ts';
import { openDatabase } from '../../../src/actors/storage/history/parquet/database.ts';
import { marksIn, unpackMarks } from '../../../src/actors/storage/history/parquet/marks.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import type { BlockTools } from '../../../src/core/data/blocks/format.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { joinRuns } from '../../../src/core/data/history/series-runs.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { askParquet, filesBelow, LOAD, openHistory, START, storeEntries } from '../../support/filled-history.ts';
import { addParquet, convert, mergeParquet, migrate, turnIntoParquet } from '../../support/old-parquet.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('Parquet and blocks');
const database = await openDatabase(1, 2e8, tempDirectory('duckdb'));
const connection = await database.connect();

const AWKWARD = [
  [0.1, 0.9126, -0.000001],
  [1 / 3, Math.PI, -0],
  [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 1],
  [Number.MAX_VALUE, Number.MIN_VALUE, 2 ** 53 + 2],
  [123456.789, 0.001, 99999.5],
  [2 ** 39, 7, 2 ** 39 + 1],
];

/** A merged file of each level, as release 0.3.0 writes them. */
async function awkwardHistory(): Promise<string> {
  const data = tempDirectory('awkward');
  const store = openHistory(data);
  const series = AWKWARD.map((_, at) => ({ ...LOAD, labels: { case: `${at} '"\n\u{1f600}` } }));
  for (let entry = 1; entry <= 8; entry++) {
    const times = [0, 1000, 2001].map((ms) => START + 25_000 * entry + ms);
    const marks = [
      [0, START + 25_000, entry],
      [1, START + 25_000 * entry + 3000, entry % 2 === 0 ? STALE : Number.NaN],
    ] as const;
    await storeEntries(store, entry, [
      ...['b', 'a'].map((host) => hostRows(host, series, times, AWKWARD.flat())),
      sampleRecord('a', [series[0] ?? LOAD, { ...LOAD, metric: 'only.marks' }], marks),
    ]);
  }
  await turnIntoParquet(data);
  for (const level of HISTORY_LEVELS) await mergeParquet(`${data}/history`, level);
  return data;
}

async function contentsOf(history: string) {
  const packed = await marksIn(connection, filesBelow(`${history}/raw`, '.parquet'));
  return {
    raw: await askParquet(history, 'raw', 'from rows'),
    minute: (await askParquet(history, 'minute', 'from rows')).sort(),
    marks: joinRuns(packed.flatMap(unpackMarks))
      .map((run) => [run.series.metric, run.labels, ...run.times, ...run.values].join())
      .sort(),
  };
}

test('awkward values and marks come back from a block as they were', async () => {
  const data = await awkwardHistory();
  const before = await contentsOf(`${data}/history`);
  assert.equal([before.raw.length, before.marks.length], [8 * 2 * 18, 2]);
  const firstValues = `select value from rows where host = 'b' and epoch_ms(time) < ${START + 50_000} order by labels, time`;
  const texts = await askParquet(`${data}/history`, 'raw', firstValues);
  const values = texts.map((text) => Number(text.slice("{'value': ".length, -1).replace('inf', 'Infinity')));
  assert.equal(values, AWKWARD.flat());
  await migrate(data);
  for (const path of filesBelow(data, '.parquet')) rmSync(path);
  await addParquet(data);
  assert.equal(await contentsOf(`${data}/history`), before);
});

test('a conversion always gives the same block, and tells a damaged file from a wrong block', async () => {
  const data = await awkwardHistory();
  const block = `${data}/draft`;
  const failure = (result: Promise<unknown>) =>
    result.then(
      () => 'none',
      (error: VedetteError) => error.code,
    );
  const wrong: BlockTools = {
    ...blockTools,
    unpack(bytes, at, end, into, from, to) {
      const next = blockTools.unpack(bytes, at, end, into, from, to);
      for (let row = from; row < to; row++) if (into[row] === Math.PI) into[row] = 3;
      return next;
    },
  };
  for (const level of HISTORY_LEVELS) {
    const [source = ''] = filesBelow(`${data}/history/${level}`, '.parquet');
    const [one, other] = await Promise.all([convert(level, source, block), convert(level, source, `${block}2`)]);
    assert.equal(one, other);
    const connections = [await database.connect(), await database.connect()] as const;
    assert.is(
      await failure(convertFile({ disk: createNodeDisk(), tools: wrong }, connections, level, source, block)),
      'INTERNAL',
    );
    assert.equal(filesBelow(data, 'draft'), []);
    writeFileSync(source, readFileSync(source).fill(1, 20, 30));
    assert.is(await failure(convert(level, source, block)), 'DATA_LOSS');
  }
});

test.run();
