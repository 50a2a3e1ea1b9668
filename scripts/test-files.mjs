// Finds the test files for the arguments of `npm test`, and reads their marks. Must run on old versions of Node, like setup.mjs.
//
// A mark is a comment on a line of its own, such as `// level: slow`. CONTRIBUTING.md explains each.
import { readdirSync, readFileSync } from 'fs';
import { join, relative } from 'path';

/** A file without a mark is `quick`. */
const LEVELS = ['quick', 'full', 'slow'];
const DEFAULT_LEVELS = ['quick', 'full'];
const WATCHDOG_SECONDS = 60;
/** A simulation gives the same result in each run, so a failure by chance is a bug. The same goes for the data of a release. */
const NEVER_RETRIED = /^test\/(?:sim\/|compatibility\/|unit\/raft-)/;
const IMPORTS_SIMULATOR = /scenarios\/engine\/(?:sim|world)\//;

function readTestFile(root, path) {
  const text = readFileSync(path, 'utf8');
  const file = relative(root, path);
  const mark = (name, form, right) => {
    const found = new RegExp('^// ' + name + ': (.*)$', 'm').exec(text);
    if (found === null) return undefined;
    if (!form.test(found[1])) throw new Error(file + ': "' + found[0] + '" is no mark; write ' + right);
    return found[1];
  };
  const needs = mark('needs', /\S/, 'the names of programs');
  const watchdog = mark('watchdog', /^\d+s$/, 'seconds, such as 180s');
  const isNeverRetried = mark('retry', /^never$/, 'never') !== undefined;
  return {
    path,
    level: mark('level', /^(?:full|slow)$/, 'full or slow') || 'quick',
    needs: needs === undefined ? [] : needs.trim().split(/\s+/),
    watchdogSeconds: watchdog === undefined ? WATCHDOG_SECONDS : parseInt(watchdog, 10),
    mayRetry: !isNeverRetried && !NEVER_RETRIED.test(file) && !IMPORTS_SIMULATOR.test(text),
  };
}

/** Returns the value of `--name=value`. */
export function optionOf(args, name) {
  const found = args.find((arg) => arg.startsWith('--' + name + '='));
  return found === undefined ? undefined : found.slice(name.length + 3);
}

/**
 * Words select the files whose path contains one of them. `--level=quick,slow` selects levels. Without it, slow files are left out, unless a
 * word matches only such files.
 */
export function chooseTests(root, directory, args) {
  const asked = optionOf(args, 'level');
  const levels = asked === undefined ? DEFAULT_LEVELS : asked.split(',');
  if (levels.some((level) => !LEVELS.includes(level)))
    throw new Error('--level=' + asked + ': the levels are ' + LEVELS.join(', '));
  const files = readdirSync(directory, { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => readTestFile(root, join(directory, name)));
  const isInLevels = (file) => levels.includes(file.level);
  const words = args.filter((arg) => !arg.startsWith('--'));
  if (words.length === 0) return files.filter(isInLevels);
  const chosen = words.flatMap((word) => {
    const matches = files.filter((file) => relative(root, file.path).includes(word));
    return asked === undefined && !matches.some(isInLevels) ? matches : matches.filter(isInLevels);
  });
  return Array.from(new Set(chosen));
}
