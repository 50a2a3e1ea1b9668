// level: slow
// A sample of what `npm run fuzz` does: every parser of network data and files accepts or refuses mutated inputs.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { inputOf, inputText, type Parser, problemWith } from '../../fuzz/fuzz.ts';
import { parsers } from '../../fuzz/parsers.ts';

const test = suite('fuzz');
const INPUTS = 100;

/** Inputs that once failed. */
const FOUND: Readonly<Record<string, readonly unknown[]>> = {
  'names of series in Redis': ['{b="x', '{a="\\=\\="'],
  recordings: [{ format: 'vedette recording', version: 1, texts: [], charts: [], machines: [null] }],
  'statecharts of agents': [{ answer: 0 }, { answer: { machines: [{ id: 'b1/raft/control', state: 'leader' }] } }],
  // A broker with this id crashed every leader of the cluster.
  'HTTP requests to a broker': ['POST /api/v1/cluster/nodes {"id":"toString","grpc":"b2:2"}'],
  scenarios: ['name: *x'],
  'files with alert rules': [')g'],
  // The length of this literal was read as a negative number, so the parser never finished.
  'compressed remote write': [Buffer.from('10fcfaffffff0000', 'hex')],
  // Parsing these took seconds.
  PromQL: [`a${')()'.repeat(10_000)}`, '"\\'.repeat(80_000)],
};

for (const parser of parsers)
  test(parser.name, async () => {
    const inputs = Array.from({ length: INPUTS }, (_, number) => inputOf(parser, 0, number));
    for (const input of [...(FOUND[parser.name] ?? []), ...inputs]) {
      const problem = await problemWith(parser, input);
      assert.is(problem, null, `${inputText(input)}\n${problem}`);
    }
    assert.ok(await readsSome(parser), 'all inputs were refused, so its samples are wrong');
  });

async function readsSome(parser: Parser): Promise<boolean> {
  for (let number = 0; number < INPUTS; number++) {
    try {
      await parser.parse(inputOf(parser, 0, number));
      return true;
    } catch {
      // Try the next one.
    }
  }
  return false;
}

test.run();
