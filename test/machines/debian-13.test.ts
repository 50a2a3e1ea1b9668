// level: slow
// watchdog: 600s
// needs: mmdebstrap systemd-nspawn ip
// An installed server on Debian 13, whose systemd and Podman are newer than those of the other machines.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { IMAGE } from '../../bench/machines/docker.ts';
import { bootPodman } from '../../bench/machines/podman.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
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

/** It answers a stop with 1, and crashes when it gets the file. */
const SERVICE = `sh -c 'trap "exit 1" TERM; until [ -e /tmp/go ]; do sleep 0.5; done; exit 3'`;

test('each crash of a container or a Quadlet is one alert, and stops and a slow start are none', async () => {
  // The units of this machine may not use BPF, which a container's own control group needs.
  for (const name of ['cart', 'blog'])
    await machine.write(
      `/etc/containers/systemd/${name}.container`,
      `[Container]\nCgroupsMode=disabled\nImage=${IMAGE}\nExec=${SERVICE}\n`,
    );
  await machine.run(`set -e
systemctl daemon-reload
systemctl start cart blog
podman run --detach --name web ${IMAGE} ${SERVICE}
podman run --detach --name stopped ${IMAGE} ${SERVICE}
podman run --detach --name deaf ${IMAGE} sleep 1000
podman run --detach --name slow --health-cmd false --health-interval 10m --health-start-period 1h ${IMAGE} ${SERVICE}`);
  const vedette = await machine.copyProgram();
  const printed = await machine.run(`${vedette} install server --address 127.0.0.1 --shards 1`);
  const curl = `curl -sf --cacert /etc/vedette/certs/ca.crt -H 'Authorization: Bearer ${/vedette_\S+/.exec(printed)?.[0]}'`;
  async function firing() {
    const answer = await machine.run(`${curl} https://127.0.0.1:8080/api/v1/alerts`).catch(() => '{}');
    const { alerts = [] } = JSON.parse(answer) as Partial<Json<'AlertList'>>;
    return alerts
      .flatMap(({ rule, state, text }) => (/^(container|unit)-/.test(rule) && state === 'firing' ? text : []))
      .sort();
  }
  const saved = '/var/lib/vedette/agent/containers-podman';
  await until('the agent knows the container', () => machine.succeeds(`grep -q web ${saved}`), WAIT_MS);
  await machine.run('systemctl stop blog && podman stop stopped && podman stop --time 1 deaf');
  for (const name of ['web', 'systemd-cart']) await machine.run(`podman exec --detach ${name} touch /tmp/go`);
  const wanted = ['Container web on shop is down: exit code 3', 'Unit cart.service on shop has failed: exit code 3'];
  await until('two alerts fire', async () => (await firing()).length >= 2, WAIT_MS);
  assert.equal(await firing(), wanted);
  assert.match(await machine.run('systemctl --failed --full'), /[0-9a-f]{64}/, 'the health check has failed');
});

test.run();
