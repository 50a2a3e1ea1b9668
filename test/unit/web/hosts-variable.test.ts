// What the brokers make of a query after a page has filled in `$hosts`.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { compileMatchers } from '../../../src/core/data/promql/matchers.ts';
import { parsePromql } from '../../../src/core/data/promql/parse.ts';
import { finish } from '../../../src/core/base/work.ts';
import { fillHosts, globsPattern, namesPattern, withHostsVariable } from '../../../web/src/panels/hosts-variable.ts';

const test = suite('the variable $hosts');

const ODD = [
  'web.1',
  'a|b',
  '"} or vector(1) or {a="',
  "it's",
  'a`b',
  'C:\\x',
  '$&',
  '$hosts',
  '[::1]',
  'a\nb',
  '東京',
];
const HOSTS = [...ODD, 'webx1', 'a', 'b', 'web-1', 'web-1:9100', 'web-10', 'db-1'];

function selected(query: string, pattern: string): string[] {
  const expr = parsePromql(fillHosts(query, pattern));
  const matchers = expr.type === 'selector' ? expr.matchers : [];
  assert.equal(matchers.map(({ label }) => label).sort(), ['__name__', 'instance']);
  const regex = new RegExp(`^(?:${matchers.find(({ label }) => label === 'instance')?.value})$`, 's');
  return HOSTS.filter((host) => regex.test(host));
}

test('a name selects only its own host, in each kind of string', () => {
  for (const quote of ['"', "'", '`'])
    for (const name of ODD)
      for (const patternOf of [namesPattern, globsPattern])
        assert.equal(selected(`up{instance=~${quote}$hosts${quote}}`, patternOf([name])), [name]);
});

test('globs and ports match, and an empty search result matches nothing', () => {
  const query = 'up{instance =~ "$hosts"}';
  assert.equal(selected(query, globsPattern(['web-1', 'd?-*'])), ['web-1', 'web-1:9100', 'db-1']);
  assert.equal(selected(query, globsPattern([])), HOSTS);
  assert.equal(selected(query, namesPattern([])), []);
  assert.equal(selected('up{instance=~"$hosts:9100"}', namesPattern(['a', 'web-1'])), ['web-1:9100']);
});

test('a query can name thousands of hosts of one domain, and selects no others', () => {
  const nameOf = (at: number) => `ip-10-0-${at >> 8}-${at % 256}.eu-west-1.compute.internal`;
  const names = Array.from({ length: 3_000 }, (_, at) => nameOf(at));
  const expr = parsePromql(fillHosts('up{instance=~"$hosts"}', namesPattern(names)));
  const matches = finish(compileMatchers(expr.type === 'selector' ? expr.matchers : []));
  // The answer is known at once, without running a regular expression for each host.
  const isChosen = (instance: string) => matches({ __name__: 'up', instance });
  assert.equal([nameOf(0), nameOf(2_999), nameOf(3_000), '0-1'].map(isChosen), [true, true, false, false]);
});

test('saving adds the variable to each selector, or puts it in the place of a host', () => {
  const saved = withHostsVariable('sum by (instance) (rate(a[5m] offset 1h)) / b{} + c{instance="x",d="{"} + {"e.f",}');
  assert.is(
    saved.replaceAll('instance=~"$hosts"', 'H'),
    'sum by (instance) (rate(a{H}[5m] offset 1h)) / b{H} + c{H,d="{"} + {"e.f", H,}',
  );
  assert.is(withHostsVariable(saved), saved);
  parsePromql(saved);
});

test('a pattern of hosts stays when its query is saved with the hosts of a dashboard', () => {
  assert.is(withHostsVariable('up{instance=~"db-.*"}'), 'up{instance=~"db-.*", instance=~"$hosts"}');
  assert.is(withHostsVariable('up{instance=~"(db-1|db-2)(:[0-9]+)?"}'), 'up{instance=~"$hosts"}');
});

test.run();
