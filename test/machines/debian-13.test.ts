// level: slow
// watchdog: 600s
// needs: mmdebstrap systemd-nspawn ip
// An installed server on Debian 13, whose systemd and Podman are newer than those of the other machines.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { IMAGE } from '../../bench/machines/docker.ts';
import { bootPodman } from '../../bench/machines/podman.ts';
import type { Json } from '../../src/actors/api/table/json.ts';
import { until } from '../support/until.ts';

const test = suite('Debian 13');
const WAIT_MS = 90_000;
const machine = await bootPodman({ hostname: 'shop' });
test.after(() => machine.stop());

test('it has systemd 257, and a Podman 5 that runs containers', async () => {
  assert.match(await machine.run('systemctl --version'), /^systemd 257 /);
  assert.match(await machine.run('podman --version'), /^podman version 5\./);
  assert.is(await machine.run(`podman run --rm ${IMAGE} ls /bin/busybox`), '/bin/busybox\n');
});

test('an installed agent reports a container that has crashed', async () => {
  await machine.run(`podman run --detach --name web ${IMAGE} sh -c 'until [ -e /tmp/go ]; do sleep 0.2; done; exit 3'`);
  const vedette = await machine.copyProgram();
  const printed = await machine.run(`${vedette} install server --address 127.0.0.1 --shards 1`);
  const curl = `curl -sf --cacert /etc/vedette/certs/ca.crt -H 'Authorization: Bearer ${/vedette_\S+/.exec(printed)?.[0]}'`;
  async function alert() {
    const answer = await machine.run(`${curl} https://127.0.0.1:8080/api/v1/alerts`).catch(() => '{}');
    const { alerts = [] } = JSON.parse(answer) as Partial<Json<'AlertList'>>;
    return alerts.find(({ rule, state }) => rule === 'container-failed' && state === 'firing');
  }
  const saved = '/var/lib/vedette/agent/containers-podman';
  await until('the agent knows the container', () => machine.succeeds(`grep -q web ${saved}`), WAIT_MS);
  await machine.run('podman exec --detach web touch /tmp/go');
  await until('the alert fires', async () => (await alert()) !== undefined, WAIT_MS);
  assert.is((await alert())?.text, 'Container web on shop is down: exit code 3');
});

test.run();
