// level: slow
// needs: sqlite3
// `vedette checks import`, with a real broker and a real SQLite.
import { strict as assert } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { KUMA_MONITORS } from '../../support/kuma-monitors.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const directory = tempDirectory('kuma');
const base = await freePortBase(2);
const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
const place = ['--grpc', grpc, '--http', http, '--data', join(directory, 'b1')];
const broker = startVedette('broker', '--id', 'b1', ...place, '--peers', `b1=${grpc}`, '--shards', '1');

async function run(code: number, ...args: string[]): Promise<string> {
  const { closed, output } = startVedette('checks', 'import', ...args, '--brokers', grpc);
  assert.equal(await closed, code, output());
  return output();
}

test.before(async () => {
  const body = JSON.stringify({ heartbeat: '25h', title: 'Ours' });
  const put = () =>
    fetch(`http://${http}/api/v1/checks/backup`, {
      method: 'PUT',
      body,
      headers: { 'content-type': 'application/json' },
    });
  await until(
    'the broker takes a check with a title',
    () =>
      put().then(
        ({ ok }) => ok,
        () => false,
      ),
    40_000,
  );
});
test.after(() => void broker.child.kill('SIGKILL'));

test('a backup can be imported twice, replaces nothing, and shows no secret', async () => {
  const file = join(directory, 'backup.json');
  writeFileSync(file, JSON.stringify({ version: '1.23.16', monitorList: KUMA_MONITORS }));
  const dry = await run(0, file, '--dry-run', '--json');
  assert.match(dry, /"name":"cafe-page","outcome":"valid"/);
  assert.doesNotMatch(dry, /SECRET|Basic/);
  const first = await run(0, file);
  assert.match(first, /^cafe-page is stored: https:\/\/shop.test\/\n {2}Its description is left out\.$/m);
  assert.match(first, /^backup is left out: a check of this name has other settings/m);
  assert.match(first, /^redis is left out: vedette has no check of the type "redis"$/m);
  assert.equal((await run(0, file)).match(/is stored already/g)?.length, 2);
});

test('a database is read with the changes in its log, and gets no new files', async () => {
  const folder = tempDirectory('kuma data #1');
  const file = join(folder, 'kuma.db');
  const add = (id: number) =>
    `INSERT INTO monitor VALUES (${id}, 'Site ${id}', 'http', 'http://a.test', 60, '["418"]')`;
  const table = 'CREATE TABLE monitor (id, name, type, url, interval, accepted_statuscodes_json)';
  execFileSync('sqlite3', [file, 'PRAGMA journal_mode = WAL', table, add(1)]);
  assert.match(await run(0, file, '--dry-run', '--json'), /"name":"site-1".*"status":418/);
  assert.deepEqual(readdirSync(folder), ['kuma.db']);
  execFileSync('sqlite3', [
    file,
    '.dbconfig no_ckpt_on_close on',
    add(2),
    'CREATE TABLE monitor_notification AS SELECT 1 AS monitor_id',
  ]);
  assert.ok(readdirSync(folder).includes('kuma.db-wal'));
  assert.match(await run(0, file), /site-1 is stored.*\nsite-2 is stored.*\n {2}It has no notifications/);
  assert.match(
    await run(2, join(folder, 'kuma.db-wal')),
    /cannot read .* as a database of Uptime Kuma: .*not a database/,
  );
});

test.run();
