// `vedette scenario run`: loads and runs scenario files. A file with a `version` is a run of Raft groups that `fuzz` has saved.
import { existsSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { RuleFile } from '../../src/actors/features/provisioning/rule-file.ts';
import { readUserFile } from '../../src/actors/base/stores/user-file.ts';
import { readDocuments } from '../../src/actors/base/stores/yaml-documents.ts';
import { orError } from '../../src/core/base/fields.ts';
import { describeFileError, invalidArgument, VedetteError } from '../../src/core/base/errors.ts';
import { printableLines } from '../../src/core/base/text/printable.ts';
import { hideSecrets } from '../../src/core/base/net/secrets.ts';
import { casesOf } from './batch/cases.ts';
import { type BatchOptions, caseOf, type Loaded, runBatches, type RunLive, tell } from './batch/run-batches.ts';
import { FieldError, pathText } from './fields.ts';
import { withoutSecrets, withRuleFile } from './format/apply.ts';
import { planText } from './format/plan.ts';
import { readScenario, type Scenario, scenario } from './format/scenario.ts';
import { isWorldBug } from './lives/planted.ts';
import { planText as raftPlanText } from './sim/replay.ts';
import { parseSeeds } from './sim/report.ts';
import { parseScenario } from './sim/scenario-file.ts';
import { checkSimulated } from './world/simulate.ts';
import { readYaml } from './yaml-file.ts';

/** The reader of `vedette alerts apply`. */
type ReadRuleFiles = (paths: readonly string[], recordEveryMs: undefined, prepare: RuleFile['prepare']) => RuleFile;

export interface RunFilesOptions extends BatchOptions {
  readonly readRuleFiles: ReadRuleFiles;
  readonly filesIn: (folder: string, endings: readonly string[]) => string[];
  /** Replaces the seed of the files. */
  readonly seed?: string | undefined;
  /** Runs only this choice for a target such as `each:pair`. */
  readonly case?: string | undefined;
  readonly isDryRun: boolean;
}

const SEEDS_MAX = 10_000;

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

function withSeeds(entry: Loaded, { seed, seeds }: RunFilesOptions): Loaded[] {
  if (seeds === undefined) return [seed === undefined ? entry : withSeed(entry, seed)];
  const { first, last } = parseSeeds(seeds);
  if (last - first >= SEEDS_MAX) throw invalidArgument('seeds', `--seeds ${seeds} must be at most ${SEEDS_MAX} seeds`);
  return Array.from({ length: last - first + 1 }, (_, at) => withSeed(entry, String(first + at)));
}

/** @param name the case to keep; default: all. */
function withCases(entry: Loaded, name: string | undefined): Loaded[] {
  const all = entry.kind === 'raft' ? [entry] : casesOf(entry.scenario).map((scenario) => ({ ...entry, scenario }));
  const found = all.filter((one) => name === undefined || caseOf(one) === name);
  if (found.length > 0) return found;
  const names = all.flatMap((one) => caseOf(one) ?? []);
  const hint = names.length === 0 ? 'it has no target such as each:broker' : `its cases are ${names.join(' ')}`;
  throw invalidArgument('case', `--case ${name} is not a case of ${entry.file}: ${hint}`);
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

/**
 * @returns the exit code. @throws VedetteError INVALID_ARGUMENT for a wrong file or option, before anything runs; other codes if a cluster
 * does not start or a run is interrupted.
 */
export async function runFiles(files: readonly string[], options: RunFilesOptions): Promise<number> {
  const { bug } = options;
  if (files.length === 0)
    throw invalidArgument('words', 'vedette scenario run needs a file: vedette scenario run FILE');
  const loaded: Loaded[] = [];
  for (const file of files.flatMap((path) => scenariosAt(path, options)))
    loaded.push(await load(file, options.readRuleFiles));
  const other = loaded.find(({ kind }) => kind !== 'raft');
  if (bug !== null && !isWorldBug(bug) && other !== undefined)
    throw invalidArgument(
      'bug',
      `--bug ${bug} is for runs of Raft groups, which fuzz has saved; ${other.file} is a scenario`,
    );
  if (bug !== null && isWorldBug(bug) && (options.mode === 'live' || loaded.some(({ kind }) => kind === 'raft')))
    throw invalidArgument('bug', `--bug ${bug} is for scenarios in simulated time`);
  if (options.isDryRun) {
    const planned = options.seeds === undefined ? loaded.flatMap((entry) => withSeeds(entry, options)) : loaded;
    const plans = planned.map((entry) =>
      entry.kind === 'raft' ? raftPlanText(entry.scenario) : planText(entry.scenario),
    );
    console.log(plans.map(printableLines).join('\n\n'));
    return 0;
  }
  const isLive = options.mode === 'live';
  for (const entry of loaded) if (!isLive && entry.kind === 'scenario') checkSimulated(entry.scenario, entry.file);
  const live = isLive ? await prepareLive(loaded, options.attach) : null;
  const batches = (live?.loaded ?? loaded)
    .flatMap((entry) => withSeeds(entry, options))
    .map((entry) => withCases(entry, options.case));
  const runs = batches.flat().length;
  if (options.record !== undefined && runs > 1)
    throw invalidArgument('record', `--record keeps one run: give one file, one seed and one --case, not ${runs} runs`);
  return runBatches(batches, options, live?.run ?? null);
}

/**
 * Imports the code for live runs only now, because gRPC takes a while to load. @throws VedetteError INVALID_ARGUMENT if a file cannot run
 * on real processes, or on the cluster of `--attach`.
 */
async function prepareLive(given: readonly Loaded[], addresses: string | undefined) {
  const { checkAttached, checkLive, findDashboard, runLive } = await import('./live/run-live.ts');
  const { untilInterrupted } = await import('./live/interruption.ts');
  const loaded = given.map((entry) => {
    if (entry.kind === 'raft')
      throw invalidArgument('mode', `${entry.file}: a run of Raft groups has no processes; leave out --mode live`);
    checkLive(entry.scenario, entry.file, addresses === undefined);
    return { ...entry };
  });
  const attach = addresses === undefined ? null : await findDashboard(addresses.split(','));
  if (attach !== null) for (const entry of loaded) entry.scenario = await checkAttached(attach, entry.scenario);
  const interrupted = untilInterrupted();
  void interrupted.then(() => tell('healing and stopping everything …'));
  const run: RunLive = (next, recorded) => runLive(next, attach, { interrupted, tell, recorded });
  return { loaded, run };
}
