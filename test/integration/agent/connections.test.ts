// level: full
// systems: linux
// What an agent with --connections sees of real sockets, and how it limits their series.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createPeerSeries, type OwnedGroup } from '../../../src/actors/agent/watch/connections/peer-series.ts';
import { watchConnections } from '../../../src/actors/agent/watch/connections/watch-connections.ts';
import { readListeners } from '../../../src/actors/agent/watch/services/scan-host.ts';
import type { Watcher } from '../../../src/actors/agent/watch/watcher.ts';
import { nativeListSockets } from '../../../src/actors/base/stores/native-functions.ts';
import { listSockets } from '../../../src/actors/transports/host/list-sockets.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { FIELDS, groupSockets, type SocketList, STATES } from '../../../src/core/host/waits/socket-list.ts';
import { until } from '../../support/until.ts';

const test = suite('connections');
const withAddon = nativeListSockets === null ? test.skip : test;
const names = { of: () => null, knowsPods: () => false };
const closers: (() => void)[] = [];
test.after.each(() => closers.splice(0).forEach((close) => close()));

function seriesOf(addTo: (builder: Parameters<Watcher['addTo']>[0]) => void) {
  const all: { metric: string; labels: Readonly<Record<string, string>>; value: number }[] = [];
  addTo({ add: (metric, labels, value) => all.push({ metric, labels, value }) });
  return all;
}

/** The server answers `?`, and nothing else. The client asks twenty times, and then sends its last words. */
async function talk(lastWords: string, reads = true): Promise<number> {
  const server = createServer({ pauseOnConnect: !reads }, (socket: Socket) => {
    closers.push(() => socket.destroy());
    if (reads) socket.on('data', (data) => String(data) === '?' && socket.write('!'));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect(port, '127.0.0.1').on('error', () => {});
  closers.push(
    () => client.destroy(),
    () => server.close(),
  );
  await once(client, 'connect');
  for (let count = 0; count < (reads ? 20 : 0); count++) {
    client.write('?');
    await once(client, 'data');
  }
  if (lastWords !== '') client.write(lastWords);
  return port;
}

withAddon('a client waits if it spoke last, also right after an answer; an idle one does not', async () => {
  const idle = await talk('');
  const slow = await talk('SELECT');
  const frozen = await talk('GET /', false);
  let seen: string[] = [];
  await until('the waits are seen', async () => {
    const { groups } = groupSockets(await listSockets(), new Map());
    seen = Object.entries({ idle, slow, frozen }).flatMap(([name, port]) =>
      groups
        .filter((group) => group.port === port && (group.address !== '' || port === frozen))
        .map(({ address, open, waiting }) => `${name} ${address || 'server'} ${open} ${Object.keys(waiting).join()}`),
    );
    return seen.includes('frozen server 1 unread') && seen.includes('frozen 127.0.0.1 1 answer');
  });
  assert.equal(seen, [
    'idle 127.0.0.1 1 ',
    'slow 127.0.0.1 1 answer',
    'frozen server 1 unread',
    'frozen 127.0.0.1 1 answer',
  ]);
});

withAddon('the addon lists the listeners of both families as /proc does, with their queues', async () => {
  const ports = new Set<number>();
  for (const host of ['127.0.0.1', '127.0.0.2', '::1', '::ffff:127.0.0.1']) {
    const server = createServer((socket) => socket.destroy());
    closers.push(() => server.close());
    // A host may have no IPv6.
    await once(server.listen(0, host), 'listening').then(
      () => ports.add((server.address() as AddressInfo).port),
      () => {},
    );
  }
  // This process accepts nothing while it waits for the child.
  const [first = 0] = ports;
  execFileSync(process.execPath, ['-e', `net.connect(${first}, '127.0.0.1', process.exit)`]);
  const [byAddon, byProc] = ['', '/.'].map((root) =>
    readListeners(root)
      .filter(({ port }) => ports.has(port))
      .sort((a, b) => a.inode - b.inode),
  );
  assert.equal(byAddon, byProc);
  assert.is(byAddon?.find(({ port }) => port === first)?.waiting, 1);
  const { numbers } = await listSockets();
  const listed = new Set(numbers.filter((_, at) => FIELDS[at % FIELDS.length] === 'port'));
  assert.ok([...ports].every((port) => listed.has(port)));
});

withAddon('without a unit or a process, a socket goes by its user', async () => {
  const port = await talk('SELECT');
  const own = async (): Promise<SocketList> => {
    const { numbers, addresses } = await listSockets();
    const isOwn = (_: number, at: number) => numbers[at - (at % FIELDS.length) + FIELDS.indexOf('peerPort')] === port;
    return { numbers: numbers.filter(isOwn), addresses };
  };
  const watcher = watchConnections({ listSockets: own, root: '/nowhere', names, report: assert.not });
  let series = seriesOf(() => {});
  await until('the first scan has ended', () => (series = seriesOf((builder) => watcher.addTo(builder, 0))).length > 0);
  assert.equal(series[1], {
    metric: 'system.network.peer.connections',
    labels: { 'network.peer.address': '127.0.0.1', 'network.peer.port': `${port}`, 'user.name': `#${userInfo().uid}` },
    value: 1,
  });
});

test('if the sockets cannot be listed, the agent says why, and reports none', async () => {
  const problems: string[] = [];
  const failing = () => Promise.reject(new Error('no netlink'));
  const watcher = watchConnections({ listSockets: failing, root: '', names, report: (one) => problems.push(one) });
  await until(
    'it has said so',
    () => seriesOf((builder) => watcher.addTo(builder, 0)).length === 0 && problems.length > 0,
  );
  assert.match(problems.join(), 'no netlink');
});

type Fields = Partial<Record<(typeof FIELDS)[number], number>>;

function groupOf(fields: Fields, address = [0, 0, 0xffff, 0x0a000001]) {
  const socket: Fields = { state: STATES.open, inode: 7, sentAgoMs: 5_000, receivedAgoMs: 9_000, ...fields };
  const numbers = Float64Array.from(FIELDS, (field) => socket[field] ?? 0);
  return groupSockets({ numbers, addresses: Uint32Array.from(address) }, new Map()).groups[0];
}

test('a stream that gets no answers does not wait, but lost packets and a missing greeting do', () => {
  assert.equal(groupOf({ packetsSent: 500 })?.waiting, {});
  assert.equal(groupOf({ packetsSent: 5, packetsReceived: 4, unread: 10 })?.waiting, {});
  assert.equal(groupOf({ packetsSent: 5, packetsReceived: 4, sentAgoMs: 10, retransmits: 3 })?.waiting, {
    delivery: 1,
  });
  assert.equal(groupOf({ state: STATES.connecting, retransmits: 1 })?.waiting, { delivery: 1 });
  assert.equal(groupOf({})?.waiting, { greeting: 1 });
});

test('addresses are spelled as those of a host', () => {
  const all = [
    [0, 0, 0, 1],
    [0x20010db8, 0, 0x10000, 1],
    [0x20010000, 1, 0, 1],
    [0xfd000000, 0x10001, 0x10001, 0x10001],
    [0xfd000001, 0, 0, 0],
  ].map((words) => groupOf({}, words)?.address);
  assert.equal(all, ['::1', '2001:db8::1:0:0:1', '2001:0:0:1::1', 'fd00:0:1:1:1:1:1:1', 'fd00:1::']);
});

test('a crawler gets a limited number of series, and leaves room for a peer that is waited for', () => {
  const series = createPeerSeries();
  const group = (address: string, waiting = {}): OwnedGroup => ({ owner: {}, address, port: 443, open: 1, waiting });
  const crawled = Array.from({ length: 250 }, (_, at) => group(`192.0.2.${at}`));
  series.update(0, crawled);
  series.update(2_000, [...crawled, group('10.0.0.3', { answer: 1 })]);
  const all = seriesOf(series.addTo);
  assert.is(all.length, limits.connections.peersMax + 2);
  assert.is(all.find(({ metric }) => metric.endsWith('waiting'))?.labels['network.peer.address'], '10.0.0.3');
  assert.is(
    all.reduce((sum, { metric, value }) => sum + (metric.endsWith('connections') ? value : 0), 0),
    251,
  );
  series.update(3_000 + limits.connections.keptMs, []);
  assert.equal(seriesOf(series.addTo), []);
});

test.run();
