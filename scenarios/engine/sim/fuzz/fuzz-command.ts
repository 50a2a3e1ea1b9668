// `vedette scenario fuzz`: draws scenarios of Raft groups from seeds, or with `--world` lives of the whole product (../../lives). It runs
// them in parallel, and shrinks and saves those that fail.
import { accessSync, constants, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { describeError, invalidArgument } from '../../../../src/core/base/errors.ts';
import { parseCount } from '../../../../src/core/base/text/units.ts';
import { isWorldBug, type WorldBug } from '../../lives/planted.ts';
import { fuzzAll } from './fuzz-pool.ts';
import type { SeedReport } from './fuzz-seed.ts';
import type { WorkerOptions } from './fuzz-worker.ts';
import type { PlantedBug } from '../planted.ts';
import { parseSeeds, type Tally, tallyText } from '../report.ts';

export interface FuzzOptions {
  /** `1..1000` */
  readonly seeds: string;
  readonly jobs: string;
  readonly out: string;
  readonly shrinkRuns: string;
  readonly world: boolean;
  readonly bug: PlantedBug | WorldBug | null;
  readonly report: string | undefined;
  readonly json: boolean;
}

const isTerminal = process.stderr.isTTY === true;
const number = (value: number) => Math.round(value).toLocaleString('en');

const PLAIN_EVERY_MS = 10_000;
let printedAt = 0;

/** Prints progress to stderr: one line that is updated on a terminal, or a new line now and then elsewhere. */
function progress(line: string): void {
  if (isTerminal) process.stderr.write(`\r\u001b[K${line.slice(0, (process.stderr.columns ?? 80) - 1)}`);
  else if (performance.now() - printedAt > PLAIN_EVERY_MS) {
    printedAt = performance.now();
    process.stderr.write(`${line}\n`);
  }
}

function clearProgress(): void {
  if (isTerminal) process.stderr.write('\r\u001b[K');
}

/** @throws VedetteError INVALID_ARGUMENT if the bug is one of the other kind of run. */
function workerOptions({ world, bug }: FuzzOptions, shrinkRuns: number): WorkerOptions {
  if (world && (bug === null || isWorldBug(bug))) return { isWorld: true, bug, shrinkRuns };
  if (!world && (bug === null || !isWorldBug(bug))) return { isWorld: false, bug, shrinkRuns };
  throw invalidArgument('bug', `--bug ${bug} ${world ? 'is a bug of Raft groups; leave out' : 'needs'} --world`);
}

function comparedText(counts: Readonly<Record<string, number>>): string {
  const list = (...names: string[]) => names.map((name) => `${name} ${number(counts[name] ?? 0)}`).join(', ');
  return [
    `values equal to the model: ${list('rows', 'aggregates', 'topk', 'promql', 'subscription')}; ${list('unknown')}`,
    `answers: ${list('complete', 'incomplete', 'refused')}; reads of the history: ${number(counts['historyReads'] ?? 0)}`,
  ].join('\n');
}

/** @returns the exit code: 1 if a seed failed. */
export async function fuzz(options: FuzzOptions): Promise<number> {
  const { bug, json: isJson } = options;
  checkOut(options.out);
  const { first, last } = parseSeeds(options.seeds);
  const jobs = parseCount(options.jobs, 'jobs', 1, 256);
  const shrinkRuns = parseCount(options.shrinkRuns, 'shrink-runs', 0, 100_000);
  const began = performance.now();
  const totals = new Map<string, Tally>();
  const failures: object[] = [];
  let seeds = 0;
  const counts: Record<string, number> = {};
  const rates = () => {
    const seconds = (performance.now() - began) / 1000;
    const messages = options.world ? {} : { messagesPerSecond: (counts['delivered'] ?? 0) / seconds };
    return { seconds, runsPerSecond: seeds / seconds, ...messages };
  };
  const summary = () => {
    const { runsPerSecond, messagesPerSecond } = rates();
    const messages = messagesPerSecond === undefined ? '' : `, ${number(messagesPerSecond)} messages/s`;
    return `${seeds} of ${last - first + 1} seeds, ${failures.length} failed; ${runsPerSecond.toFixed(1)} runs/s${messages}`;
  };

  function done(report: SeedReport): void {
    seeds++;
    for (const [name, count] of Object.entries(report.counts)) counts[name] = (counts[name] ?? 0) + count;
    for (const [label, { brought, effective }] of report.faults) {
      const total = totals.get(label) ?? { brought: 0, effective: 0 };
      totals.set(label, { brought: total.brought + brought, effective: total.effective + effective });
    }
    if (report.failure !== null) failures.push(keep(report.seed, report.failure));
    progress(summary());
  }

  function keep(seed: number, { scenario, ...failure }: NonNullable<SeedReport['failure']>): object {
    const file = join(options.out, `seed-${seed}.yaml`);
    mkdirSync(options.out, { recursive: true });
    writeFileSync(file, scenario);
    clearProgress();
    if (!isJson) {
      console.log(`seed ${seed}: ${failure.message}`);
      console.log(`  ${failure.left} of ${failure.drawn} faults are left after ${failure.runs} runs: ${file}`);
      console.log(scenario.replaceAll(/^(?!#)/gm, '  ').trimEnd());
      console.log(`  run it again: vedette scenario run ${file}${bug === null ? '' : ` --bug ${bug}`}`);
    }
    return { seed, file, ...failure };
  }

  await fuzzAll({
    first,
    last,
    jobs,
    options: workerOptions(options, shrinkRuns),
    done,
    shrinking: (seed, left, runs) => progress(`seed ${seed} failed: ${left} faults are left after ${runs} runs`),
  });
  clearProgress();
  const untouched = [...totals].filter(([, { effective }]) => effective === 0).map(([label]) => label);
  const json = JSON.stringify({
    first,
    last,
    seeds,
    failures,
    ...(options.world ? { counts } : counts),
    ...rates(),
    faults: Object.fromEntries(totals),
  });
  if (options.report !== undefined) writeFileSync(options.report, `${json}\n`);
  if (isJson) console.log(json);
  else {
    if (options.world) console.log(comparedText(counts));
    console.log(`effective faults: ${tallyText(totals)}`);
    if (untouched.length > 0) console.log(`faults without any effect: ${untouched.join(', ')}`);
    console.log(`${summary()}, in ${rates().seconds.toFixed(1)} s on ${jobs} ${jobs === 1 ? 'core' : 'cores'}`);
  }
  return failures.length === 0 ? 0 : 1;
}

/** Checks that the directory for failed runs can be written, without creating it. @throws VedetteError INVALID_ARGUMENT if not. */
function checkOut(path: string): void {
  let ancestor = resolve(path);
  while (!existsSync(ancestor)) ancestor = dirname(ancestor);
  try {
    if (!statSync(ancestor).isDirectory()) throw new Error(`${ancestor} is not a directory`);
    accessSync(ancestor, constants.W_OK);
  } catch (error) {
    throw invalidArgument('out', `--out ${path}: ${describeError(error)}`);
  }
}
