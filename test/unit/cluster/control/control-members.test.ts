// The voters of the control group: single situations, and a check that the steps always reach the goal.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { type MembersSituation, type MembersStep, nextMembersStep } from '../../../../src/machines/control-members.ts';
import { type Configuration, isMemberOf } from '../../../../src/machines/raft/membership.ts';
import { fc } from '../../../support/fast-check.ts';

interface Setup {
  /** One letter for each broker. A capital letter means that the broker is leaving, and `?` before a letter that it has never connected. */
  readonly brokers: string;
  readonly voters: string;
  readonly learners?: string;
  readonly joining?: string;
  readonly leader?: string;
  readonly away?: string;
  readonly down?: string;
  readonly replicas?: string;
  readonly turn?: number;
  /** The zone of each broker, in order. */
  readonly zones?: string;
}

const ids = (text = '') => text.split('').map((id) => id as BrokerId);

function situation(setup: Setup): MembersSituation {
  const brokers = new Map<BrokerId, { leaving: boolean; hasConnected: boolean; zone: string }>();
  for (const [, unknown, id = ''] of setup.brokers.matchAll(/(\??)([a-zA-Z])/g))
    brokers.set(id.toLowerCase() as BrokerId, {
      leaving: id !== id.toLowerCase(),
      hasConnected: unknown === '',
      zone: setup.zones?.[brokers.size] ?? '',
    });
  const { voters, learners, joining, away = '', down = '', replicas = '' } = setup;
  return {
    self: (setup.leader ?? setup.voters[0]) as BrokerId,
    brokers,
    configuration: { voters: ids(voters), outgoing: [], learners: ids(learners), joining: ids(joining) },
    link: (id) => (down.includes(id) ? 'down' : away.includes(id) ? 'away' : 'up'),
    holdsReplicas: (id) => replicas.includes(id),
    turn: setup.turn ?? 0,
  };
}

function stepText(step: MembersStep | null): string {
  if (step === null) return '-';
  if (step.step === 'handOver') return `to ${step.to}`;
  if (step.step === 'forget') return `forget ${step.broker}`;
  const { voters, learners, joining } = step.target;
  return [voters, learners, joining].map((group) => group.join('')).join('|');
}

const TABLE: readonly (readonly [what: string, setup: Setup, step: string])[] = [
  ['three brokers all vote', { brokers: 'abc', voters: 'abc' }, '-'],
  ['a fourth broker becomes a learner', { brokers: 'abcd', voters: 'abc' }, 'abc|d|'],
  ['a fourth broker stays a learner', { brokers: 'abcd', voters: 'abc', learners: 'd' }, '-'],
  ['with five brokers, two learners are promoted', { brokers: 'abcde', voters: 'abc', learners: 'd' }, 'abc|de|de'],
  ['a broker that has never connected is not promoted', { brokers: 'abcd?e', voters: 'abc', learners: 'd' }, 'abc|de|'],
  ['a broker that is away is not promoted', { brokers: 'abcde', voters: 'abc', learners: 'de', away: 'e' }, '-'],
  [
    'a promotion in progress waits for a broker that is away',
    { brokers: 'abcde', voters: 'abc', learners: 'de', joining: 'de', away: 'e' },
    '-',
  ],
  [
    'a promotion is cancelled when the broker is down',
    { brokers: 'abcde', voters: 'abc', learners: 'de', joining: 'de', down: 'e' },
    'abc|de|',
  ],
  ['a sixth and a seventh become learners', { brokers: 'abcdefg', voters: 'abcde', learners: 'f' }, 'abcde|fg|'],
  ['of four founders, one becomes a learner', { brokers: 'abcd', voters: 'abcd' }, 'abc|d|'],
  ['the leader does not become a learner', { brokers: 'abcd', voters: 'abcd', leader: 'd' }, 'abd|c|'],
  ['a founder that is down becomes the learner', { brokers: 'abcd', voters: 'abcd', down: 'b' }, 'acd|b|'],
  ['of seven founders, two become learners', { brokers: 'abcdefg', voters: 'abcdefg' }, 'abcde|fg|'],
  ['two brokers both vote', { brokers: 'ab', voters: 'a', learners: 'b' }, 'a|b|b'],
  ['a leaving broker is removed if nobody can replace it', { brokers: 'abC', voters: 'abc' }, 'ab||'],
  [
    'a leaving broker stays a learner while it holds replicas',
    { brokers: 'abC', voters: 'abc', replicas: 'c' },
    'ab|c|',
  ],
  ['a leaving learner without replicas is removed', { brokers: 'abC', voters: 'ab', learners: 'c' }, 'ab||'],
  ['a removed broker is forgotten', { brokers: 'abC', voters: 'ab' }, 'forget c'],
  ['a learner with replicas is not removed', { brokers: 'abC', voters: 'ab', learners: 'c', replicas: 'c' }, '-'],
  ['a learner replaces the leaving broker first', { brokers: 'abCd', voters: 'abc', learners: 'd' }, 'abc|d|d'],
  ['a leaving broker is removed after it was replaced', { brokers: 'abCd', voters: 'abcd' }, 'abd||'],
  [
    'with five voters, the leaving broker is removed first: there are never six',
    { brokers: 'abcdEf', voters: 'abcde', learners: 'f' },
    'abcd|f|f',
  ],
  ['a leaving leader hands over', { brokers: 'Abc', voters: 'abc' }, 'to b'],
  ['after a failed handover, the leader tries another broker', { brokers: 'Abc', voters: 'abc', turn: 1 }, 'to c'],
  ['the leader hands over to a broker that can be reached', { brokers: 'Abc', voters: 'abc', away: 'b' }, 'to c'],
  ['the only voter promotes a successor first', { brokers: 'Ab', voters: 'a', learners: 'b' }, 'a|b|b'],
  ['a leaving leader hands over to its new successor', { brokers: 'Ab', voters: 'ab' }, 'to b'],
  ['voters are not removed if that would stop the group', { brokers: 'abC', voters: 'abc', down: 'b' }, '-'],
  ['a leaving broker that is down is removed', { brokers: 'abC', voters: 'abc', down: 'c' }, 'ab||'],
  [
    'a leaving broker that is down is replaced first',
    { brokers: 'abCd', voters: 'abc', learners: 'd', down: 'c' },
    'abc|d|d',
  ],
  [
    'of the leaving brokers, unreachable ones are removed first',
    { brokers: 'ABcdeG', voters: 'abceg', leader: 'c', down: 'ab' },
    'aceg|d|d',
  ],
  ['with six voters, no seventh is added', { brokers: 'abcdeFgH', voters: 'abdfgh', learners: 'ce', down: 'bd' }, '-'],
  ['a voter that shares its zone becomes the learner', { brokers: 'abcd', voters: 'abcd', zones: '1123' }, 'acd|b|'],
  ['a broker in a zone without a voter is promoted', { brokers: 'abcd', voters: 'abc', zones: '1123' }, 'abc|d|d'],
  [
    'with five voters, one from the zone with the most voters is demoted first',
    { brokers: 'abcdef', voters: 'abcde', learners: 'f', zones: '111223' },
    'abde|cf|f',
  ],
  [
    'a broker that is down is not promoted for its zone',
    { brokers: 'abcd', voters: 'abc', learners: 'd', down: 'd', zones: '1123' },
    '-',
  ],
  [
    'the leader is not demoted to balance the zones',
    { brokers: 'abcd', voters: 'abcd', leader: 'b', zones: '1123' },
    'bcd|a|',
  ],
  ['members that are not in the list are removed', { brokers: 'abc', voters: 'abc', learners: 'x' }, 'abc||'],
];

for (const [what, setup, step] of TABLE)
  test(what, () => {
    assert.equal(stepText(nextMembersStep(situation(setup))), step);
  });

test('there is no step while a membership change is in progress', () => {
  assert.equal(nextMembersStep({ ...situation({ brokers: 'Abcd', voters: 'abc' }), configuration: null }), null);
});

const everyone = ids('abcdefgh');
const world = fc.record({
  members: fc.subarray(everyone, { minLength: 1 }),
  leaving: fc.subarray(everyone),
  unknown: fc.subarray(everyone),
  down: fc.subarray(everyone),
  voters: fc.subarray(everyone, { minLength: 1 }),
  learners: fc.subarray(everyone),
  joining: fc.subarray(everyone),
  replicas: fc.subarray(everyone),
  zones: fc.constantFrom('', '12', '123', '1122'),
});

test('the steps reach the goal one at a time, with at most five voters, and always with a majority', () => {
  fc.assert(
    fc.property(world, (drawn) => {
      const brokers = new Map(
        drawn.members.map((id, at) => [
          id,
          {
            leaving: drawn.leaving.includes(id),
            hasConnected: !drawn.unknown.includes(id),
            zone: drawn.zones[at % Math.max(1, drawn.zones.length)] ?? '',
          },
        ]),
      );
      const up = (id: BrokerId) => !drawn.down.includes(id);
      const voters = drawn.voters.filter((id) => brokers.get(id)?.hasConnected === true);
      const first = voters.find(up);
      fc.pre([...brokers.values()].some(({ leaving }) => !leaving) && first !== undefined);
      fc.pre(voters.filter(up).length * 2 > voters.length);
      const learners = drawn.learners.filter((id) => brokers.has(id) && !voters.includes(id));
      const joining = drawn.joining.filter((id) => learners.includes(id)).slice(0, Math.max(0, 5 - voters.length));
      let configuration: Configuration = { voters, outgoing: [], learners, joining };
      let self = first ?? voters[0] ?? everyone[0] ?? ('' as BrokerId);
      let holders = drawn.replicas;
      for (let steps = 0; ; steps++) {
        assert.ok(steps < 60, 'the steps come to an end');
        const next = nextMembersStep({
          self,
          configuration,
          brokers,
          link: (id) => (up(id) ? 'up' : 'down'),
          holdsReplicas: (id) => holders.includes(id),
          turn: steps,
        });
        if (next === null) {
          // The leader's Raft chart promotes the learners one by one.
          const ready = configuration.joining.find(up);
          if (ready !== undefined) {
            const others = (all: readonly BrokerId[]) => all.filter((id) => id !== ready);
            const { voters: before, learners: learning, joining: waiting } = configuration;
            configuration = {
              voters: [...before, ready].sort(),
              outgoing: [],
              learners: others(learning),
              joining: others(waiting),
            };
            assert.ok(configuration.voters.length <= Math.max(5, voters.length));
          } else if (holders.length > 0) holders = [];
          else break;
        } else if (next.step === 'forget') {
          assert.ok(brokers.get(next.broker)?.leaving === true && !holders.includes(next.broker));
          assert.ok(!isMemberOf(configuration, next.broker));
          brokers.delete(next.broker);
        } else if (next.step === 'handOver') {
          assert.ok(configuration.voters.includes(next.to) && up(next.to) && brokers.get(self)?.leaving === true);
          self = next.to;
        } else {
          const { target } = next;
          assert.ok(target.voters.length > 0 && target.joining.every((id) => target.learners.includes(id)));
          assert.ok(
            target.voters.length + target.joining.length <= Math.max(5, configuration.voters.length),
            'at most five',
          );
          assert.ok(target.voters.includes(self), 'the leader stays');
          const fewer = target.voters.length < configuration.voters.length;
          if (fewer) assert.ok(target.voters.filter(up).length * 2 > target.voters.length, 'a majority can be reached');
          configuration = { ...target, outgoing: [] };
        }
      }
      const staying = [...brokers].filter(([, { leaving }]) => !leaving).map(([id]) => id);
      if (!staying.every((id) => up(id) && brokers.get(id)?.hasConnected === true)) return;
      assert.deepEqual([...brokers.keys()].sort(), staying.sort(), 'leaving brokers are forgotten');
      const expectedVoters = staying.length <= 2 ? staying.length : [0, 1, 2, 3, 3, 5, 5, 5, 5][staying.length];
      assert.equal(configuration.voters.length, expectedVoters);
      assert.deepEqual([...configuration.voters, ...configuration.learners].sort(), staying.sort());
      const votersIn = (zone: string) => configuration.voters.filter((id) => brokers.get(id)?.zone === zone).length;
      const most = Math.max(...Array.from(drawn.zones, votersIn));
      for (const learner of configuration.learners)
        assert.ok(
          votersIn(brokers.get(learner)?.zone ?? '') > most - 2 || drawn.zones === '',
          'zones have a fair share',
        );
    }),
    { numRuns: 3_000 },
  );
});

test.run();
