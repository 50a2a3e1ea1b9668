// Refuses functions of more than 100 lines, except those in long-functions.txt. That list may only shrink: a function must leave it when it
// has become short, and nothing may be added.
//
// `node scripts/long-functions.mjs [DIR]` checks DIR (default: the repository), and exits with 1 if there is an error.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const scripts = dirname(fileURLToPath(import.meta.url));
const root = resolve(process.argv[2] ?? dirname(scripts));
const LIST = 'scripts/long-functions.txt';

const run = (command, ...args) => spawnSync(command, args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
const entriesOf = (text) => text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));

/** oxlint measures the functions, by the rule in long-functions.json. */
function findLongFunctions() {
  const oxlint = join(scripts, '../node_modules/oxlint/bin/oxlint');
  const { stdout, stderr } = run(process.execPath, oxlint, '-c', join(scripts, 'long-functions.json'), '-f', 'json');
  if (!stdout.startsWith('{')) throw new Error(`oxlint has failed: ${stdout}${stderr}`);
  return JSON.parse(stdout).diagnostics.map(({ filename, message, labels }) => ({
    entry: `${filename} ${/`(.+)`/.exec(message)?.[1] ?? '(anonymous)'}`,
    text: `${filename}:${labels[0].span.line}  ${message}`,
  }));
}

/** Returns the entries that any commit has added after the list was created, and those that are not committed yet. Without git, none. */
function findAdded(listed) {
  const commits = run('git', 'log', '--format=%H', '--', LIST).stdout?.split('\n').filter(Boolean) ?? [];
  const versions = commits.map((commit) => entriesOf(run('git', 'show', `${commit}:./${LIST}`).stdout));
  return listed.filter((entry) => versions.some((version) => !version.includes(entry)));
}

const listed = entriesOf(readFileSync(join(root, LIST), 'utf8'));
const problems = findAdded(listed).map((entry) => `${LIST}  "${entry}" was added, but the list may only shrink`);
const unused = new Set(listed);
for (const { entry, text } of findLongFunctions()) if (!unused.delete(entry)) problems.push(`${text} Split it.`);
for (const entry of unused) problems.push(`${LIST}  "${entry}" is short now, or gone: remove this line`);

for (const problem of problems) console.error(problem);
console.error(
  problems.length === 0
    ? `long functions: none but the ${listed.length} listed`
    : `long functions: ${problems.length} problems`,
);
process.exit(problems.length === 0 ? 0 : 1);
