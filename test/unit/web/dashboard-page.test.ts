// The layout of dashboards, the options of their variables, and the changes of Edit.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Panel, Variable } from '../../../src/core/features/saved-dashboards/model.ts';
import { listText, questionOf, readList } from '../../../src/core/features/saved-dashboards/variable-syntax.ts';
import { ALL, chosenOf } from '../../../src/core/features/saved-dashboards/variables.ts';
import { fillPanel, withKind, withQueries } from '../../../web/src/pages/dashboards/fill-panel.ts';
import {
  added,
  closeGaps,
  moved,
  placeOfCopy,
  replaced,
  sectionsOf,
} from '../../../web/src/pages/dashboards/layout.ts';
import {
  existing,
  inOrderOfUse,
  optionsOf,
  seriesText,
  valuesOf,
} from '../../../web/src/pages/dashboards/variable-options.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('dashboard page');

const flowing = (title: string): Panel => ({ title, kind: 'chart', queries: [{ promql: 'up' }] });
const at = (title: string, x: number, y: number, width: number, height: number) => ({
  ...flowing(title),
  place: { x, y, width, height },
});
const row = (title: string, folded = false): Panel => ({ title, kind: 'row', queries: [], ...(folded && { folded }) });
const picture = (panels: readonly Panel[] | null) =>
  panels?.map(({ title, place }) => (place ? `${title}@${place.x},${place.y}` : title)).join(' ');
const drawn = (panels: readonly Panel[]) => closeGaps((sectionsOf(panels)[0]?.panels ?? []) as ReturnType<typeof at>[]);

test('panels keep their columns, and gaps close upward', () => {
  const panels = [at('c', 0, 433, 24, 4), at('b', 12, 21, 12, 3), at('d', 18, 700, 6, 2), at('a', 0, 30, 6, 8)];
  assert.is(picture(drawn(panels)), 'a@0,0 b@12,0 c@0,8 d@18,12');
});

test('the copies of a panel share the width, or stand below each other', () => {
  const copies = (count: number, sideBySide?: number) =>
    Array.from({ length: count }, (_, n) => ({
      ...flowing(`${n}`),
      place: placeOfCopy({ x: 3, y: 0, width: 5, height: 2 }, n, count, sideBySide),
    }));
  assert.is(picture(drawn(copies(2))), '0@0,0 1@12,0');
  assert.is(picture(drawn([...copies(5), at('next', 0, 2, 24, 1)])), '0@0,0 1@6,0 2@12,0 3@18,0 4@0,2 next@0,4');
  assert.is(picture(drawn(copies(2, 1))), '0@3,0 1@3,2');
});

test('a panel moves in reading order and into the next row, and a row takes its panels along', () => {
  const [a, b, two, c] = [at('a', 0, 5, 18, 4), at('b', 18, 5, 6, 4), row('Two'), at('c', 6, 90, 6, 4)];
  const all = [row('One'), b, a, two, c];
  assert.is(picture(moved(all, a, 1)), 'One b@0,0 a@6,0 Two c@6,90');
  assert.is(picture(moved(all, b, 1)), 'One a@0,0 Two b@0,0 c@6,0');
  assert.is(picture(moved(all, two, -1)), 'Two c@6,90 One a@0,5 b@18,5');
  assert.equal([moved(all, c, 1), moved(all, two, 1), moved(all, all[0] as Panel, -1)], [null, null, null]);
  assert.is(picture(replaced(all, two)), 'One a@0,0 b@18,0 c@0,4');
  assert.is(
    picture(added([...all, row('Three', true), c], flowing('new'))),
    'One b@18,5 a@0,5 Two c@6,90 new Three c@6,90',
  );
});

test('panels flow until one of them gets a size', () => {
  const [a, b] = [flowing('a'), flowing('b')];
  assert.equal(moved([a, b], b, -1), [b, a]);
  assert.is(picture(replaced([a, b], b, at('b', 0, 0, 8, 5))), 'a@0,0 b@12,0');
});

test('after any move, panels are drawn in the new order, and none overlaps another', () => {
  const size = fc.record({ width: fc.integer({ min: 1, max: 24 }), height: fc.integer({ min: 1, max: 9 }) });
  fc.assert(
    fc.property(fc.array(size, { minLength: 2, maxLength: 12 }), fc.nat(), (sizes, pick) => {
      const all = sizes.map(({ width, height }, n) => at(`${n}`, 0, 10 * n, width, height));
      const from = pick % (all.length - 1);
      const shown = drawn(moved(all, all[from] as Panel, 1) ?? []);
      const order = all.map((_, n) => `${n === from ? n + 1 : n === from + 1 ? from : n}`);
      assert.equal(
        shown.map(({ title }) => title),
        order,
      );
      const cells = shown.flatMap(({ place: { x, y, width, height } }) =>
        Array.from({ length: width * height }, (_, n) => `${x + (n % width)},${y + Math.floor(n / width)}`),
      );
      assert.is(new Set(cells).size, cells.length);
    }),
  );
});

test('the queries of variables are read as Grafana reads them', () => {
  const of = (label: string, selector: string) => ({ of: 'values', label, selector });
  assert.equal(questionOf('label_values(job)'), of('job', ''));
  assert.equal(questionOf(' label_values(up{a="1,2",\nb=~"(x)"} , job ) '), of('job', 'up{a="1,2",\nb=~"(x)"}'));
  assert.equal(questionOf('label_values({ }, "host.name")'), of('host.name', ''));
  assert.equal(questionOf('label_names()'), { of: 'labels', selector: '' });
  assert.equal(questionOf('label_names(cpu)'), { of: 'labels', selector: '{__name__=~".*cpu.*"}' });
  assert.equal(questionOf('metrics(node_.*)'), { of: 'metrics', pattern: 'node_.*' });
  assert.equal(questionOf('query_result(topk(3, up))'), { of: 'result', promql: 'topk(3, up)' });
  assert.equal(questionOf('up{job="a"}'), { of: 'series', selector: 'up{job="a"}' });
});

test('adding to a list changes none of its values', () => {
  const options = [...readList('a : b : c, d\\,e'), { value: 'f : g' }];
  assert.equal(options.slice(0, 2), [{ value: 'c', text: 'a : b' }, { value: 'd,e' }]);
  assert.equal(readList(`${listText(options)}, h, `, options), [...options, { value: 'h' }]);
});

test('a regex chooses and shortens the options, and each order is that of Grafana', () => {
  const values = (regex: string, sort?: Variable['sort']) =>
    optionsOf(['web-10:80', 'web-9:80', 'web-9:81', 'Db'], regex, sort).map(({ value }) => value);
  assert.equal(values('web'), []);
  assert.equal(values('/web/'), ['web-10:80', 'web-9:80', 'web-9:81']);
  assert.equal(values('(.*):.*', 'number'), ['web-9', 'web-10']);
  assert.equal(values('/(\\d+)/g', 'number-desc'), ['81', '80', '10', '9']);
  assert.equal(values('/^(db|web)/i', 'text'), ['Db', 'web']);
  assert.equal(values('', 'text-desc'), ['web-9:81', 'web-9:80', 'web-10:80', 'Db']);
  const series = [seriesText({ __name__: 'port', index: '3', name: 'uplink' })];
  const named = optionsOf(series, '/name="(?<text>[^"]+)|index="(?<value>[^"]+)/g', undefined);
  assert.equal(named, [{ value: '3', text: 'uplink' }]);
  assert.equal(values('/^(?!web)(.)/'), ['D']);
  assert.equal(optionsOf(['a'.repeat(200)], '/^(\\w+_?)*!$/', undefined), []);
  assert.throws(() => optionsOf(['b'.repeat(50)], '(?!a)(b+)*!', undefined), /takes too long/);
  assert.throws(() => values('('), /regular expression/);
});

test('a saved choice that does not exist here becomes All, or else the first option', () => {
  const options = [{ value: 'a' }, { value: 'b', text: 'Bee' }];
  const one: Variable = { name: 'x', kind: 'query' };
  assert.equal(existing(one, [['gone']], options), ['a']);
  assert.equal(existing(one, [[ALL]], options), ['a']);
  assert.equal(existing(one, [['Bee']], options), ['b']);
  assert.equal(existing(one, [['a']], []), []);
  assert.equal(existing({ ...one, multiple: true }, [['gone', 'b']], options), ['b']);
  assert.equal(existing({ ...one, all: true }, [['gone']], options), [ALL]);
  assert.equal(valuesOf({ ...one, all: true }, ['All'], options), [ALL]);
  assert.equal(valuesOf(one, ['$__auto_interval_x'], [{ value: '1m' }, { value: '$__auto' }]), ['$__auto']);
});

test('variables load after those that they use, and a circle is found', () => {
  const variables = Object.entries({ a: '$b', b: 'up{x="$b"}', c: '[[d]]', d: '$c $a' }).map(
    ([name, query]): Variable => ({ name, kind: 'query', query }),
  );
  const { ordered, circular } = inOrderOfUse(variables);
  assert.equal(
    [ordered, circular].map((some) => some.map(({ name }) => name).join('')),
    ['ba', 'cd'],
  );
});

test('a panel gets escaped values in its queries, and plain ones in its texts', () => {
  const values = new Map([['x', chosenOf({ name: 'x', kind: 'list', multiple: true }, ['a.b', 'c'])]]);
  const filled = fillPanel(
    { title: 'Of $x', kind: 'chart', repeat: 'x', queries: [{ promql: 'up{x=~"$x"}' }] },
    values,
  );
  assert.equal([filled.title, filled.queries], ['Of a.b + c', [{ promql: 'up{x=~"(a\\\\.b|c)"}' }]]);
});

test('queries that come back from Explore keep their other fields, and the ids that overrides refer to', () => {
  const before: Panel = {
    ...{ title: '', kind: 'table', overrides: [{ query: 'B', unit: 's' }] },
    queries: [
      { promql: 'a' },
      { promql: 'b', name: 'Bee', instant: true },
      { promql: 'c', format: 'table' },
      { promql: 'd' },
    ],
  };
  assert.equal(withQueries(before, before.queries.slice(0, 3), 3), before);
  assert.equal(withQueries(before, [{ promql: 'b + 1', name: 'Bee' }, { promql: 'c' }], 3).queries, [
    { promql: 'b + 1', name: 'Bee', instant: true, id: 'B' },
    { promql: 'c', format: 'table', id: 'C' },
    { promql: 'd', id: 'D' },
  ]);
  const longer = withQueries(before, [{ promql: 'new' }, ...before.queries], 4).queries;
  assert.equal(
    longer.map(({ id }) => id),
    ['E', 'A', 'B', 'C', 'D'],
  );
});

test('a gauge that becomes a chart asks for series over the whole range', () => {
  const gauge: Panel = { title: '', kind: 'gauge', queries: [{ promql: 'up', instant: true, format: 'table' }] };
  assert.equal(
    [withKind(gauge, 'chart').queries, withKind(gauge, 'bars').queries],
    [[{ promql: 'up' }], gauge.queries],
  );
});

test.run();
