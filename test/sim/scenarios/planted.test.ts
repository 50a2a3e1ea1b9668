// level: slow
// The simulator must find bugs: each planted bug is found with the seed recorded here, and without the bug the same run passes. Most are found
// by their consequences alone, without checking that members only send what is durable.
// watchdog: 200s
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawOptions } from '../../../scenarios/engine/sim/options.ts';
import { type PlantedBug, plantedBugs } from '../../../scenarios/engine/sim/planted.ts';
import { replay } from '../../../scenarios/engine/sim/replay.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { runSimulation, type SimResult } from '../../../scenarios/engine/sim/simulation.ts';

interface Expectation {
  /** The rules that may find the bug. */
  readonly rules: readonly string[];
  /** A seed that finds it (docs/recipes.md says how to find one). If the simulator changes, one of the next seeds should. */
  readonly seed: number;
}

/** The number of seeds to try, from the recorded one on. */
const WITHIN = 60;

const durability = ['commit on a durable quorum', 'synced writes survive', 'no member fails', 'leader completeness'];

/** Found without checking that members only send what is durable. */
const byOutcome: Record<Exclude<PlantedBug, 'wallClockMeasures'>, Expectation> = {
  replyBeforeSync: { rules: durability, seed: 5 },
  voteNotPersisted: { rules: ['one vote per term', 'one leader per term', 'no member fails'], seed: 254 },
  commitByCountOfOlderTerm: {
    rules: ['only entries of the current term are committed directly', 'log matching of committed entries'],
    seed: 3,
  },
  commitWithoutOldHalf: { rules: ['commit on a durable quorum'], seed: 1276 },
  learnerCounted: { rules: ['commit on a durable quorum'], seed: 346 },
  voteForStaleLog: {
    rules: ['leader completeness', 'known commits are never truncated', 'no member fails'],
    seed: 11,
  },
  cutsMatchingSuffix: { rules: [...durability, 'committed entries stay on a quorum'], seed: 5 },
  tornEntryTaken: { rules: ['log matching'], seed: 2 },
  snapshotLosesMembership: { rules: durability, seed: 668 },
  snapshotRenamedUnsynced: { rules: ['no member fails', 'complete snapshots survive'], seed: 1 },
  voteFromAmnesia: { rules: durability, seed: 6 },
  voteFromOldCopy: { rules: durability, seed: 281 },
  vouchTooEarly: { rules: ['a vouch follows a commit'], seed: 6 },
  readWithoutQuorum: { rules: ['a quorum confirms each read'], seed: 1 },
  readBeforeNoop: { rules: ['reads see all acknowledged writes'], seed: 56 },
  readWithoutOldHalf: { rules: ['a quorum confirms each read'], seed: 313 },
  readByEarlierRound: { rules: ['a quorum confirms each read'], seed: 1 },
  timeoutTakenForFailure: { rules: ['notDone is final', 'notDone is true'], seed: 11 },
  proposedTwice: { rules: ['a proposal is applied once'], seed: 1 },
};

function find(bug: PlantedBug, checksDurability: boolean, from: number, within: number): SimResult | undefined {
  for (let seed = from; seed < from + within; seed++) {
    const options = drawOptions(seed);
    const result = runSimulation(options, { planted: plantedBugs[bug](options), checksDurability });
    if (result.failure !== null) return result;
  }
  return undefined;
}

for (const [bug, expected] of Object.entries(byOutcome) as [PlantedBug, Expectation][]) {
  test(`${bug} is found by its consequences`, () => {
    const found = find(bug, false, expected.seed, WITHIN);
    assert.ok(found?.failure, `not found within seeds ${expected.seed}..${expected.seed + WITHIN - 1}`);
    const { failure, options, tail } = found;
    assert.ok(
      expected.rules.includes(failure?.rule ?? ''),
      `seed ${options.seed} breaks another rule: ${failure?.message}`,
    );
    assert.ok(tail.length > 10, 'the last events are reported');
    assert.is(
      runSimulation(options, { checksDurability: false }).failure,
      null,
      `seed ${options.seed} fails without it, too`,
    );
    console.log(`  ${bug}: seed ${options.seed}, ${failure?.message.split('\n')[0]}`);
  });
}

// This bug shows only if the remaining quorum has exactly the members whose clocks were set back. That is rare, so there is a special schedule.
test('setting the wall clock back matters only to a member that measures timeouts with it', () => {
  const scenario = parseScenario(
    `version: 1
name: the wall clocks of two are set back an hour, and their leader goes for good
seed: 1
cluster: { closed-connection-hint: false }
network: { close-noticed: 0 }
for: 4s
steps:
  - { at: 2500ms, fault: membership, kind: transfer, target: broker-3 }
  - { at: 3900ms, fault: clock, jump: -1h, target: [broker-1, broker-2] }
ending: { core: [broker-1, broker-2, broker-3], others: [down, down, down] }
`,
    'set-back.yaml',
  );
  // With some seeds, one of the two has already given up on its leader, and they elect another one.
  const withSeed = (seed: number) => ({ ...scenario, options: { ...scenario.options, seed: String(seed) } });
  const seeds = Array.from({ length: 20 }, (_, at) => at + 1);
  const found = seeds.find((seed) => replay(withSeed(seed), 'wallClockMeasures').violation?.rule === 'liveness');
  assert.ok(found !== undefined, `not found within seeds 1..${seeds.length}`);
  assert.is(replay(withSeed(found)).verdict, 'passed');
});

test('sending what is not durable is found at once, before a crash makes it matter', () => {
  for (const [bug, name] of [
    ['replyBeforeSync', 'a vote is durable before it is sent'],
    ['voteNotPersisted', 'a vote is durable before it is sent'],
  ] as const) {
    assert.is(find(bug, true, 1, 1)?.failure?.rule, name, bug);
  }
});

test.run();
