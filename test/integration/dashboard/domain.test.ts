// level: slow
// watchdog: 120s
// needs: pebble
// A dashboard renews its certificate at a real ACME authority. test/machines/package.test.ts has the challenge, which needs port 80.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { createCertificates } from '../../../src/cli/manage/access/certs.ts';
import { pebbleConfig } from '../../support/pebble.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const WAIT_MS = 60_000;
const DOMAIN = 'mon.example.com';
const directory = tempDirectory('domain');
const base = await freePortBase(7);

async function certificateFor(servername: string) {
  const socket = connect({ host: '127.0.0.1', port: base + 3, servername, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { issuer, serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return { issuer: String(issuer.CN), serialNumber };
}

test('the domain gets a certificate that is renewed without a restart, and other names keep that of the cluster', async () => {
  await createCertificates(directory, ['localhost'], true);
  writeFileSync(join(directory, 'pebble.json'), pebbleConfig(directory, base + 1, { certificateValidityPeriod: 9 }));
  const env = { PEBBLE_VA_ALWAYS_VALID: '1', PEBBLE_VA_NOSLEEP: '1' };
  const pebble = spawn(process.env['VEDETTE_PEBBLE'] ?? 'pebble', ['-config', join(directory, 'pebble.json')], { env });
  process.on('exit', () => pebble.kill());
  let log = '';
  pebble.stdout.on('data', (text) => (log += text));
  await until('pebble listens', () => log.includes('ACME directory available'), WAIT_MS);

  process.env['NODE_EXTRA_CA_CERTS'] = join(directory, 'ca.crt');
  const startDashboard = (port: number) =>
    startVedette(
      ...['dashboard', `--brokers=127.0.0.1:${base + 5}`, `--certs=${directory}`, `--listen=127.0.0.1:${port}`],
      ...[`--domain=${DOMAIN}`, `--acme-url=https://127.0.0.1:${base + 1}/dir`, `--acme-listen=127.0.0.1:${base + 4}`],
      ...[`--acme-dir=${join(directory, 'acme')}`, '--quic=off'],
    );
  const dashboard = startDashboard(base + 3);
  await until('it has a certificate', () => dashboard.output().includes('is valid until'), WAIT_MS);
  const first = await certificateFor(DOMAIN);
  assert.match(first.issuer, 'Pebble');
  assert.is((await certificateFor('localhost')).issuer, 'vedette authority');
  const isRenewed = async () => (await certificateFor(DOMAIN)).serialNumber !== first.serialNumber;
  await until('it is renewed', isRenewed, WAIT_MS);

  const plain = await fetch(`http://127.0.0.1:${base + 4}/alerts?rule=a`, { redirect: 'manual' });
  assert.is(plain.headers.get('location'), `https://${DOMAIN}:${base + 3}/alerts?rule=a`);
  pebble.kill();
  await until('the reason', () => /cannot get the certificate.*does not answer/.test(dashboard.output()), WAIT_MS);
  assert.match((await certificateFor(DOMAIN)).issuer, 'Pebble');

  const second = startDashboard(base + 6);
  await until(
    'a dashboard starts although the port of challenges is taken',
    () => second.output().includes('ready'),
    WAIT_MS,
  );
  for (const { child } of [dashboard, second]) child.kill();
  assert.equal([await dashboard.closed, await second.closed], [0, 0]);
});

test.run();
