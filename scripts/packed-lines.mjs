// Refuses code that packs several things into a line: `const [a, b] = [x, y]` and `...{ a, b }`. A swap is fine.
// packed-lines.txt counts those that each file still has, and the counts may only shrink.
//
// `node scripts/packed-lines.mjs [DIR]` checks DIR (default: the repository), and exits with 1 if there is an error.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = resolve(process.argv[2] ?? dirname(dirname(fileURLToPath(import.meta.url))));
const LIST = 'scripts/packed-lines.txt';
const FOLDERS = ['bench', 'lab', 'scenarios', 'scripts', 'src', 'test', 'web'];

const NOT_CODE = /\/\*[\s\S]*?\*\/|\/\/.*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\\n])*`/g;

/** Blanks comments and quoted texts, but keeps the line numbers. */
const codeOf = (text) => text.replace(NOT_CODE, (found) => found.replace(/[^\n]/g, '_'));

/** Returns the index after the bracket that closes the one at `from`. */
function endOfList(code, from) {
  let depth = 0;
  for (let at = from; at < code.length; at++) {
    if (code[at] === '[') depth++;
    else if (code[at] === ']' && --depth === 0) return at + 1;
  }
  return code.length;
}

const itemsOf = (list) => list.replace(/\s/g, '').slice(1, -1).split(',').filter(Boolean).sort().join();

/** True if the list at `from` is assigned a plain list of other things. */
function isPackedAssignment(code, from) {
  const end = endOfList(code, from);
  const equals = /^(?::[^=;]+)?\s*=\s*(?=\[(?!\.\.\.))/.exec(code.slice(end, end + 200));
  if (equals === null) return false;
  const valuesFrom = end + equals[0].length;
  const valuesEnd = endOfList(code, valuesFrom);
  const isPlain = /^(?:[;,]| as | satisfies )/.test(code.slice(valuesEnd, valuesEnd + 10));
  return isPlain && itemsOf(code.slice(from, end)) !== itemsOf(code.slice(valuesFrom, valuesEnd));
}

function findPackedLines(text) {
  const code = codeOf(text);
  return [...code.matchAll(/\.\.\.\{|(?<=^ *|\b(?:const|let|else) |\) )\[/gm)]
    .filter((found) => found[0] !== '[' || isPackedAssignment(code, found.index))
    .map(({ index }) => code.slice(0, index).split('\n').length);
}

const files = FOLDERS.filter((folder) => existsSync(join(root, folder)))
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`))
  .filter((file) => /\.(?:mjs|tsx?)$/.test(file));
const rows = readFileSync(join(root, LIST), 'utf8').matchAll(/^([^#\s]\S*) (\d+)$/gm);
const listed = new Map(Array.from(rows, ([, file, count]) => [file, Number(count)]));
const problems = [];
for (const file of new Set([...files, ...listed.keys()])) {
  const lines = files.includes(file) ? findPackedLines(readFileSync(join(root, file), 'utf8')) : [];
  const allowed = listed.get(file) ?? 0;
  if (lines.length > allowed)
    problems.push(`${file}:${lines.join(',')}  ${lines.length} packed, ${allowed} allowed. Write one thing a line.`);
  else if (lines.length < allowed)
    problems.push(`${LIST}  ${file} has ${lines.length} now: ${lines.length > 0 ? 'write that' : 'remove this line'}`);
}
for (const problem of problems) console.error(problem);
console.error(problems.length === 0 ? 'packed lines: no new ones' : `packed lines: ${problems.length} problems`);
process.exit(problems.length === 0 ? 0 : 1);
