// level: slow
// watchdog: 600s
// needs: compose dockerd podman busybox ip mmdebstrap systemd-nspawn
// Containers crash and are stopped in a real Docker and a real Podman. The stories run at the same time, because they mostly wait.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { IMAGE, startDocker } from '../../bench/machines/docker.ts';
import { startPodman } from '../../bench/machines/podman.ts';
import { bootSystemd } from '../../bench/machines/systemd.ts';
import { watchEngines } from '../../src/actors/agent/watch/containers/containers.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { askEngine } from '../../src/actors/transports/containers/docker-engine.ts';
import type { Runtime } from '../../src/core/host/containers/container.ts';
import { createLogParser } from '../../src/core/host/log-search/container-log.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { until } from '../support/until.ts';

const test = suite('containers');
const WAIT_MS = 90_000;
/** It ends with 1 when it is stopped, as some programs do, and with 3 when it gets the file. */
const SERVICE =
  'trap "exit 1" TERM; until [ -e /tmp/crash ]; do sleep 0.5; done; echo "Error: no database" >&2; exit 3';
const machine = await startDocker();

type Client = (...args: string[]) => Promise<string>;
const serve = (client: Client, name: string, ...flags: string[]) =>
  client('run', '--detach', '--name', name, ...flags, IMAGE, 'sh', '-c', SERVICE);
const crash = (client: Client, name: string) => client('exec', '--detach', name, 'touch', '/tmp/crash');

const withoutIds = (labels: Readonly<Record<string, string>>): string =>
  Object.entries(labels)
    .flatMap(([name, value]) => (name.startsWith('container.swarm.') ? [] : value))
    .join(' ');

function watch(runtime: Runtime, socket: string) {
  const clock = createRealClock();
  const watcher = watchEngines({
    root: machine.directory,
    clock,
    inspector: createInspector({ clock }),
    boot: '',
    warn: () => {},
    findEngine: async (one) => (one === runtime ? askEngine(socket, machine.directory) : null),
    runsUnit: () => false,
    startOf: () => 'on demand',
    fileOf: () => ({ load: () => '', save: () => {} }),
  });
  test.after(watcher.stop);
  /** Also has the problems that are over. */
  function series(wanted: string): string[] {
    const found: string[] = [];
    watcher.addTo({ add: (metric, labels) => void (metric === wanted && found.push(withoutIds(labels))) }, 0);
    return found.filter((text) => !text.includes('installed')).sort();
  }
  return { watcher, series };
}

async function tryEngine(runtime: Runtime, socket: string, client: Client): Promise<void> {
  await client('run', '--name', 'before', IMAGE, 'false').catch(() => '');
  const { watcher, series } = watch(runtime, socket);
  await watcher.listContainers();
  await client('run', '--detach', '--name', 'loop', '--restart', 'always', IMAGE, 'sleep', '2');
  await serve(client, 'temporary', '--rm');
  for (const name of ['crashed', 'killed', 'stopped', 'restarted']) await serve(client, name);
  await client('run', '--detach', '--name', 'deaf', IMAGE, 'sleep', '1000');
  await serve(
    client,
    'sick',
    '--health-cmd',
    'echo no answer; false',
    '--health-interval',
    '2s',
    '--health-retries',
    '1',
  );
  // Podman leaves its checks to the timers of systemd.
  if (runtime === 'podman') await client('healthcheck', 'run', 'sick').catch(() => '');
  await client('run', '--rm', IMAGE, 'false').catch(() => '');
  await client('run', '--name', 'job', IMAGE, 'false').catch(() => '');
  await client('stop', 'stopped');
  await client('stop', '--time', '1', 'deaf');
  await client('restart', 'restarted');
  await until('they are old enough', () => series('container.info').includes(`${IMAGE} deaf exited`), WAIT_MS);
  await crash(client, 'crashed');
  await crash(client, 'temporary');
  await machine.run(`kill -9 ${await client('inspect', '--format={{.State.Pid}}', 'killed')}`);
  const wanted = [
    'crashed failed exit code 3',
    'killed failed killed (exit code 137)',
    'loop restarting exit code 0',
    'sick unhealthy',
    `temporary failed exit code 3${runtime === 'podman' ? ', after a crash or a stop' : ''}`,
  ];
  const hasAll = () => wanted.every((one) => series('container.problem').includes(one));
  await until('all are told', hasAll, WAIT_MS).catch(() => {});
  // A stop is a failure for a moment if its last event is late. The rule waits longer than that.
  const failing = watcher.failingThings();
  assert.equal(
    failing
      .map(({ name }) => name)
      .filter((name) => !name.includes('installed'))
      .sort(),
    wanted.map((one) => `container/${one.split(' ')[0]}`),
  );
  assert.ok(hasAll(), series('container.problem').join('\n'));
  async function linesOf(name: string) {
    const lines = await failing
      .find((one) => one.name === `container/${name}`)
      ?.readLines(new AbortController().signal);
    return lines?.map(({ text }) => text);
  }
  assert.equal(await linesOf('crashed'), ['Error: no database']);
  assert.equal(await linesOf('sick'), ['health check: no answer']);
  assert.ok(series('container.info').includes(`${IMAGE} before exited`));
  await client('rm', '--force', 'loop', 'sick');
  for (const tty of ['--tty=false', '--tty=true']) {
    const id = (await client('run', '--detach', tty, IMAGE, 'printf', '%040000d\\n', '7')).trim();
    await client('wait', id);
    const parser = createLogParser('');
    const texts: string[] = [];
    const log = await askEngine(socket, machine.directory).openLog(
      id,
      { fromMs: 0, toMs: 0, tail: 0 },
      AbortSignal.timeout(WAIT_MS),
    );
    for await (const piece of log) texts.push(...parser.add(piece).map(({ text }) => text.trim()));
    assert.equal(
      texts.map((text) => text.replace(/0{99,}/g, ({ length }) => `(${length})`)),
      ['(39999)7'],
      tty,
    );
  }
}

async function tryInstalledAgent(): Promise<void> {
  const host = await bootSystemd({ hostname: 'shop', shared: { '/run/docker.sock': machine.socket } });
  try {
    await serve(machine.docker, 'installed', '--env', 'PASSWORD=hunter2');
    const vedette = await host.copyProgram();
    const printed = await host.run(`${vedette} install server --address 127.0.0.1 --shards 1 --journal`);
    const curl = `curl -sf --cacert /etc/vedette/certs/ca.crt -H 'Authorization: Bearer ${/vedette_\S+/.exec(printed)?.[0]}'`;
    async function alert() {
      const answer = await host.run(`${curl} 'https://127.0.0.1:8080/api/v1/alerts?logLines=true'`).catch(() => '{}');
      const { alerts = [] } = JSON.parse(answer) as Partial<Json<'AlertList'>>;
      return alerts.find(({ labels, state }) => labels?.['container.name'] === 'installed' && state === 'firing');
    }
    const saved = '/var/lib/vedette/agent/containers-docker';
    await until('the agent knows the container', () => host.succeeds(`grep -q installed ${saved}`), WAIT_MS);
    await crash(machine.docker, 'installed');
    await until('the alert has its lines', async () => (await alert())?.logLines !== undefined, WAIT_MS);
    const { rule, text, logLines } = (await alert()) ?? {};
    assert.equal([rule, text], ['container-failed', 'Container installed on shop is down: exit code 3']);
    assert.is(logLines?.at(-1)?.text, 'Error: no database');
    assert.not.ok(await host.succeeds(`grep -q hunter2 ${saved}`));
    assert.is(await host.run('id --groups --name vedette-agent'), 'vedette-agent\n');
    assert.not.match(await host.run('systemctl show vedette-docker --property=User'), 'root');
    assert.not.ok(await host.succeeds('systemctl is-active vedette-podman'));
    await host.run('vedette uninstall agent');
    assert.not.ok(await host.succeeds('ls /etc/systemd/system/{,*/}vedette-{docker,podman}.* 2>/dev/null | grep .'));
    assert.not.ok(await host.succeeds('systemctl is-active vedette-docker'));
  } finally {
    await host.stop();
  }
}

/** `db` is healthy only in version 1 before Compose gives up. */
const stackOf = (version: number) => {
  const common = { image: IMAGE, network_mode: 'none', command: ['sh', '-c', SERVICE], environment: { version } };
  const healthcheck = { test: `[ ${version} = 1 -o -e /tmp/up ]`, interval: '3s', retries: 1 };
  const web = { ...common, depends_on: { db: { condition: 'service_healthy' } } };
  return JSON.stringify({
    services: { db: { ...common, healthcheck }, web, debug: { ...common, profiles: ['debug'] } },
  });
};

async function tryWhatShouldRun(): Promise<void> {
  const { docker, run, restart, socket, stop } = await startDocker();
  test.after(stop);
  const { watcher, series } = watch('docker', socket);
  await watcher.listContainers();
  for (const name of ['reloaded', 'returns', 'retired']) await serve(docker, name, '--restart', 'unless-stopped');
  await docker('kill', '--signal', 'HUP', 'reloaded');
  await docker('stop', 'retired');
  await until('the stop is known', () => series('container.info').includes(`${IMAGE} retired exited`), WAIT_MS);
  await restart();

  await docker('swarm', 'init', '--advertise-addr', '127.0.0.1');
  const image = await docker('inspect', '--format={{.Id}}', IMAGE);
  const service = (name: string, script: string, ...flags: string[]) =>
    docker('service', 'create', '--detach', '--network=host', '--name', name, ...flags, image, 'sh', '-c', script);
  await service('loop', 'sleep 3; exit 1');
  await service('unmounted', SERVICE, '--mode=global', '--mount=type=bind,src=/missing,dst=/data');
  await service('homeless', SERVICE, '--constraint=node.labels.disk==ssd');
  await service('job', 'true', '--mode=replicated-job');
  await service('off', SERVICE);
  await service('undone', SERVICE, '--update-failure-action=rollback', '--update-order=start-first');
  await service('updated', SERVICE);

  const up = (version: number) =>
    run(`${process.env['VEDETTE_COMPOSE']} --project-name shop --file - up --detach`, stackOf(version));
  await up(1);
  assert.match(await up(2).catch(String), 'dependency failed to start');
  await docker('exec', 'shop-db-1', 'touch', '/tmp/up');
  await docker('service', 'scale', '--detach', 'off=0');
  await docker('service', 'update', '--detach', '--args=false', 'undone');
  await docker('service', 'update', '--detach', '--force', 'updated');
  const wanted = [
    'homeless lacking no node is suitable',
    'loop.1 restarting exit code 1',
    'reloaded failed it has not returned after a restart of its engine or host',
    'shop-web-1 failed shop it was created, but not started',
    'unmounted lacking a mount is missing or invalid',
  ];
  const told = () => series('container.problem').filter((one) => one !== 'shop-db-1 unhealthy shop');
  await until('all are told', () => wanted.every((one) => told().includes(one)), 120_000).catch(() => {});
  assert.equal(told(), wanted);
}

const podman = await startPodman(machine);
const stories = {
  'what Swarm, Compose and a restart of Docker leave down is told, and updates are not': tryWhatShouldRun(),
  'an agent installed under real systemd reports a crashed container': tryInstalledAgent(),
  'crashes in Docker are told, and stops and jobs are not': tryEngine('docker', machine.socket, machine.docker),
  'crashes in Podman are told, and stops and jobs are not': tryEngine('podman', podman.socket, podman.podman),
};
await Promise.allSettled(Object.values(stories));
for (const [name, story] of Object.entries(stories)) test(name, () => story);

test.after(() => machine.stop());

test.run();
