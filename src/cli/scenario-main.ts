// The program behind `vedette scenario`. `run FILE…` runs scenario files; `fuzz --seeds A..B` simulates Raft groups with random faults,
// or with `--world` the whole product; `schema` prints the JSON schema of scenario files.
//
//   exit codes   0 passed   1 a fault affected nothing, a seed failed, or a run could not finish   2 wrong usage   3 an expectation was not met
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { errorText } from '../actors/base/stores/error-text.ts';
import { didYouMean } from '../core/base/text/did-you-mean.ts';
import { describeFileError, hasCode, invalidArgument } from '../core/base/errors.ts';
import { printableLines } from '../core/base/text/printable.ts';
import { parseCount } from '../core/base/text/units.ts';
import { scenarioSchema } from '../../scenarios/engine/format/scenario.ts';
import { type WorldBug, worldBugs } from '../../scenarios/engine/lives/planted.ts';
import { runFiles } from '../../scenarios/engine/run-files.ts';
import { fuzz } from '../../scenarios/engine/sim/fuzz/fuzz-command.ts';
import { type PlantedBug, plantedBugs } from '../../scenarios/engine/sim/planted.ts';
import { readRuleFiles } from './manage/alerts/rule-files.ts';
import { findFiles } from './common/files/find-files.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    out: { type: 'string', default: 'scenario-failures' },
    'shrink-runs': { type: 'string', default: '400' },
    world: { type: 'boolean', default: false },
    bug: { type: 'string' },
    seed: { type: 'string' },
    case: { type: 'string' },
    mode: { type: 'string', default: 'sim' },
    attach: { type: 'string' },
    report: { type: 'string' },
    junit: { type: 'string' },
    record: { type: 'string' },
    'dry-run': { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});

function parseBug(name: string | undefined): PlantedBug | WorldBug | null {
  if (name === undefined) return null;
  const names = Object.keys({ ...plantedBugs, ...worldBugs });
  if (names.includes(name)) return name as PlantedBug | WorldBug;
  throw invalidArgument('bug', `--bug: there is no planted bug ${name}${didYouMean(name, names)}`);
}

/** Checks before a long run that a file can be written. @throws VedetteError INVALID_ARGUMENT if not. */
function checkWritable(flag: 'report' | 'junit' | 'record'): void {
  const path = values[flag];
  if (path === undefined) return;
  const isNew = !existsSync(path);
  try {
    closeSync(openSync(path, 'a'));
    if (isNew) rmSync(path);
  } catch (error) {
    throw invalidArgument(flag, `--${flag}: ${describeFileError(path, error)}`);
  }
}

function reportFailure(error: unknown): void {
  process.stderr.write(`vedette: ${printableLines(errorText(error))}\n`);
  process.exitCode = hasCode(error, 'INVALID_ARGUMENT') ? 2 : 1;
}

process.on('uncaughtException', (error) => {
  reportFailure(error);
  process.exit();
});
// A closed pipe must not end a run: it may have processes to stop, and reports to write.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});

const [word = '', ...files] = positionals;
try {
  checkWritable('report');
  checkWritable('junit');
  checkWritable('record');
  const { report, json } = values;
  const bug = parseBug(values.bug);
  if (word === 'schema') console.log(JSON.stringify(scenarioSchema(), null, 2));
  else
    process.exitCode =
      word === 'fuzz'
        ? await fuzz({ seeds: '1..1000', ...values, shrinkRuns: values['shrink-runs'], bug, report })
        : await runFiles(files, {
            ...values,
            mode: values.mode === 'live' ? 'live' : 'sim',
            jobs: parseCount(values.jobs, 'jobs', 1, 256),
            isDryRun: values['dry-run'],
            bug,
            report,
            json,
            readRuleFiles,
            filesIn: (folder, endings) => [...findFiles([folder], { endings, warn() {} })],
          });
} catch (error) {
  reportFailure(error);
}
