// level: full
// The gRPC connection between brokers: the contract of every wire, cut cables, and the health service.
import { once } from 'node:events';
import { connect, type Settings } from 'node:http2';
import { createConnection, createServer, type Socket } from 'node:net';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { firstValueFrom, map, type Observable } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createGrpcPeers, type GrpcPeers } from '../../../src/actors/transports/grpc/grpc-peers.ts';
import { faultyClient } from '../../../src/actors/base/faults/faulty-client.ts';
import { createLinkFaults } from '../../../src/actors/base/faults/link-faults.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { isNative } from '../../../src/actors/base/stores/native-functions.ts';
import { noCredentials } from '../../../src/actors/transports/credentials.ts';
import { acceptMany } from '../../../src/actors/transports/grpc/accept-many.ts';
import { dialStream } from '../../../src/actors/transports/grpc/grpc-wire.ts';
import { healthDefinition, raftDefinition } from '../../../src/actors/transports/grpc/grpc-definitions.ts';
import { type GrpcServer, startGrpcServer } from '../../../src/actors/transports/grpc/grpc-server.ts';
import { createGrpcSnapshots, type GrpcSnapshots } from '../../../src/actors/transports/grpc/grpc-snapshots.ts';
import type { AdminService } from '../../../src/actors/base/api/admin-service.ts';
import type { MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { grpc, type vedette } from '../../../src/core/data/proto/proto.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import type { PeerMessage } from '../../../src/streams/envelope.ts';
import { createRandom } from '../../../src/streams/random.ts';
import type { SnapshotMessage } from '../../../src/streams/snapshot-message.ts';
import type { Wire } from '../../../src/streams/wire.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { wireContract } from '../../contract/wire-contract.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { everyCall } from '../../support/calls.ts';
import { until } from '../../support/until.ts';

const nobody = () => Promise.reject(new VedetteError('UNIMPLEMENTED', 'not here'));
const service: MonitorService = {
  ...everyCall(nobody),
  reportMetrics: ({ responses }) => responses.close(),
  streamMetrics: (_request, sink) => sink.close(),
  subscribe: (_request, sink) => sink.close(),
};

const admin = {} as AdminService;

/** A TCP relay that can be cut. All its connections then break at once. */
async function cableTo(port: number) {
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = createConnection(port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('error', () => to.destroy());
      from.on('close', () => to.destroy());
      from.pipe(to);
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    cut: () => {
      for (const socket of sockets) socket.destroy();
    },
    connections: () => [...sockets].filter(({ destroyed }) => !destroyed).length / 2,
    /** The bytes that the dialler has sent on its second connection. */
    secondBytes: () => [...sockets][2]?.bytesRead ?? 0,
    cutOne: (number: number) => [...sockets][2 * number]?.destroy(),
    close: () => server.close(),
  };
}

/** A connection through a cable that can be cut, and a server that accepts it. */
async function connected<Message>(
  { peers, snapshots }: { readonly peers?: GrpcPeers; readonly snapshots?: GrpcSnapshots },
  accepted: Observable<Wire<Message>>,
  dial: (address: string) => Wire<Message>,
) {
  const port = (await freePortBase(1)) + 1;
  const server = await startGrpcServer({
    address: `127.0.0.1:${port}`,
    service,
    admin,
    peers: peers ?? createGrpcPeers('b' as BrokerId),
    ...(snapshots === undefined ? {} : { snapshots }),
  });
  const cable = await cableTo(port);
  const arriving = firstValueFrom(accepted);
  const a = dial(`127.0.0.1:${cable.port}`);
  const b = await arriving;
  return {
    a,
    b,
    cable,
    breakLink: cable.cut,
    close: () =>
      new Promise<void>((done) => {
        a.outbox.complete();
        b.outbox.complete();
        server.stop(() => {
          cable.cut();
          cable.close();
          done();
        });
      }),
  };
}

function connectedPeers() {
  const peers = createGrpcPeers('b' as BrokerId);
  const accepted = peers.accepted.pipe(map(({ wire }) => wire));
  return connected({ peers }, accepted, createGrpcPeers('a' as BrokerId).dial);
}

// Messages of this kind are never joined.
const counts = {
  message: (count: number): PeerMessage => ({ kind: 'sessions', count }),
  value: (message: PeerMessage) => (message.kind === 'sessions' ? message.count : -1),
  until,
};

/** Both ends talk until the second connection is in use. No message may be lost or pass another one meanwhile. */
async function connectedTwice() {
  const link = await connectedPeers();
  const ends = [link.a, link.b].map(({ inbox, outbox }) => {
    const got: number[] = [];
    return { outbox, got, reading: inbox.subscribe((message) => got.push(counts.value(message))) };
  });
  const sent: number[] = [];
  for (; link.cable.secondBytes() < 2_000; await new Promise(setImmediate)) {
    for (const { outbox } of ends) outbox.next(counts.message(sent.length));
    sent.push(sent.length);
  }
  for (const { got, reading } of ends) {
    await until('all have arrived', () => got.length === sent.length);
    assert.equal(got, sent);
    reading.unsubscribe();
  }
  return link;
}

wireContract('gRPC', connectedPeers, counts).run();
wireContract('gRPC, with a connection for each direction', connectedTwice, counts).run();

wireContract<SnapshotMessage>(
  'gRPC, snapshots',
  () => {
    const snapshots = createGrpcSnapshots();
    return connected({ snapshots }, snapshots.accepted, createGrpcSnapshots().dial);
  },
  {
    // Sends each kind of message in turn.
    message(value) {
      if (value % 4 === 0) return { kind: 'chunk', number: value, crc: 0xfedc_ba98, payload: Uint8Array.of(value) };
      if (value % 4 === 1) return { kind: 'grant', next: value, chunks: 3 };
      if (value % 4 === 2) return { kind: 'end', installed: true, reason: `${value}` };
      const ends = { from: 'a' as BrokerId, to: 'b' as BrokerId, term: 7 };
      return { kind: 'offer', ...ends, header: Uint8Array.of(1, 2), chunks: value, bytes: 2 ** 40 };
    },
    value(message) {
      if (message.kind === 'chunk') return message.crc === 0xfedc_ba98 ? message.number : -1;
      if (message.kind === 'grant') return message.next;
      if (message.kind === 'end') return message.installed ? Number(message.reason) : -1;
      return message.bytes === 2 ** 40 && message.header.length === 2 && message.to === 'b' ? message.chunks : -1;
    },
    until,
  },
).run();

const server = suite('gRPC server');

type HealthAnswer = grpc.health.v1.HealthCheckResponse;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = grpc.health.v1.HealthCheckResponse.ServingStatus;
const { Check, List, Watch } = healthDefinition;

function askHealth(client: Client, name = ''): Promise<HealthAnswer['status']> {
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      Check.path,
      Check.requestSerialize,
      Check.responseDeserialize,
      { service: name },
      (error, answer) => (error === null ? resolve(answer?.status ?? 0) : reject(error)),
    );
  });
}

/** The received states, until the client is closed. */
function watchHealth(client: Client, name: string): HealthAnswer['status'][] {
  const told: HealthAnswer['status'][] = [];
  const { path, requestSerialize, responseDeserialize } = Watch;
  const stream = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, { service: name });
  stream.on('data', (answer: HealthAnswer) => told.push(answer.status));
  stream.on('error', () => {});
  return told;
}

async function withServer(act: (client: Client, begun: GrpcServer, address: string) => Promise<void>): Promise<void> {
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const begun = await startGrpcServer({ address, service, admin, peers: createGrpcPeers('b' as BrokerId) });
  const client = new Client(address, credentials.createInsecure());
  await act(client, begun, address);
  client.close();
  await new Promise<void>((done) => begun.stop(done));
}

server('a broker that sends many messages in each turn of its event loop builds no backlog', async () => {
  const { a, b, close } = await connectedPeers();
  const ids: number[] = [];
  b.inbox.subscribe({
    next: (message) => message.kind === 'rpc' && ids.push(...message.messages.map(({ id }) => id)),
    error: () => {},
  });
  let sent = 0;
  for (let turn = 0; turn < 200; turn++) {
    for (let each = 0; each < 5; each++) {
      const request = { id: ++sent, request: { what: 'read' }, timeoutMs: 1_000, relay: false } as const;
      a.outbox.next({ kind: 'rpc', messages: [{ kind: 'request', ...request }] });
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
  const arrived = ids.length;
  await until('all have arrived', () => ids.length === sent);
  await close();
  assert.ok(arrived > 0.8 * sent, `only ${arrived} of ${sent} had arrived`);
  assert.ok(ids.every((id, at) => id === at + 1));
});

for (const number of [0, 1])
  server(`a link ends at both brokers, and leaves nothing open, if its connection ${number + 1} breaks`, async () => {
    const { a, b, cable, close } = await connectedTwice();
    let ended = 0;
    for (const { inbox } of [a, b]) inbox.subscribe({ error: () => ended++, complete: () => ended++ });
    cable.cutOne(number);
    await until('both have noticed', () => ended === 2);
    await until('the other connection is closed', () => cable.connections() === 0);
    await close();
  });

server('a broker of an earlier release gets each frame in a message of its own', async () => {
  const peers = createGrpcPeers('b' as BrokerId);
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const begun = await startGrpcServer({ address, service, admin, peers });
  const { stream, closed } = dialStream(address, noCredentials, raftDefinition.Peer);
  const { outbox } = (await firstValueFrom(peers.accepted)).wire;
  const got: unknown[] = [];
  stream.on('data', (frame: vedette.v1.PeerFrame) => got.push(frame.sessions?.count));
  const sent = [1, 2, 3, 4, 5, 6];
  for (const count of sent) outbox.next(counts.message(count));
  await until('all have arrived', () => got.length === sent.length);
  assert.equal(got, sent);
  await once(stream.end(), 'status');
  closed();
  await new Promise<void>((done) => begun.stop(done));
});

server('connections that wait are accepted in one turn of the event loop', async () => {
  if (!isNative || process.platform !== 'linux') return;
  let accepted = 0;
  const listener = createServer((socket) => socket.end(String(++accepted)));
  acceptMany(listener);
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const { port } = listener.address() as AddressInfo;
  const answers = Array.from({ length: 10 }, () => text(createConnection(port, '127.0.0.1')));
  await once(listener, 'connection');
  assert.is(accepted, 10);
  assert.is(new Set(await Promise.all(answers)).size, 10);
  listener.close();
});

server('two brokers that send each other more than their sockets hold both keep reading', async () => {
  const peers = createGrpcPeers('b' as BrokerId);
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const begun = await startGrpcServer({ address, service, admin, peers });
  const accepted = firstValueFrom(peers.accepted);
  const dialled = createGrpcPeers('a' as BrokerId).dial(address);
  const ends = [dialled, (await accepted).wire];
  const seen: string[] = [];
  for (const { inbox } of ends)
    inbox.subscribe({ next: ({ kind }) => seen.push(kind), error: (error) => seen.push(String(error)) });
  // Both sides know the large windows once they have exchanged a message.
  for (const { outbox } of ends) outbox.next({ kind: 'sessions', count: 1 });
  await until('both are connected', () => seen.length === 2);

  const request = { what: 'propose', entry: new Uint8Array(limits.transport.windowBytes) } as const;
  for (const { outbox } of ends)
    outbox.next({ kind: 'rpc', messages: [{ kind: 'request', id: 1, request, timeoutMs: 1_000, relay: false }] });
  await until('both messages have arrived, or the connection has broken', () => seen.length >= 4);
  assert.equal(seen, ['sessions', 'sessions', 'rpc', 'rpc']);
  for (const { outbox } of ends) outbox.complete();
  await new Promise<void>((done) => begun.stop(done));
});

server('the health service reports whether the broker is ready', () =>
  withServer(async (client, begun) => {
    const answers = [await askHealth(client)];
    for (const ready of [true, false, true]) {
      begun.serving(ready);
      answers.push(await askHealth(client, ready ? 'vedette.v1.MonitorService' : ''));
    }
    assert.equal(answers, [NOT_SERVING, SERVING, NOT_SERVING, SERVING]);
  }),
);

server(
  'watchers of the health service get the current status and each change once; an unknown service is reported as such',
  () =>
    withServer(async (client, begun) => {
      const [all, unknown] = [watchHealth(client, ''), watchHealth(client, 'x.Nothing')];
      await until('both watchers get the current status', () => all.length === 1 && unknown.length === 1);
      for (const ready of [true, true, false, false]) begun.serving(ready);
      await until('the changes arrive', () => all.length >= 3);
      await askHealth(client);
      assert.equal(all, [NOT_SERVING, SERVING, NOT_SERVING]);
      assert.equal(unknown, [SERVICE_UNKNOWN]);
    }),
);

server('the number of watchers is limited, and their calls end when the server stops', () =>
  withServer(async (client, begun) => {
    const { path, requestSerialize, responseDeserialize } = Watch;
    const watch = () => client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, { service: '' });
    const streams = Array.from({ length: limits.health.watchersMax }, watch);
    await Promise.all(streams.map((stream) => once(stream, 'data')));
    const refused = watch();
    refused.on('data', () => assert.unreachable());
    const [error] = (await once(refused, 'error')) as [ServiceError];
    assert.is(error.code, status.RESOURCE_EXHAUSTED);
    const ends = streams.map((stream) => once(stream, 'end'));
    await new Promise<void>((done) => begun.stop(done));
    await Promise.all(ends);
  }),
);

server('the health service refuses unknown services, and lists the existing ones', () =>
  withServer(async (client, begun) => {
    begun.serving(true);
    const error = await askHealth(client, 'x.Nothing').then(
      () => null,
      (refusal: ServiceError) => refusal,
    );
    assert.is(error?.code, status.NOT_FOUND);
    assert.match(error?.details ?? '', /no service x\.Nothing/);
    const listed = await new Promise<grpc.health.v1.HealthListResponse | undefined>((resolve, reject) => {
      const { path, requestSerialize, responseDeserialize } = List;
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, (refusal, answer) =>
        refusal === null ? resolve(answer) : reject(refusal),
      );
    });
    assert.equal(
      Object.entries(listed?.statuses ?? {}).map(([name, answer]) => [name, answer.status]),
      ['', 'vedette.v1.MonitorService', 'vedette.v1.AdminService'].map((name) => [name, SERVING]),
    );
  }),
);

server('a reset breaks the session of an agent, but not one that the agent has closed', () =>
  withServer(async (_client, _begun, address) => {
    const clock = createClockView(createVirtualClock());
    const links = createLinkFaults(clock, createRandom(1));
    const clients = createMonitorClients();
    const agent = faultyClient(links, clock, 'agent', clients.get(address));
    const [open, closed] = [agent.reportMetrics(), agent.reportMetrics()];
    open.inbox.subscribe({ error: () => {} });
    closed.outbox.complete();
    assert.is(links.reset('*', '*'), 1);
    clients.close();
  }),
);

// grpc-js has no option for this (src/actors/transports/grpc/grpc-windows.ts), so a new version may break it.
server('streams and connections have large flow-control windows', () =>
  withServer(async (_client, _begun, address) => {
    const session = connect(`http://${address}`);
    const [settings] = (await once(session, 'remoteSettings')) as [Settings];
    assert.is(settings.initialWindowSize, limits.transport.windowBytes, 'each stream');
    await until(
      'the connection has the same window',
      () => session.state.remoteWindowSize === limits.transport.windowBytes,
    );
    session.destroy();
  }),
);

server('a client says that a broker cannot be reached, also if another client has found that out', async () => {
  const closed = createServer().listen(0, '127.0.0.1');
  await once(closed, 'listening');
  const address = `127.0.0.1:${(closed.address() as AddressInfo).port}`;
  await once(closed.close(), 'close');
  const both = [createMonitorClients(), createMonitorClients()];
  const problems: string[] = [];
  for (const clients of both) problems.push(await clients.get(address).listBrokers({}).then(String, String));
  for (const clients of both) clients.close();
  for (const problem of problems) assert.match(problem, /nothing listens|cannot be reached/);
});

server.run();
