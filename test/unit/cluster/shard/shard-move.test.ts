// A shard moves to the brokers that the layout names: a table of single steps, and all steps together on a model of the group.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import {
  afterJoint,
  changeTo,
  type Configuration,
  isJoint,
  promoted,
} from '../../../../src/machines/raft/membership.ts';
import { nextShardStep, type ShardSituation, type ShardStep } from '../../../../src/machines/shard-move.ts';
import { fc } from '../../../support/fast-check.ts';

const ids = (names: string) => Array.from(names) as BrokerId[];

/** 'abc+d+e?': three voters; d is a learner that will be promoted; e is only a learner. */
function configurationOf(text: string): Configuration {
  const [voters = '', ...learners] = text.split('+');
  return {
    voters: ids(voters),
    outgoing: [],
    learners: learners.map((name) => name.charAt(0) as BrokerId),
    joining: learners.filter((name) => !name.endsWith('?')).map((name) => name.charAt(0) as BrokerId),
  };
}

function formatStep(step: ShardStep | null): string {
  if (step === null) return '–';
  if (step.step === 'handOver') return `→${step.to}`;
  const { voters, learners, joining } = step.target;
  return `${step.step} ${voters.join('')}${learners.map((id) => `+${id}${joining.includes(id) ? '' : '?'}`).join('')}`;
}

interface Case {
  readonly self?: string;
  readonly down?: string;
  readonly behind?: string;
  /** Brokers that have not copied the history yet. */
  readonly copying?: string;
  readonly quiet?: boolean;
}

function situation(configuration: Configuration | null, wanted: string, facts: Case): ShardSituation {
  const { self = 'a', down = '', behind = '', copying = '', quiet = false } = facts;
  return {
    self: self as BrokerId,
    configuration,
    wanted: ids(wanted),
    isLinked: (id) => id !== self && !down.includes(id),
    keepsUp: (id) => id !== self && !behind.includes(id),
    hasHistory: (id) => !copying.includes(id),
    isQuiet: quiet,
  };
}

const TABLE: readonly (readonly [what: string, now: string, wanted: string, facts: Case, step: string])[] = [
  ['all is as it should be', 'abc', 'abc', { quiet: true }, '–'],
  ['a missing broker becomes a learner', 'abc', 'bcd', {}, 'add abc+d'],
  ['if it cannot be reached, nothing moves', 'abc', 'bcd', { down: 'd' }, '–'],
  ['the group waits until it has caught up', 'abc+d', 'bcd', {}, '–'],
  ['then the unwanted leader hands over', 'abcd', 'bcd', {}, '→b'],
  ['to a broker that can be reached', 'abcd', 'bcd', { down: 'b' }, '→c'],
  ['and has caught up', 'abcd', 'bcd', { behind: 'bc' }, '→d'],
  ['not if there is none', 'abcd', 'bcd', { down: 'bcd' }, '–'],
  ['the new leader removes the unwanted voter', 'abcd', 'bcd', { self: 'b' }, 'change bcd'],
  ['not while a majority of the others is down', 'abcd', 'bcd', { self: 'b', down: 'cd' }, '–'],
  ['or far behind', 'abcd', 'bcd', { self: 'b', behind: 'cd' }, '–'],
  ['or while the new voter copies the history', 'abcd', 'bcd', { self: 'b', copying: 'd' }, '–'],
  ['unless the unwanted voter is down', 'abcd', 'bcd', { self: 'b', copying: 'd', down: 'a' }, 'change bcd'],
  [
    'of two unwanted voters, the one that is down is removed first',
    'abcd',
    'cde',
    { self: 'c', down: 'b' },
    'change acd',
  ],
  ['of two unwanted voters, the leader is removed last', 'abcd', 'cde', { self: 'a' }, 'change acd'],
  ['one broker is added at a time', 'abc', 'def', {}, 'add abc+d'],
  ['not a second one meanwhile', 'abc+d', 'def', {}, '–'],
  ['unless the first is down: then it is replaced', 'abc+d', 'def', { down: 'd' }, 'add abc+e'],
  ['an unwanted learner is removed', 'abc+d', 'abc', {}, 'change abc'],
  ['a wanted learner is promoted', 'abc+d?', 'bcd', {}, 'change abc+d'],
  ['fewer are wanted', 'abc', 'ab', {}, 'change ab'],
  ['more are wanted', 'ab', 'abc', {}, 'add ab+c'],
  ['more are wanted, and one goes', 'ab', 'bcd', {}, 'add ab+c'],
  ['… first the missing ones', 'abc', 'bcde', {}, 'add abc+d'],
  ['a single replica is copied first', 'a', 'b', {}, 'add a+b'],
  ['… and then hands over', 'ab', 'b', {}, '→b'],
  ['the first wanted broker becomes the leader after a while', 'abc', 'bac', { quiet: true }, '→b'],
  ['not at once', 'abc', 'bac', {}, '–'],
  ['not if it is down', 'abc', 'bac', { quiet: true, down: 'b' }, '–'],
  ['or behind', 'abc', 'bac', { quiet: true, behind: 'b' }, '–'],
  ['or copies the history', 'abc', 'bac', { quiet: true, copying: 'b' }, '–'],
  ['or not a voter yet', 'abc+d', 'dab', { quiet: true }, '–'],
  ['without a layout, nothing moves', 'abc', '', { quiet: true }, '–'],
];

test('the next step follows from the configuration and the layout', () => {
  for (const [what, now, wanted, facts, step] of TABLE)
    assert.equal(formatStep(nextShardStep(situation(configurationOf(now), wanted, facts))), step, what);
  assert.equal(nextShardStep(situation(null, 'bcd', {})), null, 'a change is in progress');
});

test('a shard reaches its layout from any configuration, whatever brokers fail, and always keeps a quorum', () => {
  const some = (min: number) => fc.subarray(ids('abcdefg'), { minLength: min, maxLength: 4 });
  fc.assert(
    fc.property(some(1), some(1), fc.array(fc.subarray(ids('abcdefg')), { maxLength: 12 }), (from, wanted, outages) => {
      let current: Configuration = { voters: from.toSorted(), outgoing: [], learners: [], joining: [] };
      let leader = from[0] as BrokerId;
      const votersMax = Math.max(from.length, wanted.length) + 1;
      for (let round = 0; round < 60; round++) {
        const down = (outages[round] ?? []).filter((id) => id !== leader);
        const isUp = (id: BrokerId) => !down.includes(id);
        const step = nextShardStep({
          self: leader,
          configuration: current,
          wanted,
          isLinked: isUp,
          keepsUp: (id) => isUp(id) && current.voters.includes(id),
          hasHistory: isUp,
          isQuiet: true,
        });
        if (step?.step === 'handOver') {
          assert.ok(current.voters.includes(step.to) && isUp(step.to) && step.to !== leader);
          leader = step.to;
        } else if (step !== null) {
          const changed = changeTo(current, step.target);
          assert.ok(typeof changed !== 'string', 'the change is possible');
          const gone = current.voters.filter((id) => !changed.voters.includes(id));
          assert.ok(gone.length <= 1 && !gone.includes(leader), 'one voter at a time, and never the leader');
          assert.ok(!gone.some((id) => wanted.includes(id)), 'wanted voters stay');
          if (gone.length > 0)
            assert.ok(changed.voters.filter(isUp).length > changed.voters.length / 2, 'a majority can be reached');
          current = isJoint(changed) ? afterJoint(changed) : changed;
        }
        const ready = current.joining.find(isUp);
        if (ready !== undefined && current.voters.filter(isUp).length > current.voters.length / 2)
          current = afterJoint(promoted(current, ready));
        assert.ok(current.voters.length <= votersMax, `${current.voters.length} voters`);
      }
      assert.deepEqual(current.voters, wanted.toSorted());
      assert.deepEqual(current.learners, []);
      assert.equal(leader, wanted[0]);
    }),
    { numRuns: 3_000 },
  );
});

test.run();
