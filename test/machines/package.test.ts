// level: slow
// watchdog: 1500s
// needs: mmdebstrap systemd-nspawn ip ping pebble lintian registry
// compile: never
// The life of a server under a real systemd: installed from the last release, upgraded by the package, and restored on another machine.
import { execFile } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createNetwork } from '../../bench/machines/network.ts';
import { unpackProgram } from '../../bench/machines/program-files.ts';
import { bootSystemd, type SystemdMachine } from '../../bench/machines/systemd.ts';
import { builtRelease, RELEASES } from '../../scripts/upgrade-build.mjs';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { createSelfSigned } from '../../src/actors/transports/sign-certificates.ts';
import { pebbleConfig } from '../support/pebble.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

const test = suite('package');
const WAIT_MS = 120_000;
const DOMAIN = 'mon.example.com';
const [LAST = ''] = RELEASES.keys();
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const DEB = `vedette_${version}_${process.arch === 'x64' ? 'amd64' : process.arch}.deb`;
/** A Node.js that needs shared libraries cannot be packed. */
const PACKED_NODE = process.env['VEDETTE_PACKED_NODE'] ?? process.execPath;
const here = (command: string, ...args: string[]) => promisify(execFile)(command, args, { maxBuffer: 2 ** 26 });
const work = tempDirectory('package');

await Promise.all([
  builtRelease(LAST).then((release) => unpackProgram(`${work}/old`, release)),
  here(
    PACKED_NODE,
    'scripts/package.mjs',
    `linux-${process.arch}`,
    '--allow-old-node',
    '--level=1',
    `--out=${work}/new`,
  ),
]);
chmodSync(work, 0o755);

/** Each of lintian's checks visits ten thousand files. These can only warn, or find what scripts/debian/lintian-overrides allows. */
function checksWithoutErrors(): string[] {
  const folder = '/usr/share/lintian/tags';
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.tag'));
  const tags = names.map((name) => readFileSync(`${folder}/${name}`, 'utf8'));
  const checkOf = (tag: string) => /^Check: (\S+)/m.exec(tag)?.[1] ?? [];
  const errors = tags.filter((tag) => /^Severity: error$/m.test(tag) && !/^Tag: embedded-library$/m.test(tag));
  const needed = new Set(errors.flatMap(checkOf));
  return [...new Set(tags.flatMap(checkOf))].filter((check) => !needed.has(check));
}

// It takes a minute, so it runs beside the other tests. It exits with 2 if it finds an error.
const leftOut = `--dont-check-part=${checksWithoutErrors().join()}`;
const lintian = here('nice', 'lintian', '--allow-root', leftOut, `${work}/new/${DEB}`).then(
  () => '',
  ({ stdout, message }) => stdout || message,
);

const shared = {
  '/media': work,
  '/usr/bin/ping': process.env['VEDETTE_PING'] ?? '/usr/bin/ping',
  '/usr/bin/pebble': process.env['VEDETTE_PEBBLE'] ?? '/usr/bin/pebble',
};
const network = await createNetwork();
const shop = await bootSystemd({ hostname: 'shop', shared });
const web = await bootSystemd({ hostname: 'web', shared });
const spare = await bootSystemd({ hostname: 'spare', shared });
const addresses = {
  shop: await network.connect(shop),
  web: await network.connect(web),
  spare: await network.connect(spare),
};

const APT_INSTALL = `apt install -y --no-install-recommends /media/new/${DEB}`;
const get = <T>(server: SystemdMachine, path: string): Promise<T | null> =>
  server.run(`vedette api '${path}'`).then(JSON.parse, () => null);
const startedMs = Date.now();
const timesAt = async (server: SystemdMachine) =>
  (await get<Json<'HostMetrics'>>(server, `/api/v1/hosts/web/metrics?metrics=system.uptime&start=${startedMs}`))
    ?.timestamps ?? [];
const textsOfAlerts = async () =>
  (await get<Json<'AlertList'>>(shop, '/api/v1/alerts'))?.alerts.map(({ text }) => text).join('\n') ?? '';
const stateOfCheck = async (name: string) => (await get<Json<'Check'>>(shop, `/api/v1/checks/${name}`))?.state;
/** All flags but the addresses and the tokens, and the authority and the certificates that browsers get. */
const settingsOf = (server: SystemdMachine) =>
  server.run(`cd /etc/vedette; grep -vE '^(peers|shards|replicas|advertise|advertise-http|token|host-id):' *.yaml | sort
sha256sum certs/ca.* certs/dashboard.* /var/lib/vedette/dashboard/acme/*/*; stat -c '%n %a %G' *.txt certs/*`);
let token = '';

/** Just after a boot, the broker does not listen yet. */
async function ask(line: string): Promise<string> {
  let output = '';
  const isAnswered = async () =>
    !/no broker could answer|does not answer/.test((output = await shop.run(`${line} 2>&1; true`)));
  await until(`the broker answers ${line}`, isAnswered, WAIT_MS);
  return output;
}

/** Adds a job, and lets a user of the other host paste its command. */
async function callJob(name: string, variables = ''): Promise<string> {
  const [call = ''] = /curl .*/.exec(await ask(`vedette checks add ${name} --heartbeat 25h`)) ?? [];
  await web.run(`${variables} setpriv --reuid=nobody --regid=nogroup --clear-groups sh`, call);
  return call;
}

test('the package upgrades a server of the last release, and the list of hosts shows which agent is old', async () => {
  const printed = await shop.run(
    `/media/old/bin/vedette install server --shards 1 --retention 30d --journal --parquet off`,
  );
  token = /vedette_\S+/.exec(printed)?.[0] ?? '';
  await web.write('/root/ca.crt', await shop.run('cat /etc/vedette/certs/ca.crt'));
  await web.write('/root/token', await shop.run('vedette tokens create --role agent'));
  await web.run(
    `/media/old/bin/vedette install agent --brokers ${addresses.shop}:7411 --certs /root --token-file /root/token`,
  );

  await shop.run('systemctl stop vedette-dashboard');
  const upgrade = await shop.run(APT_INSTALL);
  assert.match(upgrade, `replacing vedette ${LAST} with ${version}`);
  assert.match(upgrade, 'vedette-dashboard stays stopped');
  assert.match(await shop.run('cat /etc/vedette/agent.yaml'), /^watch: "?all/m);
  assert.not.match(await shop.run('cat /etc/vedette/broker.yaml'), 'parquet');
  const versions = async () =>
    (await get<Json<'HostList'>>(shop, '/api/v1/hosts'))?.hosts.map((host) => host.agentVersion).join();
  await until('both versions are listed', async () => (await versions()) === `${version},${LAST}`, WAIT_MS);
  assert.match(
    await shop.run('/usr/local/bin/vedette --version; zcat /usr/share/man/man1/vedette-backup.1.gz'),
    'keep N',
  );
});

test('--domain gets a certificate from the authority, and the server asks for a heartbeat', async () => {
  await shop.run('systemctl start vedette-dashboard');
  assert.match(await callJob('first'), `https://${addresses.shop}:8080/ping/`);
  await shop.write('/srv/pebble.json', pebbleConfig('/srv/pebble', 14_000));
  await shop.run(`vedette certs init --dir /srv/pebble --hosts localhost && echo '127.0.0.1 ${DOMAIN}' >>/etc/hosts &&
mkdir -p /etc/ssl/certs && cat /srv/pebble/ca.crt >>/etc/ssl/certs/ca-certificates.crt &&
systemd-run --setenv=PEBBLE_VA_NOSLEEP=1 pebble -config /srv/pebble.json`);
  const root = await shop.run(
    'curl -sf --retry 30 --retry-connrefused --retry-delay 1 https://localhost:14001/roots/0',
  );
  const printed = await shop.run(`vedette install server --domain ${DOMAIN} --acme-url https://localhost:14000/dir`);
  assert.match(printed, `the certificate for ${DOMAIN} is valid until`);
  assert.match(printed, `The dashboard is at https://${DOMAIN}:8080/`);
  for (const machine of [shop, web, spare]) await machine.write('/srv/root.crt', root);

  const [advice = ''] = /vedette api PUT .*/.exec(printed) ?? [];
  assert.match(await ask('vedette doctor'), advice);
  await ask(advice.replace('URL', 'https://localhost:14001/roots/0'));
  assert.match(await ask('vedette doctor'), 'heartbeat notices if vedette dies');
  await ask('vedette api DELETE /api/v1/alerts/receivers/heartbeat');
});

const visit = (server: SystemdMachine) =>
  server.succeeds(
    `curl -sf -m 5 --cacert /srv/root.crt --resolve ${DOMAIN}:8080:127.0.0.1 -H 'Authorization: Bearer ${token}' https://${DOMAIN}:8080/api/v1/hosts`,
  );

test('after a reboot, the certificate is there, a job calls as printed, and ping works', async () => {
  await shop.reboot();
  await until('a visitor trusts the dashboard', () => visit(shop), WAIT_MS);
  await web.run(`echo '${addresses.shop} ${DOMAIN}' >>/etc/hosts`);
  assert.match(await callJob('nightly', 'CURL_CA_BUNDLE=/srv/root.crt'), `https://${DOMAIN}:8080/ping/`);
  await ask(`vedette checks add router ping://${addresses.web} --every 5s`);
  for (const name of ['first', 'nightly', 'router'])
    await until(name, async () => (await stateOfCheck(name)) === 'up', WAIT_MS);
});

test('systemd restarts a process that hangs, and a failed backup is told once', async () => {
  const watchdog = (role: string) => shop.run(`systemctl show --value --property=WatchdogUSec vedette-${role}`);
  for (const role of ['broker', 'dashboard', 'agent'])
    await until(`the ${role} is watched`, async () => (await watchdog(role)) === '1min\n', WAIT_MS);
  await shop.run('systemctl kill --kill-whom=main --signal=STOP vedette-dashboard');
  await shop.run(
    `vedette install backup --to /srv/backups --keep 2 --after 'ls /srv/offsite' && systemctl start vedette-backup`,
  );
  const failure = /The backup of broker shop has failed: the command of --after .*No such file/;
  await until('the backup is blamed', async () => failure.test(await textsOfAlerts()), WAIT_MS);
  assert.match(await ask('vedette doctor'), /✔ certificates +the certificate of mon.*\n✘ backup/);
  await until('the dashboard is back', () => visit(shop), WAIT_MS);
  assert.equal(
    await shop.run('systemctl show --value --property=NRestarts vedette-broker vedette-dashboard'),
    '0\n\n1\n',
  );
  assert.not.match(await textsOfAlerts(), 'vedette-backup.service');
});

let settings = '';

test('purging the package keeps the data, and the next installation has all settings, also a certificate of the user', async () => {
  const brought = await createSelfSigned(90);
  await shop.write('/etc/vedette/certs/dashboard.crt', brought.certificate);
  await shop.write('/etc/vedette/certs/dashboard.key', brought.key);
  await shop.run(`install -m 640 -g vedette-agent /dev/null /etc/vedette/password.txt && vedette install server`);
  settings = await settingsOf(shop);
  assert.match(settings, 'broker.yaml:retention: "30d"');
  assert.match(await shop.run('apt purge -y vedette'), /sudo rm -r \/var\/lib\/vedette .*sudo userdel vedette-agent/s);
  assert.is(await shop.run('ls /opt /usr/local/bin /etc/systemd/system | grep vedette; true'), '');
  await shop.run(`${APT_INSTALL} && vedette install server`);
  assert.is(await settingsOf(shop), settings);
});

test('a nightly backup restores the server on another machine, with every sample and setting', async () => {
  const before = await timesAt(shop);
  const longestGapMs = Math.max(...before.slice(1).map((ms, at) => ms - (before[at] ?? 0)));
  assert.ok(before.length > 60 && longestGapMs < 5_000, `${before.length} samples, with a gap of ${longestGapMs} ms`);
  await shop.run('mkdir /srv/offsite && systemctl start vedette-backup && systemctl start vedette-backup');
  await until('the alert has ended', async () => !(await textsOfAlerts()).includes('backup'), WAIT_MS);
  const names = (await shop.run('ls /srv/backups')).trim().split('\n');
  assert.is(names.length, 2, await shop.run('ls /srv/backups; journalctl --unit=vedette-backup --output=cat'));
  await spare.run(
    'mkdir /root/backup && tar -x -C /root/backup',
    shop.start(`tar -c -C /srv/backups/${names[1]} .`).stdout,
  );
  await shop.stop();

  const restored = await spare.run(
    `${APT_INSTALL} && vedette restore /root/backup --grpc ${addresses.spare}:7411 && vedette install server`,
  );
  assert.not.match(restored, 'other brokers');
  assert.is(await settingsOf(spare), settings);
  assert.ok(await visit(spare));
  assert.match(await spare.run('systemctl list-timers'), 'vedette-backup.timer');
  assert.equal((await timesAt(spare)).slice(0, before.length), before);
  await web.run(`vedette install agent --brokers ${addresses.spare}:7411`);
  const movedMs = Date.now();
  await until('the host reports there', async () => ((await timesAt(spare)).at(-1) ?? 0) > movedMs, WAIT_MS);
  assert.match(
    await spare.run('vedette install server --retention 7d --print 2>&1'),
    '--retention was 30d, and is 7d now',
  );
});

test('lintian finds no error, and the files have checksums and licences', async () => {
  assert.is(await lintian, '');
  assert.match(await spare.run('cd /media/new && sha256sum --check SHA256SUMS'), /\.tar\.gz: OK\n.*\.deb: OK/);
  const notices = await spare.run('cat /usr/lib/vedette/THIRD-PARTY.md');
  for (const name of ['xstate', 'acme-client', 'solid-js', 'uplot']) assert.match(notices, `## ${name} - `);
});

test.after(async () => void (await Promise.all([shop, web, spare, network].map((each) => each.stop()))));
test.run();
