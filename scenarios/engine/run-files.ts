// `vedette scenario run`: loads and runs scenario files. A file with a `version` is a run of Raft groups that `fuzz` has saved.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createRecorder } from '../../src/actors/inspector/recorder.ts';
import type { Recording } from '../../src/actors/inspector/recording.ts';
import { encodeRecording } from '../../src/actors/inspector/recording-file.ts';
import { readUserFile } from '../../src/actors/stores/user-file.ts';
import { describeFileError, invalidArgument } from '../../src/core/errors.ts';
import { printableLines, printableValue } from '../../src/core/printable.ts';
import { FieldError, pathText } from './fields.ts';
import { planText } from './format/plan.ts';
import { type Scenario, scenario } from './format/scenario.ts';
import { isWorldBug, type WorldBug, worldBugs } from './lives/planted.ts';
import { matchRecording } from './run/match-recording.ts';
import { junitXml, type Report, reportText, type Suite, type Verdict } from './run/report.ts';
import type { PlantedBug } from './sim/planted.ts';
import { planText as raftPlanText, replay, replayText } from './sim/replay.ts';
import { parseScenario, type SimScenario } from './sim/scenario-file.ts';
import { checkSimulated, simulate } from './world/simulate.ts';
import { readYaml } from './yaml-file.ts';

export interface RunFilesOptions {
  /** Replaces the seed of the files. */
  readonly seed?: string | undefined;
  /** A known bug to plant in the runs of Raft groups (sim/planted.ts), or in simulated scenarios (lives/planted.ts). */
  readonly bug: PlantedBug | WorldBug | null;
  /** The file for the report as JSON. */
  readonly report: string | undefined;
  readonly junit?: string | undefined;
  /** The file for a recording of the run. */
  readonly record?: string | undefined;
  readonly isDryRun: boolean;
  readonly mode: 'sim' | 'live';
  /** With `live`: addresses of the dashboard of a running cluster. */
  readonly attach?: string | undefined;
  readonly json: boolean;
}

type Loaded =
  | { readonly kind: 'scenario'; readonly file: string; readonly scenario: Scenario }
  | { readonly kind: 'raft'; readonly file: string; readonly scenario: SimScenario };

const isModule = (file: string): boolean => /\.[cm]?[jt]s$/.test(file);

/** @throws VedetteError INVALID_ARGUMENT if the file is unreadable or invalid. It names the field and, for YAML, the line. */
export async function loadScenario(file: string): Promise<Scenario> {
  return isModule(file) ? loadModule(file) : parse(readUserFile(file), file);
}

const parse = (text: string, file: string): Scenario =>
  readYaml(text, file, (value, path) => scenario.read(value, path), scenario.schema);

/** Node.js before 22.18 cannot run TypeScript. In that case this function uses tsx, which is installed with the sources. */
async function importModule(url: string): Promise<unknown> {
  try {
    return await import(url);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ERR_UNKNOWN_FILE_EXTENSION')) throw error;
    const tsx = await import('tsx/esm/api').catch(() => {
      throw new Error('TypeScript needs Node.js 22.18 or newer. Use it, or write JavaScript (.mjs)');
    });
    const loaded = (await tsx.tsImport(url, import.meta.url)) as { readonly default?: object };
    // If the file is not in a package with ES modules, tsx loads it as a CommonJS module.
    return loaded.default !== undefined && 'default' in loaded.default ? loaded.default : loaded;
  }
}

async function loadModule(file: string): Promise<Scenario> {
  const loaded = (await importModule(pathToFileURL(resolve(file)).href).catch((error: unknown) => {
    throw invalidArgument('file', describeFileError(file, error));
  })) as { readonly default?: unknown };
  try {
    return scenario.read(loaded.default, []);
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw invalidArgument(pathText(error.path), `${file}: ${pathText(error.path)} ${error.message}`);
  }
}

async function load(file: string, seed: string | undefined): Promise<Loaded> {
  const text = isModule(file) ? '' : readUserFile(file);
  if (/^\s*"?version"?\s*:/m.test(text)) {
    const kept = parseScenario(text, file);
    return {
      kind: 'raft',
      file,
      scenario: seed === undefined ? kept : { ...kept, options: { ...kept.options, seed } },
    };
  }
  const loaded = isModule(file) ? await loadScenario(file) : parse(text, file);
  return { kind: 'scenario', file, scenario: seed === undefined ? loaded : { ...loaded, seed } };
}

const colors = { green: 32, red: 31 } as const;
const paint = (text: string, color: keyof typeof colors): string =>
  process.stdout.isTTY === true && !process.env['NO_COLOR'] ? `\u001b[${colors[color]}m${text}\u001b[0m` : text;

/**
 * @returns the exit code. @throws VedetteError INVALID_ARGUMENT for a wrong file or option, before anything runs; other codes if a cluster
 * does not start or a run is interrupted.
 */
export async function runFiles(files: readonly string[], options: RunFilesOptions): Promise<number> {
  const { bug, isDryRun, json: isJson } = options;
  if (files.length === 0)
    throw invalidArgument('words', 'vedette scenario run needs a file: vedette scenario run FILE');
  const loaded: Loaded[] = [];
  for (const file of files) loaded.push(await load(file, options.seed));
  const raftBug = bug === null || isWorldBug(bug) ? null : bug;
  const planted = bug !== null && isWorldBug(bug) ? worldBugs[bug] : undefined;
  const other = loaded.find(({ kind }) => kind !== 'raft');
  if (raftBug !== null && other !== undefined)
    throw invalidArgument(
      'bug',
      `--bug ${bug} is for runs of Raft groups, which fuzz has saved; ${other.file} is a scenario`,
    );
  if (planted !== undefined && (options.mode === 'live' || loaded.some(({ kind }) => kind === 'raft')))
    throw invalidArgument('bug', `--bug ${bug} is for scenarios in simulated time`);
  if (isDryRun) {
    console.log(
      loaded
        .map((entry) => (entry.kind === 'raft' ? raftPlanText(entry.scenario) : planText(entry.scenario)))
        .map(printableLines)
        .join('\n\n'),
    );
    return 0;
  }
  const { record } = options;
  if (record !== undefined && files.length > 1)
    throw invalidArgument('record', `--record keeps one run: give one file, not ${files.length}`);
  let liveRecording: Recording | undefined;
  const keep = (recording: Recording) => (liveRecording = recording);
  const isLive = options.mode === 'live';
  for (const entry of loaded) if (!isLive && entry.kind === 'scenario') checkSimulated(entry.scenario, entry.file);
  const recorder = record === undefined || isLive ? undefined : createRecorder();
  const live = isLive ? await prepareLive(loaded, options.attach, record === undefined ? undefined : keep) : null;
  const reports: { readonly verdict: Verdict }[] = [];
  const suites: Suite[] = [];
  let last: Report | undefined;
  for (const entry of loaded) {
    if (entry.kind === 'raft') {
      const report = replay(entry.scenario, raftBug, recorder);
      if (!isJson) console.log(printableLines(replayText(report)));
      reports.push(report);
      const expectations = [
        { expectation: 'the rules of Raft', isMet: report.verdict === 'passed', evidence: replayText(report) },
      ];
      suites.push({ file: entry.file, report: { name: entry.scenario.name, faults: [], expectations, lastedMs: 0 } });
      continue;
    }
    const report =
      live === null ? await simulate(entry.scenario, { recorder, ...planted }) : await live.run(entry.scenario);
    if (!isJson)
      console.log(`${reports.length === 0 ? '' : '\n'}${reportText(printableValue(report, printableLines), paint)}`);
    reports.push(report);
    suites.push({ file: entry.file, report });
    last = report;
  }
  const recording = recorder?.recording(loaded[0]?.scenario.name ?? '') ?? liveRecording;
  if (record !== undefined && recording !== undefined)
    writeFileSync(record, encodeRecording(last === undefined ? recording : matchRecording(recording, last)));
  const text = JSON.stringify(reports.length === 1 ? reports[0] : reports);
  if (isJson) console.log(printableLines(text));
  if (options.report !== undefined) writeFileSync(options.report, `${text}\n`);
  if (options.junit !== undefined) writeFileSync(options.junit, junitXml(suites));
  return exitCodeOf(reports);
}

/**
 * Imports the code for live runs only now, because gRPC takes a while to load. @throws VedetteError INVALID_ARGUMENT if a file cannot run
 * on real processes, or on the cluster of `--attach`.
 */
async function prepareLive(
  loaded: readonly Loaded[],
  addresses: string | undefined,
  recorded: ((recording: Recording) => void) | undefined,
) {
  const { checkAttached, checkLive, findDashboard, runLive } = await import('./live/run-live.ts');
  const { untilInterrupted } = await import('./live/interruption.ts');
  for (const entry of loaded) {
    if (entry.kind === 'raft')
      throw invalidArgument('mode', `${entry.file}: a run of Raft groups has no processes; leave out --mode live`);
    checkLive(entry.scenario, entry.file, addresses === undefined);
  }
  const attach = addresses === undefined ? null : await findDashboard(addresses.split(','));
  for (const entry of loaded)
    if (attach !== null && entry.kind === 'scenario') await checkAttached(attach, entry.scenario);
  const interrupted = untilInterrupted();
  const tell = (line: string) => void process.stderr.write(`${printableLines(line)}\n`);
  void interrupted.then(() => tell('healing and stopping everything …'));
  return { run: (next: Scenario) => runLive(next, attach, { interrupted, tell, recorded }) };
}

function exitCodeOf(reports: readonly { readonly verdict: Verdict }[]): number {
  if (reports.some(({ verdict }) => verdict === 'failed')) return 3;
  return reports.some(({ verdict }) => verdict === 'invalid') ? 1 : 0;
}
