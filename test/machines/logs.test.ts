// level: slow
// watchdog: 300s
// needs: dockerd busybox ip mmdebstrap systemd-nspawn
// An installed agent searches the journal of a real systemd, and the logs of a real Docker through its relay.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { IMAGE, startDocker } from '../../bench/machines/docker.ts';
import { bootSystemd } from '../../bench/machines/systemd.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { until } from '../support/until.ts';

const test = suite('logs');
const WAIT_MS = 60_000;
const engine = await startDocker();
const host = await bootSystemd({ hostname: 'shop', shared: { '/run/docker.sock': engine.socket } });
const CLUSTER = '--certs /etc/vedette/certs --brokers 127.0.0.1:7411';
let token = '';

const get = (path: string, as = token) =>
  host.run(
    `curl -s --cacert /etc/vedette/certs/ca.crt -H 'Authorization: Bearer ${as}' 'https://127.0.0.1:8080${path}'`,
  );
const search = async (query: string) => JSON.parse(await get(`/api/v1/logs?${query}`)) as Json<'LogLines'>;
const texts = async (query: string) => (await search(query)).lines.map(({ text }) => text);
/** systemd logs the command line, so the script is in a file. */
async function runUnit(name: string, script: string): Promise<void> {
  await host.write(`/srv/${name}.sh`, `${script}; sleep 600`);
  await host.run(`systemd-run --quiet --unit=${name} sh /srv/${name}.sh`);
}
const runContainer = (name: string, script: string, ...flags: string[]) =>
  engine.docker('run', '--detach', '--name', name, ...flags, IMAGE, 'sh', '-c', `${script}; sleep 600`);

test.before(async () => {
  await runUnit('app', 'printf "\\033[31mERROR\\033[0m Größe (1+1)\\n<4>slow\\n"');
  await runUnit('vault', 'echo a secret');
  await runContainer('app-web', 'echo first; seq 1000; echo "no database" >&2');
  await runContainer('app-tty', 'echo with a terminal', '--tty');
  await runContainer('app-quiet', 'echo lost', '--log-driver', 'none');
  await runContainer('vault', 'echo a secret');
  await host.write('/etc/patterns.yaml', 'declined: {pattern: "card \\\\d+ declined", unit: app-pay}\n');
  const install = `install server --address 127.0.0.1 --shards 1 --logs 'app*' --log-patterns /etc/patterns.yaml`;
  token = /vedette_\S+/.exec(await host.run(`${await host.copyProgram()} ${install}`))?.[0] ?? '';
  await until('the relay answers', async () => (await get('/api/v1/logs')).includes('with a terminal'), WAIT_MS);
  await runUnit('app-pay', 'echo card 7 declined; echo card x declined');
});

test('the journal and the containers are searched', async () => {
  assert.equal(await texts(`text=${encodeURIComponent('error GRÖßE (1+')}`), ['ERROR Größe (1+1)']);
  assert.equal(await texts('priority=warning'), ['slow', 'no database']);
  assert.equal(await texts('container=app-web&text=first'), ['first']);
  assert.equal(await texts('container=app-tty'), ['with a terminal']);
  assert.match((await search('container=app-quiet')).incompleteReason ?? '', 'keeps no log');
  const none = await search('text=nowhere');
  assert.equal([none.lines, none.complete], [[], true]);
  const printed = await host.run(`vedette logs shop --unit app --text slow --token ${token} ${CLUSTER}`);
  assert.match(printed, /^\S+ \S+ shop app\.service: \[warning\] slow\n$/, printed);
});

test('only operators search, and only what --logs allows', async () => {
  assert.equal(await texts('text=secret&unit=*&container=*'), []);
  assert.equal((await search('unit=vault')).missingHosts, ['shop']);
  const id = await engine.docker('inspect', '--format={{.Id}}', 'vault');
  const relay = await host.run(`curl -s --unix-socket /run/vedette-docker/relay.sock http://relay/log/${id}/0/0/0`);
  assert.match(relay, 'does not allow it');
  const viewer = /vedette_\S+/.exec(await host.run(`vedette tokens create --role viewer ${CLUSTER}`))?.[0];
  assert.match(await get('/api/v1/logs', viewer), 'PERMISSION_DENIED');
  assert.match(await get('/api/v1/audit'), 'unit vault');
});

test('a pattern is counted', async () => {
  const counted = async () => (await get('/prometheus/api/v1/query?query=log_matches_total')).includes(',"1"]');
  await until('one line has matched', counted, WAIT_MS);
});

test('requests are counted from logs that the agent itself cannot read', async () => {
  const request = `echo '10.0.0.1 - - [01/Jan/2027:10:00:00 +0000] "GET /private HTTP/1.1" 200 5 "-" "curl"'`;
  const visits = `while sleep 1; do ${request}; done`;
  await runUnit('in-journal', visits);
  await runUnit('in-file', `umask 077; exec >>/root/visits.log; ${visits}`);
  await runContainer('in-container', visits);
  const series = () => get('/prometheus/api/v1/query?query=site_requests_total');
  for (const name of ['in-journal', 'in-file', 'in-container'])
    await until(`the site ${name} has a series`, async () => (await series()).includes(name), WAIT_MS);
  assert.not.match(await host.run('cat /run/vedette-logs/counts.json'), /private|10\.0\.0\.1/);
  const isSeen = (path: string) => host.succeeds(`runuser -u vedette-agent -- test -e /run/vedette-docker/${path}`);
  assert.equal([await isSeen('relay.sock'), await isSeen('logs/relay.sock')], [true, false]);
});

test("the service that counts lines sees no keys, and reads no file that a user's process may not read", async () => {
  const pid = (await host.run('systemctl show --value --property=MainPID vedette-logs')).trim();
  const seen = (path: string) => host.run(`cat /proc/${pid}/root${path} 2>/dev/null; true`);
  for (const path of ['/etc/shadow', '/etc/vedette/certs/ca.key']) {
    assert.not.equal(await host.run(`cat ${path}`), '');
    assert.is(await seen(path), '');
  }

  const request = `echo '10.0.0.1 - - [01/Jan/2027:10:00:00 +0000] "GET / HTTP/1.1" 200 5 "-" "curl"'`;
  await host.run('useradd guest && install -m 622 /dev/null /srv/drop.log && install -o guest /dev/null /srv/own.log');
  await host.write(
    '/srv/both.sh',
    `exec 3>>/srv/drop.log 4>>/srv/own.log; while sleep 1; do ${request} >&3; ${request} >&4; done`,
  );
  await host.run('systemd-run --quiet --unit=of-user --uid=guest sh /srv/both.sh');
  const counts = () => host.run('cat /run/vedette-logs/counts.json');
  await until("the user's own log is counted", async () => (await counts()).includes('own'), WAIT_MS);
  assert.not.match(await counts(), 'drop');
});

test.after(async () => {
  await host.stop();
  await engine.stop();
});

test.run();
