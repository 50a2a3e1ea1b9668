// Runs the test files, in the order of runner/queue.ts. Each has its own process, so a file that hangs, leaks or crashes does not affect the others.
//
//   - A file fails if it has no tests, skips tests, or runs only some of them.
//   - The timeout of a file is 60 s, unless it has a line such as `// watchdog: 180s`. After the timeout, it prints what keeps it open, and is
//     killed together with all processes that it started.
//   - The last line is `N passed, N failed`: single tests, summed over files. A file that crashed or hung counts as failed itself.
//
// Words and `--level` select the files (scripts/test-files.mjs). `--in=DIR` takes them from DIR instead of test/. With `--retry`, a file that
// has failed runs once more at the end, alone, unless its marks forbid it. If it passes then, it counts as passed, and is named as flaky.
// `--jobs=N` runs N files at a time. `--record-times` writes the times of those that pass to times.txt.
// A file whose `sources` are unchanged runs only if a word selects it (runner/unchanged.ts).
// The files run from their bundles (scripts/setup/build-tests.mjs), unless a mark, `--in` or coverage forbids it.
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundledName, chooseTests, leftOutTests, nameIn, optionOf, type TestFile } from '../scripts/test-files.mjs';
import { packageRoot } from '../src/actors/base/stores/package-root.ts';
import { mapStackToSources } from '../src/actors/base/stores/source-maps.ts';
import { describeLeftOut } from './runner/left-out.ts';
import { createProcessorMeter } from './runner/processor-time.ts';
import { atMost, fillCores, type Job, runQueue } from './runner/queue.ts';
import { giveSpareTime, PRIORITIES } from './runner/spare-time.ts';
import { readTimes, saveTimes, type Times } from './runner/times.ts';
import { hashOfSources, readPassed, savePassed } from './runner/unchanged.ts';
import { platform } from '../src/actors/base/stores/platform.ts';

const root = resolve(fileURLToPath(packageRoot));
const args = process.argv.slice(2);
const directory = resolve(optionOf(args, 'in') ?? join(root, 'test'));
const hasCoverage = process.env['NODE_V8_COVERAGE'] !== undefined;
const mayCompile = optionOf(args, 'in') === undefined && !hasCoverage;
const recordsTimes = args.includes('--record-times');
const CORES = availableParallelism();
/** A file may start a whole cluster, so each gets 1 GiB. */
const MOST_JOBS = Math.ceil(totalmem() / 2 ** 30);
/** The guess for a file without recorded times, as a part of its watchdog. */
const PART_OF_WATCHDOG = { quick: 0.02, full: 0.1, slow: 0.3 };
/** With coverage, everything takes longer. */
const SLOWDOWN = hasCoverage ? 3 : 1;
/** The time to print what is open, before the process is killed. */
const KILL_DELAY_MS = 1_000;
/** Children of a process may keep its output open after it has exited. The runner does not wait for them. */
const OUTPUT_GRACE_MS = 1_000;
const GIST_LENGTH = 800;
/** By default, a simulation spends up to half of its processor time on optimizing code and collecting garbage. */
const SIMULATION_FLAGS = [
  '--max-inlined-bytecode-size-cumulative=100',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  // No core is free for helper threads.
  '--single-threaded',
  // V8 optimizes lukewarm code too soon. The flag against that has a new name after Node.js 20.
  process.version.startsWith('v20.') ? '--interrupt-budget=500000' : '--invocation-count-for-turbofan=30000',
];

type PlannedFile = TestFile & Job;

interface Result extends Times {
  readonly passed: number;
  readonly failed: number;
  readonly output: string;
}

interface End {
  readonly output: string;
  readonly code: number | null;
  readonly signal: string | null;
  /** True if the process was killed after its timeout. */
  readonly hung: boolean;
  readonly processorSeconds: number;
}

const NOT_RUN: End = { output: '', code: null, signal: null, hung: false, processorSeconds: 0 };

const running = new Set<ChildProcess>();
const meter = createProcessorMeter();

const watchdogOf = (file: TestFile): number => SLOWDOWN * file.watchdogSeconds;
const nameOf = (file: TestFile): string => nameIn(directory, file.path);
const isSimulation = (file: TestFile): boolean => nameOf(file).startsWith('sim/');
const getsSpareTime = (file: TestFile): boolean => isSimulation(file) || file.runsInSpareTime;

/** Checks the text of a file for suites that never run, and skipped tests. Null if there are none. */
function findUnrunTests(file: string): string | null {
  const text = readFileSync(file, 'utf8').replace(/^\s*\/\/.*$/gm, '');
  const suites = [...text.matchAll(/^(?:const|let) (\w+) = suite(?:<[^(]*>)?\(/gm)].map((match) => match[1] ?? '');
  const names = /import \{[^}]*\btest\b[^}]*\} from 'uvu'/.test(text) ? [...suites, 'test'] : suites;
  const neverRun = names.filter((name) => !new RegExp(`\\b${name}\\.run\\(`).test(text));
  if (neverRun.length > 0) return `${neverRun.join(', ')} never runs: end the file with ${neverRun[0]}.run()`;
  const partial = names.find((name) => new RegExp(`\\b${name}\\.(?:only|skip)\\(`).test(text));
  return partial === undefined ? null : `some of its tests are left out by .only() or .skip()`;
}

/** Sends the signal to the whole process group, so that child processes get it, too. On Windows, they end with their parent. */
function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(platform.isWindows ? pid : -pid, signal);
  } catch {
    // All processes have already exited.
  }
}

/** `--import` would take the drive of a path for the scheme of a URL. */
const urlOf = (path: string): string => pathToFileURL(join(root, path)).href;

/** Node.js would read the source map of every module at the start. `report` reads those of a failure. */
function nodeArguments(file: TestFile): string[] {
  const openHandles = urlOf('test/support/open-handles.ts');
  if (!mayCompile || !file.isCompiled)
    return ['--enable-source-maps', '--import', 'tsx', '--import', openHandles, file.path];
  const flags = isSimulation(file) ? SIMULATION_FLAGS : [];
  return [
    ...flags,
    '--import',
    urlOf('dist/test/support/open-handles.js'),
    join(root, 'dist/tests', bundledName(nameOf(file))),
  ];
}

/** With NODE_EXTRA_CA_CERTS, each start of Node.js takes up to 90 ms more. Only the way to npm's registry may need these authorities. */
function environmentOf(file: TestFile): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = { ...process.env, FORCE_COLOR: '0' };
  if (!file.needs.includes('registry')) delete env['NODE_EXTRA_CA_CERTS'];
  return env;
}

/** @param busyUntil for a file that gets only spare time: resolves when the other jobs have ended. Its timeout begins then. */
function runProcess(file: TestFile, busyUntil?: Promise<unknown>): Promise<End> {
  const child = spawn(process.execPath, nodeArguments(file), {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: environmentOf(file),
    detached: !platform.isWindows,
  });
  running.add(child);
  const takeProcessorSeconds = child.pid === undefined ? () => 0 : meter.watch(child.pid);
  const priority = file.level === 'slow' ? PRIORITIES.lowest : PRIORITIES.low;
  if (busyUntil !== undefined && child.pid !== undefined) giveSpareTime(child.pid, priority);
  let output = '';
  let hung = false;
  let processorSeconds = 0;
  const collect = (chunk: Buffer) => {
    output += chunk.toString('utf8');
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  let watchdog: NodeJS.Timeout | undefined;
  function kill(): void {
    hung = true;
    if (!platform.isWindows) child.kill('SIGUSR2');
    setTimeout(() => signalGroup(child, 'SIGKILL'), KILL_DELAY_MS);
  }
  void Promise.resolve(busyUntil).then(() => {
    if (running.has(child)) watchdog = setTimeout(kill, watchdogOf(file) * 1000);
  });
  return new Promise((resolve) => {
    const end = (code: number | null, signal: string | null) => {
      running.delete(child);
      resolve({ output, code, signal, hung, processorSeconds });
    };
    child.on('error', (error) => {
      output += error.message;
      end(null, null);
    });
    child.on('exit', (code, signal) => {
      clearTimeout(watchdog);
      processorSeconds = takeProcessorSeconds();
      if (!platform.isWindows) signalGroup(child, 'SIGKILL');
      const grace = setTimeout(() => end(code, signal), OUTPUT_GRACE_MS);
      child.on('close', () => {
        clearTimeout(grace);
        end(code, signal);
      });
    });
  });
}

async function runFile(file: TestFile, busyUntil?: Promise<unknown>): Promise<Result> {
  const began = Date.now();
  const warning = findUnrunTests(file.path);
  const end = warning === null ? await runProcess(file, busyUntil) : NOT_RUN;
  const { total, passed } = parseSummary(end.output);
  const problem = warning ?? problemOf(end, total, passed, watchdogOf(file));
  return {
    passed,
    failed: total - passed + (problem === null ? 0 : 1),
    seconds: (Date.now() - began) / 1000,
    processorSeconds: end.processorSeconds,
    output: problem === null ? end.output : `${end.output}\n${problem}`,
  };
}

/** The problem of the whole file, in addition to single failed tests. */
function problemOf(end: End, total: number, passed: number, limit: number): string | null {
  if (end.hung) {
    const done = total === 0 ? '' : ', although its tests had finished';
    const blocked = end.output.includes('still open: ')
      ? ''
      : '; it did not report its open handles, so its event loop is probably blocked';
    return `it did not end within ${limit} s${done}${blocked}`;
  }
  if (end.signal !== null) return `it was killed by ${end.signal}`;
  if (total === 0)
    return end.code === 0 ? 'it registers no test' : `it ended with exit code ${end.code} before its tests`;
  if (end.code !== 0 && passed === total) return `all tests passed, but the process ended with exit code ${end.code}`;
  return null;
}

/** The summary that uvu prints at the end. Its total does not include skipped tests. */
function parseSummary(output: string): { total: number; passed: number } {
  const number = (label: string) => Number(output.match(new RegExp(`^ {2}${label}:\\s+(\\d+)$`, 'm'))?.[1] ?? 0);
  return { total: number('Total'), passed: number('Passed') };
}

function report(file: TestFile, { passed, failed, seconds, output }: Result): void {
  const mark = failed === 0 ? '✔' : '✘';
  const failures = failed === 0 ? '' : `, ${failed} failed`;
  const name = nameOf(file).padEnd(44);
  process.stdout.write(`${mark} ${name} ${String(passed).padStart(4)} passed${failures}  ${seconds.toFixed(1)} s\n`);
  // Also show other output of the tests, such as seeds and rates.
  for (const line of output.split('\n')) if (/^(seed|# )/.test(line)) process.stdout.write(`    ${line}\n`);
  if (failed > 0) process.stdout.write(`${mapStackToSources(output)}\n`);
}

/** The failure in one line, for the end of a log whose middle nobody keeps. */
function gistOf(output: string): string {
  const from = output.indexOf(' FAIL ');
  const failure = from === -1 ? output.slice(-GIST_LENGTH) : output.slice(from, from + GIST_LENGTH);
  return failure.replaceAll(/\s+/g, ' ').trim();
}

const recorded = readTimes(directory);

function plan(file: TestFile): PlannedFile {
  const times = recorded.get(nameOf(file));
  const seconds = times?.seconds ?? file.watchdogSeconds * PART_OF_WATCHDOG[file.level];
  return { ...file, seconds, processorSeconds: times?.processorSeconds ?? seconds, isSimulation: getsSpareTime(file) };
}

const chosen = chooseTests(root, directory, args);
const possible = chosen.filter((file) => file.isForThisSystem);
const hashes = new Map(
  possible.filter(({ sources }) => sources.length > 0).map((file) => [nameOf(file), hashOfSources(root, file)]),
);
const hasWords = args.some((arg) => !arg.startsWith('--'));
const passedWith = readPassed(directory);
const isKnown = (name: string): boolean => passedWith.get(name) === hashes.get(name);
const unchanged = hasWords ? [] : [...hashes.keys()].filter(isKnown);
const files = possible.filter((file) => !unchanged.includes(nameOf(file))).map(plan);
const results = new Map<TestFile, Result>();
const hasFailed = (file: TestFile): boolean => results.get(file)?.failed !== 0;

async function runAndReport(file: TestFile, busyUntil?: Promise<unknown>): Promise<void> {
  const result = await runFile(file, busyUntil);
  results.set(file, result);
  report(file, result);
}

/** Compares the processor time of the files that have ended with their recorded one. */
function slowness(): number {
  let measured = 1;
  let expected = 1;
  for (const [file, { processorSeconds }] of results) {
    const times = recorded.get(nameOf(file));
    if (times === undefined) continue;
    measured += processorSeconds;
    expected += times.processorSeconds;
  }
  return measured / expected;
}

/** This waits for the end, because a change below test/ lets the next set-up bundle the tests again, and some tests run the set-up. */
function saveTables(): void {
  const times = new Map<string, Times>();
  for (const [file, { failed, seconds, processorSeconds }] of results) {
    // A simulation has waited for spare time, so only its processor time says how long it is.
    if (failed === 0)
      times.set(nameOf(file), { seconds: getsSpareTime(file) ? processorSeconds : seconds, processorSeconds });
  }
  if (recordsTimes) saveTimes(directory, times);
  savePassed(directory, new Map([...hashes].filter(([name]) => times.has(name) && !isKnown(name))));
}

/** Simulations get only spare time while other files are left. */
async function runOnAllCores(): Promise<void> {
  const left = new Set(files.filter((file) => !file.isSimulation));
  let becomeFree = () => {};
  const busyUntil = new Promise<void>((resolve) => (becomeFree = resolve));
  await runQueue(files, fillCores(CORES, MOST_JOBS, slowness), async (file) => {
    await runAndReport(file, file.isSimulation && left.size > 0 ? busyUntil : undefined);
    left.delete(file);
    if (left.size === 0) becomeFree();
  });
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    for (const child of running) signalGroup(child, 'SIGKILL');
    process.exit(130);
  });
}
process.on('exit', saveTables);
const jobs = optionOf(args, 'jobs');
if (jobs === undefined) await runOnAllCores();
else await runQueue(files, atMost(Number(jobs)), runAndReport);
const retried = args.includes('--retry') ? files.filter((file) => hasFailed(file) && file.mayRetry) : [];
if (retried.length > 0) process.stdout.write(`once more, alone: ${retried.map(nameOf).join(' ')}\n`);
const firstOutputs = new Map(retried.map((file) => [file, results.get(file)?.output ?? '']));
await runQueue(retried, atMost(1), runAndReport);

process.stdout.write(describeLeftOut(leftOutTests(root, directory, args).map(nameOf), args));
for (const file of chosen.filter((one) => !one.isForThisSystem))
  process.stdout.write(`left out, because it needs Linux: ${nameOf(file)}\n`);
for (const name of unchanged) process.stdout.write(`left out, because it has passed with these sources: ${name}\n`);
for (const file of retried.filter((one) => !hasFailed(one)))
  process.stdout.write(
    `first run of ${nameOf(file)}: ${gistOf(firstOutputs.get(file) ?? '')}\nflaky: ${nameOf(file)}\n`,
  );
for (const file of files.filter(hasFailed))
  process.stdout.write(`last run of ${nameOf(file)}: ${gistOf(results.get(file)?.output ?? '')}\n`);
for (const file of files.filter(hasFailed)) process.stdout.write(`failed: ${nameOf(file)}\n`);
if (chosen.length === 0) process.stdout.write(`no test file matches ${args.join(' ')}\n`);
const sum = (count: 'passed' | 'failed'): number => [...results.values()].reduce((all, one) => all + one[count], 0);
const failed = chosen.length === 0 ? 1 : sum('failed');
process.stdout.write(`${sum('passed')} passed, ${failed} failed\n`);
process.exit(failed === 0 ? 0 : 1);
