// Runs the lives of one seed. If one fails, finds a small life that fails in the same way, and returns it as a scenario file.
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { FieldError } from '../fields.ts';
import { type Scenario, scenario } from '../format/scenario.ts';
import type { Report } from '../run/report.ts';
import type { SeedFailure, SeedReport } from '../sim/fuzz/fuzz-seed.ts';
import { countFault, type Tally } from '../sim/report.ts';
import { settlePromises } from '../world/promises.ts';
import { simulate } from '../world/simulate.ts';
import { printYaml } from '../yaml-file.ts';
import { drawBrokerOutages } from './draw-broker-outages.ts';
import { drawLife, type Life } from './draw-life.ts';
import { drawNamesakes } from './draw-namesakes.ts';
import { drawOutages } from './draw-outages.ts';
import { type Planted, type WorldBug, worldBugs } from './planted.ts';
import { noteInhibitions } from './reached-inhibitions.ts';
import { smallerLives } from './shrink-life.ts';

export interface LifeOptions {
  readonly bug: WorldBug | null;
  readonly shrinkRuns: number;
}

interface Outcome {
  /** Null if the run ended with an exception. */
  readonly report: Report | null;
  readonly failure: Pick<SeedFailure, 'rule' | 'message'> | null;
  /** The number of queries that reached the history. */
  readonly historyReads: number;
}

/** Of so many seeds, one has a second life with outages of hosts, and one with an outage of the brokers. */
const OUTAGES_EVERY = 50;
/** Of so many, one has a second life with equal targets and renamed machines. */
const NAMESAKES_EVERY = 10;

function secondLifeOf(seed: number): Life | null {
  if (seed % NAMESAKES_EVERY === 7) return drawNamesakes(seed);
  if (seed % OUTAGES_EVERY === 0) return drawOutages(seed);
  return seed % OUTAGES_EVERY === OUTAGES_EVERY / 2 ? drawBrokerOutages(seed) : null;
}

async function live(life: Scenario, planted: Planted): Promise<Outcome> {
  let historyReads = 0;
  const counted =
    <Query extends unknown[], Result>(read: (...query: Query) => Result) =>
    (...query: Query): Result => {
      historyReads++;
      return read(...query);
    };
  const aroundHistory = (plain: HistoryStore): HistoryStore => {
    const store = planted.aroundHistory?.(plain) ?? plain;
    const { read, reduce, samples } = store;
    return { ...store, read: counted(read), reduce: counted(reduce), samples: counted(samples) };
  };
  // Such an error ends a real broker. Here it must end only this life.
  const uncaught: unknown[] = [];
  const note = (error: unknown) => void uncaught.push(error);
  process.on('uncaughtException', note);
  try {
    const report = await simulate(life, { ...planted, aroundHistory });
    if (uncaught.length > 0) throw uncaught[0];
    const unmet = report.expectations.find(({ isMet }) => !isMet);
    // The evidence of `matches-model` begins with the kind of mistake.
    const [, rule = unmet?.expectation ?? ''] = /^([a-z ]+):/.exec(unmet?.evidence ?? '') ?? [];
    return { report, historyReads, failure: unmet === undefined ? null : { rule, message: unmet.evidence } };
  } catch (error) {
    const places = error instanceof Error ? (error.stack?.match(/(?<=^ +)at \S+/gm) ?? []) : [];
    const message = `an exception: ${describeError(error)}\n${places.slice(0, 6).join(', ')}`;
    return { report: null, historyReads, failure: { rule: 'an exception', message } };
  } finally {
    await settlePromises();
    process.off('uncaughtException', note);
  }
}

/** Null if a step names something that the life no longer has. */
function readIfValid(life: Life): Scenario | null {
  try {
    return scenario.read(life, []);
  } catch (error) {
    if (error instanceof FieldError) return null;
    throw error;
  }
}

/** Called after each smaller life that was found. */
type Progress = (left: number, runs: number) => void;

export async function fuzzLife(
  seed: number,
  { bug, shrinkRuns }: LifeOptions,
  progress: Progress = () => {},
): Promise<SeedReport> {
  const first = await fuzzDrawn(seed, drawLife(seed), bug === null ? {} : worldBugs[bug], shrinkRuns, progress);
  const second = secondLifeOf(seed);
  if (first.failure !== null || bug !== null || second === null) return first;
  const counts = { ...first.counts };
  const noting: Planted = { onStart: (broker, clock) => noteInhibitions(broker, clock, counts) };
  const { faults, failure } = await fuzzDrawn(seed, second, noting, shrinkRuns, progress);
  return { seed, counts, faults: [...first.faults, ...faults], failure };
}

async function fuzzDrawn(
  seed: number,
  drawn: Life,
  planted: Planted,
  shrinkRuns: number,
  progress: Progress,
): Promise<SeedReport> {
  const { steps } = scenario.read(drawn, []);
  const { report, historyReads, failure: first } = await live(scenario.read(drawn, []), planted);
  const totals = new Map<string, Tally>();
  for (const { fault, touched } of report?.faults ?? []) {
    const step = steps.find(({ text }) => text === fault);
    countFault(totals, `${step?.fault}${step !== undefined && 'kind' in step ? ` ${step.kind}` : ''}`, touched > 0);
  }
  const counts = { ...report?.expectations[0]?.counts, historyReads };
  if (first === null) return { seed, counts, faults: [...totals], failure: null };

  let [smallest, { message }, runs] = [drawn, first, 0];
  const lives = smallerLives(drawn);
  for (let next = lives.next(); next.done !== true && runs < shrinkRuns; ) {
    const candidate = readIfValid(next.value);
    const found = candidate === null ? null : (await live(candidate, planted)).failure;
    if (candidate !== null) runs++;
    if (found?.rule === first.rule) {
      [smallest, message] = [next.value, found.message];
      progress(smallest.steps.length, runs);
    }
    next = lives.next(found?.rule === first.rule);
  }
  const sizes = { drawn: drawn.steps.length, left: smallest.steps.length };
  const lines = message.split('\n');
  const comment = [
    `Found by seed ${seed} and reduced to ${sizes.left} of ${sizes.drawn} faults:`,
    ...lines.map((line) => `  ${line}`),
  ];
  const file = printYaml({ ...smallest, name: `seed ${seed}: ${first.rule}` }, comment);
  const failure = { rule: first.rule, message: lines[0] ?? '', ...sizes, runs, scenario: file };
  return { seed, counts, faults: [...totals], failure };
}
