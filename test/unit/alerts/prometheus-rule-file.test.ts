// systems: linux darwin
// Rule files of Prometheus, as `vedette alerts apply` reads them and names their rules.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { emptyRuleFile, type RuleFile } from '../../../src/actors/features/provisioning/rule-file.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { nameRules } from '../../../src/actors/features/provisioning/rule-names.ts';
import type { RuleJson } from '../../../src/core/alerts/rules/rule.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('rule files of Prometheus');

const FILE = `groups:
  - name: hosts
    interval: 30s
    rules:
      - alert: HostDown
        expr: up == 0
        for: 1h30m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is down"
      - { alert: DiskFull, expr: free < 0.1, annotations: { summary: "{{ $value | humanize }} left" } }
      - { alert: DiskFull, expr: free < 0.05, labels: { severity: critical } }
      - { record: "load:avg", expr: avg(load), labels: { team: ops } }
`;

const group = (name: string, ...rules: string[]): string =>
  `groups:\n- name: ${name}\n  rules:\n${rules.map((rule) => `  - ${rule}\n`).join('')}`;

function valid(text: string): RuleFile {
  const file = parseRuleFile(text, 'rules.yml');
  assert.equal(file.problems, []);
  return file;
}

test('each problem is reported with its line number', () => {
  const problems = (text: string) => parseRuleFile(text, 'rules.yml').problems;
  assert.equal(
    problems(FILE.replace('up == 0', 'up === 0').replace('load:avg', 'a{b}').replace('alert: DiskFull, ', '')),
    [
      'rules.yml:6: HostDown: 1:6: parse error: unexpected "="',
      'rules.yml:11: rule: a rule needs a name: set "alert" or "record"',
      'rules.yml:13: a{b}: "a{b}" is not a name for a metric; write for example job:load:avg',
    ],
  );
  assert.equal(problems(FILE.replace('expr: up', 'exprs: up').replace('for: 1h30m', 'for: 5')), [
    'rules.yml:6: HostDown: a rule has no field "exprs"; did you mean expr?',
  ]);
  assert.match(problems(FILE.replace('1h30m', '5')).join(), /^rules.yml:7: HostDown: for is "5"/);
  assert.equal(problems('groups:\n  - name: a\n    rules:\n      alert: A\n      expr: up\n'), [
    'rules.yml:3: group: rules must be a list: begin each of its items with "- "',
  ]);
  assert.match(problems('groups:\n  name: a\n').join(), /^rules.yml:1: .*must be a list/);
  assert.match(problems('rules:\n- alert: A\n  expr: up\n').join(), /^rules.yml:1: .*belong into "groups"/);
  assert.match(problems('group: []\n').join(), /^rules.yml:1: .*did you mean groups/);
  assert.match(valid(`${FILE}rule: {}\n`).ignored.join(), /^rules.yml:14: rule: this is skipped/);
  assert.match(problems(FILE.replace('is down"', 'is down')).join(), /^rules.yml:1[01]: /);
});

test('what Prometheus loads, but cannot work here, is a warning with its line', () => {
  const { warnings, imported } = valid(
    FILE.replace('avg(load)', '"up[5m]"').replace('up == 0', 'info(a)').replace('humanize', 'toTime'),
  );
  assert.is(imported.length, 4);
  assert.match(warnings[0] ?? '', /^rules.yml:6: HostDown: the rule cannot be evaluated: info is not supported/);
  assert.equal(warnings.slice(1), [
    'rules.yml:11: DiskFull: the template of summary cannot be filled in: toTime is not supported',
    'rules.yml:13: load:avg: the rule cannot be evaluated: the query gives a matrix; a rule needs one value for each series',
  ]);
});

test('the fields of Prometheus 3 are kept, and texts stay as they are written', () => {
  const { imported } = valid(`groups:
- name: 主机
  limit: 5
  query_offset: 1m
  labels: { team: ops, severity: page }
  rules:
  - &first { alert: 内存 不足, expr: 1, for: 0, keep_firing_for: 1w, labels: { os.version: 22.10, id: 0042, on: true, team: } }
  - { <<: *first, alert: 404, expr: "holt_winters(a[1m], 0.5, 0.5)" }
  - { record: http.requests, expr: a, for: 0s }
`);
  assert.equal(imported[0]?.body['prometheus'], {
    ...{
      name: '内存 不足',
      file: 'rules.yml',
      group: '主机',
      place: 0,
      queryOffset: '1m',
      limit: 5,
      keepFiringFor: '7d',
    },
    labels: { team: '', severity: 'page', 'os.version': '22.10', id: '0042', on: 'true' },
  });
  assert.equal(
    imported.map(({ prometheus, body }) => [prometheus.name, body['promql'], body['severity']]),
    [
      ['内存 不足', '1', 'page'],
      ['404', 'double_exponential_smoothing(a[1m], 0.5, 0.5)', 'page'],
      ['http.requests', 'a', undefined],
    ],
  );
  const own = valid(
    'rules:\n  0042: { metric: a, threshold: 1, off: true, hosts: [0042], labels: { off: 22.10 }, severity: 1 }',
  );
  assert.equal(
    [...own.rules],
    [['0042', { metric: 'a', threshold: 1, off: true, hosts: ['0042'], labels: { off: '22.10' }, severity: '1' }]],
  );
});

test('YAML that only Go accepts is read, and so are empty files and many aliases', () => {
  const rule =
    'alert: A\n    expr: "a\n> 1"#why\n    labels: {\n    a: b,\n  c: d\n    }\n    annotations:\n      summary: \'one\n      two\'';
  const [{ body, prometheus } = assert.unreachable() as never] = valid(group('a', rule)).imported;
  assert.equal(
    [body['promql'], prometheus.labels, prometheus.annotations],
    ['a > 1', { a: 'b', c: 'd' }, { summary: 'one two' }],
  );
  for (const text of ['', '# nothing', 'null', '{}', 'groups:', 'groups: [{ name: a, rules: }]', '---\n---\n'])
    valid(text);
  const aliases = Array.from({ length: 200 }, (_, n) => `{ <<: *a, alert: A${n} }`);
  assert.is(valid(group('a', '&a { alert: A, expr: up }', ...aliases)).imported.length, 201);
});

test('every PrometheusRule of a file is read, also in a List', () => {
  const resource = (name: string) =>
    JSON.stringify({
      kind: 'PrometheusRule',
      metadata: { name },
      spec: { groups: [{ name: 'g', rules: [{ alert: 'A', expr: 1 }] }] },
    });
  const { imported, ignored } = valid(
    `${resource('a')}\n---\nkind: Service\n---\nkind: List\nitems: [${resource('b')}]\n---\n${FILE}`,
  );
  assert.equal(
    imported.slice(0, 3).map(({ prometheus }) => prometheus.file),
    ['rules.yml#a', 'rules.yml#b', 'rules.yml'],
  );
  assert.equal(ignored, ['rules.yml:3: Service: this document is skipped, because it is no PrometheusRule']);
});

test('a folder is read once, in any encoding of Unicode; another encoding is refused', () => {
  const folder = tempDirectory('rules');
  mkdirSync(join(folder, 'below'));
  symlinkSync(folder, join(folder, 'below', 'loop'));
  const text = `\ufeff${group('a', 'alert: 忙\n    expr: |\n      up\n      == 0')}`.replaceAll('\n', '\r\n');
  writeFileSync(join(folder, 'a.yml'), text);
  writeFileSync(join(folder, 'below', 'b.yaml'), text, 'utf16le');
  writeFileSync(join(folder, 'c.rules'), Buffer.from(text, 'utf16le').swap16());
  writeFileSync(join(folder, 'gbk.txt'), Buffer.from('rules:\n  a: { message: \xc3\xa6\xc3 }', 'latin1'));
  const { imported, problems, ignored } = readRuleFiles([folder, join(folder, 'a.yml'), join(folder, 'gbk.txt')]);
  assert.equal(
    imported.map(({ prometheus, body }) => [prometheus.name, body['promql']]),
    Array.from({ length: 3 }, () => ['忙', 'up\n== 0']),
  );
  assert.equal(problems, [`${join(folder, 'gbk.txt')}:2: this is not UTF-8; save the file as UTF-8`]);
  assert.match(ignored.join(), 'skipped 1 file');
});

/** Applies files to a map of rules, as the command does to a cluster. */
function createCluster(stored = new Map<string, RuleJson>()) {
  const existing = new Set<string>();
  function apply(path: string, text: string) {
    existing.add(path);
    const { imported, sources } = parseRuleFile(text, path, emptyRuleFile());
    const naming = nameRules(imported, { stored, sources, reserved: [], exists: (other) => existing.has(other) });
    for (const [name, body] of naming.named) stored.set(name, body);
    return naming;
  }
  const queries = () => Object.fromEntries([...stored].map(([name, { promql }]) => [name, promql]));
  return { apply, queries, existing, stored };
}

test('rules with one name are all kept, and each keeps its name when the file changes', () => {
  const { apply, queries, stored } = createCluster();
  const low = (limit: number) => `{ alert: 磁盘 满, expr: a < ${limit} }`;
  const critical = (limit: number) => `{ alert: 磁盘 满, expr: a < ${limit}, labels: { severity: critical } }`;
  apply('/a.yml', group('g', low(10), critical(5), '{ record: "a:b", expr: x }', '{ record: "a:b", expr: y }'));
  assert.equal(queries(), { '磁盘-满': 'a < 10', '磁盘-满-critical': 'a < 5', 'a:b': 'x', 'a:b-2': 'y' });
  stored.set('磁盘-满', { ...stored.get('磁盘-满'), off: true });
  const { leftOver, warnings } = apply('/a.yml', group('g', critical(6), low(11), '{ record: "a:b", expr: y }'));
  assert.equal(queries(), { '磁盘-满': 'a < 11', '磁盘-满-critical': 'a < 6', 'a:b': 'x', 'a:b-2': 'y' });
  assert.equal([leftOver, warnings, stored.get('磁盘-满')?.['off']], [['a:b'], [], true]);
});

test('a second file does not replace the rules of the first, unless the first has moved', () => {
  const { apply, queries, existing } = createCluster();
  apply('/db/rules.yml', group('g', '{ alert: Down, expr: db }'));
  assert.match(apply('/web/rules.yml', group('g', '{ alert: Down, expr: web }')).warnings.join(), 'Both are evaluated');
  existing.delete('/db/rules.yml');
  assert.match(
    apply('/new/rules.yml', group('g', '{ alert: Down, expr: db2 }')).warnings.join(),
    'replaces the rule from /db',
  );
  assert.equal(queries(), { Down: 'db2', 'Down-2': 'web' });
});

test('a file takes over the rules that release 0.1.0 made from it, and no others', () => {
  const { apply, queries } = createCluster(
    new Map([
      ['CPU-', { promql: 'a' }],
      ['cpu-high', { metric: 'cpu' }],
    ]),
  );
  apply('/a.yml', group('g', '{ alert: CPU负载高, expr: a }', '{ alert: cpu-high, expr: b }'));
  assert.equal(queries(), { 'CPU-': 'a', 'cpu-high': undefined, 'cpu-high-g': 'b' });
});

test.run();
