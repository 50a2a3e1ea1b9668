// Matchers in Alertmanager's syntax, the fallback receiver, and the warnings about selectors that do not do what they say.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { isRoutedTo, parseRouting } from '../../../src/core/alerts/send/routing.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import { ofCluster } from '../../../src/core/alerts/send/selection.ts';
import { formWarnings, selectorWarnings } from '../../../src/core/alerts/send/selection-warnings.ts';
import { parseSilence, selectionOf } from '../../../src/core/alerts/send/silence.ts';
import { hostWarnings, ruleWarnings } from '../../../src/core/alerts/rules/warnings.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { inStoredSpelling } from '../../../src/core/data/model/other-spelling.ts';

const test = suite('matchers');

const ALERT = {
  ...{ ...ofCluster('disk-full', 'critical'), subject: 'web-1', host: 'web-1' },
  ...{ labels: { device: 'sda1', note: 'a, "b"\n' }, hostLabels: { team: 'shop', 'os.type': 'linux' } },
};
const selects = (matchers: unknown) => selectionOf(parseSilence({ matchers, for: '1h' }, 0))(ALERT);

test('matchers select by the labels of the alert and of its host', () => {
  const fitting = [
    ...['team=shop', ' team = "shop" ', 'team=~"shop|pay"', 'team!=pay', 'team!~"p.*"', 'instance=~web-\\d+'],
    ...[
      '{severity="critical", alertname=~"(?i)DISK-.+",}',
      'env!="test"',
      'env=""',
      'env=~".*"',
      'device=~"sd[a-c]{1,2}1"',
    ],
    ...['os.type=linux', 'os_type=linux', '"os.type"="linux"', 'note="a, \\"b\\"\\n"', 'constructor=""'],
  ];
  for (const text of fitting) assert.ok(selects(text), text);
  assert.ok(selects(fitting));
  for (const text of ['team=~"sho"', 'team=~"x|hop"', 'team=sh*', 'team!="shop"', 'env=~".+"', 'team=shop,env=test'])
    assert.not(selects(text), text);
});

test('matchers tell UTF-8 names apart, and have the escapes of Go beside them', () => {
  const alert = { ...ALERT, labels: { 'team.name': 'shop', 'cost center': 'a\tü', 团队: '店' } };
  const fits = (matchers: string) => selectionOf(parseSilence({ matchers, for: '1h' }, 0))(alert);
  const escaped = [String.raw`"cost center"="a\t\u00fc"`, String.raw`"cost\x20center"=~"a\t\u00fc"`];
  for (const text of ['team.name=shop', 'team_name=shop', '{团队=店, "环境"=""}', ...escaped])
    assert.ok(fits(text), text);
  for (const text of ['环境=店', '"team name"=shop', 'team-name=shop']) assert.not(fits(text), text);
});

test('a wrong matcher is refused with what would be right', () => {
  const cases: readonly [unknown, string][] = [
    ...['team', '', '{}', '=shop', 'team~shop', 'team="shop', 'team=shop,pay', 'team=a"b', 'a="b" c="d"'].map(
      (text): [string, string] => [text, 'such as team=~"shop|pay"'],
    ),
    ['team=~"(shop"', 'missing closing )'],
    ['team=~"*"', 'write .* for any text'],
    ['team=~"(a.){999}"', 'at most 2000'],
    [Array.from({ length: 101 }, () => 'a=b'), 'at most 100'],
    [{ team: 'shop' }, 'a list of texts'],
  ];
  for (const [matchers, message] of cases)
    assert.throws(
      () => selects(matchers),
      (error: unknown) =>
        error instanceof VedetteError && error.field === 'matchers' && error.message.includes(message),
      JSON.stringify(matchers),
    );
});

test('a fallback gets what goes to nobody else, and what a rule sends to it by name', () => {
  const written = {
    shop: { match: { matchers: ['team=shop'] } },
    rest: { fallback: true },
    urgent: { fallback: true, match: { severity: 'critical' } },
  };
  const all = new Map(Object.entries(written).map(([name, json]) => [name, parseRouting(json)]));
  const told = (team: string, severity: string, to: string[] = []) =>
    [...all]
      .filter((named) => isRoutedTo({ ...ALERT, severity, hostLabels: { team } }, { to }, named, all))
      .map(([name]) => name);
  assert.equal(told('shop', 'critical'), ['shop']);
  assert.equal(told('pay', 'warning'), ['rest']);
  assert.equal(told('pay', 'critical'), ['rest', 'urgent']);
  assert.equal(told('shop', 'warning', ['shop', 'rest']), ['shop', 'rest']);
  assert.equal(told('shop', 'warning', ['deleted']), ['rest']);
});

const FOREIGN = [
  ...['~web-.*', 'web-.*', 'web-.+', '^web-1$', 'web-[12]', 'web-\\d', '(web-1)', 'web-1|web-2', '/web/', 'web-{1,2}'],
  ...['!web-2', '!db-*', '"web-1"', "'web-1'", '"web-*"', 'web-1,web-2', '=web-1'],
];
const names = { metrics: ['load'], hosts: ['web-1'], labels: new Map([['role', new Set(['web-1', 'a|b'])]]) };
const warningsOf = (selector: object, known: typeof names | null = names) =>
  selectorWarnings(selector, { names: known, rules: [...builtInRules.values()], alerts: [ALERT] });

test('a regular expression, a negation, quotes or a list in the place of a glob get a warning', () => {
  for (const pattern of FOREIGN)
    for (const known of [names, null]) {
      const rule = (fields: object) => ruleWarnings(parseRule('r', { metric: 'load', threshold: 1, ...fields }), known);
      const all = [
        hostWarnings([pattern], known?.hosts),
        warningsOf({ labels: { instance: pattern } }, known),
        warningsOf({ labels: { role: pattern } }, known),
        warningsOf({ labels: { severity: pattern } }, known),
        ...[{ severity: [pattern] }, { hosts: [pattern] }, { labels: { team: pattern } }].map(formWarnings),
        rule({ hosts: pattern }),
        rule({ labels: { role: pattern } }),
        rule({ metric: 'load{role!=db}' }),
        rule({ metric: 'load{role=~"web.*"}' }),
      ];
      for (const [at, warnings] of all.entries())
        assert.match(warnings.join(), 'values are names or globs', `${pattern} in place ${at}`);
    }
});

test('selectors that work get no warning', () => {
  const labels = {
    instance: 'web-*',
    role: 'a|b',
    team: 'shop',
    env: '',
    severity: 'critical',
    alertname: 'no-quorum',
  };
  assert.equal(warningsOf({ labels, matchers: ['team=~"shop|pay"', 'env!="test"', 'os_type=linux'] }), []);
  assert.equal(
    [...builtInRules.values()].flatMap((rule) => ruleWarnings(rule, null)),
    [],
  );
});

test('matchers that match nothing say why', () => {
  const cases = {
    'instance=web-*': '=~ takes a regular expression',
    'instance=~web-*': 'any text is .*',
    'team=~"shop,pay"': '| separates the choices',
    "team='shop'": 'only double quotes',
    'team==shop': 'the operators are',
    'team!="shop|pay"': 'excludes nothing',
    'team=shpo': 'did you mean shop?',
    'taem!="shop"': 'excludes nothing: no host and no active alert has the label taem; did you mean team?',
    'taem=~".*"': 'excludes nothing: no host',
    'alertname!="cpu-hihg"': 'excludes nothing; did you mean cpu-high?',
    'team=shop, team=pay': 'no alert can have both',
  };
  for (const [text, advice] of Object.entries(cases))
    assert.match(warningsOf({ matchers: [text] }).join(), advice, text);
});

test('a selector gets the spelling in which its metric and its labels are stored', () => {
  const stored = [
    { metric: 'system.network.io', unit: 'By', kind: 'counter', labels: { 'network.io.direction': 'receive' } },
    { metric: 'system_memory_utilization_ratio', unit: '', kind: 'gauge', labels: {} },
    { metric: 'a.b', unit: '', kind: 'gauge', labels: {} },
    { metric: 'a_b', unit: '', kind: 'gauge', labels: {} },
  ] as const;
  const cases = {
    'system_network_io_bytes_total{network_io_direction="receive"}':
      'system.network.io{network.io.direction="receive"}',
    system_network_io: 'system.network.io',
    'system.memory.utilization': 'system_memory_utilization_ratio',
    a_b: 'a_b',
    'a_*': 'a_*',
  };
  for (const [written, meant] of Object.entries(cases)) assert.is(inStoredSpelling(written, stored), meant);
});

test.run();
