// level: full
// Agents and brokers remember the shapes of pages and requests. That must save work, and change no sample.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { limits } from '../../../src/core/base/limits.ts';
import { finish } from '../../../src/core/base/work.ts';
import { readRemoteWrite } from '../../../src/core/data/protocols/remote-write.ts';
import { SampleBatch } from '../../../src/core/data/protocols/sample-batch.ts';
import { readNumber } from '../../../src/core/data/protocols/scrape/exposition.ts';
import { readShortNumber } from '../../../src/core/data/protocols/scrape/short-number.ts';
import { ONLY_CLASSIC } from '../../../src/core/data/protocols/scrape/histogram-rules.ts';
import { KnownSeries } from '../../../src/core/data/protocols/scrape/known-series.ts';
import { endSeries, Scrape } from '../../../src/core/data/protocols/scrape/scrape.ts';
import type { PageRules } from '../../../src/core/data/protocols/scrape/scrape-options.ts';
import { SeriesBlocks } from '../../../src/core/data/protocols/series-blocks.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { fc } from '../../support/fast-check.ts';
import { ANY_TIME, reportFromRemoteWrite } from '../../support/remote-write.ts';

const NOW = 1_800_000_000_000;
const BOUNDS = { ...limits.scrape, samplesMax: 3_000, lineSizeMax: 100 };

/** A broker's memory that counts the requests whose shape it knows. */
class CountingBlocks extends SeriesBlocks {
  hits = 0;

  override findByShape(shape: DataView) {
    const found = super.findByShape(shape);
    if (found !== undefined) this.hits++;
    return found;
  }
}

interface Turn {
  readonly pieces: readonly string[];
  readonly fails?: boolean;
  readonly rules?: PageRules | undefined;
}

/** An agent with one target, and its broker. The plain ones keep no shapes. */
function target(kind: 'quick' | 'plain', blocks = new CountingBlocks(1), instance = 'web-1') {
  const known = new KnownSeries({ instance, job: 'shop' });
  const bounds = kind === 'quick' ? BOUNDS : { ...BOUNDS, shapeSizeMax: -1 };
  let number = 0;

  function store(request: Uint8Array, samples: string[]): void {
    const report = reportFromRemoteWrite(request, { version: 2, ...(kind === 'quick' && { blocks }) });
    for (const { host, definition, times, values } of report.series) {
      const texts = Array.from(values, (value) => (value === STALE ? 'stale' : Object.is(value, -0) ? '-0' : value));
      samples.push(`${host} ${definition.metric} ${JSON.stringify(definition.labels)} ${times.join()} ${texts.join()}`);
    }
  }

  return {
    known,
    blocks,
    scrape({ pieces, fails = false, rules }: Turn) {
      const at = NOW + 15_000 * ++number;
      const scrape = new Scrape({ known, number, at, rules, canEnd: true, namesError: true, limits: bounds });
      for (const piece of pieces) if (!scrape.isCut) finish(scrape.read(piece));
      if (fails) scrape.fail('connection reset');
      const samples: string[] = [];
      const requests: string[] = [];
      finish(
        scrape.finish(number, (request) => {
          store(request, samples);
          requests.push(Buffer.from(request).toString('base64'));
        }),
      );
      // The order of stale markers does not matter.
      const bytes = samples.some((sample) => sample.endsWith('stale')) ? [] : requests;
      return { samples: samples.sort(), bytes, problems: scrape.problems, isUp: scrape.isUp, count: scrape.samples };
    },
    end() {
      const samples: string[] = [];
      finish(endSeries(known, NOW + 15_000 * ++number, (request) => store(request, samples)));
      return samples.sort();
    },
  };
}

const rulesWith = (own: Partial<PageRules>): PageRules => ({
  honorsLabels: false,
  normalizesBounds: false,
  honorsTimestamps: true,
  marksTimestamps: false,
  sampleLimit: Infinity,
  sizeLimit: Infinity,
  histograms: ONLY_CLASSIC,
  fallsBackToProtobuf: false,
  relabel: () => '',
  ...own,
});

const RULES = [
  undefined,
  rulesWith({}),
  rulesWith({ normalizesBounds: true, honorsLabels: true, marksTimestamps: true }),
  rulesWith({ honorsTimestamps: false, sampleLimit: 6, sizeLimit: 200 }),
  rulesWith({ relabel: (labels) => (labels.get('disk') === 'a' ? null : '') }),
  rulesWith({ relabel: (labels) => (labels.delete('disk') ? '' : '') }),
];

/** `$` stands for a value, and `@` for a timestamp. */
const USUAL_LINES = [
  ...['free{disk="a"} $', 'free{disk="b"} $', 'free{disk="a b",path="温 1"} $', 'load $', 'load1 $', '{"a.b"} $'],
  ...['wait_bucket{le="1"} $', 'wait_count $', 'up{instance="db"} $', '# TYPE wait histogram', '# TYPE free gauge'],
  ...['# HELP load It is $.', '', '# EOF'],
];
const ODD_LINES = [
  ...['load $ @', 'job $ @', 'free{disk="a"} $\t@', 'load $ # {trace="1"} 1', '# at @', 'load  $', ' load $'],
  ...['load $\r', 'free{ disk="b"} $', 'up $', 'scrape_duration_seconds $', 'scrape_series_added $', 'broken{ $'],
];
const USUAL_VALUES = ['0', '-0', '7', '7', '1.5e+09', '.25', 'NaN', '+Inf', '-Inf', '12345678901234567890'];
const ODD_VALUES = ['', 'x', '1e999', '0x10', '1 1', `0.${'1'.repeat(100)}`];

function* turns(random: Random): Generator<Turn> {
  const oneIn = (count: number) => random.integer(1, count) === 1;
  const oneOf = <Item>(items: readonly Item[]) => items[random.integer(0, items.length - 1)] as Item;
  let lines = USUAL_LINES.filter(() => !oneIn(3));
  let rules = oneOf(RULES);
  for (let turn = 0; turn < 30; turn++) {
    const place = random.integer(0, lines.length);
    const absent = USUAL_LINES.filter((line) => !lines.includes(line));
    if (oneIn(3)) lines = lines.filter((line) => !ODD_LINES.includes(line));
    const losesLine = oneIn(10);
    if (losesLine) lines = lines.toSpliced(place, 1);
    else if (oneIn(10)) lines = lines.toSpliced(place, 0, oneOf([...absent, 'load $']));
    else if (oneIn(15)) lines = lines.toSpliced(place, 0, oneOf(ODD_LINES));
    else if (oneIn(30)) lines = lines.toReversed();
    // Another series takes the place of one, and has a name of the same length.
    if (oneIn(10)) lines = lines.map((line) => line.replace('load1', 'load5').replace('disk="b"', 'disk="c"'));
    if (oneIn(20)) rules = oneOf(RULES);
    const page = `${lines.join('\n')}${oneIn(2) ? '\n' : ''}`
      .replaceAll('$', () => oneOf(oneIn(150) ? ODD_VALUES : USUAL_VALUES))
      .replaceAll('@', String(NOW + 30_000 * Math.floor(turn / 2)));
    const cut = random.integer(0, page.length);
    const fails = oneIn(25);
    yield { pieces: [page.slice(0, cut), ...(fails && oneIn(2) ? [] : [page.slice(cut)])], fails, rules };
  }
}

test('pages that change give the same samples and stale markers with shapes as without', () => {
  const uses = { agent: 0, broker: 0 };
  const property = fc.property(fc.nat(), (seed) => {
    const random = createRandom(String(seed));
    const quick = target('quick');
    const plain = target('plain');
    for (const turn of turns(random)) {
      const { shaped, calmNeeded } = quick.known;
      // An agent would wait for a calmer page.
      if (calmNeeded < Infinity) quick.known.calmNeeded = 0;
      assert.deepEqual(quick.scrape(turn), plain.scrape(turn));
      if (shaped !== null && shaped === quick.known.shaped) uses.agent++;
      if (random.integer(0, 2) === 0) finish(quick.blocks.sweep());
    }
    assert.deepEqual(quick.end(), plain.end());
    uses.broker += quick.blocks.hits;
  });
  // With this seed, a page has `scrape_duration_seconds` twice, with a shape in between.
  fc.assert(property, { numRuns: 100, examples: [[421632926]] });
  assert.ok(uses.agent > 700 && uses.broker > 400, JSON.stringify(uses));
});

test('the quick reading of a value agrees with the plain one to the last bit', () => {
  const digits = fc.stringMatching(/^[0-9]{1,10}$/);
  const text = fc.oneof(
    fc
      .tuple(digits, digits, fc.stringMatching(/^(e[+-][0-2]?[0-9])?$/))
      .map(([a, b, exponent]) => `${a}.${b}${exponent}`),
    fc.stringMatching(/^[0-9][0-9.eE+-]{0,5}$/),
    fc.constantFrom('9007199254740991', '9007199254740993e-01', '1e+22', '3e+23', '1e+', '1.2.3'),
  );
  let quickly = 0;
  const property = fc.property(text, (value) => {
    const read = readShortNumber(`1 ${value}7`, 2, 2 + value.length);
    if (read === null) return;
    assert.equal(read, readNumber(value));
    quickly++;
  });
  fc.assert(property, { numRuns: 10_000 });
  assert.ok(quickly > 3_000, String(quickly));
});

const pageOf = (count: number, value: number, first = 0): Turn => ({
  pieces: [Array.from({ length: count }, (_, n) => `m${n % 7}{id="${first + n}"} ${value + n}\n`).join('')],
});

test('a page that needs several requests has a shape, too', () => {
  const quick = target('quick');
  const plain = target('plain');
  for (const value of [1, 2, 3])
    assert.deepEqual(quick.scrape(pageOf(2_100, value)), plain.scrape(pageOf(2_100, value)));
  assert.deepEqual([quick.known.shaped?.shape.uses, [...quick.known.all()], quick.blocks.hits], [2, [], 4]);
});

test('a page that changes at each scrape gets no further shape, until it is calm', () => {
  const { known, blocks, scrape } = target('quick');
  scrape(pageOf(5, 1));
  for (let first = 1; first <= 20; first++) {
    scrape(pageOf(5, 1, first));
    assert.equal(known.shaped, null);
  }
  for (let turn = 0; turn < 5; turn++) scrape(pageOf(5, 1, 20));
  assert.notEqual(known.shaped, null);
  assert.equal(blocks.hits, 3);
});

test('a comment that has become longer gives its metric another type', () => {
  const quick = target('quick');
  const plain = target('plain');
  for (const comment of ['# TYPE free', '# TYPE free', '# TYPE free counter']) {
    const page = { pieces: [`${comment}\nfree 1\n`] };
    assert.deepEqual(quick.scrape(page), plain.scrape(page));
  }
});

test('requests that a broker reads in turns keep their own shapes', () => {
  const blocks = new CountingBlocks(1);
  const requestOf = (host: string) =>
    Buffer.from(target('plain', blocks, host).scrape(pageOf(900, 1)).bytes[0] ?? '', 'base64');
  const beginToRead = (request: Uint8Array) => {
    const work = readRemoteWrite(request, 2, new SampleBatch({ blocks, times: ANY_TIME, checkHost() {} }));
    assert.equal(work.next().done, false);
    return work;
  };
  const one = requestOf('web-a');
  const other = requestOf('web-b');
  const readings = [beginToRead(one), beginToRead(other)];
  for (const reading of readings) finish(reading);
  for (const request of [one, other]) {
    const { series } = reportFromRemoteWrite(request, { version: 2, blocks });
    assert.deepEqual(series, reportFromRemoteWrite(request, { version: 2 }).series);
  }
  assert.equal(blocks.hits, 2);
});

test('a broker keeps the series of a shape while it comes, and then forgets both', () => {
  const { blocks, scrape } = target('quick');
  for (let minute = 0; minute < 10; minute++) {
    scrape(pageOf(5, minute));
    finish(blocks.sweep());
  }
  assert.equal(blocks.hits, 9);
  assert.ok(blocks.definitionBytes > 0);
  for (let minute = 0; minute < 6; minute++) finish(blocks.sweep());
  assert.equal(blocks.bytes, 0);
});

test('shapes leave most of the memory of a broker to its series', () => {
  const blocks = new CountingBlocks(1, 100_000);
  for (let count = 1; count <= 100; count++) {
    const { scrape } = target('quick', blocks);
    for (const value of [1, 2]) scrape(pageOf(count, value));
  }
  assert.ok(!blocks.isFull, `${blocks.bytes} bytes`);
});

test.run();
