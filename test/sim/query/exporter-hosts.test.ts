// level: slow
// Hosts that report through an exporter or the Collector, and agents of release 0.1.0: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { collect, door, firing, get, type Page, promql, STALE, write, writeBody } from '../../support/exporters.ts';
import { hostRows } from '../../support/rows.ts';
import { reportFromRemoteWrite } from '../../support/remote-write.ts';
import { allReady, answerOf, commit, listHosts, started } from '../../support/scenes.ts';
import { CALL } from '../../support/calls.ts';

const test = suite('hosts of exporters');
const GIB = 2 ** 30;

/** The value of each host in Top. */
async function top(cluster: World, metric: string, fn = 'avg'): Promise<Record<string, number>> {
  await cluster.advance(1_100);
  const client = cluster.broker(door(cluster, 0)).service;
  const request = vedette.v1.TopKRequest.create({ metric, by: fn, k: 10 });
  const { rows, hostsConsidered } = await answerOf(cluster, metric, client.topK(request, CALL));
  assert.is(hostsConsidered, rows?.length);
  return Object.fromEntries((rows ?? []).map(({ hostId, value }) => [hostId, Number(value?.toPrecision(4))]));
}

const IN = 'system.network.host.io{network.io.direction=receive}';
const READ = 'system.disk.host.io{disk.io.direction=read}';

/** A server with a bond under a bridge, LVM on RAID, and ZFS. @param up its uptime in seconds. */
function server(up: number): Page {
  const modes = { idle: 0.7, iowait: 0.05, user: 0.2, system: 0.05 };
  const root = '{device=/dev/dm-0,fstype=ext4,mountpoint=/}';
  return [
    ...[0, 1].flatMap((cpu) =>
      Object.entries(modes).map(
        ([mode, share]) => [`node_cpu_seconds_total{cpu=${cpu},mode=${mode}}`, share * up] as const,
      ),
    ),
    ...Object.entries({ eno1: 600, eno2: 400, uplink: 1000, vmbr0: 1000, 'eno1.7': 50, lo: 9 }).map(
      ([name, rate]) => [`node_network_receive_bytes_total{device=${name}}`, rate * up] as const,
    ),
    ['node_bonding_slaves{master=uplink}', 2],
    ...['sda', 'sdb', 'md0', 'dm-0'].map((name) => [`node_disk_read_bytes_total{device=${name}}`, 100 * up] as const),
    ['node_memory_MemTotal_bytes', 32 * GIB],
    ['node_memory_MemAvailable_bytes', GIB],
    ['node_zfs_arc_size', 24 * GIB],
    ['node_zfs_arc_c_min', GIB],
    [`node_filesystem_size_bytes${root}`, 105 * GIB],
    [`node_filesystem_free_bytes${root}`, 45 * GIB],
    [`node_filesystem_avail_bytes${root}`, 40 * GIB],
    ['node_filesystem_size_bytes{device=/dev/loop0,fstype=squashfs,mountpoint=/snap/core/1}', GIB],
    ['node_filesystem_avail_bytes{device=/dev/loop0,fstype=squashfs,mountpoint=/snap/core/1}', 0],
  ];
}

test('a node_exporter has true figures, though scrapes come in parts, the leader dies and the host reboots', async () => {
  const onwards = new Set<string>();
  const remoteWrite = {
    name: 'other',
    async send(body: Uint8Array) {
      for (const { definition } of reportFromRemoteWrite(body).series) onwards.add(definition.metric);
    },
  };
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1, remoteWrite });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  await cluster.advance(3_000);
  const begin = cluster.clock.now();
  for (let round = 0; round < 7; round++) {
    const page = server(round < 5 ? 9_000 + 15 * round : 15 * (round - 4));
    if (round === 3) {
      cluster.crash(cluster.ids.find((id) => cluster.broker(id).shards.get(0)?.raft.status.serving) as BrokerId);
      await cluster.advance(3_000);
    }
    for (const part of [2, 0, 1]) {
      const some = page.filter((_, at) => at % 3 === part);
      await write(cluster, 'nas', begin + 15_000 * round, some, part);
      // A second job scrapes the same exporter.
      await write(cluster, 'nas', begin + 15_000 * round + 1, some.slice(2), part, 'again');
      await cluster.advance(round === 0 ? 0 : 2_000);
    }
    await cluster.advance(Math.max(0, begin + 15_000 * (round + 1) - cluster.clock.now()));
  }
  for (const fn of ['min', 'max']) {
    assert.equal(await top(cluster, 'system.cpu.utilization', fn), { nas: 0.25 });
    assert.equal(await top(cluster, 'system.memory.utilization', fn), { nas: 0.25 });
    assert.equal(await top(cluster, 'system.filesystem.utilization', fn), { nas: 0.6 });
  }
  assert.equal(await top(cluster, 'system.cpu.utilization', 'count'), { nas: 6 });
  assert.equal([await top(cluster, IN, 'rate'), await top(cluster, READ, 'rate')], [{ nas: 1000 }, { nas: 200 }]);

  assert.equal(await promql(cluster, 'count({instance="nas",job!="again",__name__!="target_info"})'), [
    server(0).length,
  ]);
  assert.equal(await promql(cluster, 'system_cpu_utilization_ratio{vedette_derived_from="node_exporter"}'), [0.25]);
  assert.ok(onwards.size > 0 && [...onwards].every((metric) => metric.startsWith('node_')), [...onwards].join());
});

test('a live total continues the imported one whatever its disks did, and begins at zero if the files fail', async () => {
  let trouble: (() => Promise<never>) | undefined;
  const cluster = createWorld({
    ...{ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true },
    aroundHistory: (store) => ({ ...store, samples: (...query) => trouble?.() ?? store.samples(...query) }),
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const [disk, total] = ['node_disk_read_bytes_total', 'system_disk_host_io_bytes_total'];
  const imported = [
    [{ __name__: disk, job: 'node', device: 'sda' }, 5_000],
    [{ __name__: disk, job: 'node', device: 'sdb' }, 7_000],
    [{ __name__: total, disk_io_direction: 'read', vedette_derived_from: 'node_exporter' }, 100],
  ] as const;
  async function totalAfter(instance: string, disks: Record<string, number>, failure?: typeof trouble) {
    const timeseries = imported.map(([labels, value]) => ({
      labels: Object.entries({ ...labels, instance }).map(([name, value]) => ({ name, value })),
      samples: [{ timestamp: cluster.clock.now() - 3_600_000, value }],
    }));
    const { service } = cluster.broker(door(cluster, 0));
    await answerOf(cluster, 'the import', service.import({ body: writeBody(timeseries) }, CALL));
    trouble = failure;
    const page: Page = Object.entries(disks).map(([name, value]) => [`${disk}{device=${name}}`, value]);
    await write(cluster, instance, cluster.clock.now(), page);
    await cluster.advance(failure === undefined ? 3_000 : 23_000);
    trouble = undefined;
    return promql(cluster, `${total}{instance="${instance}",vedette_derived_from!=""}`);
  }
  assert.equal(await totalAfter('hangs', { sda: 5_001 }, () => new Promise(() => {})), [0]);
  assert.equal(await totalAfter('fails', { sda: 5_001 }, () => Promise.reject(unavailable('no disk'))), [0]);
  assert.equal(await totalAfter('steady', { sda: 5_001, sdb: 7_002 }), [103]);
  assert.equal(await totalAfter('swapped', { sda: 5_001, sdc: 9_000 }), [101]);
  assert.equal(await totalAfter('rebooted', { sda: 4, sdb: 5 }), [109]);
});

test("a node_exporter in an LXC guest does not count its host's slabs and ZFS as the guest's cache", async () => {
  const cluster = await started(2, 1, 1);
  const memory = { MemTotal: 2, MemAvailable: 1.5, MemFree: 1, Buffers: 0, Cached: 0.5, SReclaimable: 1.5 };
  const page: Page = [
    ...Object.entries(memory).map(([name, gib]) => [`node_memory_${name}_bytes`, gib * GIB] as const),
    ['node_zfs_arc_size', 24 * GIB],
    ['node_zfs_arc_c_min', GIB],
  ];
  for (let round = 0; round < 3; round++) {
    await write(cluster, 'guest', cluster.clock.now(), page);
    await cluster.advance(15_000);
  }
  assert.equal(await top(cluster, 'system.memory.usage{system.memory.state=used}'), { guest: 5.369e8 });
  assert.equal(await top(cluster, 'system.memory.utilization'), { guest: 0.25 });
});

test('the Collector has figures from its default metrics or its shares, and does not dilute an agent', async () => {
  const cluster = await started(2, 1, 1);
  const shares = (user: number): Page => [
    ...Object.entries({ user, idle: 1 - user, wait: 0, nice: 0 }).map(
      ([state, share]) => [`system.cpu.utilization{cpu=cpu0,state=${state}}`, share] as const,
    ),
    ['system.memory.utilization{state=used}', 0.5],
    ['system.memory.utilization{state=free}', 0.1],
  ];
  const disk = 'device=/dev/sda1,mode=rw,mountpoint=/,type=ext4';
  const defaults = (up: number): Page => [
    ['system.cpu.time{cpu=cpu0,state=user}', 0.4 * up],
    ['system.cpu.time{cpu=cpu0,state=idle}', 0.6 * up],
    ...Object.entries({ used: 3, free: 1, buffered: 1, cached: 5, slab_reclaimable: 2 }).map(
      ([state, gib]) => [`system.memory.usage{state=${state}}`, gib * GIB] as const,
    ),
    ...Object.entries({ used: 30, free: 10, reserved: 2 }).map(
      ([state, gib]) => [`system.filesystem.usage{${disk},state=${state}}`, gib * GIB] as const,
    ),
    ...['sda', 'sda1'].map((name) => [`system.disk.io{device=${name},direction=read}`, 70 * up] as const),
    // An interface vanishes without a stale marker.
    ...['eth0', 'lo', ...(up < 30 ? ['eth1'] : [])].map(
      (name) => [`system.network.io{device=${name},direction=receive}`, name === 'eth1' ? 5 : 500 * up] as const,
    ),
  ];
  const cpu: SeriesDefinition = { metric: 'system.cpu.utilization', labels: {}, unit: '1', kind: 'gauge' };
  const begin = cluster.clock.now();
  for (let up = 0; up <= 140; up += 10) {
    await cluster.advance(begin + 1_000 * (up + 1) - cluster.clock.now());
    await collect(cluster, 'plain', defaults(up));
    await commit(cluster, hostRows('agent', [cpu], [cluster.clock.now()], [0.6]));
    for (const [host, user] of Object.entries({ busy: 1, idle: 0.02, agent: 0.1 }))
      await collect(cluster, host, shares(user));
  }
  assert.equal(await top(cluster, 'system.cpu.utilization'), { busy: 1, agent: 0.6, plain: 0.4, idle: 0.02 });
  assert.equal(await top(cluster, 'system.memory.utilization'), { busy: 0.5, idle: 0.5, plain: 0.3 });
  assert.equal(await top(cluster, 'system.filesystem.utilization'), { plain: 0.75 });
  assert.equal([await top(cluster, IN, 'rate'), await top(cluster, READ, 'rate')], [{ plain: 500 }, { plain: 70 }]);
  assert.equal(await top(cluster, IN, 'count'), { plain: 15 });
  const { alerts } = cluster.broker(door(cluster, 0)).alerts.list();
  assert.equal(
    alerts.map(({ rule, hostId }) => `${rule} ${hostId}`),
    ['cpu-high busy'],
  );

  assert.equal(await top(cluster, 'system.cpu.utilization{state=idle}'), { idle: 0.98, agent: 0.9, busy: 0 });
  assert.equal(await top(cluster, 'system.cpu.time', 'rate'), { plain: 1 });
  assert.equal(await promql(cluster, 'sum(system_cpu_utilization_ratio{instance="busy",state!="idle"})'), [1]);
});

test('a windows_exporter has figures, also for samples of the past, and they give way at a limit', async () => {
  const cluster = await started(3, 1, 1);
  const page = (up: number): Page => [
    ...Object.entries({ idle: 0.5, user: 0.3, privileged: 0.2, dpc: 0.05, interrupt: 0.05 }).map(
      ([mode, share]) => [`windows_cpu_time_total{core=0;0,mode=${mode}}`, share * up] as const,
    ),
    ['windows_memory_physical_total_bytes', 16 * GIB],
    ['windows_memory_available_bytes', 4 * GIB],
    ['windows_logical_disk_size_bytes{volume=C:}', 100 * GIB],
    ['windows_logical_disk_free_bytes{volume=C:}', 80 * GIB],
    ['windows_logical_disk_size_bytes{volume=HarddiskVolume1}', GIB],
    ['windows_logical_disk_free_bytes{volume=HarddiskVolume1}', 0],
    ['windows_logical_disk_read_bytes_total{volume=C:}', 30 * up],
    ['windows_physical_disk_read_bytes_total{disk=0}', 30 * up],
    ['windows_net_bytes_received_total{nic=Intel[R] Ethernet}', 800 * up],
  ];
  const begin = cluster.clock.now() - 600_000;
  for (let up = 0; up < 30; up++) await write(cluster, 'win', begin + 1_000 * up, page(up));
  await cluster.advance(3_000);
  const found = [];
  for (const part of ['cpu', 'memory', 'filesystem'])
    found.push(await top(cluster, `system.${part}.utilization`, 'max'));
  found.push(await top(cluster, IN, 'rate'), await top(cluster, READ, 'rate'));
  found.push(await top(cluster, 'system.cpu.utilization', 'count'));
  assert.equal(
    found,
    [0.5, 0.75, 0.2, 800, 30, 29].map((win) => ({ win })),
  );

  const broker = cluster.broker(door(cluster, 0));
  await answerOf(cluster, 'the limit', broker.admin.setConfig(0, { 'series.perHostMax': page(0).length + 1 }));
  for (const up of [0, 1]) {
    await write(cluster, 'tight', cluster.clock.now(), page(up));
    await cluster.advance(2_000);
  }
  assert.is(broker.figures().refusedSamples, 0);
});

test('built-in alerts name the disk or the unit, whoever reports it, and spare read-only and further mounts', async () => {
  const cluster = await started(6, 1, 1);
  const mount = (path: string, mode: string, device = `/dev${path}`): Page => [
    [`system.filesystem.usage{device=${device},mode=${mode},mountpoint=${path},state=used}`, 98 * GIB],
    [`system.filesystem.usage{device=${device},mode=${mode},mountpoint=${path},state=free}`, 2 * GIB],
    [`system.filesystem.utilization{device=${device},mode=${mode},mountpoint=${path}}`, 0.98],
  ];
  const flag = (metric: string, labels = {}): SeriesDefinition => ({ metric, labels, unit: '', kind: 'gauge' });
  const units = ['a', 'b'].map((name) => flag('systemd.unit.state', { 'systemd.unit.name': name }));
  for (let round = 0; round < 4; round++) {
    const bound = [...mount('/d', 'ro', '/dev/data'), ...mount('/srv/data', 'rw', '/dev/data')];
    await collect(cluster, 'db', [...bound, ...mount('/data', 'rw'), ...mount('/image', 'ro')]);
    await collect(cluster, 'kiosk', mount('/', 'ro'));
    const now = [cluster.clock.now()];
    const count = flag('systemd.unit.failed');
    await commit(cluster, hostRows('old', [count], now, [1]), hostRows('new', [count, ...units], now, [2, 1, 1]));
    await cluster.advance(25_000);
  }
  const { alerts } = cluster.broker(door(cluster, 0)).alerts.list();
  assert.equal(alerts.map(({ state, severity, text }) => `${state} ${severity}: ${text}`).sort(), [
    'firing critical: Disk /data of db is 98 % full, with 2 GiB free',
    'firing warning: A systemd unit has failed on new: a',
    'firing warning: A systemd unit has failed on new: b',
    'firing warning: A systemd unit has failed on old',
  ]);
});

test('the fullest disk of a host is one that can be written to, whatever the function', async () => {
  const cluster = await started(8, 1, 1);
  const of = (name: string, path: string): SeriesDefinition => ({
    metric: `system.filesystem.${name}`,
    labels: { 'system.filesystem.mountpoint': path },
    ...{ unit: '1', kind: 'gauge' },
  });
  const [root, data, image] = [of('utilization', '/'), of('utilization', '/data'), of('utilization', '/image')];
  const times = [20, 10].map((ago) => cluster.clock.now() - 1_000 * ago);
  await commit(
    cluster,
    hostRows('db', [root, data, image, of('readonly', '/image')], times, [0.1, 0.1, 0.4, 0.6, 1, 1, 1, 1]),
    hostRows('web', [root, data], times, [0.7, 0.7, 0.1, 0.1]),
    hostRows('kiosk', [image, of('readonly', '/image')], times, [1, 1, 1, 1]),
  );
  const fullest = 'system.filesystem.host.utilization';
  for (const [fn, db] of Object.entries({ max: 0.6, last: 0.6, avg: 0.5, min: 0.4 }))
    assert.equal(await top(cluster, fullest, fn), { web: 0.7, db }, fn);
  assert.ok(((await top(cluster, fullest, 'p99'))['db'] ?? 1) <= 0.6);
  const { series } = await get<{ series: { values: number[] }[] }>(
    cluster,
    `/api/v1/aggregate?metric=${fullest}&fn=max&by=host&step=5s`,
  );
  assert.equal(
    series.map(({ values }) => values.join()),
    ['0.4,0.6', '0.7,0.7'],
  );
});

test('rules, silences and Top take the name of a host as well as its id', async () => {
  const cluster = await started(7, 1, 1);
  const scrape = async () => {
    for (const host of ['数据库-1', 'büro', 'web-1']) await write(cluster, host, cluster.clock.now(), [['queue', 5]]);
    await cluster.advance(10_000);
  };
  const warningsOf = async (method: 'PUT' | 'POST', path: string, json: object) => {
    const options = { method, body: json };
    const { body } = await answerOf(cluster, path, cluster.fetchJson(`http-${door(cluster, 0)}:1`, path, options));
    return (body as { warnings: string[] }).warnings;
  };
  await scrape();
  const hosts = ['数据库-*', 'büro'];
  assert.equal(await warningsOf('PUT', '/api/v1/alerts/rules/long', { metric: 'queue', hosts, threshold: 1 }), []);
  for (let round = 0; round < 2; round++) await scrape();
  assert.equal(firing(cluster), ['long b~C3~BCro', 'long ~E6~95~B0~E6~8D~AE~E5~BA~93-1']);
  assert.equal(await warningsOf('POST', '/api/v1/silences', { hosts, for: '1h' }), []);
  for (const host of ['büro', 'b~C3~BCro', 'b?ro']) {
    const request = vedette.v1.TopKRequest.create({ metric: 'queue', by: 'avg', k: 10, hostIds: [host] });
    const { rows } = await answerOf(cluster, host, cluster.broker(door(cluster, 0)).service.topK(request, CALL));
    assert.equal(
      rows?.map(({ hostId }) => hostId),
      ['b~C3~BCro'],
    );
  }
});

test('an agent of release 0.1.0 has totals from its devices, until it reports them itself', async () => {
  const cluster = await started(4, 1, 1);
  const counter = (metric: string, labels = {}): SeriesDefinition => ({
    metric,
    labels: { ...labels, 'network.io.direction': 'receive' },
    unit: 'By',
    kind: 'counter',
  });
  const devices = ['eno1', 'eno2', 'bond0'].map((name) =>
    counter('system.network.io', { 'network.interface.name': name }),
  );
  const times = [20, 10].map((ago) => cluster.clock.now() - 1_000 * ago);
  const grown = [0, 6_000, 0, 4_000, 0, 10_000];
  await commit(
    cluster,
    hostRows('old', devices, times, grown),
    hostRows('new', [...devices, counter('system.network.host.io')], times, [...grown, 0, 9_000]),
  );
  assert.equal(await top(cluster, IN, 'rate'), { old: 1000, new: 900 });
});

test('a target that Prometheus has removed is not offline, leaves the list, keeps its samples, and may return', async () => {
  const cluster = await started(5, 1, 1);
  const states = async () =>
    (await listHosts(cluster, door(cluster, 0))).map(({ hostId, state }) => `${hostId} ${state}`);
  const scrape = async (ups: Readonly<Record<string, number>>, job = 'pods') => {
    for (const [host, up] of Object.entries(ups)) await write(cluster, host, cluster.clock.now(), [['up', up]], 0, job);
    await cluster.advance(20_000);
  };
  await scrape({ both: 1 }, 'other');
  await scrape({ both: 1, down: 1, dying: 1, pod: 1, silent: 1 });
  await scrape({ down: 0, dying: 0 });
  assert.equal(firing(cluster), ['target-down down', 'target-down dying']);
  await scrape({ both: STALE, dying: STALE, pod: STALE });
  await write(cluster, 'pod', cluster.clock.now(), [['instance:errors:rate5m', 0]], 1);
  await cluster.advance(10_000);
  assert.equal(await states(), ['both online', 'down offline', 'dying removed', 'pod removed', 'silent online']);
  const id = door(cluster, 0);
  cluster.crash(id);
  cluster.start(id);
  await cluster.advance(6 * 60_000);
  await scrape({ both: 1, down: 0 }, 'other');
  assert.equal(await states(), ['both online', 'down offline', 'silent offline']);
  assert.not.match(firing(cluster).join(), /host-offline|dying/);
  assert.equal(await promql(cluster, 'count_over_time(up{instance="pod"}[1h])'), [1]);
  await scrape({ pod: 1, dying: 0 });
  assert.equal((await states()).slice(2, 4), ['dying unseen', 'pod online']);
});

test('a machine whose scrapes fail is offline at once, though the broker that took its samples has died, too', async () => {
  for (const failsAfterMs of [0, 30_000]) {
    const cluster = await started(6, 3, 1);
    const leader = cluster.ids.findIndex((id) => cluster.broker(id).shards.get(0)?.raft.status.serving);
    const scrape = (host: string, page: Page, job = 'node') =>
      write(cluster, host, cluster.clock.now(), page, leader, job);
    for (let round = 0; round < 3; round++) {
      for (const host of ['dead', 'half', 'quiet']) await scrape(host, [['up', 1], ...server(15 * round)]);
      await scrape('half', [['up', 1]], 'other');
      await cluster.advance(15_000);
    }
    cluster.crash(door(cluster, leader));
    await cluster.advance(1_000 + failsAfterMs);
    for (const host of ['dead', 'half']) await scrape(host, [['up', 0]]);
    await cluster.advance(25_000);
    assert.equal(
      (await listHosts(cluster, door(cluster, 0))).map(({ hostId, state }) => `${hostId} ${state}`),
      ['dead offline', 'half online', 'quiet online'],
    );
  }
});

test.run();
