// The speed of the simulator: messages delivered per second on one core, with all invariants checked after every turn. For comparison, it also
// measures how fast the Raft chart runs alone, which no simulator can exceed. Times are processor times, because other programs may be running.
//
//   vedette bench sim [--seconds=40] [--json]
import type { BrokerId } from '../src/core/base/ids.ts';
import { parseBrokerId } from '../src/core/base/ids.ts';
import { limits } from '../src/core/base/limits.ts';
import type { RaftEvent } from '../src/machines/raft/events.ts';
import { foundedBy } from '../src/machines/raft/membership.ts';
import { raftMachine } from '../src/machines/raft/raft-machine.ts';
import { raftDecisions } from '../src/machines/raft/vocabulary.ts';
import { createStepper } from '../src/streams/charts/stepper.ts';
import { drawOptions } from '../scenarios/engine/sim/options.ts';
import { runSimulation } from '../scenarios/engine/sim/simulation.ts';
import { benchFlags } from './flags.ts';

const AIM = 25_000;
/** The number of warm-up runs, so that V8 has compiled most of the code. */
const WARM_SEEDS = 100;
const FIRST_SEED = 1000;

const flags = benchFlags('sim', { seconds: 40 });

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Runs one seed after another, for `seconds` of processor time. */
async function measureSimulator(seconds: number) {
  // Lets the process handle signals between two runs.
  const run = async (seed: number) => {
    await new Promise((resolve) => setImmediate(resolve));
    return runSimulation(drawOptions(seed));
  };
  for (let seed = 1; seed <= WARM_SEEDS; seed++) await run(seed);
  const began = cpuSeconds();
  let delivered = 0;
  let virtualMs = 0;
  let seeds = 0;
  while (cpuSeconds() - began < seconds) {
    const result = await run(FIRST_SEED + seeds);
    if (result.failure !== null) throw result.failure;
    seeds++;
    delivered += result.delivered;
    virtualMs += result.virtualMs;
  }
  const spent = cpuSeconds() - began;
  return { seeds, perSecond: delivered / spent, timesFaster: virtualMs / 1000 / spent };
}

const [a, b, c] = ['a', 'b', 'c'].map((name) => parseBrokerId(name)) as [BrokerId, BrokerId, BrokerId];
const { inflightMax, inflightBytesMax, uncommittedBytesMax } = limits.raft;

/** Steps the chart of a leader with two followers through one commit after another. */
function measureChart(seconds: number): number {
  const stepper = createStepper(
    raftMachine,
    {
      self: a,
      configurations: foundedBy([a, b, c]),
      options: {
        heartbeatMs: 50,
        electionMinMs: 250,
        electionMaxMs: 500,
        closedConnectionHint: true,
        diskTimeoutMs: 2_000,
        runId: 1,
        inflightMax,
        inflightBytesMax,
        uncommittedBytesMax,
      },
      term: 0,
      votedFor: null,
      log: { firstIndex: 1, previousTerm: 0, lastIndex: 0, runs: [] },
      seed: 1,
    },
    raftDecisions,
  );
  let { snapshot } = stepper.initial();
  let steps = 0;
  const step = (event: RaftEvent) => {
    ({ snapshot } = stepper.step(snapshot, event));
    steps++;
  };
  const at = 1000;
  const answer = { from: b, to: a, at } as const;
  step({ type: 'xstate.after.followerTimeout.raft.follower', at } as unknown as RaftEvent);
  step({ type: 'preVoteReply', ...answer, term: 1, granted: true });
  step({ type: 'voteReply', ...answer, term: 1, granted: true });
  if (snapshot.context.leadership === null) throw new Error('the chart was not elected');
  const settle = (index: number) => {
    step({ type: 'log.synced', index, term: 1, at });
    for (const from of [b, c])
      step({ type: 'appendReply', ...answer, from, term: 1, rejected: false, index, hintIndex: 0, hintTerm: 0 });
    step({ type: 'applied', index, at });
  };
  settle(1);
  steps = 0;
  const began = cpuSeconds();
  for (let index = 2; cpuSeconds() - began < seconds; ) {
    for (const end = index + 500; index < end; index++) {
      step({ type: 'propose', ticket: index, count: 1, bytes: 100, at });
      settle(index);
    }
  }
  return steps / (cpuSeconds() - began);
}

// The simulator runs first, so that it does not benefit from V8's optimizations for the chart alone.
const { seeds, perSecond, timesFaster } = await measureSimulator(flags.seconds);
const chart = measureChart(Math.min(1, flags.seconds));
const figures = {
  deliveredPerSecond: Math.round(perSecond),
  chartStepsPerSecond: Math.round(chart),
  seeds,
  timesFasterThanTime: Math.round(timesFaster),
};
if (flags.json) console.log(JSON.stringify(figures));
else {
  const number = (value: number) => Math.round(value).toLocaleString('en').padStart(11);
  console.log(`${number(perSecond)} messages delivered a second of one core, all invariants checked (${seeds} seeds)`);
  console.log(
    `${number(chart)} steps of the Raft chart alone a second: ${(chart / perSecond).toFixed(1)} to a message`,
  );
  console.log(`${number(timesFaster)} times faster than the time it simulates`);
  console.log(perSecond >= AIM ? `at least ${AIM}: yes` : `at least ${AIM}: no`);
}
process.exitCode = perSecond >= AIM ? 0 : 1;
