// level: slow
// watchdog: 600s
// needs: dockerd busybox ip mmdebstrap systemd-nspawn
// An installed agent annotates what a real dpkg, systemd and Docker change.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { IMAGE, startDocker } from '../../bench/machines/docker.ts';
import { bootSystemd } from '../../bench/machines/systemd.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { until } from '../support/until.ts';

const test = suite('changes of a machine');
const WAIT_MS = 90_000;
const engine = await startDocker();
const machine = await bootSystemd({ hostname: 'shop', shared: { '/run/docker.sock': engine.socket } });
test.after(() => machine.stop().finally(engine.stop));

const install = (version: number) => `mkdir -p /srv/deb/DEBIAN
  printf 'Package: shop-server\\nVersion: ${version}\\nArchitecture: all\\nMaintainer: nobody\\nDescription: a shop\\n' >/srv/deb/DEBIAN/control
  dpkg-deb --build /srv/deb /srv/shop.deb && dpkg --install /srv/shop.deb`;
const serve = () => engine.docker('run', '--detach', '--name', 'web', 'localhost/shop', 'sleep', '999');

test('an upgrade, a restart, a new image and a boot are annotated once each, and the runs of a job never', async () => {
  await machine.write('/etc/systemd/system/shop.service', '[Service]\nExecStart=sleep 999\n');
  await machine.run(`${install(1)}; systemctl start shop`);
  await engine.docker('tag', IMAGE, 'localhost/shop');
  await serve();
  const printed = await machine.run(`${await machine.copyProgram()} install server --address 127.0.0.1 --shards 1`);
  const curl = `curl -sf --cacert /etc/vedette/certs/ca.crt -H 'Authorization: Bearer ${/vedette_\S+/.exec(printed)?.[0]}'`;
  async function annotated(): Promise<string[]> {
    const answer = await machine.run(`${curl} https://127.0.0.1:8080/api/v1/annotations`).catch(() => '{}');
    const { annotations = [] } = JSON.parse(answer) as Partial<Json<'AnnotationList'>>;
    return annotations.map(({ text }) => text.replace(/\b[0-9a-f]{12}\b/, 'ID')).sort();
  }
  const knowsImage = () => machine.succeeds('grep -q web /var/lib/vedette/agent/changes-images');
  await until('the agent knows the container', knowsImage, WAIT_MS);

  await machine.run(`systemd-run --unit=job --on-active=1 --on-unit-inactive=1 --timer-property=AccuracySec=1ms sleep 2
    ${install(2)}; systemctl daemon-reload; systemctl restart shop`);
  await engine.docker('commit', '--pause=false', 'web', 'localhost/shop');
  await engine.docker('rm', '--force', 'web');
  await serve();
  await until('three changes are annotated', async () => (await annotated()).length >= 3, WAIT_MS);
  await machine.reboot();
  await until('the boot is annotated', async () => (await annotated()).includes('The host booted'), WAIT_MS);
  assert.equal(await annotated(), [
    'The host booted',
    'shop-server was upgraded from 1 to 2',
    'shop.service was restarted',
    'web got a new image (localhost/shop, ID)',
  ]);
});

test.run();
