// Runs one simulation. Everything depends only on the options and the schedule, which are drawn from the seed unless they are given.
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { beginRun } from './arena.ts';
import { createClients } from './clients.ts';
import { createCluster } from './cluster.ts';
import { runLiveness } from './checks/liveness.ts';
import { drawSchedule } from './draw-schedule.ts';
import { type FaultResult, createNemesis } from './nemesis.ts';
import type { SimOptions } from './options.ts';
import type { Planted } from './planted.ts';
import { memberName, type Schedule } from './schedule.ts';
import { createTrace } from './trace.ts';
import { Violation } from './checks/violation.ts';

export interface SimResult {
  readonly options: SimOptions;
  readonly schedule: Schedule;
  /** The results of the steps of the schedule that began. */
  readonly brought: readonly FaultResult[];
  /** Null if the run passed. */
  readonly failure: Violation | null;
  /** The number of messages that arrived. */
  readonly delivered: number;
  readonly virtualMs: number;
  readonly acknowledged: number;
  readonly committed: number;
  /** A hash of everything that happened. Equal runs have equal hashes. */
  readonly hash: string;
  /** The last events, as text. Empty if the run passed. */
  readonly tail: readonly string[];
}

export interface SimHooks {
  /** Default: drawn from the seed. */
  readonly schedule?: Schedule;
  readonly planted?: Planted;
  /** Also check that members only send what is durable. Default: true. */
  readonly checksDurability?: boolean;
  readonly recorder?: Recorder;
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
}

const TAIL_LINES = 60;
/** The limit for the steps of the clock in the first phase, in case time does not advance. */
const STEPS_MAX = 20_000_000;

/**
 * V8 drops the compiled code of a function when its last closure is collected, and nearly all code here is in closures. So the last run of each
 * kind is kept in memory. Otherwise a fifth of the time would go into compiling the same code again.
 */
const kept = new Map<string, unknown>();

export function runSimulation(
  options: SimOptions,
  { schedule = drawSchedule(options), planted = {}, checksDurability = true, recorder, trace: each }: SimHooks = {},
): SimResult {
  beginRun();
  const clock = createVirtualClock();
  const random = createRandom(options.seed).fork('run');
  const trace = createTrace(clock, undefined, each);
  const leaps = schedule.steps.some((step) => step.fault === 'clock' && step.leapMs > 0);
  const marks = schedule.steps.some((step) => step.fault === 'disk' && step.kind === 'old-copy');
  const cluster = createCluster(options, clock, random, trace, planted, checksDurability, { leaps, marks }, recorder);
  const clients = cluster.checkers.map((checker, group) =>
    createClients({
      group,
      clock,
      random: random.fork(`clients of ${group}`),
      names: cluster.names,
      processes: cluster.processes,
      checker,
      trace,
      options: options.workload,
    }),
  );
  const nemesis = createNemesis(clock, random.fork('nemesis'), cluster, schedule.steps, 4 * options.electionMaxMs);
  let failure: Violation | null = null;
  try {
    safety();
    trace.note('phase', -1, -1, 1);
    runLiveness(options, schedule.ending, clock, random.fork('liveness'), cluster, clients);
    for (const { history } of cluster.checkers) history.checkClients();
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    failure = error;
  }

  /** True while a group has acknowledged too few proposals. */
  function needsMoreProposals(): boolean {
    for (const { history } of cluster.checkers) if (history.acknowledged < options.acknowledgedMax) return true;
    return false;
  }

  function safety(): void {
    for (let member = 0; member < cluster.size; member++) cluster.start(member);
    for (let steps = 0; clock.monotonic() < options.safetyMs && needsMoreProposals(); steps++) {
      if (steps > STEPS_MAX) throw new Violation('time advances', `${STEPS_MAX} steps within ${clock.monotonic()} ms`);
      clock.step();
    }
    nemesis.stop();
    for (const each of clients) each.stop();
  }

  kept.set(`${options.disk.store} ${options.snapshots === null}`, { clock, cluster, clients, nemesis });
  const ended = clock.now();
  const began = ended - clock.monotonic();
  for (const { step, members } of nemesis.brought) {
    const from = began + step.atMs;
    recorder?.fault({ kind: step.fault, on: members.map(memberName), from, to: Math.min(from + step.forMs, ended) });
  }
  const total = (of: 'acknowledged' | 'length') => cluster.checkers.reduce((sum, { history }) => sum + history[of], 0);
  return {
    options,
    schedule,
    brought: nemesis.brought,
    failure,
    delivered: cluster.delivered,
    virtualMs: clock.monotonic(),
    acknowledged: total('acknowledged'),
    committed: total('length'),
    hash: trace.hash(),
    tail: failure === null ? [] : trace.tail(TAIL_LINES),
  };
}
