// Untrusted text, such as the labels from an agent, cannot control the terminal that displays it.
import { execFileSync } from 'node:child_process';
import { PassThrough } from 'node:stream';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { logLine } from '../../../src/cli/common/process/log.ts';
import { paintFor } from '../../../src/cli/common/print/paint.ts';
import { guardOutput, jsonLine } from '../../../src/cli/common/print/printable.ts';
import { cell, table } from '../../../src/cli/common/print/table.ts';
import { querySeries } from '../../../src/cli/ask/query-screen.ts';

const test = suite('printable');

const HOSTILE = '\x1b]0;PWNED\x07 \x9b2J \u202e\r\n\x7f';
const UNSAFE = /[\p{Cc}\u202e]/u;

test('labels and units of an agent are shown without their control characters', () => {
  const column = { metric: 'm', labels: { a: HOSTILE }, unit: HOSTILE, kind: 'gauge' as const, values: [1] };
  const lines = querySeries('title', { complete: true, columns: [column] }, 300, paintFor({ isTTY: false }));
  assert.not.match(lines.join(''), UNSAFE);
  assert.match(lines.join(''), '\\u001b]0;PWNED\\u0007');
});

test('a cell of a table, a log message and JSON stay on their lines', () => {
  const lines = [table(['what'], [[cell(HOSTILE)]]).replace('what\n', ''), jsonLine({ HOSTILE })];
  for (const line of lines) assert.not.match(line.slice(0, -1), UNSAFE);
  assert.equal(JSON.parse(jsonLine({ HOSTILE })), { HOSTILE });
  const [first = '', second = ''] = logLine('warn', `a\n2026-01-01T00:00:00.000Z ERROR forged\x1b[2J`).split('\n');
  assert.match(first, /WARN {2}a$/);
  assert.match(second, /^ {4}2026.*forged\\u001b\[2J$/);
});

test("a guarded stream passes the program's colours, but not the same codes in text", () => {
  const stream = new PassThrough({ encoding: 'utf8' });
  guardOutput([stream]);
  stream.write(`${paintFor({ isTTY: true }, {})('red', 'down')} \x1b[31m\x9b\u2066\r\n`);
  assert.is(stream.read(), '\x1b[31mdown\x1b[39m \\u001b[31m\\u009b\\u2066\\u000d\n');
  stream.write(JSON.stringify({ HOSTILE }));
  const json = String(stream.read());
  assert.not.match(json, UNSAFE);
  assert.equal(JSON.parse(json), { HOSTILE });
});

test('every write of a command is guarded', () => {
  const prepare = new URL('src/cli/common/process/process.ts', packageRoot).href;
  const script = `(await import('${prepare}')).prepareProcess(); console.log(process.argv[1])`;
  const args = ['--import', 'tsx', '--input-type=module', '-e', script, 'a\x1b[2J'];
  assert.is(execFileSync(process.execPath, args, { encoding: 'utf8' }), 'a\\u001b[2J\n');
});

test.run();
