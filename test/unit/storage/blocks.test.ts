// level: full
import { strict as assert } from 'node:assert';
import { deflateRawSync } from 'node:zlib';
import { test } from 'uvu';
import { blockTools } from '../../../src/actors/storage/history/blocks/node-tools.ts';
import { directoryPlace, parseDirectory } from '../../../src/core/data/blocks/block-index.ts';
import { COLUMN_MAX, halvesOf } from '../../../src/core/data/blocks/column.ts';
import { PAGE_ROWS_MAX } from '../../../src/core/data/blocks/format.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { rollUp } from '../../../src/core/data/history/rollup.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import type { TimesAndValues } from '../../../src/core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { blockOf, definitionOf, READERS, readBlocks, SMALL_BLOCK, samplesOf } from '../../support/blocks.ts';
import { type TestSeries, textOf } from '../../support/blocks.ts';

const random = createRandom(`blocks ${process.env['PROPERTY_SEED'] ?? ''}`);
const pick = <T>(items: readonly T[]): T => items[random.integer(0, items.length - 1)] as T;
const ODD = [Number.NaN, STALE, -0, 0, 1 / 0, -1 / 0, 1 / 3, 2 ** 49, 2 ** 70];
const ONE = { host: 'a', definition: definitionOf('load') };

function drawSamples(count: number, stepMs = pick([1_000, 15_000, 70_000])): TimesAndValues {
  const startMs = pick([0, 1.8e12]);
  const jitterMs = pick([0, 0, 9]);
  const valueAt = pick<(at: number) => number>([
    () => 1,
    (at) => 100 * at + random.integer(0, 99),
    () => random.integer(-999, 999) / 100,
    () => pick(ODD),
    () => pick([0, -0]),
  ]);
  return {
    times: Float64Array.from({ length: count }, (_, at) => startMs + at * stepMs + random.integer(0, jitterMs)),
    values: Float64Array.from({ length: count }, (_, at) => valueAt(at)),
  };
}

async function assertReads(blocks: readonly Uint8Array[], expected: readonly TestSeries[]): Promise<void> {
  for (const unpack of READERS) assert.deepEqual(await readBlocks(blocks, { unpack }), expected.map(textOf).sort());
}

const isDataLoss = (error: unknown): boolean => error instanceof VedetteError && error.code === 'DATA_LOSS';

async function assertDamaged(block: Uint8Array): Promise<void> {
  for (const unpack of READERS) await assert.rejects(readBlocks([block], { unpack }), isDataLoss);
}

function directoryOf(block: Uint8Array) {
  const { offset, length } = directoryPlace(block, block.length);
  return parseDirectory(block.subarray(offset, offset + length), offset, blockTools);
}

test('samples, marks and rollups come back bit for bit', async () => {
  for (let round = 0; round < 40; round++) {
    const all = Array.from({ length: random.integer(0, 12) }, (_, number) => ({
      host: `host-${number % 3}`,
      definition: definitionOf(`metric.${number >> 2}`, { number: `${number}`, text: pick(['', 'a\nb', '"😀\\']) }),
      samples: drawSamples(pick([1, 2, 3, 60, 60, 200])),
      marks: drawSamples(pick([0, 0, 1, 5])),
      rollups: rollUp(drawSamples(pick([0, 1, 200])), MINUTE_MS),
    }));
    await assertReads([blockOf(all)], all);
  }
});

test('a series may be longer than a chunk', async () => {
  for (const count of [COLUMN_MAX, COLUMN_MAX + 1, 2 * COLUMN_MAX + 1]) {
    const all = [{ ...ONE, samples: drawSamples(count), rollups: rollUp(drawSamples(count, 70_000), MINUTE_MS) }];
    await assertReads([blockOf(all)], all);
  }
});

test('columns of rollups that differ only in the bits of a NaN stay apart', async () => {
  const all = [{ ...ONE, rollups: rollUp(samplesOf([0], [Number.NaN]), MINUTE_MS) }];
  for (const { rollups } of all) halvesOf(rollups.sums)[0] = 2;
  await assertReads([blockOf(all)], all);
});

test('many series and long labels take several pages', async () => {
  const drawAll = (count: number, length: number) =>
    Array.from({ length: count }, (_, number) => ({
      host: `host-${number % 7}`,
      definition: definitionOf(`metric.${number >> 8}`, { path: `${number}`.padEnd(length, '€') }),
      samples: drawSamples(3),
    }));
  for (const all of [drawAll(2 * PAGE_ROWS_MAX + 1, 1), drawAll(6, 70_000)]) {
    const block = blockOf(all);
    assert.equal(directoryOf(block).pages.length, 3);
    await assertReads([block], all);
  }
});

test('chunks that overlap in time are merged, and the later mark wins', async () => {
  for (let round = 0; round < 30; round++) {
    const samples = drawSamples(60, 70_000);
    const owners = samples.times.map(() => random.integer(0, 2));
    const blocks = [0, 1, 2].map((owner) => {
      const isOwn = (_: number, at: number) => owners[at] === owner;
      const own = { times: samples.times.filter(isOwn), values: samples.values.filter(isOwn) };
      const marks = samplesOf([5 - owner, 9], [owner, owner]);
      return blockOf([{ ...ONE, samples: own, marks, rollups: rollUp(own, MINUTE_MS) }]);
    });
    const marks = samplesOf([3, 4, 5, 9], [2, 1, 0, 2]);
    await assertReads(blocks, [{ ...ONE, samples, marks, rollups: rollUp(samples, MINUTE_MS) }]);
  }
});

test('a stored block keeps its meaning', async () => {
  const stored = [
    'AgT6ATIZFgSBVC30lP7uLwACAfgKpgS2BwMAAcAAAgH6Af4IzwcCAaAAAgH6AaYE9wIDAAHAAAABDgAEAgGgAAIBng/zA68BAgGgAAIB/ggx',
    'jQQDAAHAAQQBrK5Nmd8V/PcQAgGgIbNJdzABAgQDAwABwAEAqtWq1Qqq1arVCgIBoAEAqtWq/Qeq1ar9BwIBoACbO3gAAAIAKXsibzAAAAAA',
    'yY4mAACBgIABADjerzsABNAP1g8BEgqHwAG9TpgAPIsAfgdREgAB0A+A6AegHwMAAcAAAewurtgHnB8DAAHAAAAGAUxKMy8AAbgX2J4IxIcE',
    'AwABwOQEJOkFAwUAAAIAAgEDAAHwAAIAAgEBAAHwAAMAAgEBAAG+AAAAAgADIBYBHwAE/vy7QAABAAIBAgGgAAMALgEZAARQ+zsAAAMuJAIR',
    'AAP9QoAAAQwGAgECAfAAA9AP6Af0AwYD44CyAAOQoQ8AiCcOA4Kv4Kuu5apWyspPUrJSOrxSCcGpUKoFAG7c1W5tyTEOwjAQRNG7TD0FBkGQ',
    'z8ANVlsssBhLDolYp0LcHUW06Z7+/6DX0Vt9eSCn4UTMVlbvj+nvS42OLJIOZ+6YVInnFD2QBQbiCiVG7+96W5ugTXYHESCKLcXBh7VwpWCZ',
    't4Z+fy9qtQlpAAAAVkRCMQ==',
  ];
  const found = await readBlocks([Buffer.from(stored.join(''), 'base64')]);
  assert.equal(found.length, 3);
  assert.deepEqual(found, await readBlocks([blockOf(SMALL_BLOCK)]));
});

test('each flipped bit and each cut is noticed', async () => {
  const block = blockOf(SMALL_BLOCK);
  for (let bit = 0; bit < 8 * block.length; bit++) {
    const flipped = block.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
    await assert.rejects(readBlocks([flipped]), isDataLoss, `bit ${bit}`);
  }
  for (let length = 0; length < block.length; length++)
    await assert.rejects(readBlocks([block.subarray(0, length)]), isDataLoss, `${length} bytes`);
});

test('times that are out of order are damage, although their checksum is right', async () => {
  const other = { ...ONE, samples: samplesOf([2, 4], [1, 1]) };
  for (const middle of [Number.NaN, 1 / 0, 0, 7]) {
    const samples = samplesOf([1, middle, 5], [1, 2, 3]);
    await assertDamaged(blockOf([{ ...ONE, samples }]));
    await assertDamaged(blockOf([{ ...ONE, samples }, other]));
  }
  const rollups = rollUp(drawSamples(3, 70_000), MINUTE_MS);
  for (const field of ['firstTimes', 'lastTimes'] as const)
    await assertDamaged(blockOf([{ ...ONE, rollups: { ...rollups, [field]: rollups[field].with(1, -1) } }]));
});

test('pages that name the same chunks again are damage, so a small file cannot claim any number of samples', async () => {
  const block = blockOf([{ ...ONE, samples: drawSamples(100) }]);
  const { timelinesAt, pagesAt, pages, hosts, metrics } = directoryOf(block);
  const page = block.subarray(pagesAt, pagesAt + (pages[0]?.length ?? 0));
  const withCopies = (count: number) => {
    const pageList = new Array(count).fill([page.length, 0, 0]);
    const text = deflateRawSync(JSON.stringify({ timelines: timelinesAt, pages: pagesAt, pageList, hosts, metrics }));
    const end = Buffer.from('\0\0\0\0\0\0\0\0VDB1');
    end.writeUInt32LE(blockTools.crc32c(text) >>> 0);
    end.writeUInt32LE(text.length + 4, 4);
    return Buffer.concat([block.subarray(0, pagesAt), ...new Array(count).fill(page), text, end]);
  };
  assert.equal((await readBlocks([withCopies(1)])).length, 1);
  await assertDamaged(withCopies(2));
});

test('labels that are no object of texts are damage', async () => {
  for (const labels of ['', '[]', 'null', '{"a":1}', '\n'.repeat(1e6)])
    await assertDamaged(blockOf([{ ...ONE, definition: { ...ONE.definition, labels }, samples: drawSamples(1) }]));
});

test.run();
