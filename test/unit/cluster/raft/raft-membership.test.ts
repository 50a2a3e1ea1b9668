// Configurations of a group, and their quorums (Raft dissertation §4).
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { changeTo, type Configuration } from '../../../../src/machines/raft/membership.ts';
import { reachedByQuorum, tallyOf } from '../../../../src/machines/raft/quorum.ts';
import { fc } from '../../../support/fast-check.ts';

const ids = (...names: string[]) => names.map((name) => name as BrokerId);
const simple = (...voters: string[]): Configuration => ({
  voters: ids(...voters),
  outgoing: [],
  learners: [],
  joining: [],
});

test('changeTo() returns the configuration that a change needs, or the reason why the change is refused', () => {
  const current = { ...simple('a', 'b', 'c'), learners: ids('d') };
  assert.deepEqual(
    changeTo(current, { voters: ids('a', 'b', 'd'), learners: ids('e', 'e', 'a'), joining: ids('e', 'x') }),
    {
      voters: ids('a', 'b', 'd'),
      outgoing: ids('a', 'b', 'c'),
      learners: ids('e'),
      joining: ids('e'),
    },
  );
  assert.deepEqual(changeTo(current, { voters: ids('c', 'b', 'a'), learners: [], joining: [] }), simple('a', 'b', 'c'));
  assert.equal(changeTo(current, { voters: [], learners: ids('a'), joining: [] }), 'a group needs at least one voter');
  assert.equal(
    changeTo(current, { voters: ids('a', 'b', 'c'), learners: ids('d'), joining: [] }),
    'the group already has these members',
  );
});

test('a quorum of a joint configuration needs a majority of both halves', () => {
  const names = ids('a', 'b', 'c', 'd', 'e');
  const half = fc.uniqueArray(fc.constantFrom(...names), { minLength: 1, maxLength: 5 });
  const isMajority = (voters: readonly BrokerId[], holds: (id: BrokerId) => boolean) =>
    2 * voters.filter(holds).length > voters.length;
  fc.assert(
    fc.property(
      half,
      fc.option(half, { nil: [] }),
      fc.dictionary(fc.constantFrom(...names), fc.boolean()),
      fc.array(fc.nat(9), { minLength: 5, maxLength: 5 }),
      (voters, outgoing, votes, matches) => {
        const configuration = { voters, outgoing, learners: [], joining: [] };
        const halves = outgoing.length === 0 ? [voters] : [voters, outgoing];
        const voted = (answer: boolean) => (name: BrokerId) => votes[name] === answer;
        const won = halves.every((each) => isMajority(each, voted(true)));
        const lost = halves.some((each) => !isMajority(each, (name) => votes[name] !== false));
        assert.equal(tallyOf(configuration, votes), lost ? 'lost' : won ? 'won' : 'open');
        const valueOf = (name: BrokerId) => matches[names.indexOf(name)] ?? 0;
        const reached = reachedByQuorum(configuration, valueOf);
        assert.ok(halves.every((each) => isMajority(each, (name) => valueOf(name) >= reached)));
        assert.ok(!halves.every((each) => isMajority(each, (name) => valueOf(name) > reached)));
      },
    ),
  );
});

test.run();
