// `vedette scenario run`: loads and runs scenario files. A file with a `version` is a run of Raft groups that `fuzz` has saved.
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createRecorder } from '../../src/actors/base/inspector/recorder.ts';
import type { Recording } from '../../src/actors/base/inspector/recording.ts';
import { encodeRecording } from '../../src/actors/base/inspector/recording-file.ts';
import type { RuleFile } from '../../src/actors/features/provisioning/rule-file.ts';
import { readUserFile } from '../../src/actors/base/stores/user-file.ts';
import { readDocuments } from '../../src/actors/base/stores/yaml-documents.ts';
import { orError } from '../../src/core/base/fields.ts';
import { describeFileError, invalidArgument, VedetteError } from '../../src/core/base/errors.ts';
import { printableLines, printableValue } from '../../src/core/base/text/printable.ts';
import { hideSecrets } from '../../src/core/base/net/secrets.ts';
import { shellWord } from '../../src/core/host/services/shell.ts';
import { FieldError, pathText } from './fields.ts';
import { withoutSecrets, withRuleFile } from './format/apply.ts';
import { planText } from './format/plan.ts';
import { readScenario, type Scenario, scenario } from './format/scenario.ts';
import { isWorldBug, type WorldBug, worldBugs } from './lives/planted.ts';
import { matchRecording } from './run/match-recording.ts';
import { junitXml, reportText, type Suite, type Verdict } from './run/report.ts';
import type { PlantedBug } from './sim/planted.ts';
import { planText as raftPlanText, replay, replayText } from './sim/replay.ts';
import { parseSeeds } from './sim/report.ts';
import { parseScenario, type SimScenario } from './sim/scenario-file.ts';
import { checkSimulated, simulate } from './world/simulate.ts';
import { readYaml } from './yaml-file.ts';

/** The reader of `vedette alerts apply`. */
type ReadRuleFiles = (paths: readonly string[], recordEveryMs: undefined, prepare: RuleFile['prepare']) => RuleFile;

export interface RunFilesOptions {
  readonly readRuleFiles: ReadRuleFiles;
  readonly filesIn: (folder: string, endings: readonly string[]) => string[];
  /** `1..20` runs each file with these seeds. */
  readonly seeds?: string | undefined;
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

const SEEDS_MAX = 10_000;

const tell = (line: string): void => void process.stderr.write(`${printableLines(line)}\n`);

const isModule = (file: string): boolean => /\.[cm]?[jt]s$/.test(file);

/** @throws VedetteError INVALID_ARGUMENT if the file is unreadable or invalid. It names the field and, for YAML, the line. */
export async function loadScenario(file: string, readRuleFiles?: ReadRuleFiles, text?: string): Promise<Scenario> {
  function withFiles(written: Scenario): Scenario {
    if (written.apply.length === 0 || readRuleFiles === undefined) return written;
    const paths = written.apply.map((path) => (isAbsolute(path) ? path : join(dirname(file), path)));
    const rules = orError(() => readRuleFiles(paths, undefined, withoutSecrets));
    if (rules instanceof VedetteError) throw new FieldError(['apply'], `cannot be read: ${rules.message}`);
    if (rules.problems.length > 0)
      throw new FieldError(['apply'], `names a file that is not valid:\n${hideSecrets(rules.problems.join('\n'))}`);
    for (const warning of rules.ignored) tell(`${warning} (warning)`);
    return withRuleFile(written, rules);
  }
  const read = (value: unknown): Scenario => readScenario(value, withFiles);
  return isModule(file) ? loadModule(file, read) : readYaml(text ?? readUserFile(file), file, read, scenario.schema);
}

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

async function loadModule(file: string, read: (value: unknown) => Scenario): Promise<Scenario> {
  const loaded = (await importModule(pathToFileURL(resolve(file)).href).catch((error: unknown) => {
    throw invalidArgument('file', describeFileError(file, error));
  })) as { readonly default?: unknown };
  try {
    return read(loaded.default);
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw invalidArgument(pathText(error.path), `${file}: ${pathText(error.path)} ${error.message}`);
  }
}

async function load(file: string, readRuleFiles: ReadRuleFiles): Promise<Loaded> {
  const text = isModule(file) ? '' : readUserFile(file);
  if (/^\s*"?version"?\s*:/m.test(text)) return { kind: 'raft', file, scenario: parseScenario(text, file) };
  return { kind: 'scenario', file, scenario: await loadScenario(file, readRuleFiles, text) };
}

function withSeed(entry: Loaded, seed: string): Loaded {
  if (entry.kind === 'scenario') return { ...entry, scenario: { ...entry.scenario, seed } };
  return { ...entry, scenario: { ...entry.scenario, options: { ...entry.scenario.options, seed } } };
}

function runsOf(entry: Loaded, { seed, seeds }: RunFilesOptions): Loaded[] {
  if (seeds === undefined) return [seed === undefined ? entry : withSeed(entry, seed)];
  const { first, last } = parseSeeds(seeds);
  if (last - first >= SEEDS_MAX) throw invalidArgument('seeds', `--seeds ${seeds} must be at most ${SEEDS_MAX} seeds`);
  return Array.from({ length: last - first + 1 }, (_, at) => withSeed(entry, String(first + at)));
}

/** A scenario with a syntax error must not be skipped, and another module must not run. So for those, the text decides. */
function isScenario(file: string): boolean {
  const text = readUserFile(file);
  // The configurations of test tools have `expect`, too, but as an object.
  const hasField = /\b(?:steps?|expects?(?!["']?\s*:\s*\{)|apply|workload)["']?\s*[:,]/;
  if (isModule(file)) return hasField.test(text) && /^export default |^module\.exports /m.test(text);
  const documents = readDocuments(text);
  return hasField.test(Array.isArray(documents) ? `${Object.keys(documents[0]?.content ?? {}).join()},` : text);
}

/** A folder may also hold other files, such as the rules that its scenarios apply. */
function scenariosAt(path: string, { filesIn }: RunFilesOptions): string[] {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path];
  const all = filesIn(path, ['.yaml', '.yml', '.json', '.js', '.mjs', '.cjs', '.ts', '.mts']);
  const found = all.filter((file) => !relative(path, file).includes('node_modules/') && isScenario(file));
  if (found.length === 0) throw invalidArgument('words', `${path} has no scenario: no file has "steps" or "expect"`);
  return found;
}

function repeatCommand(file: string, seed: string, { mode, attach, bug }: RunFilesOptions): string {
  // A file may have any text as its seed, but the flag takes only numbers.
  const flags = { seed: /^\d+$/.test(seed) && seed, mode: mode === 'live' && mode, attach, bug, record: 'run.vrec' };
  const words = Object.entries(flags).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return `npx vedette scenario run ${[file, ...words].map(shellWord).join(' ')}`;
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
  for (const file of files.flatMap((path) => scenariosAt(path, options)))
    loaded.push(await load(file, options.readRuleFiles));
  const runs = loaded.flatMap((entry) => runsOf(entry, options));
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
      (options.seeds === undefined ? runs : loaded)
        .map((entry) => (entry.kind === 'raft' ? raftPlanText(entry.scenario) : planText(entry.scenario)))
        .map(printableLines)
        .join('\n\n'),
    );
    return 0;
  }
  const { record } = options;
  if (record !== undefined && runs.length > 1)
    throw invalidArgument('record', `--record keeps one run: give one file and one seed, not ${runs.length} runs`);
  let liveRecording: Recording | undefined;
  const keep = (recording: Recording) => (liveRecording = recording);
  const isLive = options.mode === 'live';
  for (const entry of loaded) if (!isLive && entry.kind === 'scenario') checkSimulated(entry.scenario, entry.file);
  const recorder = record === undefined || isLive ? undefined : createRecorder();
  const live = isLive ? await prepareLive(loaded, options.attach, record === undefined ? undefined : keep) : null;
  const reports: { readonly verdict: Verdict; readonly file: string; readonly repeat: string | undefined }[] = [];
  const suites: Suite[] = [];
  const repeats: string[] = [];
  const save = (recording?: Recording) => record && recording && writeFileSync(record, encodeRecording(recording));

  async function run({ kind, scenario }: Loaded) {
    if (kind === 'scenario') {
      const report = await (live === null ? simulate(scenario, { recorder, ...planted }) : live.run(scenario));
      const recording = recorder?.recording(scenario.name) ?? liveRecording;
      save(recording && matchRecording(recording, report));
      return { report, suite: report, text: reportText(printableValue(report, printableLines), paint) };
    }
    const report = replay(scenario, raftBug, recorder);
    const rules = {
      expectation: 'the rules of Raft',
      isMet: report.verdict === 'passed',
      evidence: replayText(report),
    };
    const recording = recorder?.recording(scenario.name);
    save(recording && { ...recording, failures: report.verdict === 'failed' ? [{ ...rules, at: recording.to }] : [] });
    return { report, suite: { faults: [], expectations: [rules], lastedMs: 0 }, text: printableLines(rules.evidence) };
  }

  for (const [at, entry] of runs.entries()) {
    const { file } = entry;
    const seed = String(entry.kind === 'raft' ? entry.scenario.options.seed : entry.scenario.seed);
    if (runs.length > 1) tell(`[${at + 1}/${runs.length}] ${file}, seed ${seed}`);
    const { report, suite, text } = await run(entry);
    const repeat = report.verdict === 'passed' ? undefined : repeatCommand(file, seed, options);
    if (repeat !== undefined) repeats.push(repeat);
    if (!isJson && (repeat || options.seeds === undefined)) console.log(runs.length > 1 ? `${text}\n` : text);
    reports.push({ ...report, file, repeat });
    const name = options.seeds === undefined ? entry.scenario.name : `${entry.scenario.name} (seed ${seed})`;
    suites.push({ file, report: { ...suite, name } });
  }
  if (!isJson && (runs.length > 1 || options.seeds))
    console.log(`${runs.length - repeats.length} of ${runs.length} runs passed`);
  if (!isJson && record === undefined)
    for (const repeat of repeats) console.log(printableLines(`to repeat: ${repeat}`));
  if (!isJson && record !== undefined)
    console.log(printableLines(`to replay: npx vedette inspect ${shellWord(record)}`));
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
  void interrupted.then(() => tell('healing and stopping everything …'));
  return { run: (next: Scenario) => runLive(next, attach, { interrupted, tell, recorded }) };
}

function exitCodeOf(reports: readonly { readonly verdict: Verdict }[]): number {
  if (reports.some(({ verdict }) => verdict === 'failed')) return 3;
  return reports.some(({ verdict }) => verdict === 'invalid') ? 1 : 0;
}
