// Refuses functions of more than 100 lines, except those in long-functions.txt. That list has the length of each, and may only shrink:
// no function may grow, a shorter one gets its new length, and nothing may be added.
//
// `node scripts/long-functions.mjs [DIR]` checks DIR (default: the repository), and exits with 1 if there is an error.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const scripts = dirname(fileURLToPath(import.meta.url));
const root = resolve(process.argv[2] ?? dirname(scripts));
const LIST = 'scripts/long-functions.txt';

const run = (command, ...args) => spawnSync(command, args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });

/** Returns the length of each function, by its file and name. Old versions of the list have no lengths. */
function parseList(text) {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  const fields = lines.map((line) => line.split(' '));
  return new Map(fields.map(([file, name, length]) => [`${file} ${name}`, Number(length)]));
}

/** oxlint measures the functions, by the rule in long-functions.json. */
function findLongFunctions() {
  const oxlint = join(scripts, '../node_modules/oxlint/bin/oxlint');
  const { stdout, stderr } = run(process.execPath, oxlint, '-c', join(scripts, 'long-functions.json'), '-f', 'json');
  if (!stdout.startsWith('{')) throw new Error(`oxlint has failed: ${stdout}${stderr}`);
  return JSON.parse(stdout).diagnostics.map(({ filename, message, labels }) => ({
    entry: `${filename} ${/`(.+)`/.exec(message)?.[1] ?? '(anonymous)'}`,
    length: Number(/\((\d+)\)/.exec(message)[1]),
    text: `${filename}:${labels[0].span.line}  ${message}`,
  }));
}

/** A file may move to another folder. */
const withoutFolders = (list) => new Map([...list].map(([entry, length]) => [basename(entry), length]));

/** Compares the list with all its versions, so that a commit cannot make room for itself. Without git, there are none. */
function checkHistory(listed) {
  const commits = run('git', 'log', '--format=%H', '--', LIST).stdout?.split('\n').filter(Boolean) ?? [];
  const versions = commits.map((commit) => withoutFolders(parseList(run('git', 'show', `${commit}:./${LIST}`).stdout)));
  return [...withoutFolders(listed)].flatMap(([entry, length]) => {
    if (versions.some((version) => !version.has(entry))) return `"${entry}" was added, but the list may only shrink`;
    const shorter = versions.find((version) => version.get(entry) < length);
    return shorter === undefined ? [] : `"${entry}" had ${shorter.get(entry)} lines, and may not grow`;
  });
}

const listed = parseList(readFileSync(join(root, LIST), 'utf8'));
const problems = checkHistory(listed).map((problem) => `${LIST}  ${problem}`);
const unused = new Set(listed.keys());
for (const { entry, length, text } of findLongFunctions()) {
  const allowed = listed.get(entry);
  if (!unused.delete(entry)) problems.push(`${text} Split it.`);
  else if (length > allowed) problems.push(`${entry} has grown from ${allowed} to ${length} lines. Split it.`);
  else if (length !== allowed) problems.push(`${LIST}  "${entry}" has ${length} lines now: write that length`);
}
for (const entry of unused) problems.push(`${LIST}  "${entry}" is short now, or gone: remove this line`);

for (const problem of problems) console.error(problem);
console.error(
  problems.length === 0
    ? `long functions: none but the ${listed.size} listed`
    : `long functions: ${problems.length} problems`,
);
process.exit(problems.length === 0 ? 0 : 1);
