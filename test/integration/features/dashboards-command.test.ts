// level: slow
// `vedette dashboards`, `annotate` and `annotations`, with a real broker.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { stringify } from 'yaml';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { dashboardCommand } from '../../../src/cli/run/dashboard.ts';
import { dashboardsCommand } from '../../../src/cli/manage/dashboards/dashboards.ts';
import { readDashboards } from '../../../src/cli/manage/dashboards/dashboard-files.ts';
import { GRAFANA_DASHBOARD, OLD_GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';
import { V2_DASHBOARD } from '../../support/grafana-v2.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const test = suite('dashboards command');
const directory = tempDirectory('dashboards');
const base = await freePortBase(2);
const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
const place = ['--grpc', grpc, '--http', http, '--data', join(directory, 'b1')];
const broker = startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1');

async function run(...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args, '--brokers', grpc);
  assert.is(await closed, 0, output());
  return output();
}

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

test.before(() => until('the broker is ready', () => broker.output().includes('ready'), 60_000));
test.after(() => void broker.child.kill('SIGKILL'));

test('a folder is applied, and its export changes nothing', async () => {
  mkdirSync(join(directory, 'files'));
  const yaml = `dashboards:\n  Größe 1:\n    panels:\n      - title: 2026\n        query: up{instance=~"$hosts"}\n`;
  write('files/a.yml', Buffer.from(`\ufeff${yaml.replaceAll('\n', '\r\n')}`, 'utf16le'));
  write('files/b.json', JSON.stringify({ name: '007', version: 12, panels: [{ kind: 'table', queries: ['1'] }] }));
  assert.is(await run('dashboards', 'apply', join(directory, 'files')), 'Größe 1 is stored\n007 is stored\n');
  const exported = write('export.yml', await run('dashboards', 'export'));
  assert.is(await run('dashboards', 'apply', exported), '007 is stored already\nGröße 1 is stored already\n');
  await run('dashboards', 'delete', '007');
  assert.match(await run('dashboards'), /^name +panels +hosts +description\nGröße 1 +1 +all *\n$/);
  assert.match(await (await fetch(`http://${http}/api/v1/audit`)).text(), 'saved the dashboard Größe 1, with 1 panel');
});

test('check names the flag for the series of node_exporter', async () => {
  const output = await run('dashboards', 'check', write('load.yml', 'name: Load\npanels: [{ query: node_load1 }]'));
  assert.match(output, /^Load is valid\n {2}If no exporter .* such as node_load1, with --node-metrics\.\n$/);
});

test("Grafana's resources are read as YAML, too", () => {
  const classic = { apiVersion: 'dashboard.grafana.app/v1', kind: 'Dashboard', spec: GRAFANA_DASHBOARD };
  for (const resource of [V2_DASHBOARD, V2_DASHBOARD.spec, classic]) {
    const read = (name: string, text: string) => readDashboards([write(name, text)], () => {});
    assert.equal(read('resource.yaml', stringify(resource)), read('resource.json', JSON.stringify(resource)));
  }
  const folder = write(
    '_folder.json',
    '{"apiVersion": "folder.grafana.app/v1", "kind": "Folder", "spec": {"title": "A"}}',
  );
  assert.equal(readDashboards([folder, join(directory, 'resource.json')], () => {}).problems, []);
});

test("Grafana's files are applied beside ours, a bad one costs only itself, and the export changes nothing", async () => {
  mkdirSync(join(directory, 'grafana/team'), { recursive: true });
  const text = JSON.stringify(GRAFANA_DASHBOARD, null, 2);
  write('grafana/a.json', Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'));
  write('grafana/cut.json', text.slice(0, 200));
  write('grafana/ours.yml', 'name: Ours\npanels: [{ query: up, kind: gauge, max: 2 }]');
  write('grafana/providers.yml', 'apiVersion: 1\nproviders: [{ name: a }]');
  write('grafana/team/copy.json', text.replace(/\n\}$/, ',\n}'));
  write('grafana/team/old.json', JSON.stringify({ meta: {}, dashboard: OLD_GRAFANA_DASHBOARD }));
  const { closed, output } = startVedette('dashboards', 'apply', join(directory, 'grafana'), '--brokers', grpc);
  assert.is(await closed, 1);
  assert.match(output(), /cut\.json:\d+: /);
  assert.match(output(), 'Shop - Orders is stored: vedette draws 4 of 5 panels\n  Log: Not drawn: it asks Loki.\n');
  assert.match(output(), /Shop - Orders \(copy\) is stored: .*\n  Another dashboard has the name Shop - Orders/);
  assert.match(output(), 'old is stored: vedette draws 3 of 3 panels');
  const exported = await run('dashboards', 'export', 'Ours', 'Shop - Orders', 'old');
  assert.match(
    await run('dashboards', 'apply', write('all.yml', exported)),
    /^Ours is stored already\nShop - Orders is stored already.*\n.*Loki.\nold is stored already\n$/,
  );
  const [first, copy] = readDashboards([join(directory, 'grafana')], () => {}).dashboards.slice(1);
  assert.equal(first?.dashboard, copy?.dashboard);
  const notes = [{ panel: 'Log', text: 'Not drawn: it asks Loki.' }];
  assert.equal(JSON.parse(await run('dashboards', 'check', '--json', join(directory, 'grafana/a.json'))), {
    dashboards: [{ name: 'Shop - Orders', outcome: 'valid', panels: 5, drawn: 4, notes }],
  });
});

test('each mistake in a file has its line', () => {
  const files = [
    write(
      'a.yml',
      'dashboards:\n  a:\n    panels:\n      - query: up\n      - queries:\n        - up\n        - sum(\n',
    ),
    write('b.yml', 'name: b\nvariables:\n  - { name: a, kind: text }\n  - { name: b, kind: lits }\n'),
    write('c.json', '{"apiVersion": "dashboard.grafana.app/v2", "spec": {"elements": {"a": {}}}}'),
  ];
  const [query = '', variable = '', grafana = ''] = readDashboards(files, () => {}).problems;
  assert.match(query, /a\.yml:7: a: panels\[1\]\.queries\[1\]: .*unexpected end of input/);
  assert.match(variable, /b\.yml:4: b: variables\[1\]: kind is "lits"; it must be one of/);
  assert.match(grafana, /c\.json: this is no dashboard of Grafana/);
});

test('`dashboard` and `dashboards` point to each other', () => {
  assert.throws(() => parseFlags(dashboardCommand, ['list'], {}), /"vedette dashboards", with an s/);
  assert.throws(() => parseFlags(dashboardsCommand, ['--listen', ':1'], {}), /"vedette dashboard", without an s/);
});

test('an annotation is added, listed as text, and deleted', async () => {
  const added = await run('annotate', 'deployed \u001b[2J1.4', '--hosts', 'vedette/*', '--at', '-10m');
  const [, id = ''] = /^annotated vedette\/\* at .* \(id (.+)\)$/m.exec(added) ?? [];
  assert.match(await run('annotations', '--hosts', 'vedette/b1'), 'deployed \\u001b[2J1.4');
  assert.is(await run('annotations', 'delete', id), `the annotation ${id} is deleted\n`);
});

test.run();
