// Which lines of a long last run an alert gets.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/core/base/limits.ts';
import { parseJournal } from '../../../src/core/host/log-lines/journal.ts';
import { lastLines } from '../../../src/core/host/log-lines/lines.ts';

const test = suite('journal lines');
const UNIT = 'shop.service';
const NOW_MS = 1_700_000_000_000;
const EXITED = `${UNIT}: Main process exited, code=exited, status=1/FAILURE`;
const OF_SYSTEMD = [EXITED, `${UNIT}: Failed with result 'exit-code'.`].map((MESSAGE) => ({ MESSAGE, _PID: '1' }));
const times = (count: number, line: (n: number) => string | string[]) =>
  Array.from({ length: count }, (_, n) => line(n)).flat();
const BEFORE = times(30, (n) => `request ${n} is answered`);
const AFTER = times(30, (n) => `worker ${n} has stopped`);
const javaFrames = (count: number) => times(count, (n) => `\tat shop.Cart.add(Cart.java:${n})`);
const pythonFrames = times(15, (n) => [`  File "/srv/shop.py", line ${n}, in add`, '    return add(item)']);
const goFrames = (id: number) => [
  `goroutine ${id} [select]:`,
  ...times(4, (n) => ['shop/cart.(*Cart).Add(0xc000010000, {0x4b, 0x2})', `\t/src/cart.go:${n} +0x1d`]),
  'created by main.main in goroutine 1',
  '\t/src/main.go:9 +0x25',
  '',
];

function linesOf(...written: readonly (string | object)[]): string[] {
  const entries = [...written, ...OF_SYSTEMD].map((entry) => ({
    __REALTIME_TIMESTAMP: String(NOW_MS * 1000),
    ...(typeof entry === 'string' ? { MESSAGE: entry } : entry),
  }));
  const output = entries.reverse().map((entry) => JSON.stringify(entry));
  const { lines } = parseJournal(UNIT, output.join('\n'), 0);
  assert.equal(lastLines(lines), lines, 'brokers keep all of them');
  return lines.map(({ text }) => text);
}

/** The lines that must be kept begin with an exclamation mark. */
const TRACES: Record<string, string[]> = {
  Java: ['!Exception in thread "main" java.lang.IllegalStateException: no price', ...javaFrames(25)],
  'Java, with an overflow of the stack': [
    '!Exception in thread "main" java.lang.StackOverflowError',
    ...javaFrames(1_024),
  ],
  'Java, with many causes': [
    '!shop.StartException: the context did not load',
    ...'abcdefghijkl'.split('').flatMap((bean) => [...javaFrames(20), `Caused by: shop.BeanException: ${bean}`]),
    ...javaFrames(20),
    '!Caused by: java.net.UnknownHostException: db',
    ...javaFrames(20),
    '\t... 40 more',
  ],
  'Java, with a long message': [
    '!shop.QueryException: bad SQL',
    ...times(40, (n) => `AND c${n} = ?`),
    ...javaFrames(25),
  ],
  'Java, behind Compose': ['!web-1  | shop.Stop: no price', ...javaFrames(40).map((line) => `web-1  | ${line}`)],
  'Java, through syslog': ['!shop.Stop: no price', ...javaFrames(40).map((line) => line.trim())],
  'Java, with long frames': ['!shop.Stop: no price', ...times(10, () => `\tat ${'shop.'.repeat(150)}add(Cart.java:1)`)],
  Python: ['Traceback (most recent call last):', ...pythonFrames, '!shop.OutOfStock: item 7'],
  'Python, with two exceptions': [
    ...['Traceback (most recent call last):', ...pythonFrames, "!KeyError: 'price'", ''],
    ...['During handling of the above exception, another exception occurred:', ''],
    ...['Traceback (most recent call last):', ...pythonFrames, '!shop.OutOfStock: item 7'],
  ],
  Go: ['!panic: assignment to entry in nil map', '', ...times(200, goFrames)],
  'Go, with a signal': ['!panic: runtime error: nil pointer', '![signal SIGSEGV: addr=0x0]', '', ...times(9, goFrames)],
  'Node.js': [
    "!Error: Cannot find module 'pg'",
    'Require stack:',
    '- /srv/shop.js',
    ...times(30, (n) => `    at load (/srv/shop.js:${n}:9)`),
    ...["  code: 'MODULE_NOT_FOUND'", '}', '', 'Node.js v22.1.0'],
  ],
  'Node.js, out of memory': [
    '!FATAL ERROR: Reached heap limit',
    '----- Native stack trace -----',
    ...times(30, (n) => ` ${n}: 0xb8 v8::Heap [node]`),
  ],
  Rust: [
    "!thread 'main' panicked at src/main.rs:2:5:",
    '!no price',
    'stack backtrace:',
    ...times(30, (n) => [`  ${n}: shop::add`, '      at ./src/main.rs:2:5']),
  ],
  Ruby: ["!shop.rb:3:in 'add': no price (OutOfStock)", ...times(30, (n) => `\tfrom shop.rb:${n}:in 'add'`)],
  PHP: [
    '!PHP Fatal error:  Uncaught OutOfStock in /srv/shop.php:3',
    'Stack trace:',
    ...times(30, (n) => `#${n} /srv/shop.php(9): add()`),
  ],
  '.NET': ['!Unhandled exception. Shop.OutOfStock: no price', ...times(30, () => '   at Shop.Cart.Add(Item item)')],
  'a wrong flag': ['!shop: unknown flag --prot', 'Usage: shop [flags]', ...times(40, (n) => `  --flag${n}   a flag`)],
  'an error without a trace': ['!cannot open db.sqlite'],
};

for (const [name, marked] of Object.entries(TRACES))
  test(`the cause is kept: ${name}`, () => {
    const trace = marked.map((line) => line.replace(/^!/, ''));
    const wanted = [...marked.filter((line) => line.startsWith('!')).map((line) => line.slice(1)), EXITED];
    const complaints = times(30, (n) => `error: worker ${n} did not stop`);
    for (const after of [[], AFTER, complaints]) {
      const lines = linesOf(...BEFORE, ...trace, ...after);
      assert.equal(
        lines.filter((line) => wanted.includes(line)),
        wanted,
        lines.join('\n'),
      );
    }
  });

test('a gap says how many lines it has', () => {
  const lines = linesOf('shop.Stop: no price', ...javaFrames(100));
  const missing = Number(/^\((\d+) lines left out\)$/m.exec(lines.join('\n'))?.[1]);
  assert.is(lines.length, limits.logLines.linesMax);
  assert.is(lines.length - 1 + missing, 101 + OF_SYSTEMD.length);
});

test("the exit status is kept if journald has stored it before the program's last lines", () => {
  const killed = { MESSAGE: `${UNIT}: Main process exited, code=killed, status=11/SEGV`, _PID: '1' };
  assert.ok(linesOf(...BEFORE, killed, ...AFTER).includes(killed.MESSAGE));
});

test('a trace in one entry keeps its end', () => {
  const entry = ['Traceback (most recent call last):', ...pythonFrames, ...pythonFrames, 'shop.OutOfStock: item 7'];
  assert.ok(linesOf(entry.join('\n')).includes('shop.OutOfStock: item 7'));
});

test('the priority of a line makes it a cause', () => {
  assert.ok(linesOf(...BEFORE, { MESSAGE: 'Datenbank fehlt', PRIORITY: '3' }, ...AFTER).includes('Datenbank fehlt'));
});

test('an exception that the program has survived takes no room from the last lines', () => {
  const old = ['shop.TimeoutException', ...javaFrames(5)].map((MESSAGE) => ({ MESSAGE, __REALTIME_TIMESTAMP: '1000' }));
  assert.equal(linesOf(...old, ...AFTER).slice(0, -2), AFTER.slice(-18));
});

test('an entry with a million lines gives its last ones', () => {
  assert.is(linesOf(`${'a\n'.repeat(1_000_000)}the end`).at(-3), 'the end');
});

test.run();
