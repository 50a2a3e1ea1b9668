// level: full
// Handlers with bugs, and errors that cannot be sent, on real sockets. Each ends its own request, and the next one is served.
import { once } from 'node:events';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { Client, credentials, status } from '@grpc/grpc-js';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { METHODS } from '../../../src/actors/base/api/grpc-methods.ts';
import { reply, type Route } from '../../../src/actors/base/api/http-route.ts';
import type { MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { type Gate, openGate } from '../../../src/actors/transports/access.ts';
import { createGrpcPeers } from '../../../src/actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../../src/actors/transports/grpc/grpc-server.ts';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { startWsServer } from '../../../src/actors/transports/http/ws-server.ts';
import { AssertionError } from '../../../src/core/base/assert.ts';
import { describeError, invalidArgument, VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { handleBugs } from '../../../src/streams/caller-error.ts';
import { consume } from '../../../src/streams/channel.ts';
import { callBroker } from '../../support/grpc-call.ts';
import { until } from '../../support/until.ts';

const test = suite('a request can end only itself');
const HALF_EMOJI = '😀'.slice(0, 1);
const EMPTY = new Uint8Array();

const logged: string[] = [];
const fatal: string[] = [];
handleBugs({ log: (error) => logged.push(describeError(error)), endProcess: ({ message }) => fatal.push(message) });
test.before.each(() => {
  logged.length = 0;
  fatal.length = 0;
});

const throwing = (error: Error) => (): never => {
  throw error;
};
const bug = throwing(new TypeError('a bug'));

async function withGrpc(
  service: Partial<MonitorService>,
  story: (client: Client, peers: ReturnType<typeof createGrpcPeers>) => Promise<void>,
): Promise<void> {
  const address = `127.0.0.1:${(await freePortBase(1)) + 1}`;
  const peers = createGrpcPeers('b1' as BrokerId);
  const server = await startGrpcServer({ address, service: service as MonitorService, admin: {} as never, peers });
  const client = new Client(address, credentials.createInsecure());
  try {
    await story(client, peers);
    assert.is((await callBroker(client, METHODS.Check.path, [EMPTY])).code, status.OK);
  } finally {
    client.close();
    await new Promise<void>((done) => server.stop(done));
  }
}

test('gRPC: any text of an error reaches the caller, from a call and from a stream that has begun', async () => {
  for (const text of [`a${HALF_EMOJI}`, '温'.repeat(500_000), ' \r\n\0 ']) {
    const error = invalidArgument(text, text);
    const subscribe: MonitorService['subscribe'] = (_, sink) => {
      sink.send({});
      sink.close(error);
    };
    await withGrpc({ listHosts: throwing(error), subscribe }, async (client) => {
      for (const { path } of [METHODS.listHosts, METHODS.subscribe]) {
        const { code, details } = await callBroker(client, path, [EMPTY]);
        assert.equal([code, details[0]], [status.INVALID_ARGUMENT, text[0]]);
      }
    });
  }
  assert.equal(logged, []);
});

test('gRPC: a bug in a handler, in the reader of a stream or in an answer is logged, and the caller gets INTERNAL', async () => {
  const service: Partial<MonitorService> = {
    listHosts: bug,
    subscribe: bug,
    reportMetrics: ({ requests }) => void consume(requests, { next: bug, error() {} }),
    listBrokers: async () => ({ brokers: [null as never] }),
  };
  await withGrpc(service, async (client) => {
    for (const name of ['listHosts', 'subscribe', 'reportMetrics', 'listBrokers'] as const) {
      const { code, details } = await callBroker(client, METHODS[name].path, [EMPTY]);
      assert.equal([name, code, details.includes('a bug'), logged.splice(0).length], [name, status.INTERNAL, false, 1]);
    }
  });
});

test('gRPC: a broken invariant ends the process, and so does a bug in the middle of a message of a member', async () => {
  const broken = throwing(new AssertionError('broken'));
  await withGrpc({ listHosts: broken, subscribe: broken }, async (client, peers) => {
    for (const { path } of [METHODS.listHosts, METHODS.subscribe]) await callBroker(client, path, [EMPTY]);
    assert.equal(fatal.splice(0), ['broken', 'broken']);

    let buggyKind = 'hello';
    consume(peers.accepted, ({ wire }) =>
      consume(wire.inbox, { next: ({ kind }) => kind === buggyKind && bug(), error() {} }),
    );
    const frames = [{ hello: { brokerId: 'b2' } }, { raft: {} }].map((frame) =>
      vedette.v1.PeerFrame.encode(frame).finish(),
    );
    await callBroker(client, METHODS.Peer.path, frames);
    assert.equal([logged, fatal], [['a bug'], []]);
    buggyKind = 'raft';
    await callBroker(client, METHODS.Peer.path, frames);
    assert.match(fatal.join(), /another broker.*a bug/);
  });
});

async function withHttp(route: Partial<Route>, story: (port: number) => Promise<void>): Promise<void> {
  const routes: Route[] = [{ method: 'GET', path: '/api/v1/a', access: 'viewer', handle: () => ({}), ...route }];
  const http = await startHttpServer({ address: '127.0.0.1:0', routes });
  try {
    await story(http.port);
    assert.is((await fetch(`http://127.0.0.1:${http.port}/other`)).status, 404);
  } finally {
    await new Promise<void>((done) => http.stop(done));
  }
}

const get = (port: number) => fetch(`http://127.0.0.1:${port}/api/v1/a`, { redirect: 'manual' });

test('HTTP: a bug in a handler, in a header or in the description of an error is logged, and the caller gets 500', async () => {
  const headers = { 'Set-Cookie': 'a=b', 'Content-Encoding': 'gzip', Location: '/温\r\n' };
  for (const route of [
    { handle: bug },
    { handle: () => ({ count: 1n }) },
    { handle: () => reply({ status: 303, headers, body: '' }) },
    { handle: throwing(invalidArgument('a', 'wrong')), describeError: bug },
  ])
    await withHttp(route, async (port) => {
      const response = await get(port);
      assert.equal([response.status, response.headers.get('Set-Cookie'), logged.splice(0).length], [500, null, 1]);
      assert.equal(await response.json(), { error: { code: 'INTERNAL', message: 'internal error' } });
    });
});

test('HTTP: a streamed answer that fails is cut, and an error that cannot be encoded becomes another one', async () => {
  async function* failing() {
    yield 'the start';
    bug();
  }
  const unreportable = new VedetteError('UNAVAILABLE', 'later', { reason: 1n as never });
  for (const handle of [() => Readable.from(failing()), throwing(unreportable)])
    await withHttp({ handle }, async (port) => {
      const outcome = await get(port)
        .then((response) => response.text())
        .catch(() => 'cut');
      assert.match(outcome, /^cut$|internal error/);
      await until('it is logged', () => logged.splice(0).length > 0);
    });
});

test('HTTP: a broken invariant ends the process, but a caller that leaves is not even logged', async () => {
  await withHttp({ handle: throwing(new AssertionError('broken')) }, async (port) => void (await get(port)));
  assert.equal(fatal, ['broken']);
  await withHttp({ method: 'POST', access: 'admin' }, async (port) => {
    const socket = connect(port, '127.0.0.1').resume();
    socket.end(
      'POST /api/v1/a HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{',
    );
    await once(socket, 'close');
  });
  assert.equal(logged, []);
});

async function withSockets(gate: Gate, story: (open: () => Promise<WebSocket>) => Promise<void>): Promise<void> {
  const http = await startHttpServer({ address: '127.0.0.1:0', routes: [] });
  const sockets = startWsServer(http, '/stream', gate, 1);
  consume(sockets.connections, ({ inbox, send }) =>
    consume(inbox, { next: (text) => (text === 'bug' ? bug() : send(text)), error() {} }),
  );
  try {
    await story(async () => {
      const socket = new WebSocket(`ws://127.0.0.1:${http.port}/stream`).on('error', () => {});
      return new Promise((resolve) => socket.once('open', () => resolve(socket)));
    });
  } finally {
    sockets.stop();
    await new Promise<void>((done) => http.stop(done));
  }
}

test('WebSocket: a client that is turned away sends a frame without a mask, and the others are still served', async () => {
  await withSockets(openGate, async (open) => {
    const first = await open();
    const second = await open();
    second.send('a', { mask: false });
    await once(second, 'close');
    first.send('still here');
    assert.is(String((await once(first, 'message'))[0]), 'still here');
  });
  assert.equal(logged, []);
});

test('WebSocket: a bug in the reader of a message, or in accepting a client, is logged and closes that connection', async () => {
  await withSockets(openGate, async (open) => {
    const socket = await open();
    socket.send('bug');
    assert.equal((await once(socket, 'close')).map(String), ['1011', 'internal error']);
  });
  await withSockets({ ...openGate, whenRevoked: bug }, async (open) => void (await once(await open(), 'close')));
  assert.equal(logged, ['a bug', 'a bug']);
});

test('WebSocket: a revocation with a long reason closes the connection', async () => {
  let revoke: (error: VedetteError) => void = bug;
  const whenRevoked: Gate['whenRevoked'] = (_, listener) => {
    revoke = listener;
    return () => {};
  };
  await withSockets({ ...openGate, whenRevoked }, async (open) => {
    const socket = await open();
    revoke(new VedetteError('UNAUTHENTICATED', '温'.repeat(100)));
    assert.is((await once(socket, 'close'))[0], 1008);
  });
});

test.run();
