// Runs one seed. If it fails, finds a small run that fails in the same way, and returns it as a scenario file.
import { describeError } from '../../../../src/core/base/errors.ts';
import { drawSchedule } from '../draw-schedule.ts';
import { drawOptions } from '../options.ts';
import { type PlantedBug, plantedBugs } from '../planted.ts';
import { type Tally, tally } from '../report.ts';
import { printScenario } from '../scenario-file.ts';
import { type Candidate, shrink } from './shrink.ts';
import { runSimulation, type SimResult } from '../simulation.ts';

export interface SeedFailure {
  readonly rule: string;
  /** The first line of the message. */
  readonly message: string;
  /** The number of faults in the original run, and in the smallest one. */
  readonly drawn: number;
  readonly left: number;
  /** The number of runs spent on shrinking. */
  readonly runs: number;
  /** The smallest run, as a scenario file. */
  readonly scenario: string;
}

export interface SeedReport {
  readonly seed: number;
  /** Numbers that add up over the seeds: `delivered` messages of Raft groups, or the values that a life has compared. */
  readonly counts: Readonly<Record<string, number>>;
  readonly failure: SeedFailure | null;
  readonly faults: readonly (readonly [label: string, tally: Tally])[];
}

export interface FuzzOptions {
  /** A bug to plant. */
  readonly bug: PlantedBug | null;
  readonly shrinkRuns: number;
}

/** The rule that is reported if the simulator itself fails. */
const CRASHED = 'the simulator does not crash';

type Run = (candidate: Candidate) => Pick<SimResult, 'delivered' | 'brought' | 'failure'> & { rule: string | null };

/** @param progress called after each smaller run that was found. */
export function fuzzSeed(
  seed: number,
  { bug, shrinkRuns }: FuzzOptions,
  progress: (left: number, runs: number) => void = () => {},
): SeedReport {
  const run: Run = ({ options, schedule }) => {
    const planted = bug === null ? {} : plantedBugs[bug](options);
    const result = runSimulation(options, { schedule, planted });
    return { ...result, rule: result.failure?.rule ?? null };
  };
  const options = drawOptions(seed);
  const start: Candidate = { options, schedule: drawSchedule(options) };
  const totals = new Map<string, Tally>();
  let found: { readonly rule: string; readonly message: string } | null;
  let delivered = 0;
  try {
    const { failure, brought, ...result } = run(start);
    delivered = result.delivered;
    tally(totals, brought);
    found = failure;
  } catch (error) {
    found = { rule: CRASHED, message: describeError(error) };
  }
  const failure = found === null ? null : reduce(seed, start, found, ruleOf(run), shrinkRuns, progress);
  return { seed, counts: { delivered }, failure, faults: [...totals] };
}

const ruleOf =
  (run: Run) =>
  (candidate: Candidate): string | null => {
    try {
      return run(candidate).rule;
    } catch {
      return CRASHED;
    }
  };

function reduce(
  seed: number,
  start: Candidate,
  { rule, message }: { readonly rule: string; readonly message: string },
  broken: (candidate: Candidate) => string | null,
  runsMax: number,
  progress: (left: number, runs: number) => void,
): SeedFailure {
  const { runs, ...smallest } = shrink(start, rule, {
    broken,
    runsMax,
    progress: ({ schedule }, count) => progress(schedule.steps.length, count),
  });
  const [firstLine = rule] = message.split('\n');
  const drawn = start.schedule.steps.length;
  const left = smallest.schedule.steps.length;
  const comment = [
    `Found by seed ${seed} and reduced to ${left} of ${drawn} faults. It breaks this rule:`,
    `  ${firstLine}`,
  ];
  const scenario = printScenario({ name: `seed ${seed}: ${rule}`, ...smallest }, comment);
  return { rule, message: firstLine, drawn, left, runs, scenario };
}
