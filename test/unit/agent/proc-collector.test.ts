// systems: linux
// The real collector with a fake /proc and /sys, whose files may appear and disappear.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { readInBackground } from '../../../src/actors/agent/watch/host/less-often.ts';
import type { Sample } from '../../../src/actors/agent/collector.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import { collectorOf, DISK, ETH0, fakeHost, namesOf, NOW, STAT, valuesBySeries } from '../../support/fake-host.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const test = suite('proc collector');

const AROUND_PROBLEMS =
  /^(?:systemd\.unit\.(?:failure|state\.part|terminated|problem|restarts|log|memory)|process\.(?:limit|stuck)|system\.(?:limit|network\.listen))/;

test('all documented metrics are reported, with their units, kinds and labels, each series once', async () => {
  const { root, addServerParts } = fakeHost();
  addServerParts();
  const collector = collectorOf(root);
  // The usage of file systems is read in the background.
  let sample = collector.collect(NOW);
  await until('the file system and the sensors have answered', () => {
    sample = collector.collect(NOW);
    return ['system.filesystem.usage', 'hw.temperature'].every((name) => namesOf(sample).has(name));
  });
  // Only busy units and containers have their disk I/O (programs.test.ts), and only a disk with errors has `damaged` (real-hosts.test.ts).
  const rare = ['container.disk.io', 'systemd.unit.disk.io', 'system.filesystem.damaged'];
  // These exist only around a problem (units.test.ts, program-limits.test.ts).
  rare.push(...Object.keys(hostMetrics).filter((name) => AROUND_PROBLEMS.test(name)));
  // These need --log-patterns (log-search.test.ts).
  rare.push('log.matches', 'log.patterns.ok');
  // These need --count-logs (sites.test.ts, log-counts.test.ts).
  rare.push(...Object.keys(hostMetrics).filter((name) => /^(?:site\.|log\.(?:counts|failing|lines))/.test(name)));
  // These need --connections (connections.test.ts).
  rare.push(
    ...Object.keys(hostMetrics).filter((name) => /\.(?:peer|port)\.(?:connections|waiting)$|\.sockets$/.test(name)),
  );
  // This needs --certificates (listeners.test.ts).
  rare.push('tls.certificate.expiry');
  // The agent counts its losses itself (losses.ts).
  const notOfHost = ['vedette.agent.dropping'];
  // Only containers with limits have the first two, and an engine gives the others (containers.test.ts).
  const ofContainers = [
    'memory.utilization',
    'pids.utilization',
    'info',
    'restarts',
    'exit_code',
    'problem',
    'engine.ok',
    'swarm.watched',
    'memory.in_use',
  ];
  rare.push(...ofContainers.map((name) => `container.${name}`));
  assert.equal(
    [...namesOf(sample), ...rare, ...notOfHost].sort(),
    Object.keys(hostMetrics)
      .filter((name) => !name.startsWith('check.'))
      .sort(),
  );
  const seen = new Set<string>();
  for (const { metric, unit, kind, labels } of sample.series) {
    const documented = hostMetrics[metric as keyof typeof hostMetrics];
    assert.equal([unit, kind], [documented.unit, documented.kind], metric);
    assert.equal(Object.keys(labels), Object.keys(labels).sort(), metric);
    seen.add(JSON.stringify([metric, labels]));
  }
  assert.is(seen.size, sample.series.length);
  const usage = valuesBySeries(sample);
  const labelText = `system.device=/dev/vda1,system.filesystem.mountpoint=${root}`;
  assert.ok((usage.get(`system.filesystem.limit{${labelText},system.filesystem.type=ext4}`) ?? 0) > 0);
  const share = usage.get(`system.filesystem.utilization{${labelText},system.filesystem.type=ext4}`) ?? -1;
  assert.ok(share >= 0 && share <= 1, String(share));
});

test('values that are read in the background are known in every sample, even at one sample a minute', async () => {
  const { root } = fakeHost();
  let now = 0;
  const collector = collectorOf(root, () => now);
  const unknown = (sample: Sample) =>
    ['system.filesystem.limit', 'hw.temperature'].filter(
      (name) => !sample.series.some(({ metric }, at) => metric === name && Number.isFinite(sample.values[at])),
    );
  let inARow = 0;
  await until('they are known in three samples in a row', () => {
    now += 60_000;
    inARow = unknown(collector.collect(NOW + now)).length === 0 ? inARow + 1 : 0;
    return inARow === 3;
  });
});

test('if systemctl cannot be started, the agent continues without its value', async () => {
  const { root } = fakeHost();
  const collector = collectorOf(root, () => 0, { systemctl: () => Promise.reject(new Error('spawn ENOMEM')) });
  await until('the sensors have answered', () => namesOf(collector.collect(NOW)).has('hw.temperature'));
  assert.not.ok(namesOf(collector.collect(NOW)).has('systemd.unit.failed'));
});

test('while systemd does not answer, its last answer counts for five minutes', async () => {
  const answers = [['backup.service']];
  const read = readInBackground(30_000, async () => answers.shift() ?? null);
  const seen = [];
  for (const seconds of [0, 30, 60, 299, 300]) {
    seen.push(read(seconds * 1_000)?.join() ?? null);
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(seen, [null, 'backup.service', 'backup.service', 'backup.service', null]);
});

test('the values match the files; CPU utilization starts with the second row', () => {
  const { root, write } = fakeHost();
  const collector = collectorOf(root);
  const first = collector.collect(NOW);
  assert.is(first.timestamp, NOW);
  const values = valuesBySeries(first);
  assert.ok(Number.isNaN(values.get('system.cpu.utilization{}')), 'utilization needs two samples');
  const expected = {
    'system.cpu.time{cpu.mode=user}': 5,
    'system.cpu.time{cpu.mode=idle}': 40,
    'container.memory.usage{container.name=mail}': 3_000_000,
    'system.cpu.logical.count{}': 2,
    'system.cpu.load_average.5m{}': 1.25,
    'system.process.count{process.state=running}': 2,
    'system.process.count{process.state=blocked}': 1,
    'system.process.count{process.state=sleeping}': 2,
    'system.process.created{}': 7_030,
    'system.memory.utilization{}': 0.4,
    'system.memory.usage{system.memory.state=used}': 400 * 1024,
    'system.memory.usage{system.memory.state=cached}': 250 * 1024,
    'system.memory.limit{}': 1000 * 1024,
    'system.paging.usage{system.paging.state=used}': 100 * 1024,
    'system.paging.utilization{}': 0.25,
    'system.disk.io{disk.io.direction=read,system.device=vda}': 8 * 512,
    'system.disk.io{disk.io.direction=write,system.device=vda}': 16 * 512,
    'system.disk.operations{disk.io.direction=read,system.device=vda}': 10,
    'system.disk.io_time{system.device=vda}': 1.5,
    'system.uptime{}': 4711,
    'system.network.io{network.interface.name=eth0,network.io.direction=receive}': 1000,
    'system.network.io{network.interface.name=eth0,network.io.direction=transmit}': 3000,
    'system.network.packet.count{network.interface.name=eth0,network.io.direction=transmit}': 30,
    'system.network.errors{network.interface.name=eth0,network.io.direction=receive}': 1,
    'system.network.packet.dropped{network.interface.name=eth0,network.io.direction=transmit}': 4,
  };
  assert.equal(Object.fromEntries(Object.keys(expected).map((name) => [name, values.get(name)])), expected);
  assert.not.ok(
    [...values.keys()].some((name) => /vda1|loop0/.test(name)),
    'partitions and loop devices are left out',
  );

  write('proc/stat', STAT(525, 4_075));
  const second = valuesBySeries(collector.collect(NOW + 1_000));
  assert.is(second.get('system.cpu.utilization{}'), 0.25);
  assert.is(second.get('system.cpu.core.utilization{cpu.logical_number=0}'), 0.25);
  assert.ok(
    Number.isNaN(second.get('system.cpu.core.utilization{cpu.logical_number=1}')),
    'the set of series has not changed',
  );
});

test('if a file is missing, only its values are unknown; they appear when the file does', () => {
  const { root, write, remove } = fakeHost();
  for (const gone of ['meminfo', 'diskstats', 'net/dev', 'uptime', 'loadavg', 'self/mounts']) remove(`proc/${gone}`);
  const collector = collectorOf(root);
  const without = valuesBySeries(collector.collect(NOW));
  for (const unknown of ['system.memory.utilization{}', 'system.uptime{}', 'system.cpu.load_average.1m{}'])
    assert.ok(Number.isNaN(without.get(unknown)), unknown);
  assert.is(without.get('system.cpu.time{cpu.mode=user}'), 5);
  assert.not.ok([...without.keys()].some((name) => /disk|network|filesystem/.test(name)));

  write('proc/uptime', '5.00 1.00\n');
  write('proc/net/dev', ETH0);
  const later = valuesBySeries(collector.collect(NOW + 1_000));
  assert.is(later.get('system.uptime{}'), 5);
  assert.ok(later.has('system.network.io{network.interface.name=eth0,network.io.direction=receive}'));
});

test('without /proc/stat the collector does not start', () => {
  const root = tempDirectory('proc');
  assert.throws(() => collectorOf(root), /there is no .*proc\/stat/);
});

test('a new disk changes the set of series; otherwise the set stays the same array', () => {
  const { root, write } = fakeHost();
  const collector = collectorOf(root);
  write('proc/self/mounts', '');
  const before = collector.collect(NOW);
  assert.is(collector.collect(NOW + 1_000).series, before.series);

  write('sys/block/vdb/size', '8\n');
  write('proc/diskstats', DISK('vda', 11) + DISK('vdb', 3));
  const after = collector.collect(NOW + 2_000);
  assert.is.not(after.series, before.series);
  assert.is(after.series.length, before.series.length + 8);
  assert.is(valuesBySeries(after).get('system.disk.operations{disk.io.direction=read,system.device=vdb}'), 3);
  assert.is(valuesBySeries(after).get('system.disk.operations{disk.io.direction=read,system.device=vda}'), 11);
  assert.is(collector.collect(NOW + 3_000).series, after.series);
});

const idOf = (digit: string) => digit.repeat(64);

/** Creates a cgroup (v2). */
function writeGroup({ write }: Pick<ReturnType<typeof fakeHost>, 'write'>, path: string, cpuMicros: number) {
  write(`sys/fs/cgroup/${path}/cpu.stat`, `usage_usec ${cpuMicros}\n`);
  write(`sys/fs/cgroup/${path}/memory.current`, '1000\n');
  write(`sys/fs/cgroup/${path}/memory.stat`, 'inactive_file 0\n');
}

const containersOf = (sample: Sample) =>
  [...valuesBySeries(sample).keys()].flatMap(
    (name) => /^container\.cpu\.usage\{container\.name=(.*)\}$/.exec(name)?.[1] ?? [],
  );

test('containers have their names in Docker or Kubernetes, and their CPU usage is in CPUs', async () => {
  const host = fakeHost();
  const [shop, unnamed, nginx, pause] = ['a', 'b', 'c', 'd'].map(idOf);
  const scope = `system.slice/docker-${shop}.scope`;
  writeGroup(host, scope, 4_000_000);
  writeGroup(host, `${scope}/init`, 4_000_000);
  writeGroup(host, `machine.slice/libpod-${unnamed}.scope`, 0);
  writeGroup(host, `machine.slice/libpod-conmon-${unnamed}.scope`, 0);
  writeGroup(host, `kubepods.slice/kubepods-pod1.slice/cri-containerd-${nginx}.scope`, 0);
  writeGroup(host, `kubepods.slice/kubepods-pod1.slice/cri-containerd-${pause}.scope`, 0);
  host.write(`var/log/containers/web-5d9f_default_nginx-${nginx}.log`, '');
  let now = 0;
  let name = 'shop';
  const collector = collectorOf(host.root, () => now, { listContainers: async () => [{ id: idOf('a'), name }] });
  let sample = collector.collect(NOW);
  await until('the names are known', () => {
    sample = collector.collect(NOW);
    return containersOf(sample).length > 1;
  });
  assert.equal(containersOf(sample).sort(), [unnamed?.slice(0, 12), 'mail', 'shop', 'web-5d9f/nginx'].sort());

  writeGroup(host, scope, 5_500_000);
  now += 1_000;
  const usageOfShop = () =>
    valuesBySeries(collector.collect(NOW + now)).get('container.cpu.usage{container.name=shop}');
  assert.is(usageOfShop(), 1.5);
  writeGroup(host, scope, 100_000);
  now += 1_000;
  assert.ok(Number.isNaN(usageOfShop()), 'the container was restarted');
  writeGroup(host, scope, 600_000);
  now += 1_000;
  assert.is(usageOfShop(), 0.5);

  name = 'shop-old';
  now += 60_000;
  await until('it has its new name', () => containersOf(collector.collect(NOW + now)).includes('shop-old'));
});

test('a container with limits has the used shares, without its cache, and is full when a fork is refused', () => {
  const { root, write } = fakeHost();
  const set = (file: string, text: string) => write(`sys/fs/cgroup/lxc.payload.mail/${file}`, `${text}\n`);
  let now = 0;
  const collector = collectorOf(root, () => (now += 10_000));
  function shares() {
    const values = valuesBySeries(collector.collect(NOW + now));
    return ['memory', 'pids'].map((name) => values.get(`container.${name}.utilization{container.name=mail}`));
  }
  set('memory.max', 'max');
  set('pids.max', 'max');
  assert.equal(shares(), [undefined, undefined]);
  set('memory.max', '5000000');
  set('memory.stat', 'inactive_file 2000000\nactive_file 1000000');
  set('pids.max', '10');
  set('pids.current', '7');
  set('pids.events', 'max 4');
  assert.equal(shares(), [0.4, 0.7]);
  set('pids.events', 'max 5');
  assert.equal(shares(), [0.4, 1]);
  assert.equal(shares(), [0.4, 0.7]);
});

test('the pause containers of 70 pods do not count toward the limit of 100 containers', async () => {
  const host = fakeHost();
  for (let pod = 100; pod < 170; pod++) {
    const [app, pause] = ['a', 'b'].map((digit) => String(pod).padEnd(64, digit));
    for (const id of [app, pause]) writeGroup(host, `kubepods/pod${pod}/${id}`, 0);
    host.write(`var/log/containers/db-${pod}_shop_app-${app}.log`, '');
  }
  const collector = collectorOf(host.root, () => 0);
  await until('all are reported', () => containersOf(collector.collect(NOW)).length === 71);
});

test('a container whose name comes late is reported from then on, and so is a guest of Proxmox', async () => {
  const host = fakeHost();
  writeGroup(host, `kubepods.slice/kubepods-pod1.slice/cri-containerd-${idOf('c')}.scope`, 0);
  writeGroup(host, 'qemu.slice/100.scope', 0);
  let [now, lookUps] = [0, 0];
  const listContainers = async () => (++lookUps < 3 ? [] : [{ id: idOf('c'), name: 'web/nginx' }]);
  const collector = collectorOf(host.root, () => (now += 1_000), { listContainers });
  assert.equal(containersOf(collector.collect(NOW)), ['mail', 'qemu-100']);
  await until('it has its name', () => containersOf(collector.collect(NOW)).includes('web/nginx'));
});

test('only running containers are reported, and only if they run for more than a moment', () => {
  const host = fakeHost();
  let now = 0;
  const collector = collectorOf(host.root, () => now);
  const after = (ms: number) => {
    now += ms;
    return containersOf(collector.collect(NOW + now));
  };
  assert.equal(after(0), ['mail']);
  writeGroup(host, 'lxc.payload.build-1', 0);
  assert.equal(after(10_000), ['mail']);
  host.remove('sys/fs/cgroup/lxc.payload.build-1');
  writeGroup(host, 'lxc.payload.web', 0);
  assert.equal(after(10_000), ['mail']);
  assert.equal(after(10_000), ['mail', 'web']);
  host.remove('sys/fs/cgroup/lxc.payload.mail');
  assert.equal(after(10_000), ['web']);
});

test('containers are also found with cgroups v1', () => {
  const { root, write, remove } = fakeHost();
  remove('sys/fs/cgroup');
  const writeUsage = (nanoseconds: number) => write('sys/fs/cgroup/cpuacct/lxc/mail/cpuacct.usage', `${nanoseconds}\n`);
  writeUsage(7e9);
  write('sys/fs/cgroup/memory/lxc/mail/memory.usage_in_bytes', '900\n');
  write('sys/fs/cgroup/memory/lxc/mail/memory.stat', 'cache 500\ninactive_file 1\ntotal_inactive_file 400\n');
  let now = 0;
  const collector = collectorOf(root, () => now);
  assert.is(valuesBySeries(collector.collect(NOW)).get('container.memory.usage{container.name=mail}'), 500);
  writeUsage(7.25e9);
  now = 1_000;
  assert.is(valuesBySeries(collector.collect(NOW + 1_000)).get('container.cpu.usage{container.name=mail}'), 0.25);
});

test('temperatures come from sensors, or from thermal zones if there are no sensors', async () => {
  const sensors = fakeHost();
  sensors.write('sys/class/hwmon/hwmon1/name', 'nvme\n');
  sensors.write('sys/class/hwmon/hwmon1/temp1_input', '36850\n');
  const zones = fakeHost();
  zones.remove('sys/class/hwmon');
  zones.write('sys/class/thermal/thermal_zone0/type', 'cpu-thermal\n');
  zones.write('sys/class/thermal/thermal_zone0/temp', '52100\n');
  const table: [string, Record<string, number>][] = [
    [sensors.root, { 'coretemp/Package id 0': 41.5, 'nvme/temp1': 36.9 }],
    [zones.root, { 'cpu-thermal': 52.1 }],
  ];
  for (const [root, expected] of table) {
    const collector = collectorOf(root);
    let found: [string, number][] = [];
    await until('they are read', () => {
      found = [...valuesBySeries(collector.collect(NOW))].filter(([name]) => name.startsWith('hw.temperature'));
      return found.length === Object.keys(expected).length;
    });
    const named = Object.entries(expected).map(([id, value]) => [`hw.temperature{hw.id=${id}}`, value]);
    assert.equal(found, named);
  }
});

test.run();
