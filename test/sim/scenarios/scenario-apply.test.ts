// level: slow
// Scenarios that test a user's own files of rules and receivers.
import { rejects } from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { simulate } from '../../../scenarios/engine/world/simulate.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { assertPasses } from '../../support/scenario-files.ts';
import { tempDirectory } from '../../support/temp.ts';

const directory = tempDirectory('apply');

function load(documents: string, fields: object = {}) {
  const small = { name: 'a test', cluster: { brokers: 1, shards: 1 }, workload: { hosts: 1, metrics: 1 }, for: '20s' };
  writeFileSync(join(directory, 'alerts.yml'), documents);
  writeFileSync(join(directory, 'test.json'), JSON.stringify({ apply: 'alerts.yml', ...small, ...fields }));
  return loadScenario(join(directory, 'test.json'), readRuleFiles);
}

test('the example of the guide passes', async () => {
  const file = 'examples/alerting/shop-down.yaml';
  assert.ok(readFileSync('docs/test-alerts.md', 'utf8').includes(readFileSync(file, 'utf8').replace(/^#.*\n/, '')));
  await assertPasses(await loadScenario(file, readRuleFiles));
});

test('a scenario gets no address and no secret, and needs none from files or variables', async () => {
  const scenario = await load(
    `
receivers:
  chat: { url: "https://private.invalid/a", secret: private, proxy: "http://private.invalid:3128" }
  mail: { url: "smtp://private.invalid/?from=a@private.invalid&to=b@private.invalid" }
  watchdog: { kind: heartbeat, url: "https://private.invalid/ping" }
  exported: { kind: telegram, url: "https://private.invalid/…" }
  variable: { kind: email, url: $MAIL_URL }
---
global: { smtp_smarthost: $SMTP_HOST, smtp_from: $FROM, smtp_auth_password_file: private }
route: { receiver: team }
receivers:
  - name: team
    email_configs: [{ to: a@private.invalid }]
    telegram_configs: [{ bot_token_file: private, chat_id: $CHAT }]
    webhook_configs: [{ url_file: private, http_config: { tls_config: { ca_file: private } } }]
    slack_configs: [{ api_url: <secret>, image_url: "https://private.invalid/a.png" }]
---
checks: { site: { url: "https://private.invalid/" } }
`,
    { apply: ['alerts.yml', 'alerts.yml'] },
  );
  assert.is(
    Object.keys(scenario.receivers).join(' '),
    'chat mail exported variable team team-telegram team-webhook team-slack',
  );
  assert.not.match(JSON.stringify(scenario), /private|invalid/);
});

test('a mistake is named with its file and line', async () => {
  await rejects(load('rules:\n  busy: { metric: a, treshold: 1 }'), /alerts\.yml:2: busy: .*did you mean threshold/);
  await rejects(load('', { apply: 'none.yml' }), /apply cannot be read: .*none\.yml/);
  await rejects(
    load('receivers: { pager: { url: $URL } }', { expect: [{ told: 'pagr', of: [] }] }),
    /did you mean pager/,
  );
});

test('a miss names the stage that stopped the alert, or the value and its threshold', async () => {
  const scenario = await load(
    `
rules:
  busy: { metric: system.cpu.utilization, threshold: 90 % }
  warm: { metric: system.cpu.utilization, threshold: 70 %, window: 5s }
  long: { promql: system_cpu_utilization_ratio > 0.7, for: 5m }
  query: { promql: system_cpu_utilization_ratio > 0.9 or absent_metric }
receivers:
  pager: { url: $URL, match: { severity: critical } }
  rest: { url: $URL, fallback: true }
`,
    {
      steps: [{ at: '0s', fault: 'metric', target: 'agent:host-1', metric: 'system.cpu.utilization', value: '80 %' }],
      expect: [
        { told: 'pager', of: ['busy/host-1', 'warm/host-1', 'long', 'query', 'bussy'] },
        { told: 'rest', of: ['warm/host-1'] },
        { 'alert-once': 'warm' },
        { 'only-alerts': [] },
      ],
    },
  );
  const { expectations } = await simulate(scenario);
  assert.equal(
    expectations.map(({ isMet }) => isMet),
    [false, true, true, false],
    JSON.stringify(expectations),
  );
  const evidence = expectations[0]?.evidence ?? '';
  for (const reason of [
    'busy/host-1: avg of system.cpu.utilization over 1m was at most 0.8 (80 %), and the threshold is 0.9 (90 %)',
    "warm/host-1: Not sent: the receiver's match does not fit",
    'long: Not sent',
    'the rule has `for: 5m`',
    'system_cpu_utilization_ratio was 0.8, and the rule asks for > 0.9; absent_metric had no samples',
    'bussy: there is no such rule; did you mean busy?',
  ])
    assert.match(evidence, reason, evidence);
});

test('routes tell and remind of alerts that fire at once, from a recorded rate and rules with one name', async () => {
  const errors = (instance: string) => ({
    at: '0s',
    fault: 'series',
    metric: `errors_total{instance="${instance}"}`,
    value: 0,
    to: 400,
    for: '40s',
  });
  const scenario = await load(
    `
groups:
  - name: errors
    interval: 5s
    rules:
      - { record: "errors:rate", expr: "rate(errors_total[5s])" }
      - { alert: Errors, expr: "errors:rate > 50", labels: { severity: critical } }
      - { alert: Errors, expr: "errors:rate > 5", labels: { severity: warning } }
receivers:
  manager: { url: "https://example.invalid/api/v2/alerts" }
---
route: { receiver: team X, group_wait: 1s, group_interval: 5s, repeat_interval: 10s }
receivers: [{ name: team X, webhook_configs: [{ url: $URL }] }]
`,
    {
      for: '35s',
      steps: [errors('a:80'), errors('b:80')],
      expect: [
        { told: 'team X', of: ['Errors/a:80', 'Errors-warning/b:80'], times: 2 },
        { told: 'manager', of: ['Errors'] },
        { 'alert-once': 'Errors' },
        { 'only-alerts': ['Errors'] },
      ],
    },
  );
  await assertPasses(scenario);
});

test.run();
