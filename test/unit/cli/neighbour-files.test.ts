// The folders that people give to `check` and `apply` also hold the files of other programs.
import { strict as assert } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { checkFormat } from '../../../src/cli/manage/checks/check-files.ts';
import { readEntries } from '../../../src/cli/common/files/named-entries.ts';
import { readYaml } from '../../../src/cli/common/files/yaml.ts';
import { readDashboards } from '../../../src/cli/manage/dashboards/dashboard-files.ts';
import { tempDirectory } from '../../support/temp.ts';

function folderOf(files: Readonly<Record<string, string>>): string {
  const folder = tempDirectory('neighbours');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

const READERS = {
  rules(path: string) {
    const { rules, problems, ignored } = readRuleFiles([path]);
    return { count: rules.size, problems, warnings: ignored };
  },
  dashboards(path: string) {
    const warnings: string[] = [];
    const { dashboards, problems } = readDashboards([path], (text) => warnings.push(text));
    return { count: dashboards.length, problems, warnings };
  },
  checks(path: string) {
    const warnings: string[] = [];
    const { entries, problems } = readEntries(checkFormat, [path], (text) => warnings.push(text));
    return { count: entries.size, problems, warnings };
  },
};

const FILES = {
  'rules.yml': 'rules: { down: { promql: up == 0 } }',
  'dashboards.yml': 'dashboards: { Up: { panels: [{ title: Up, query: up }] } }',
  'checks.yml': 'checks: { backup: { heartbeat: 25h } }',
  'tests/a_test.yml': 'rule_files: [../rules.yml]\ntests: [{ interval: 1m }]',
  'datasources/a.yml': 'apiVersion: 1\ndatasources: [{ name: Prometheus }]',
  'provisioning.yml': 'apiVersion: 1\nproviders: [{ name: default }]',
  'contact-points.yml': 'apiVersion: 1\ncontactPoints: []',
  'prometheus.yml': 'global: { scrape_interval: 15s }\nscrape_configs: []',
  'alertmanager.yml': 'route: { receiver: ops }\nreceivers: [{ name: ops }]',
  'blackbox.yml': 'modules: { http_2xx: { prober: http } }',
  'compose.yml': 'services: { grafana: { image: grafana } }',
  'targets.yml': '- targets: [db:9100]',
};

test('each command skips the files of others, with a warning for each', () => {
  const folder = folderOf(FILES);
  for (const [name, read] of Object.entries(READERS)) {
    const { count, problems, warnings } = read(folder);
    assert.deepEqual([count, problems], [1, []], name);
    assert.equal(warnings.filter((text) => text.includes('skipped')).length, Object.keys(FILES).length - 1, name);
  }
});

test('a misspelt section is still a mistake, and so is a foreign file that is named alone', () => {
  for (const [name, read] of Object.entries(READERS)) {
    assert.equal(read(folderOf({ 'a.yml': `${name.slice(0, -1)}: {}` })).problems.length, 1, name);
    const { problems } = read(join(folderOf(FILES), 'blackbox.yml'));
    assert.match(problems.join(), /blackbox.yml:1: this is the configuration of an exporter/);
  }
});

test('a comment in any JSON file is named, with its line', () => {
  const text = '\n// exported today\n{"title": "A", "schemaVersion": 39, "panels": []}';
  const path = join(folderOf({ 'a.json': text }), 'a.json');
  for (const read of Object.values(READERS))
    assert.deepEqual(read(path).problems, [`${path}:2: JSON has no comments; remove this one`]);
  assert.throws(() => readYaml(text), /line 2: JSON has no comments/);
});

test('a key is refused if its map has it twice', () => {
  const { problems } = READERS.checks(folderOf({ 'a.yml': 'checks:\n  a: { heartbeat: 1h }\n  a: { heartbeat: 2h }' }));
  assert.match(problems.join(), /a.yml:3: Map keys must be unique/);
});

test.run();
