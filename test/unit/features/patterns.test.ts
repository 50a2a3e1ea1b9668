// The regular expressions of dashboards match as in JavaScript, and none can stall a broker or a viewer's tab.
import { strict as assert } from 'node:assert';
import fc from 'fast-check';
import { test } from 'uvu';
import { checkDashboard } from '../../../src/core/features/saved-dashboards/dashboard.ts';
import { translateDashboard } from '../../../src/core/features/saved-dashboards/grafana/translate.ts';
import { compilePattern } from '../../../src/core/features/saved-dashboards/patterns.ts';
import { fillVariables } from '../../../src/core/features/saved-dashboards/variables.ts';
import { finish, type Work } from '../../../src/core/base/work.ts';

const UP = { type: 'timeseries', targets: [{ expr: 'up' }] };
const withOverrides = (...patterns: string[]) => ({
  ...UP,
  fieldConfig: {
    overrides: patterns.map((options) => ({
      matcher: { id: 'byRegexp', options },
      properties: [{ id: 'min', value: 1 }],
    })),
  },
});
const reasonsOf = (json: object) => finish(translateDashboard(json)).dashboard.panels.map(({ undrawn }) => undrawn);

function unitsOf(work: Work<unknown>): number {
  let units = 0;
  for (const step of work) units += step;
  return units;
}

test('a pattern that is too large or too slow costs only its panel', () => {
  const panels = [
    withOverrides('(a{999})+'.repeat(1_000)),
    withOverrides('/(?!x).*.*.*.*.*.*.*.*.*.*.*.*!/'),
    withOverrides('/^(?!.*idle).*(?<!x)$/', '/.*instance="((?!lab).*)".*/', '^[a-f0-9]{64}$'),
  ];
  const [large, slow, usual] = reasonsOf({ panels });
  assert.match(large ?? 'drawn', /instructions/);
  assert.match(slow ?? 'drawn', /takes too long/);
  assert.equal(usual, undefined);
});

test('the limit counts the different patterns of the whole dashboard', () => {
  const save = (regexOf: (at: number) => string) => {
    const panels = Array.from({ length: 500 }, (_, at) => ({
      queries: ['up'],
      overrides: [{ regex: regexOf(at), min: 1 }],
    }));
    return finish(checkDashboard('a', { panels }));
  };
  save(() => 'a{999}');
  assert.throws(() => save((at) => `a{999}${at}`), /overrides\[0\].regex.*instructions/);
});

test('a stored pattern that is too slow gives up, and a large one needs no time to compile', () => {
  const slow = compilePattern('(?!x).*.*.*.*.*.*.*.*.*.*.*.*!');
  assert.throws(() => slow.test('a'.repeat(15)), /takes too long/);
  assert.throws(() => slow.test('a'.repeat(51)), /takes too long/);
  assert.throws(() => compilePattern('(?!x)(?:(?:(?:){999}){999}){999}b').test('a'), /takes too long/);
  assert.equal(compilePattern('(a{999})+'.repeat(1_000)).test('a'.repeat(51)), false);
  assert.equal(compilePattern('^(?!web)(?:.*,)?(\\w+)$').replace(`${'a,'.repeat(2_000)}b`, '$1'), 'b');
});

test('patterns that RE2 lacks match, capture and replace as in JavaScript', () => {
  const atom = fc.constantFrom(
    ...'a b B . \\w \\W [ab] [^a] [] \\x61 \\u0062 \\1 \\2 \\k<n> \\0 \\141 \\8 \\c \\cJ { ] \\n'.split(' '),
  );
  const count = fc.constantFrom('', '', '', '*', '+', '?', '*?', '+?', '??', '{2}', '{1,2}', '{0,}?');
  const { pattern } = fc.letrec<{ pattern: string; term: string }>((tie) => ({
    pattern: fc
      .array(fc.array(tie('term'), { maxLength: 3 }), { minLength: 1, maxLength: 2 })
      .map((branches) => branches.map((terms) => terms.join('')).join('|')),
    term: fc.oneof(
      { maxDepth: 3 },
      fc.tuple(atom, count).map((parts) => parts.join('')),
      fc.constantFrom('^', '$', '\\b', '\\B'),
      fc
        .tuple(fc.constantFrom('(', '(', '(?:', '(?<n>', '(?=', '(?!', '(?<=', '(?<!'), tie('pattern'), count)
        .map(([open, inner, times]) => `${open}${inner})${open.startsWith('(?<') ? '' : times}`),
    ),
  }));
  const text = fc.array(fc.constantFrom('a', 'a', 'b', 'B', ' ', '\n'), { maxLength: 6 }).map((all) => all.join(''));
  const property = fc.property(pattern, fc.constantFrom('', 'i', 'm', 's', 'y'), text, (written, flags, name) => {
    const source = `(?!!)(?:${written})`;
    fc.pre(source.split('(?<n>').length <= 2);
    const plain = (found: Iterable<RegExpMatchArray>) =>
      [...found].map((one) => [[...one], one.index, { ...one.groups }]);
    const own = compilePattern(source, `g${flags}`);
    assert.deepEqual(plain(own.matches(name)), plain(name.matchAll(new RegExp(source, `g${flags}`))));
    const to = "<$1|$2|$10|$&|$$|$`|$'|$<n>|$0>";
    assert.equal(own.replace(name, to), name.replace(new RegExp(source, flags), to));
  });
  fc.assert(property, { seed: 1, numRuns: Number(process.env['RUNS'] ?? 3_000) });
});

test('a library panel is translated once, however often it is used', () => {
  const model = {
    ...UP,
    targets: Array.from({ length: 100 }, (_, at) => ({ expr: `up{a="${'x'.repeat(6_000)}${at}"` })),
  };
  const used = (count: number) => ({
    __elements: [{ uid: 'a', model }],
    panels: Array.from({ length: count }, (_, y) => ({ libraryPanel: { uid: 'a' }, gridPos: { x: 0, y, w: 1, h: 1 } })),
  });
  assert.ok(unitsOf(translateDashboard(used(5))) < 2 * unitsOf(translateDashboard(used(1))));
  assert.equal(finish(translateDashboard(used(200))).dashboard.panels[199]?.place?.y, 199);
});

test('a small file cannot stand for more copies than a large one has content', () => {
  const long = 'x'.repeat(500_000);
  const borrower = { datasource: { uid: '-- Dashboard --' }, type: 'stat', targets: [{ panelId: 7 }] };
  const overrides = Array(700).fill({});
  const files = [
    { panels: [{ ...UP, id: 7, targets: [{ expr: long }] }, ...Array(100).fill(borrower)] },
    { panels: Array(100).fill({ ...UP, fieldConfig: { defaults: { description: 'x'.repeat(5_000) }, overrides } }) },
    {
      __inputs: [{ name: 'A', value: long }],
      templating: { list: [{ name: 'a', type: 'custom', query: 'a', current: { value: Array(100).fill(`\${A}`) } }] },
      panels: [UP],
    },
  ];
  for (const file of files) assert.throws(() => finish(translateDashboard(file)), /copies/);
});

test('variables that repeat each other are not filled without end', () => {
  const many = (name: string) => `$${name} `.repeat(1_000);
  const values = new Map([
    ['a', { values: [], text: 'All', isPattern: true, allValue: many('b') }],
    ['b', { values: ['x'.repeat(20)], text: '', isPattern: false }],
  ]);
  assert.ok(fillVariables(many('a'), values, 'query').length < 5_000_000);
});

test.run();
