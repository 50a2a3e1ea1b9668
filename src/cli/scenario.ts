// `vedette scenario` checks its flags and passes them to the simulator, a separate program (scenario-main.ts).
import { nearest } from '../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../core/base/errors.ts';
import { parseAddresses, parseCount } from '../core/base/text/units.ts';
import type { Command, Flags, Values } from './common/flags.ts';
import { runProgram, SIMULATOR_V8 } from './common/process/programs.ts';
import { SUMMARIES } from './summaries.ts';

const FUZZ: Flags = {
  world: {
    help: 'fuzz: random lives of the whole product, instead of Raft groups. --seeds says which (default 1..1000)',
  },
  out: { value: 'DIR', help: 'fuzz: directory for the smallest failing run of each seed (default scenario-failures)' },
  'shrink-runs': { value: 'N', help: 'fuzz: maximum number of runs to make a failure smaller (default 400)' },
};
const RUN: Flags = {
  record: { value: 'FILE', help: 'run: record the run for vedette inspect' },
  seed: { value: 'N', help: 'run: replaces the seed in the file' },
  case: { value: 'NAME', help: 'run: only this case of a target such as each:pair, as the table names it' },
  'dry-run': { help: 'run: print the steps, but do not run them' },
  junit: { value: 'FILE', help: 'run: write the result as JUnit XML' },
  attach: {
    value: 'ADDR,…',
    help: 'run: use the running cluster with this dashboard, the first that answers; `vedette up` must have started it. Implies --mode live',
  },
};
const BOTH: Flags = {
  seeds: { value: 'A..B', help: 'run each scenario with these seeds' },
  jobs: { value: 'N', help: 'number of simulated runs in parallel (default: one per core)' },
  bug: { value: 'NAME', help: 'add a known bug, which the run should find' },
  report: { value: 'FILE', help: 'write the result as JSON' },
  json: { help: 'print one line of JSON' },
};
const FLAGS_BY_ACTION: Readonly<Record<string, Flags>> = { fuzz: FUZZ, run: RUN, schema: {} };

export const scenarioCommand: Command = {
  name: 'scenario',
  summary: SUMMARIES.scenario,
  words: 'run FILE… | run FOLDER | fuzz | schema',
  flags: {
    ...FUZZ,
    ...RUN,
    mode: { value: 'sim|live', help: 'run: simulate the cluster, or use real processes', default: 'sim' },
    ...BOTH,
  },
  forContributors: { words: ['fuzz'], flags: [...Object.keys(FUZZ), 'bug'] },
  run: runScenario,
};

/** @throws VedetteError INVALID_ARGUMENT */
async function runScenario(values: Values): Promise<number> {
  const [action, ...files] = values.words;
  const actions = Object.keys(FLAGS_BY_ACTION);
  if (action === undefined)
    throw invalidArgument('words', 'missing action; use vedette scenario run FILE…, fuzz or schema');
  if (!actions.includes(action)) {
    const near = /\.(?:ya?ml|json|[cm]?[jt]s)$/.test(action)
      ? `vedette scenario run ${action}`
      : nearest(action, actions);
    const hint = near === undefined ? '' : `; did you mean ${near}?`;
    throw invalidArgument(
      'words',
      `vedette scenario needs one of ${actions.join(', ')}, not ${JSON.stringify(action)}${hint}`,
    );
  }
  if (action !== 'run' && files.length > 0)
    throw invalidArgument(
      'words',
      `unexpected argument ${JSON.stringify(files[0])}: only vedette scenario run takes files`,
    );
  const attach = values.optional('attach');
  const mode = attach !== undefined && action === 'run' && !values.isSet('mode') ? 'live' : values.text('mode');
  if (mode !== 'sim' && mode !== 'live') throw invalidArgument('mode', `--mode must be sim or live, not ${mode}`);
  if (mode === 'live' && action !== 'run')
    throw invalidArgument('mode', `--mode live works only with vedette scenario run`);
  if (attach !== undefined && action === 'run' && mode === 'sim')
    throw invalidArgument('attach', '--attach uses a real cluster, so leave out --mode sim');
  if (attach !== undefined) parseAddresses(attach, 'attach');
  const seed = values.optional('seed');
  if (seed !== undefined) parseCount(seed, 'seed', 0, Number.MAX_SAFE_INTEGER);
  if (seed !== undefined && action === 'run' && values.optional('seeds') !== undefined)
    throw invalidArgument('seeds', 'use either --seed or --seeds');
  for (const [other, flags] of Object.entries(FLAGS_BY_ACTION))
    for (const flag of Object.keys(flags))
      if (other !== action && values.optional(flag) !== undefined)
        throw invalidArgument(flag, `--${flag} works only with vedette scenario ${other}`);
  const args = [action, ...files, `--mode=${mode}`, ...flagsOf(values)];
  return runProgram('bundle/simulator', args, mode === 'live' ? [] : SIMULATOR_V8);
}

const flagsOf = (values: Values): string[] =>
  Object.entries({ ...FUZZ, ...RUN, ...BOTH }).flatMap(([name, flag]) => {
    if (flag.value === undefined) return values.switch(name) ? [`--${name}`] : [];
    const value = values.optional(name);
    return value === undefined ? [] : [`--${name}=${value}`];
  });
