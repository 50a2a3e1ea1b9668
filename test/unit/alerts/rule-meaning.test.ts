// What a rule means, what it replaces, and how a changed built-in rule is stored.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createAlertDocuments, openAlertStores } from '../../../src/actors/alerts/documents.ts';
import type { DocumentPorts } from '../../../src/actors/cluster/control/document-store.ts';
import { planFor } from '../../../src/actors/features/provisioning/plan-changes.ts';
import { parseRuleFile } from '../../../src/cli/manage/alerts/rule-file.ts';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { NO_TIES, tiesOf } from '../../../src/core/alerts/inhibitions/ties.ts';
import { isServiceDown } from '../../../src/core/alerts/rules/meaning.ts';
import { replacementOf } from '../../../src/core/alerts/rules/replacement.ts';
import { ruleJson } from '../../../src/core/alerts/rules/rule.ts';
import { readRule, storedRule, writtenRule } from '../../../src/core/alerts/rules/stored-rule.ts';
import type { Check } from '../../../src/core/features/checks/check.ts';
import { undecided, type Verdict } from '../../../src/core/features/checks/vote.ts';
import { parseRecordingRule } from '../../../src/core/alerts/rules/recording-rule.ts';
import { WHOLE_COPIES } from '../../compatibility/whole-copies.ts';

const test = suite('the meaning of rules');
const allOn = () => true;
const replaced = (rule: object) => replacementOf(writtenRule('mine', rule))?.rules.join() ?? '';
const fromCluster = (name: string) => ({ name, file: 'kubernetes#team/rules' });

test('the end of a built-in alert names each thing that its beginning names', () => {
  const thingsIn = (text: string): string[] =>
    text.match(/\{(?:host|labels\.[\w.]*(?:name|mountpoint|device|id|site|port|runtime))\}/g) ?? [];
  const lacking = [...builtInRules.values()].flatMap(({ name, message, resolved }) =>
    resolved === '' ? [] : thingsIn(message).flatMap((thing) => (resolved.includes(thing) ? [] : `${name} ${thing}`)),
  );
  assert.equal(lacking, []);
});

test('a rule replaces the built-in one whose comparison it makes', () => {
  for (const [promql, builtIn] of [
    ['pg_up{port="5432"} == 0', 'postgresql-down'],
    ['1 > min by (instance) (mysql_up) or absent(mysql_up)', 'mysql-down'],
    ['(redis_up != 1) * on (instance) group_left (nodename) node_uname_info', 'redis-down'],
    ['mysql_global_variables_read_only > 0 unless maintenance', 'mysql-read-only'],
    ['redis_aof_last_write_status == 0', 'redis-saving-fails'],
    ['increase(redis_restarts_total[5m]) > 5', 'redis-restarting'],
    ['100 * redis_memory_used_bytes / redis_memory_max_bytes > 95', 'redis-memory-full'],
    ['mysql_global_status_threads_connected > 0.8 * mysql_global_variables_max_connections', 'mysql-connections-full'],
    ['up == 0', 'target-down,host-offline'],
  ])
    assert.is(replaced({ promql }), builtIn, promql);
  assert.is(replaced({ metric: 'nginx_up', when: 'below', threshold: 1 }), 'nginx-down');
  assert.is(replaced({ metric: 'vedette.host.offline', threshold: 0.5 }), 'target-down');
  const ofJob = replacementOf(writtenRule('mine', { promql: 'max_over_time(up{job="api"}[2m]) == 0' }));
  assert.equal([ofJob?.job, ofJob?.rangeMs], ['api', 120_000]);
});

test('a rule that only mentions the metric replaces nothing', () => {
  for (const promql of [
    'mysql_global_status_threads_connected > 100 and on (instance) mysql_global_variables_read_only == 1',
    'redis_connected_clients > 100 # redis_aof_last_write_status == 0',
    'redis_connected_clients > 100 unless redis_up == 0',
    'redis_connected_clients > 100 or redis_up == 0',
    'redis_aof_last_write_status == 1',
    'mysql_global_variables_read_only == 0',
    'mysql_global_variables_read_only >= 0',
    'mysql_global_variables_read_only',
    'changes(redis_errors_total{err="WRONGTYPE"}[2m]) > 2',
    'redis_up == bool 0',
    'redis_up offset 1d == 0',
    'avg_over_time(redis_up[1d]) < 0.99',
    'absent(redis_up)',
    Array(20).fill('(redis_up or pg_up)').join(' / '),
  ])
    assert.is(replaced({ promql }), '', promql);
  assert.is(replaced({ metric: 'vedette.target.down', when: 'below', threshold: 0.5 }), '');
  assert.is(replaced({ promql: 'redis_up == 0', off: true }), '');
  for (const rule of builtInRules.values()) assert.is(replacementOf(rule), null, rule.name);
});

test('replaces names any built-in rule, and survives GET and PUT', () => {
  const rule = writtenRule('mine', { promql: 'free < 1', replaces: ['disk-full'] });
  assert.is(replaced(ruleJson(readRule('mine', storedRule(rule)))), 'disk-full');
  assert.throws(() => replaced({ promql: 'a', replaces: ['disk-ful'] }), /"disk-ful".*did you mean.*disk-full/);
  assert.throws(() => replaced({ promql: 'a', means: 'sad' }), /means is "sad"; it must be one of down/);
});

test('a file may declare a meaning, and applying a file of Prometheus again keeps one', () => {
  assert.equal(
    parseRuleFile('rules: { disk-full: { usedUpAt: 0.98 }, mysql-down: { needsSeenUp: false } }', 'a.yml').problems,
    [],
  );
  const file = parseRuleFile('groups: [{ name: g, rules: [{ alert: Full, expr: free < 1 }] }]', 'a.yml');
  const stored = new Map([['Full', { ...file.imported[0]?.body, replaces: ['disk-full'] }]]);
  assert.equal(planFor(file, 'rules', stored, () => true).named, stored);
});

test('a narrowed built-in rule keeps its meaning, and a namesake or a copy gets none', () => {
  const narrowed = writtenRule('mysql-down', { metric: 'mysql_up{port=3306}' });
  assert.ok(isServiceDown(readRule('mysql-down', storedRule(narrowed))));
  assert.ok(writtenRule('redis-refuses-writes', { promql: 'redis_refusing_writes{port="1"}' }).isBuiltIn);
  assert.not(writtenRule('mysql-down', { metric: 'queue_length', threshold: 5 }).isBuiltIn);
  assert.not(writtenRule('mysql-down', { when: 'above' }).isBuiltIn);
  assert.not(
    writtenRule('postgresql-connections-full', { promql: '100 * pg_connections_ratio', threshold: 80 }).isBuiltIn,
  );
  assert.is(writtenRule('copy', ruleJson(narrowed)).service, '');
});

test('each built-in rule that is read, switched off and put again is stored as this change', () => {
  for (const [name, usual] of builtInRules) {
    const rule = writtenRule(name, { ...ruleJson(usual), off: true });
    assert.equal(storedRule(rule), { changes: { off: true } });
    assert.equal(readRule(name, { changes: { off: true } }), { ...usual, off: true });
  }
});

test('the whole copies of all releases keep their values and their meaning, also once they are stored as changes', () => {
  for (const [release, copy] of Object.entries(WHOLE_COPIES)) {
    const rule = readRule(copy.name, copy);
    assert.ok(rule.isBuiltIn, release);
    const usual = builtInRules.get(copy.name);
    assert.is(rule.promql, usual?.promql);
    // The query of 0.3.0 becomes today's, and so does its message.
    const renewed = release === '0.3.0' ? { promql: usual?.promql, message: usual?.message } : {};
    assert.equal(ruleJson(rule), { severity: 'warning', ...copy, ...renewed });
    const changes = storedRule(rule);
    assert.equal(Object.keys(changes), ['changes']);
    assert.equal(readRule(copy.name, changes), rule);
  }
});

test('a new built-in rule waits for a format that no release has, unless it tells of what that format holds back', () => {
  const others = [...builtInRules.values()].filter(({ name }) => name !== 'samples-refused');
  assert.is(others.filter(({ since }) => since === null).length, 220);
});

test('a rule from a PrometheusRule hides nothing', () => {
  const rule = { promql: 'mysql_up == 0', prometheus: fromCluster('Down') };
  assert.ok(readRule('Down', rule).hidesNothing);
  assert.is(replaced(rule), '');
  for (const field of ['replaces', 'holdsBack'])
    assert.throws(() => replaced({ ...rule, [field]: ['mysql-down'] }), /may not hide other alerts: leave out/);
  assert.throws(() => writtenRule('mysql-down', rule), /mysql-down is built in/);
  const record = (name: string) => parseRecordingRule('r', { promql: 'vector(1)', prometheus: fromCluster(name) });
  for (const name of [
    'up',
    'mysql_up',
    'redis_instance_info',
    'system.filesystem.readonly',
    'system_cpu_utilization_ratio',
  ])
    assert.throws(() => record(name), /may not record/, name);
  assert.is(record('job:up:max').promql, 'vector(1)');
});

test('a name that such a rule took in an earlier release goes to the built-in rule', () => {
  const body = JSON.stringify({ promql: 'vector(0) > 1', prometheus: fromCluster('mysql-down') });
  const ports = { state: { documents: { all: () => [{ name: 'mysql-down', version: 1, body }] } } };
  const documents = createAlertDocuments(openAlertStores(ports as unknown as DocumentPorts), allOn);
  assert.is(documents.rules().get('mysql-down'), builtInRules.get('mysql-down'));
});

test('a job that has called with a failure has no lag, also at a leader that has no verdict yet', () => {
  const check = { kind: 'job', host: '', withinMs: 60_000 } as Check;
  const alert = { rule: 'check-down', subject: 'backup', host: '', labels: {}, severity: 'critical' };
  const around = { hosts: new Map(), isComplete: true, findHost: () => '', checkOf: () => check };
  const ties = (verdict: Verdict, before = NO_TIES) =>
    tiesOf(alert, builtInRules.get(alert.rule), before, { ...around, verdictOf: () => verdict });
  const late: Verdict = { ...undecided(''), state: 'down' };
  assert.is(ties(late).lagMs, 60_000);
  assert.is(ties(undecided(''), ties({ ...late, hasCalled: true })).lagMs, 0);
});

test('a server that is listed by the port of its metrics is tied to its port for clients', () => {
  const labels = { job: 'rabbitmq', port: '15692' };
  const alert = { rule: 'rabbitmq-down', subject: 'mq', host: 'mq', labels, severity: 'critical' };
  function thingsWith(portUnits: Record<string, string>): string {
    const services = [{ name: 'rabbitmq', port: 15_692, state: 'read', unit: 'mq.service' }];
    const hosts = new Map().set('mq', { services, portUnits });
    const around = { hosts, isComplete: true, findHost: () => '', checkOf: () => undefined };
    return tiesOf(alert, builtInRules.get(alert.rule), NO_TIES, around).things.join();
  }
  assert.match(thingsWith({}), 'port 5672');
  assert.match(thingsWith({ 5673: 'mq.service' }), /port 15692,port 5673$/);
});

test('a number in quotes counts as that number, as a template writes it', () => {
  const rule = (write: (number: number) => unknown) =>
    writtenRule('own', {
      promql: 'load',
      threshold: write(0.65),
      recover: write(-1e-7),
      usedUpAt: write(1),
      for: write(0),
      prometheus: { name: 'Load', place: write(2), limit: write(10) },
    });
  assert.equal(rule(String), rule(Number));
  for (const threshold of ['', ' ', '0x10', 'Infinity', '1e999', '1,5'])
    assert.throws(() => writtenRule('own', { metric: 'load', threshold }), /a number, a share/);
});

test.run();
