// docs/architecture.md quotes the code that one Raft message passes. The text before each block of code names its file.
import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { test } from 'uvu';

const PAGE = 'docs/architecture.md';
const HEADING = 'One message, in code';
const OMISSION = '// …';

/** The page indents less than the code does. */
const linesOf = (text: string): string[] => text.split('\n').map((line) => line.trim());

/** Returns the quoted lines that the source lacks, or has only in another order. */
function missingLines(quote: string, source: string): string[] {
  const lines = linesOf(source);
  const missing: string[] = [];
  let from = 0;
  for (const line of linesOf(quote.trim())) {
    if (line === OMISSION) continue;
    const at = lines.indexOf(line, from);
    if (at === -1) missing.push(line);
    else from = at + 1;
  }
  return missing;
}

test(`each line that "${HEADING}" quotes is in the file that it names`, () => {
  const sections = readFileSync(PAGE, 'utf8').split(/^## /m);
  const section = sections.find((text) => text.startsWith(HEADING)) ?? '';
  const quotes = [...section.matchAll(/\(`(src\/[^`]+)`\):\s+```ts([^]*?)```/g)];
  assert.ok(quotes.length > 0, `${PAGE} has no section "${HEADING}" with code`);
  assert.equal(
    2 * quotes.length,
    section.match(/^```/gm)?.length,
    'a block of code does not follow the name of a file',
  );
  const outdated = quotes.flatMap(([, file = '', quote = '']) =>
    missingLines(quote, readFileSync(file, 'utf8')).map((line) => `${file}: ${line}`),
  );
  assert.ok(outdated.length === 0, `update these lines in ${PAGE}:\n${outdated.join('\n')}`);
});

test('a line that has changed or moved is found', () => {
  const source = 'open();\n  read(1);\nclose();\n';
  assert.deepEqual(missingLines(`open();\n${OMISSION}\nclose();`, source), []);
  assert.deepEqual(missingLines('open();\nread(2);', source), ['read(2);']);
  assert.deepEqual(missingLines('close();\nopen();', source), ['open();']);
});

test.run();
