// Which rules wait while the brokers delay rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { firesOnMissingRows } from '../../../src/core/alerts/rules/parsed-query.ts';
import type { Rule } from '../../../src/core/alerts/rules/rule.ts';
import { parseRule, type RuleJson } from '../../../src/core/alerts/rules/rule.ts';

const TABLE: readonly (readonly [RuleJson, boolean])[] = [
  [{ promql: 'absent(node_load1{instance="db-1"})' }, true],
  [{ promql: 'count(node_load1) < 3' }, true],
  [{ promql: 'rate(requests_total[5m]) == 0' }, true],
  [{ promql: 'time() - timestamp(node_load1) > 60' }, true],
  [{ promql: 'sum(rate(requests_total[5m]))', when: 'below', threshold: 1 }, true],
  [{ metric: 'requests', fn: 'count', when: 'below', threshold: 1 }, true],
  [{ promql: 'sum(rate(errors_total{code!="200",job="absent"}[5m])) > 1' }, false],
  [{ promql: 'node_filesystem_free_bytes < 1e9' }, false],
  [{ promql: 'up == 0' }, false],
  [{ promql: 'vector(1)' }, false],
  [{ metric: 'system.cpu.utilization', threshold: 0.9 }, false],
];

for (const [json, fires] of TABLE)
  test(`${JSON.stringify(json)} ${fires ? 'waits' : 'does not wait'}`, () =>
    assert.is(firesOnMissingRows(parseRule('r', json)), fires));

test('a busy broker does not put off the alerts about a database, whose `unless` compares series of one reading', () => {
  const names = [
    'mysql-queries-blocked',
    'mysql-replication-stopped',
    'mysql-refuses-connections',
    'postgresql-archiving-fails',
  ];
  assert.equal(
    names.filter((name) => firesOnMissingRows(builtInRules.get(name) as Rule)),
    [],
  );
});

test.run();
