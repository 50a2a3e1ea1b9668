// level: slow
// What the agent says about the containers of an engine in memory. test/machines/containers.test.ts has real engines.
import { mkdirSync, rmdirSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type ContainerWatcher, watchEngines } from '../../../src/actors/agent/watch/containers/containers.ts';
import type { EngineStart } from '../../../src/actors/agent/watch/containers/engine.ts';
import '../../../src/actors/agent/watch/containers/watch-engine.ts';
import { parseContainer } from '../../../src/core/host/containers/docker-api.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createMemoryEngine, SECRET } from '../../support/memory-engine.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('containers');
const COMPOSE = { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': 'web' };
const TASK = { 'com.docker.swarm.task.id': 't' };
const NOT_BACK = 'it has not returned after a restart of its engine or host';
const replicas = (Replicas: number) => ({ Replicated: { Replicas } });

function createHost(root = '/nowhere') {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const docker = createMemoryEngine(clock);
  const state = {
    saved: '',
    /** The last save that was no routine. */
    onDisk: '',
    boot: 'first',
    hasEngine: true,
    start: 'at boot' as EngineStart,
    warnings: [] as string[],
  };
  /** Every problem and every name that any sample has had. */
  const told = new Set<string>();
  const named = new Set<string>();
  /** The problems that some later sample has lacked. */
  const ended = new Set<string>();
  let watcher: ContainerWatcher | null = null;

  function series(wanted: string, value?: number): string[] {
    const found: string[] = [];
    watcher?.addTo(
      {
        add(metric, labels, own) {
          const { 'container.swarm.service': _, ...shown } = labels;
          const text = [...Object.values(shown), ...(value === undefined ? [own] : [])].join(' ');
          if (metric === `container.${wanted}` && own === (value ?? own)) found.push(text);
        },
      },
      0,
    );
    return found.sort();
  }
  const problems = () => series('problem', 1);

  async function pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000);
      await new Promise(setImmediate);
      const present = problems();
      for (const problem of present) told.add(problem);
      for (const problem of told) if (watcher !== null && !present.includes(problem)) ended.add(problem);
      for (const name of series('restarts')) named.add(name);
    }
  }

  async function startAgent(): Promise<void> {
    watcher = watchEngines({
      root,
      clock,
      inspector: createInspector({ clock }),
      boot: state.boot,
      warn: (message) => void state.warnings.push(message),
      findEngine: async (runtime) => (runtime === 'docker' && state.hasEngine ? docker.engine : null),
      runsUnit: (unit) => unit === 'web.service',
      startOf: () => state.start,
      fileOf: (runtime) => ({
        load: () => (runtime === 'docker' ? state.saved : ''),
        save(_, text, isRoutine) {
          state.saved = text;
          if (!isRoutine) state.onDisk = text;
        },
      }),
    });
    await watcher.listContainers();
  }

  function stopAgent(): void {
    watcher?.stop();
    watcher = null;
  }

  const failing = () => watcher?.failingThings() ?? [];
  return {
    ...docker,
    state,
    series,
    problems,
    pass,
    startAgent,
    stopAgent,
    failing,
    named,
    unwatched: () => watcher?.unwatched(),
    ended: () => [...ended],
    told: () => [...told].sort(),
  };
}

async function watchedHost() {
  const host = createHost();
  await host.startAgent();
  return host;
}

test('a crash is told with its cause and its last lines, until the container runs or is removed', async () => {
  const { run, create, pass, problems, series, failing, state } = await watchedHost();
  const web = run('web', { labels: COMPOSE });
  const killed = run('killed');
  const hungry = run('hungry');
  const reloaded = run('reloaded');
  await pass(15);
  assert.equal(series('info', 1).at(-1), 'shop:1 web shop running');
  web.exit(3);
  killed.exit(137);
  hungry.set({ OOMKilled: true });
  hungry.exit(137);
  reloaded.emit('kill', { signal: '1' });
  reloaded.exit(1);
  create('typo').set({ Error: 'no such file', ExitCode: 127 });
  await pass(2);
  assert.equal(problems(), [
    'hungry failed out of memory',
    'killed failed killed (exit code 137)',
    'reloaded failed exit code 1',
    'typo failed it cannot start',
    'web failed shop exit code 3',
  ]);
  assert.ok(series('exit_code').includes('web 3'));
  const [thing] = failing();
  assert.is(thing?.name, 'container/web');
  assert.is((await thing?.readLines(new AbortController().signal))?.[0]?.text, 'last words of /web');
  assert.not.match(state.saved, SECRET);
  web.start();
  killed.remove();
  await pass(2);
  assert.equal(series('problem', 0), ['killed failed killed (exit code 137)', 'web failed shop exit code 3']);
  await pass(310);
  assert.equal(series('problem', 0), []);
});

test('a stopped container that cannot start again is told, although the engine has no event for that', async () => {
  const { run, pass, told } = await watchedHost();
  const web = run('web');
  await pass(15);
  web.stop();
  await pass(15);
  web.set({ Error: 'port is already allocated', ExitCode: 128 });
  await pass(35);
  assert.equal(told(), ['web failed it cannot start']);
});

test('a job is quiet if the first events that the agent gets have its start, but not its client', async () => {
  const { create, startAgent, pass, told } = createHost();
  const job = create('job', { attached: true });
  await pass(1);
  job.set({ Status: 'running', StartedAt: new Date(1_700_000_001_000).toISOString() });
  job.emit('start');
  job.exit(1);
  await startAgent();
  await pass(30);
  assert.equal(told(), []);
});

test('stops, restarts, replacements and jobs are quiet, and a stopped container stays listed', async () => {
  const { run, pass, told, series } = await watchedHost();
  const stopped = [137, 143, 1].map((code) => ({ code, container: run(`stopped-${code}`, { restart: 'always' }) }));
  const restarted = run('restarted');
  const old = run('web', { labels: COMPOSE });
  const jobs = [
    run('waited-for', { attached: true }),
    run('waited-for-rm', { attached: true, rm: true }),
    run('web-run-1', { labels: { ...COMPOSE, 'com.docker.compose.oneoff': 'True' } }),
    run('k8s_app', { labels: { 'io.kubernetes.pod.name': 'app' } }),
  ];
  const done = run('done');
  const brief = run('brief', { rm: true });
  await pass(3);
  brief.exit(1);
  await pass(15);
  for (const { container, code } of stopped) container.stop(code);
  for (const job of jobs) job.exit(1);
  done.exit(0);
  old.stop(2);
  old.remove();
  run('web', { labels: COMPOSE });
  for (let round = 0; round < 5; round++) {
    restarted.stop(1);
    await pass(3);
    restarted.start();
    await pass(10);
  }
  assert.equal(told(), []);
  assert.ok(series('info', 1).includes('shop:1 stopped-137 exited'));
});

test('the crash of a container with --rm is told until another one has its name, or for an hour', async () => {
  const { run, pass, problems } = await watchedHost();
  const both = ['api', 'web'].map((name) => run(name, { rm: true }));
  await pass(15);
  for (const one of both) one.exit(4);
  await pass(60);
  assert.equal(problems(), ['api failed exit code 4', 'web failed exit code 4']);
  run('web', { rm: true });
  await pass(2);
  assert.equal(problems(), ['api failed exit code 4']);
  await pass(3_600);
  assert.equal(problems(), []);
});

test('a container that is gone before its last events arrive is told if it has crashed, and not if it was stopped', async () => {
  const { run, pass, told, series, delayEvents } = await watchedHost();
  const crashed = run('crashed', { rm: true });
  const stopped = run('stopped', { rm: true });
  const replaced = run('replaced', { rm: true });
  await pass(15);
  const deliver = delayEvents();
  crashed.exit(4);
  stopped.stop(1);
  replaced.exit(4);
  await pass(45);
  assert.equal(series('info'), []);
  run('replaced', { rm: true });
  await pass(45);
  deliver();
  await pass(2);
  assert.equal(told(), ['crashed failed exit code 4']);
  assert.equal(series('info', 1), ['shop:1 crashed exited', 'shop:1 replaced running']);
});

for (const [code, runSeconds] of [
  [1, 1],
  [0, 5],
  [2, 120],
] as const)
  test(`a loop of ${runSeconds} s with the exit code ${code} is one problem without a gap, until it runs on`, async () => {
    const { run, pass, problems, told } = await watchedHost();
    const web = run('web', { restart: 'always' });
    let wasTold = false;
    for (let round = 0; round < 12; round++) {
      await pass(runSeconds);
      assert.ok(!wasTold || problems().length === 1);
      web.exit(code);
      await pass(runSeconds > 10 ? 0 : Math.min(60, Math.floor(0.1 * 2 ** round)));
      web.start();
      wasTold = problems().length > 0;
    }
    assert.equal(told(), [`web restarting exit code ${code}`]);
    await pass(Math.max(30, 2 * runSeconds) + 10);
    assert.equal(problems(), []);
  });

test('a loop stays one problem when the engine gives up, and ends with a stop', async () => {
  const { run, pass, problems, told } = await watchedHost();
  const both = ['given-up', 'stopped'].map((name) => run(name, { restart: 'always' }));
  for (let round = 0; round < 5; round++) {
    await pass(8);
    for (const one of both) one.exit(1);
    for (const one of both) one.start();
  }
  await pass(8);
  both[0]?.exit(1, false);
  both[1]?.stop();
  await pass(900);
  assert.equal(told(), ['given-up restarting exit code 1', 'stopped restarting exit code 1']);
  assert.equal(problems(), ['given-up restarting exit code 1']);
});

test('a few crashes at a deploy, and a worker that ends with 0 each minute, are no loop', async () => {
  const { run, pass, told } = await watchedHost();
  const web = run('web', { restart: 'always' });
  const worker = run('worker', { restart: 'always' });
  for (const seconds of [1, 1, 1, 2, 3, 6]) {
    await pass(seconds);
    web.exit(1);
    web.start();
  }
  for (let round = 0; round < 6; round++) {
    await pass(61);
    worker.exit(0);
    worker.start();
  }
  assert.equal(told(), []);
});

test('the attempts of Swarm to run a task are one loop', async () => {
  const { run, pass, problems } = await watchedHost();
  for (const letter of 'abcd') {
    const task = run(`web.1.${letter.repeat(25)}`);
    await pass(4);
    task.exit(1);
    await pass(6);
  }
  assert.equal(problems(), ['web.1 restarting exit code 1']);
});

test('a container is unhealthy until a check passes, also across a restart, but not for a pause', async () => {
  const { run, pass, problems } = await watchedHost();
  const web = run('web');
  const db = run('db');
  web.health('unhealthy');
  db.set({ Status: 'paused', Health: { Status: 'unhealthy', FailingStreak: 0 } });
  await pass(2);
  assert.equal(problems(), ['db paused', 'web unhealthy']);
  web.stop();
  web.start().health('starting');
  db.set({ Status: 'running' });
  db.emit('unpause');
  await pass(20);
  assert.equal(problems(), ['web unhealthy']);
  web.health('healthy');
  await pass(2);
  assert.equal(problems(), []);
});

test('what had ended before the first watch is shown and not told, also if the engine comes later', async () => {
  const host = createHost();
  host.run('old').exit(3);
  host.run('frozen').set({ Status: 'paused' });
  host.create('typo').set({ Error: 'no such file' });
  host.state.hasEngine = false;
  await host.startAgent();
  await host.pass(20);
  assert.equal(host.series('engine.ok'), []);
  host.state.hasEngine = true;
  await host.pass(10);
  await until('the engine is watched', () => host.series('engine.ok').length > 0);
  host.stopAgent();
  await host.startAgent();
  await host.pass(60);
  assert.equal(host.series('info', 1), ['shop:1 frozen paused', 'shop:1 old exited', 'shop:1 typo created']);
  assert.equal(host.told(), []);
});

for (const hasEvents of [true, false])
  test(`a problem survives a restart of the agent, and a crash meanwhile is told, ${hasEvents ? 'with' : 'without'} events`, async () => {
    const { run, pass, problems, stopAgent, startAgent, world } = await watchedHost();
    const before = run('before');
    const meanwhile = run('meanwhile');
    const stopped = run('stopped');
    const killed = run('killed');
    await pass(15);
    before.exit(137);
    await pass(5);
    stopAgent();
    await pass(5);
    meanwhile.exit(1);
    stopped.stop();
    killed.exit(137);
    run('new').exit(2);
    if (!hasEvents) world.events = [];
    await pass(600);
    await startAgent();
    assert.equal(problems(), [
      'before failed killed (exit code 137)',
      ...(hasEvents ? ['killed failed killed (exit code 137)'] : []),
      'meanwhile failed exit code 1',
      'new failed exit code 2',
    ]);
  });

test('a reboot is quiet, but a container that had failed stays so, and one that cannot start now is told', async () => {
  const { run, pass, problems, stopAgent, startAgent, world, state } = await watchedHost();
  const failed = run('failed');
  const early = run('early');
  const lost = run('lost');
  const blocked = run('blocked', { restart: 'always' });
  await pass(15);
  failed.exit(3);
  await pass(120);
  early.exit(1);
  await pass(3);
  stopAgent();
  await pass(60);
  lost.exit(255);
  blocked.set({ Status: 'exited', ExitCode: 128, Error: 'no such device' });
  world.events = [];
  state.boot = 'second';
  await startAgent();
  await pass(60);
  assert.equal(problems(), ['blocked failed it cannot start', 'failed failed exit code 3']);
});

test('a container that was stopped under release 0.4.0 is not expected to return', async () => {
  const { run, pass, told, stopAgent, startAgent, world, state } = await watchedHost();
  const web = run('web', { labels: COMPOSE });
  await pass(300);
  web.stop();
  await pass(240);
  stopAgent();
  const { savedMs: _, ...saved } = JSON.parse(state.saved);
  for (const [, { container, history }] of saved.followed) history.interrupted = `${container.startedMs} false`;
  state.saved = JSON.stringify(saved);
  world.events = [];
  state.boot = 'second';
  await startAgent();
  await pass(600);
  assert.equal(told(), []);
});

test('calm containers spare the disk, and a loss of power does not make an earlier stop a failure', async () => {
  const { run, pass, told, stopAgent, startAgent, world, state } = await watchedHost();
  const web = run('web', { labels: COMPOSE });
  await pass(300);
  web.stop();
  await pass(240);
  const { onDisk } = state;
  await pass(240);
  assert.is(state.onDisk, onDisk);
  stopAgent();
  state.saved = onDisk;
  world.events = [];
  state.boot = 'second';
  await startAgent();
  await pass(600);
  assert.equal(told(), []);
});

test('a restart of the engine is quiet, also if its last events are lost, but not what it loses in a crash', async () => {
  const { run, pass, told, world, endEvents, series } = await watchedHost();
  const stopped = run('stopped');
  const lost = run('lost');
  await pass(15);
  world.status = 'stopped';
  endEvents();
  await pass(5);
  stopped.stop(1);
  lost.exit(255);
  world.events = [];
  await pass(60);
  assert.equal(series('engine.ok'), ['docker 1']);
  world.status = 'running';
  await pass(10);
  assert.equal(told(), ['lost failed exit code 255']);
});

test('a container that does not return after a crash of the engine is told, although the engine stops it', async () => {
  const { run, pass, told, world, endEvents } = await watchedHost();
  const web = run('web');
  const db = run('db', { restart: 'always' });
  await pass(15);
  world.status = 'crashed';
  endEvents();
  await pass(2);
  web.stop(0);
  db.stop();
  db.start();
  world.status = 'running';
  await pass(10);
  assert.equal(told(), ['web failed its engine has crashed']);
});

test('an engine that hangs is told, and the problems of its containers stay', async () => {
  const { run, pass, problems, world, series, state } = await watchedHost();
  run('web').exit(3);
  await pass(2);
  world.status = 'hanging';
  await pass(600);
  assert.equal(series('engine.ok'), ['docker 0']);
  assert.equal(problems(), ['web failed exit code 3']);
  assert.equal(series('info'), []);
  world.status = 'running';
  await pass(15);
  assert.equal(series('engine.ok'), ['docker 1']);
  assert.equal(state.warnings, [
    'watching the containers of docker: no answer within 4 s',
    'watching the containers of docker works again',
  ]);
});

for (const how of ['crashed', 'stopped', 'missing'] as const)
  test(`an engine that is ${how} after a reboot is down`, async () => {
    const { pass, world, series, state, stopAgent, startAgent } = await watchedHost();
    stopAgent();
    state.boot = 'second';
    if (how === 'missing') state.hasEngine = false;
    else world.status = how;
    await startAgent();
    await pass(60);
    assert.equal(series('engine.ok'), how === 'crashed' ? ['docker 0'] : []);
    await pass(70);
    assert.equal(series('engine.ok'), ['docker 0']);
    state.hasEngine = true;
    world.status = 'running';
    await pass(10);
    assert.equal(series('engine.ok'), ['docker 1']);
  });

for (const start of ['on demand', 'never'] as const)
  test(`an engine that starts ${start} may stay down after a reboot`, async () => {
    const { pass, series, state, stopAgent, startAgent } = await watchedHost();
    stopAgent();
    Object.assign(state, { boot: 'second', hasEngine: false, start });
    await startAgent();
    await pass(600);
    assert.equal(series('engine.ok', 0), []);
  });

test('a container stays failed while its engine is stopped, until that is disabled or removed', async () => {
  const { run, pass, problems, world, series, state, stopAgent, startAgent } = await watchedHost();
  run('web').exit(3);
  await pass(2);
  world.status = 'stopped';
  await pass(600);
  assert.equal(problems(), ['web failed exit code 3']);
  stopAgent();
  state.hasEngine = false;
  await startAgent();
  await pass(600);
  assert.equal([problems(), series('engine.ok')], [['web failed exit code 3'], ['docker 1']]);
  state.start = 'never';
  await pass(310);
  assert.equal(problems(), []);
});

test('thousands of short-lived containers get few series and take little room, and a crash among them is told', async () => {
  const { run, pass, told, named, state, world } = await watchedHost();
  const web = run('web');
  for (let second = 0; second < 200; second++) {
    for (let job = 0; job < 15; job++) run(`job-${second}-${job}`, { rm: job > 4, attached: true }).exit(job % 2);
    if (second === 150) web.exit(3);
    await pass(1);
  }
  await pass(60);
  assert.equal(told(), ['web failed exit code 3']);
  assert.is(named.size, 100);
  assert.ok(state.saved.length < 200_000, String(state.saved.length));
  assert.ok(world.inspections < 3_100, String(world.inspections));
});

test('a host without an engine is quiet, and its containers count as unwatched until an engine answers', async () => {
  const root = tempDirectory('cgroups');
  const cgroup = (prefix: string) => `${root}/sys/fs/cgroup/cpuacct/${prefix}${'f'.repeat(64)}.scope`;
  const ofUser = 'user.slice/user-1000.slice/user@1000.service/user.slice/libpod-';
  const ofQuadlet = 'user.slice/user-1000.slice/user@1000.service/app.slice/web.service/libpod-payload-';
  for (const prefix of [
    'system.slice/docker-',
    'kubepods.slice/docker-',
    'machine.slice/libpod-conmon-',
    ofUser,
    ofQuadlet,
  ])
    mkdirSync(cgroup(prefix), { recursive: true });
  const { state, world, startAgent, pass, series, unwatched } = createHost(root);
  const docker = { runtime: 'docker', count: 1, isRootless: false, problem: '' };
  const rootless = { runtime: 'podman', count: 2, isRootless: true, problem: '' };
  state.hasEngine = false;
  const starting = startAgent();
  assert.equal(unwatched(), [], 'the agent has not looked yet');
  await starting;
  await pass(600);
  assert.equal([state.warnings, state.saved, series('engine.ok')], [[], '', []]);
  assert.equal(unwatched(), [docker, rootless]);

  state.hasEngine = true;
  await pass(10);
  await until('the engine is watched', () => series('engine.ok').length > 0);
  assert.equal(unwatched(), [rootless]);

  for (const prefix of [ofUser, ofQuadlet]) rmdirSync(cgroup(prefix));
  world.status = 'hanging';
  await pass(15);
  assert.equal(unwatched(), [{ ...docker, problem: 'no answer within 4 s' }]);
});

test('a damaged file counts as none', async () => {
  for (const saved of ['{', 'null', '{"heardMs":1,"followed":[["a",{"container":{}}]]}']) {
    const host = createHost();
    host.state.saved = saved;
    host.run('web');
    await host.startAgent();
    await host.pass(15);
    assert.equal(host.series('info', 1), ['shop:1 web running']);
  }
});

test('a container has the TCP ports that it publishes', () => {
  const on = (...ports: string[]) => ports.map((HostPort) => ({ HostPort }));
  const PortBindings = { '443/tcp': on('8443', '8443'), '80/tcp': on('880', ''), '53/udp': on('53'), '1/tcp': null };
  assert.is(parseContainer({ Id: 'a'.repeat(64), HostConfig: { PortBindings } }, false).ports, '880,8443');
});

test('a task that Swarm replaces at once is one loop, which speaks for its service also after Swarm gives up', async () => {
  const { create, service, pass, problems, told } = await watchedHost();
  const task = service('web', replicas(1));
  for (const letter of 'abcdefghijklm') {
    const container = create(`web.1.${letter.repeat(25)}`, { labels: TASK });
    const become = task(1, 'ready');
    await pass(5);
    container.start();
    become('running');
    await pass(3);
    container.exit(1);
    become('failed', 'task: non-zero exit (1)');
  }
  assert.equal(told(), ['web.1 restarting exit code 1']);
  await pass(180);
  assert.equal(problems(), ['web.1 restarting exit code 1']);
});

test('a container that a script removes and runs again after each crash is a loop', async () => {
  const { run, pass, told } = await watchedHost();
  for (let round = 0; round < 5; round++) {
    const web = run('web');
    await pass(8);
    web.exit(1);
    web.remove();
  }
  assert.equal(told(), ['web restarting exit code 1']);
});

test('a service of Swarm that lacks tasks is told within two minutes, and stays so without a quorum or an agent', async () => {
  const { service, pass, problems, world, state, stopAgent, startAgent } = await watchedHost();
  service('mount', replicas(1))(1, 'rejected', `invalid mount config for type "bind": /${SECRET}`);
  const half = service('half', replicas(2));
  half(1, 'running');
  half(2, 'pending', 'no suitable node (insufficient resources on 2 nodes)');
  const global = service('global', { Global: {} });
  global('a', 'running');
  global('b', 'rejected', 'No such image: shop:2');
  const hangs = service('hangs', replicas(1));
  hangs(1, 'shutdown');
  hangs(1, 'starting');
  service('on-dead-node', replicas(1))(1, 'running')('running', '', false);
  service('typo', replicas(1))(1, 'failed', 'starting container failed: exec: "/ap": no such file or directory');
  const quits = service('quits', replicas(1));
  for (let round = 0; round < 11; round++) {
    const become = quits(1, 'running');
    await pass(10);
    become('complete');
  }
  const lacking = [
    'global lacking its image is missing',
    'half lacking no node is suitable',
    'hangs lacking a task has not started',
    'mount lacking a mount is missing or invalid',
    'on-dead-node lacking a task has not started',
    'quits lacking exit code 0',
    'typo lacking its container cannot start',
  ];
  assert.equal(problems(), lacking);
  stopAgent();
  assert.not.match(state.saved, SECRET);
  world.hasQuorum = false;
  await startAgent();
  await pass(60);
  assert.equal([problems(), state.warnings], [lacking, ['watching the services of Swarm: no leader']]);
  Object.assign(world, { hasQuorum: true, services: [] });
  await pass(110);
  assert.equal(problems(), []);
});

test('jobs of Swarm, no replicas, a task that moves, a rollback and a slow update are quiet', async () => {
  const { run, service, pass, told } = await watchedHost();
  service('job', { ReplicatedJob: {} })(1, 'failed');
  service('once', replicas(1), 'on-failure')(1, 'complete');
  service('off', replicas(0))(1, 'failed');
  service('global', { Global: {} })('removed-node', 'failed');
  const hourly = service('hourly', replicas(1));
  hourly(1, 'complete');
  hourly(1, 'ready');
  const moved = service('moved', replicas(1));
  run(`moved.1.${'a'.repeat(25)}`, { labels: TASK }).exit(1);
  moved(1, 'failed');
  moved(1, 'running');
  const undone = service('rolled-back', replicas(1));
  undone(1, 'running');
  undone(1, 'failed');
  const task = service('updated', replicas(2));
  for (const [index, old] of [task(1, 'running'), task(2, 'running')].entries()) {
    old('shutdown');
    const become = task(index + 1, 'starting');
    await pass(200);
    become('running');
  }
  assert.equal(told(), []);
});

test('what a deploy creates and does not start is told, but not what is only prepared or waits for its first start', async () => {
  const { run, create, pass, problems, told } = await watchedHost();
  const of = (project: string) => ({ labels: { ...COMPOSE, 'com.docker.compose.project': project } });
  const old = run('web', of('shop'));
  run('cache', of('shop'));
  await pass(15);
  old.stop();
  old.remove();
  const web = create('web', of('shop'));
  create('of-a-profile', of('shop'));
  create('prepared', of('later'));
  create('blog', of('blog'));
  run('blog-db', of('blog'));
  const wiki = create('wiki', of('wiki'));
  const db = run('wiki-db', of('wiki'));
  db.health('starting');
  await pass(100);
  const left = ['blog failed blog', 'web failed shop'].map((one) => `${one} it was created, but not started`);
  assert.equal(problems(), left);
  await pass(100);
  db.health('healthy');
  await pass(2);
  wiki.start();
  await pass(100);
  assert.equal(told(), left);
  web.start();
  await pass(2);
  assert.equal(problems(), left.slice(0, 1));
});

for (const how of ['a silent engine', 'an engine that answers to the end', 'the host'])
  test(`a service that does not return after a restart of ${how} is told, unless it was stopped before`, async () => {
    const { run, pass, told, problems, world, state, endEvents, stopAgent, startAgent } = await watchedHost();
    const quick = run('quick', { labels: COMPOSE });
    const slow = run('slow', { restart: 'always' });
    const late = run('late', { labels: COMPOSE });
    const stopped = run('stopped', { labels: COMPOSE });
    const shell = run('shell');
    await pass(15);
    stopped.stop();
    await pass(2);
    if (how === 'a silent engine') world.status = 'stopped';
    slow.emit('kill', { signal: '15' });
    for (const one of [quick, late, shell]) one.stop(0);
    await pass(10);
    slow.stop();
    Object.assign(world, { status: 'stopped', events: [] });
    if (how === 'the host') {
      stopAgent();
      state.boot = 'second';
      await startAgent();
    } else endEvents();
    await pass(200);
    assert.equal(told(), []);
    world.status = 'running';
    await pass(40);
    late.start();
    await pass(60);
    assert.equal(told(), [`quick failed shop ${NOT_BACK}`, `slow failed ${NOT_BACK}`]);
    quick.start();
    slow.remove();
    await pass(2);
    assert.equal(problems(), []);
  });

test('a stop is quiet if only the connection to the engine was lost', async () => {
  const { run, pass, told, endEvents } = await watchedHost();
  const web = run('web', { labels: COMPOSE });
  await pass(15);
  endEvents();
  web.stop();
  await pass(200);
  assert.equal(told(), []);
});

test('the mark of Podman tells a stop from a crash, and a watched unit speaks for the container that it removes', async () => {
  const { run, pass, told, world } = await watchedHost();
  world.isPodman = true;
  const ofUnit = (name: string, unit: string, rm: boolean) => run(name, { rm, labels: { PODMAN_SYSTEMD_UNIT: unit } });
  const marked = [run('stopped'), run('reloaded')];
  const terminated = run('terminated');
  const inUnits = [
    ofUnit('quadlet', 'web.service', true),
    ofUnit('kube', 'web.service', false),
    ofUnit('rootless', 'own.service', true),
  ];
  await pass(15);
  marked[1]?.emit('kill');
  await pass(200);
  for (const one of marked) one.set({ StoppedByUser: true });
  for (const one of [...marked, ...inUnits]) one.exit(1);
  terminated.exit(143);
  await pass(15);
  assert.equal(told(), [
    'kube failed exit code 1 web.service',
    'reloaded failed exit code 1',
    'rootless failed exit code 1, after a crash or a stop',
    'terminated failed exit code 143',
  ]);
});

type Host = ReturnType<typeof createHost>;
let taskCount = 0;
const runTask = ({ run }: Host, slot: string) =>
  run(`${slot}.${String(++taskCount).padStart(25, '0')}`, { labels: TASK });

test('a worker reports a crashed task for an hour, but none that Swarm has stopped, or replaced there', async () => {
  const host = createHost();
  host.world.isManager = false;
  await host.startAgent();
  const [dead, replaced, updated, removed] = ['dead.1', 'replaced.1', 'updated.1', 'removed.1', 'undone.1'].map(
    (slot) => runTask(host, slot),
  );
  await host.pass(15);
  dead?.exit(3);
  replaced?.exit(3);
  runTask(host, 'replaced.1');
  runTask(host, 'undone.1').exit(1);
  updated?.stop(1);
  removed?.stop(1);
  removed?.remove();
  await host.pass(45);
  assert.equal(host.problems(), ['dead.1 unreplaced exit code 3']);
  assert.equal(host.series('swarm.watched'), []);
  await host.pass(3_600);
  assert.equal(host.problems(), []);
});

test('without a quorum, a manager reports its crashed tasks until Swarm answers, but none that has moved before', async () => {
  const host = await watchedHost();
  const web = runTask(host, 'web.1');
  runTask(host, 'moved.1').exit(1);
  await host.pass(120);
  assert.equal(host.series('swarm.watched', 1), ['a', 'b']);
  host.world.hasQuorum = false;
  web.exit(3);
  await host.pass(4_000);
  assert.equal([host.told(), host.ended()], [['web.1 unreplaced exit code 3'], []]);
  assert.equal(host.series('swarm.watched'), []);
  host.world.hasQuorum = true;
  await host.pass(120);
  assert.equal(host.problems(), []);
});

const GAPS: Readonly<Record<string, (host: Host) => Promise<void>>> = {
  async 'a restart of the engine'({ world, endEvents, pass }: Host) {
    world.status = 'stopped';
    endEvents();
    await pass(700);
    world.status = 'running';
  },
  async 'a restart of the agent'({ stopAgent, startAgent, pass }: Host) {
    stopAgent();
    await pass(700);
    await startAgent();
  },
  async 'a reboot'({ state, stopAgent, startAgent, pass }: Host) {
    stopAgent();
    state.boot = 'second';
    await pass(700);
    await startAgent();
  },
  async 'a time without a leader'({ world, pass }: Host) {
    world.hasQuorum = false;
    await pass(700);
    world.hasQuorum = true;
  },
};

for (const [name, gap] of Object.entries(GAPS))
  test(`the loops of Swarm outlast ${name}, and end when their tasks run on`, async () => {
    const host = await watchedHost();
    const services = ['here', 'pruned', 'elsewhere'].map((one) => host.service(one, replicas(1)));
    const start = () => ({
      containers: [runTask(host, 'here.1'), runTask(host, 'pruned.1')],
      tasks: services.map((task) => task(1, 'running')),
    });
    async function loop(): Promise<void> {
      for (let round = 0; round < 15; round++) {
        const { containers, tasks } = start();
        await host.pass(8);
        for (const one of containers) one.exit(1);
        for (const become of tasks) become('failed', 'task: non-zero exit (1)');
      }
    }
    await loop();
    const { containers, tasks } = start();
    await host.pass(2);
    for (const one of containers) one.stop();
    containers[1]?.remove();
    await gap(host);
    // Swarm has the states from before the gap until its nodes report.
    await host.pass(25);
    for (const become of tasks) become('shutdown');
    await loop();
    assert.equal(host.ended(), []);
    assert.equal(host.told(), [
      'elsewhere lacking exit code 1',
      'here.1 restarting exit code 1',
      'pruned.1 restarting exit code 1',
    ]);
    start();
    await host.pass(60);
    assert.equal(host.problems(), []);
  });

for (const isManager of [true, false])
  test(`a loop on a ${isManager ? 'manager' : 'worker'} ends when its service is removed`, async () => {
    const host = await watchedHost();
    host.world.isManager = isManager;
    const all = [];
    for (let round = 0; round < 5; round++) {
      all.push(runTask(host, 'web.1'));
      await host.pass(8);
      all.at(-1)?.exit(1);
    }
    for (const one of all) one.remove();
    await host.pass(100);
    assert.equal([host.told(), host.problems()], [['web.1 restarting exit code 1'], []]);
  });

test('a global service still lacks its task while a new leader has not heard from the nodes', async () => {
  const { service, pass, world, told, ended } = await watchedHost();
  service('logs', { Global: {} })('b', 'rejected', 'No such image: logs:2');
  await pass(120);
  for (const node of world.nodes) node.Status.State = 'unknown';
  await pass(30);
  assert.equal([told(), ended()], [['logs lacking its image is missing'], []]);
});

test.run();
