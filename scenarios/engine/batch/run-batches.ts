// Carries out the runs of `vedette scenario run`, and prints their reports. Simulated runs share the cores, but the output keeps their order.
import { writeFileSync } from 'node:fs';
import { createRecorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { Recording } from '../../../src/actors/base/inspector/recording.ts';
import { encodeRecording } from '../../../src/actors/base/inspector/recording-file.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import { printableLines, printableValue } from '../../../src/core/base/text/printable.ts';
import { shellWord } from '../../../src/core/host/services/shell.ts';
import type { Scenario } from '../format/scenario.ts';
import { matchRecording } from '../run/match-recording.ts';
import { junitXml, type Paint, type Report, reportText, type Suite, troubleLines } from '../run/report.ts';
import { type ReplayReport, replayText } from '../sim/replay.ts';
import { casesText, eachOf } from './cases.ts';
import { CAUSE_STEPS_MAX, withCauses } from './cause.ts';
import { type Outcome, type Runnable, runTask, type Task } from './task.ts';
import { createTaskPool, type TaskPool } from './task-pool.ts';

export type Loaded = Runnable & { readonly file: string };

export interface BatchOptions {
  /** `1..20` runs each file with these seeds. */
  readonly seeds?: string | undefined;
  /** A known bug to plant in the runs of Raft groups (sim/planted.ts), or in simulated scenarios (lives/planted.ts). */
  readonly bug: Task['bug'];
  /** The number of simulated runs at a time. */
  readonly jobs: number;
  /** The file for the report as JSON. */
  readonly report: string | undefined;
  readonly junit?: string | undefined;
  /** The file for a recording of the run. */
  readonly record?: string | undefined;
  readonly mode: 'sim' | 'live';
  /** With `live`: addresses of the dashboard of a running cluster. */
  readonly attach?: string | undefined;
  readonly json: boolean;
}

export type RunLive = (scenario: Scenario, recorded?: (recording: Recording) => void) => Promise<Report>;

type Result = Outcome & { readonly entry: Loaded };

export const tell = (line: string): void => void process.stderr.write(`${printableLines(line)}\n`);

const colors = { green: 32, red: 31 } as const;
const paint: Paint = (text, color) =>
  process.stdout.isTTY === true && !process.env['NO_COLOR'] ? `\u001b[${colors[color]}m${text}\u001b[0m` : text;

export const caseOf = ({ kind, scenario }: Loaded): string | undefined =>
  kind === 'scenario' ? scenario.chosen?.name : undefined;
const seedOf = ({ kind, scenario }: Loaded): string => String(kind === 'raft' ? scenario.options.seed : scenario.seed);
const hasPassed = ({ report }: Outcome): boolean => report.verdict === 'passed';

function runName(entry: Loaded): string {
  const name = caseOf(entry);
  return `${entry.file}, seed ${seedOf(entry)}${name === undefined ? '' : `, ${name}`}`;
}

function repeatCommand(entry: Loaded, { mode, attach, bug }: BatchOptions): string {
  // A file may have any text as its seed, but the flag takes only numbers.
  const seed = /^\d+$/.test(seedOf(entry)) && seedOf(entry);
  const flags = { seed, case: caseOf(entry), mode: mode === 'live' && mode, attach, bug, record: 'run.vrec' };
  const words = Object.entries(flags).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return `npx vedette scenario run ${[entry.file, ...words].map(shellWord).join(' ')}`;
}

const rulesOf = (report: ReplayReport) => ({
  expectation: 'the rules of Raft',
  isMet: report.verdict === 'passed',
  evidence: replayText(report),
});

function suiteOf({ kind, report, entry }: Result, { seeds }: BatchOptions): Suite {
  const details = [caseOf(entry) ?? [], seeds === undefined ? [] : `seed ${seedOf(entry)}`].flat();
  const name = details.length === 0 ? entry.scenario.name : `${entry.scenario.name} (${details.join(', ')})`;
  const suite = kind === 'scenario' ? report : { faults: [], expectations: [rulesOf(report)], lastedMs: 0 };
  return { file: entry.file, report: { ...suite, name }, trouble: kind === 'scenario' ? troubleLines(report) : [] };
}

function withFailures(recording: Recording, { kind, report }: Outcome): Recording {
  if (kind === 'scenario') return matchRecording(recording, report);
  return { ...recording, failures: report.verdict === 'failed' ? [{ ...rulesOf(report), at: recording.to }] : [] };
}

const textOf = ({ kind, report }: Outcome): string =>
  kind === 'scenario' ? reportText(printableValue(report, printableLines), paint) : printableLines(replayText(report));

/** A table of the cases with the report of the first that did not pass, or the report of the only run. With --seeds, success is silent. */
function batchTexts(results: readonly Result[], { seeds }: BatchOptions): string[] {
  const reports = results.flatMap(({ kind, report }) =>
    kind === 'scenario' ? [printableValue(report, printableLines)] : [],
  );
  const troubles = results.flatMap(({ kind, report, entry }) =>
    kind === 'scenario' ? troubleLines(report).map((line) => `${runName(entry)}: ${line}`) : [],
  );
  if (seeds !== undefined && results.every(hasPassed))
    return troubles.length === 0
      ? []
      : [troubles.map((line) => `${paint('!', 'red')} ${printableLines(line)}`).join('\n')];
  const entry = results[0]?.entry;
  const of = entry?.kind === 'scenario' && results.length > 1 ? eachOf(entry.scenario) : undefined;
  if (entry === undefined || of === undefined) return results.map(textOf);
  const title = printableLines(`${entry.scenario.name} (seed ${seedOf(entry)}), for each ${of}`);
  const failure = results.find(({ report }) => report.verdict === 'failed') ?? results.find((one) => !hasPassed(one));
  return [casesText(title, of, reports, paint), ...(failure === undefined ? [] : [textOf(failure)])];
}

/** Adds the causes to the report of a simulated scenario. If the search fails, the report stays as it is. */
async function explain(scenario: Scenario, report: Report, bug: Task['bug'], pool: TaskPool): Promise<Report> {
  if (scenario.steps.length > CAUSE_STEPS_MAX) {
    tell(`the cause is not searched for in a scenario with more than ${CAUSE_STEPS_MAX} steps`);
    return report;
  }
  tell('running it again with fewer steps, to find the cause …');
  const run = async (without: readonly number[]) =>
    (await pool.run({ kind: 'scenario', scenario, bug, without }, true)).report as Report;
  return withCauses(report, scenario, run).catch((error: unknown) => {
    tell(`the cause was not found: ${describeError(error)}`);
    return report;
  });
}

/** Writes what follows the last run. @returns the exit code. */
function finish(results: readonly Result[], hasTotal: boolean, options: BatchOptions): number {
  const { record, json } = options;
  const reports = results.map((result) => ({
    ...result.report,
    file: result.entry.file,
    repeat: hasPassed(result) ? undefined : repeatCommand(result.entry, options),
  }));
  const text = JSON.stringify(reports.length === 1 ? reports[0] : reports);
  const hints =
    record === undefined
      ? reports.flatMap(({ repeat }) => (repeat === undefined ? [] : [`to repeat: ${repeat}`]))
      : [`to replay: npx vedette inspect ${shellWord(record)}`];
  const total = hasTotal ? [`${results.filter(hasPassed).length} of ${results.length} runs passed`] : [];
  for (const line of json ? [text] : [...total, ...hints]) console.log(printableLines(line));
  if (options.report !== undefined) writeFileSync(options.report, `${text}\n`);
  if (options.junit !== undefined) writeFileSync(options.junit, junitXml(results.map((one) => suiteOf(one, options))));
  if (reports.some(({ verdict }) => verdict === 'failed')) return 3;
  return reports.some(({ verdict }) => verdict === 'invalid') ? 1 : 0;
}

/**
 * @param batches for each file and seed, its cases.
 * @param live runs a scenario on real processes; null to simulate.
 * @returns the exit code.
 */
export async function runBatches(
  batches: readonly (readonly Loaded[])[],
  options: BatchOptions,
  live: RunLive | null,
): Promise<number> {
  const { bug, record } = options;
  const runs = batches.flat();
  const pool = createTaskPool(options.jobs);
  const recorder = record === undefined || live !== null ? undefined : createRecorder();
  let recording: Recording | undefined;
  const keep = record === undefined ? undefined : (kept: Recording) => void (recording = kept);

  /** A simulated run begins as soon as a core is free. A live one begins when its outcome is asked for. */
  function plan(entry: Loaded): () => Promise<Outcome> {
    if (live !== null && entry.kind === 'scenario')
      return async () => ({ kind: 'scenario', report: await live(entry.scenario, keep) });
    const outcome = recorder === undefined ? pool.run({ ...entry, bug }) : runTask({ ...entry, bug }, recorder);
    // The error is thrown when it is this run's turn.
    outcome.catch(() => {});
    return () => outcome;
  }

  const results: Result[] = [];
  /** Only the first failure of each file is explained, because that takes further runs. */
  const explained = new Set<string>();
  try {
    for (const batch of batches.map((entries) => entries.map((entry) => ({ entry, outcomeOf: plan(entry) })))) {
      for (const { entry, outcomeOf } of batch) {
        if (runs.length > 1) tell(`[${results.length + 1}/${runs.length}] ${runName(entry)}`);
        let outcome = await outcomeOf();
        recording ??= recorder?.recording(entry.scenario.name);
        const isDue = live === null && outcome.report.verdict === 'failed' && !explained.has(entry.file);
        if (isDue && outcome.kind === 'scenario' && entry.kind === 'scenario' && entry.scenario.steps.length > 0) {
          explained.add(entry.file);
          outcome = { kind: 'scenario', report: await explain(entry.scenario, outcome.report, bug, pool) };
        }
        if (record && recording) writeFileSync(record, encodeRecording(withFailures(recording, outcome)));
        results.push({ ...outcome, entry });
      }
      const texts = options.json ? [] : batchTexts(results.slice(-batch.length), options);
      for (const text of texts) console.log(runs.length > 1 ? `${text}\n` : text);
    }
  } finally {
    await pool.stop();
  }
  return finish(results, batches.length > 1 || options.seeds !== undefined, options);
}
