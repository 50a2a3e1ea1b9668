// Finds the test files for the arguments of `npm test`, and reads their marks. Must run on old versions of Node, like setup.mjs.
//
// A mark is a comment on a line of its own, such as `// level: slow`. docs/testing.md explains each.
import { readdirSync, readFileSync } from 'fs';
import { join, relative, sep } from 'path';

/** A file without a mark is `quick`. */
const LEVELS = ['quick', 'full', 'slow'];
const DEFAULT_LEVELS = ['quick', 'full'];
const WATCHDOG_SECONDS = 60;
/** The programs in `needs` that are neither a browser nor a server. */
const PLAIN_COMMANDS = ['curl', 'fish', 'ip', 'ping', 'promtool', 'zsh'];

/** Only a browser or somebody else's server may fail by chance. Elsewhere, a second run would hide a race of ours. */
const dependsOnOthers = (needs) => needs.some((name) => !PLAIN_COMMANDS.includes(name));

const withSlashes = (path) => path.split(sep).join('/');

/** Returns the path below `directory` with forward slashes, also on Windows. */
export const nameIn = (directory, path) => withSlashes(relative(directory, path));

function readTestFile(root, path) {
  const text = readFileSync(path, 'utf8');
  const file = relative(root, path);
  const mark = (name, form, right) => {
    const found = new RegExp('^// ' + name + ': (.*)$', 'm').exec(text);
    if (found === null) return undefined;
    if (!form.test(found[1])) throw new Error(file + ': "' + found[0] + '" is no mark; write ' + right);
    return found[1];
  };
  const needs = (mark('needs', /\S/, 'the names of programs') || '').split(/\s+/).filter(Boolean);
  const sources = (text.match(/^\/\/ sources: .*$/gm) || []).flatMap((line) => line.split(/\s+/).slice(2));
  const level = mark('level', /^(?:full|slow)$/, 'full or slow') || 'quick';
  if (needs.length > 0 && level !== 'slow')
    throw new Error(file + ' needs ' + needs.join(', ') + ', but `npm test` installs nothing; write "// level: slow"');
  const watchdog = mark('watchdog', /^\d+s$/, 'seconds, such as 180s');
  const runs = mark('runs', /^(?:alone|in spare time)$/, '"alone" or "in spare time"');
  const systems = mark('systems', /^linux(?: darwin)?$/, '"linux" or "linux darwin"');
  const isNeverRetried = mark('retry', /^never$/, 'never') !== undefined;
  return {
    path,
    level,
    needs,
    sources,
    isForThisSystem: systems === undefined || systems.split(' ').includes(process.platform),
    watchdogSeconds: watchdog === undefined ? WATCHDOG_SECONDS : parseInt(watchdog, 10),
    isCompiled: mark('compile', /^never$/, 'never') === undefined,
    runsAlone: runs === 'alone',
    runsInSpareTime: runs === 'in spare time',
    mayRetry: !isNeverRetried && dependsOnOthers(needs),
  };
}

function matching(root, files, word) {
  const part = withSlashes(word.replace(root + sep, '')).replace(/^\.\//, '');
  return files.filter((file) => nameIn(root, file.path).includes(part));
}

const USAGE =
  'usage: npm test -- [WORD…] [--level=quick,full,slow|all] [--jobs=N] [--retry] [--record-times] [--install]';
const OPTION = /^--(?:level=(?:all|(?:(?:quick|full|slow),?)+)|jobs=[1-9]\d*|retry|record-times|install|in=.+)$/;

/** Ends the process if an option is wrong, or a word matches no file. Otherwise a typo would look like a run that has passed. */
export function checkArguments(root, directory, args) {
  const files = chooseTests(root, directory, ['--level=all']);
  const matches = (word) => matching(root, files, word).length > 0;
  const wrong = args.find((arg) => (arg.startsWith('-') ? !OPTION.test(arg) : !matches(arg)));
  if (wrong === undefined) return;
  const problem = wrong.startsWith('-') ? wrong + ' is not understood' : 'no test file matches ' + wrong;
  process.stderr.write((wrong === '--help' ? '' : '✘ ' + problem + '\n') + USAGE + '\n');
  process.exit(wrong === '--help' ? 0 : 2);
}

/** Returns the value of `--name=value`. */
export function optionOf(args, name) {
  const found = args.find((arg) => arg.startsWith('--' + name + '='));
  return found === undefined ? undefined : found.slice(name.length + 3);
}

/**
 * Words select the files whose path contains one of them. `--level=quick,slow` or `--level=all` selects levels. Without it, slow files are left out, unless a
 * word matches only such files.
 */
export function chooseTests(root, directory, args) {
  const asked = optionOf(args, 'level');
  const levels = asked === undefined ? DEFAULT_LEVELS : asked === 'all' ? LEVELS : asked.split(',');
  const files = readdirSync(directory, { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .sort()
    .map((name) => readTestFile(root, join(directory, name)));
  const isInLevels = (file) => levels.includes(file.level);
  const words = args.filter((arg) => !arg.startsWith('--'));
  if (words.length === 0) return files.filter(isInLevels);
  const chosen = words.flatMap((word) => {
    const matches = matching(root, files, word);
    return asked === undefined && !matches.some(isInLevels) ? matches : matches.filter(isInLevels);
  });
  return Array.from(new Set(chosen));
}

/** Returns the files that match the words, but that `chooseTests` leaves out because of their level. */
export function leftOutTests(root, directory, args) {
  const chosen = new Set(chooseTests(root, directory, args).map((file) => file.path));
  const words = args.filter((arg) => !arg.startsWith('--'));
  return chooseTests(root, directory, words.concat('--level=all')).filter((file) => !chosen.has(file.path));
}

/** Returns the name in dist/tests for a path below test/. */
export const bundledName = (path) => path.replace(/\//g, '.').replace(/\.ts$/, '.js');
