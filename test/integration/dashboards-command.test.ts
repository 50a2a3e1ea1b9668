// level: full
// `vedette dashboards`, `annotate` and `annotations`, with a real broker.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { parseFlags } from '../../src/cli/common/flags.ts';
import { dashboardCommand } from '../../src/cli/dashboard.ts';
import { dashboardsCommand } from '../../src/cli/dashboards/dashboards.ts';
import { readEntries } from '../../src/cli/common/named-entries.ts';
import { dashboardFormat } from '../../src/cli/dashboards/dashboard-files.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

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

test('each mistake in a file has its line', () => {
  const files = [
    write(
      'a.yml',
      'dashboards:\n  a:\n    panels:\n      - query: up\n      - queries:\n        - up\n        - sum(\n',
    ),
    write('b.json', '{"title": "Node", "schemaVersion": 39, "panels": []}'),
  ];
  const [query = '', grafana = ''] = readEntries(dashboardFormat, files, () => {}).problems;
  assert.match(query, /a\.yml:7: a: panels\[1\]\.queries\[1\]: .*unexpected end of input/);
  assert.match(grafana, /b\.json:1: this looks like a dashboard of Grafana/);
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
