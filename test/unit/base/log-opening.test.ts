// The complete decision tables of opening a log.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { batchesAhead } from '../../../src/core/data/raft-log/log-format.ts';
import {
  type Following,
  type Chain,
  decideBody,
  decideChain,
  decideHeader,
  decideLink,
  type Knowledge,
  linkOf,
  type Position,
} from '../../../src/core/data/raft-log/log-opening.ts';

const test = suite('log opening');
const POSITIONS: readonly Position[] = ['earlier', 'last'];
const FOLLOWING: readonly Following[] = ['batch', 'none'];
const HEADERS = ['good', 'unwritten', 'damaged', 'foreign', 'newer'] as const;
const BODIES = ['whole', 'nothing', 'torn', 'damaged'] as const;
const KNOWLEDGE: readonly Knowledge[] = ['known', 'uncertain', 'lost'];
const CHAINS: readonly Chain[] = ['continues', 'breaks', 'restated'];

const lines = (text: string): readonly string[] =>
  text
    .trim()
    .split('\n')
    .map((line) => line.trim().replace(/ +/g, ' '));

test('headers: foreign and newer segments are refused, and an unwritten last one is removed', () => {
  const found = HEADERS.flatMap((header) =>
    POSITIONS.map((position) => `${header} ${position}: ${decideHeader(header, position)}`),
  );
  assert.equal(
    found,
    lines(`
      good      earlier: take
      good      last:    take
      unwritten earlier: takeDamaged
      unwritten last:    remove
      damaged   earlier: takeDamaged
      damaged   last:    takeDamaged
      foreign   earlier: refuseForeign
      foreign   last:    refuseForeign
      newer     earlier: refuseNewer
      newer     last:    refuseNewer`),
  );
});

test('bodies: only an interrupted write at the very end is cut off', () => {
  const found = BODIES.flatMap((body) =>
    FOLLOWING.flatMap((following) =>
      POSITIONS.map((position) => `${body} ${following} ${position}: ${decideBody(body, following, position)}`),
    ),
  );
  assert.equal(
    found,
    lines(`
      whole   batch earlier: take
      whole   batch last:    take
      whole   none  earlier: take
      whole   none  last:    take
      nothing batch earlier: quarantine
      nothing batch last:    quarantine
      nothing none  earlier: end
      nothing none  last:    end
      torn    batch earlier: quarantine
      torn    batch last:    quarantine
      torn    none  earlier: quarantine
      torn    none  last:    cut
      damaged batch earlier: quarantine
      damaged batch last:    quarantine
      damaged none  earlier: quarantine
      damaged none  last:    quarantine`),
  );
});

test('links: compared by number and checksum; numbers wrap around at 2^32', () => {
  const link = (number: number, previousCrc: number, last: { number: number; crc: number } | null) =>
    linkOf({ number, previousCrc }, last);
  assert.is(link(8, 5, { number: 7, crc: 5 }), 'next');
  assert.is(link(8, 6, { number: 7, crc: 5 }), 'foreign');
  assert.is(link(7, 5, { number: 7, crc: 5 }), 'foreign');
  assert.is(link(3, 5, { number: 7, crc: 5 }), 'foreign');
  assert.is(link(9, 5, { number: 7, crc: 5 }), 'gap');
  assert.is(link(9, 5, null), 'gap');
  assert.is(link(0, 5, { number: 0xffffffff, crc: 5 }), 'next');
  assert.is(link(3, 5, { number: 0xfffffffe, crc: 5 }), 'gap');
  assert.is(batchesAhead(0xffffffff, 1), -2);
  assert.equal((['next', 'gap', 'foreign'] as const).map(decideLink), ['continue', 'markUncertain', 'refuse']);
});

test('chains: an uncertain group is known again where its chain continues, a loss only where the full state is recorded', () => {
  const found = KNOWLEDGE.flatMap((knowledge) =>
    CHAINS.map((chain) => `${knowledge} ${chain}: ${decideChain(knowledge, chain)}`),
  );
  assert.equal(
    found,
    lines(`
      known    continues: known
      known    breaks:   lost
      known    restated: known
      uncertain continues: known
      uncertain breaks:   lost
      uncertain restated: known
      lost     continues: lost
      lost     breaks:   lost
      lost     restated: known`),
  );
});

test.run();
