// watchdog: 180s
// A failing run is reduced to a small one that fails in the same way.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawSchedule } from '../../../scenarios/engine/sim/draw-schedule.ts';
import { fuzzSeed } from '../../../scenarios/engine/sim/fuzz/fuzz-seed.ts';
import { drawOptions } from '../../../scenarios/engine/sim/options.ts';
import { replay } from '../../../scenarios/engine/sim/replay.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import type { Step } from '../../../scenarios/engine/sim/schedule.ts';
import { type Candidate, shrink } from '../../../scenarios/engine/sim/fuzz/shrink.ts';

function large(): Candidate {
  const options = drawOptions(3);
  const { ending } = drawSchedule(options);
  const steps = Array.from(
    { length: 40 },
    (_, n): Step => ({
      fault: n % 7 === 3 ? 'pause' : 'crash',
      atMs: 10 * n,
      targets: [
        { type: 'member', member: n % 3 },
        { type: 'member', member: (n + 1) % 3 },
      ],
      moment: 'now',
      forMs: 100,
    }),
  );
  return { options, schedule: { steps, ending } };
}

/** Fails if two of the forty faults occur together, and the second one lasts long enough. */
const needsTwo = ({ schedule: { steps } }: Candidate): string | null => {
  const first = steps.some(({ atMs }) => atMs === 70);
  const second = steps.some(({ atMs, forMs }) => atMs === 310 && forMs >= 20);
  return first && second ? 'a rule' : steps.length === 1 ? 'another rule' : null;
};

test('faults that do not matter are removed, and the others shortened', () => {
  const stepCounts: number[] = [];
  const { schedule, options, runs } = shrink(large(), 'a rule', {
    broken: needsTwo,
    runsMax: 400,
    progress: ({ schedule: { steps } }) => stepCounts.push(steps.length),
  });
  assert.equal(
    schedule.steps.map(({ atMs, forMs }) => [atMs, forMs]),
    [
      [70, 1],
      [310, 25],
    ],
  );
  assert.ok(schedule.steps.every((step) => 'targets' in step && step.targets.length === 1));
  assert.ok(schedule.ending.others.every((affliction) => affliction === 'well'));
  assert.is(options.snapshots, null);
  assert.is(options.workload.clientsPerGroup, 1);
  assert.ok(runs < 200, `${runs} runs`);
  assert.equal(
    stepCounts,
    stepCounts.toSorted((a, b) => b - a),
    'each run is smaller than the one before',
  );
});

test('shrinking stops at the maximum number of runs, with a run that fails', () => {
  const { schedule, runs } = shrink(large(), 'a rule', { broken: needsTwo, runsMax: 5 });
  assert.is(runs, 5);
  assert.is(needsTwo({ options: drawOptions(3), schedule }), 'a rule');
});

test('the values of crash and clock faults are reduced as long as the run still fails', () => {
  const { options, schedule } = large();
  const common = { atMs: 10, targets: [{ type: 'member', member: 0 }], forMs: 1 } as const;
  const steps: Step[] = [
    { ...common, fault: 'crash-at', of: 'sync', nth: 37, times: 3, restart: true },
    { ...common, fault: 'clock', driftPpm: 5000, skewMs: -9000, jumpMs: 64, leapMs: 1000 },
  ];
  const broken = ({ schedule: { steps: left } }: Candidate): string | null => {
    const isCrash = left.some((step) => step.fault === 'crash-at' && step.nth >= 5);
    const isBehind = left.some((step) => step.fault === 'clock' && step.skewMs <= -1000);
    return isCrash && isBehind ? 'a rule' : null;
  };
  const { schedule: smallest } = shrink({ options, schedule: { ...schedule, steps } }, 'a rule', {
    broken,
    runsMax: 400,
  });
  assert.equal(smallest.steps, [
    { ...common, fault: 'crash-at', of: 'sync', nth: 5, times: 1, restart: false },
    { ...common, fault: 'clock', driftPpm: 0, skewMs: -1125, jumpMs: 0, leapMs: 0 },
  ]);
});

test('a planted bug leads to a small scenario file that breaks the same rule, and passes without the bug', () => {
  const { failure } = fuzzSeed(1, { bug: 'replyBeforeSync', shrinkRuns: 60 });
  assert.ok(failure !== null, 'the bug is found');
  assert.ok(failure.left <= 2, `${failure.left} of ${failure.drawn} faults are left`);
  const scenario = parseScenario(failure.scenario, 'found.yaml');
  const again = replay(scenario, 'replyBeforeSync');
  assert.is(again.verdict, 'failed');
  assert.is(again.violation?.rule, failure.rule);
  assert.is(again.traceHash, replay(scenario, 'replyBeforeSync').traceHash);
  assert.is(replay(scenario).violation, null, 'it passes without the bug');
});

test.run();
