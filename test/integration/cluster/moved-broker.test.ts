// level: slow
// watchdog: 120s
// A broker's name moves to another address. The names are answered by this test, and relays stand in for the addresses.
import { promises as dns } from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { openCertificates } from '../../../src/actors/transports/certificates.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { NOTHING_LISTENS } from '../../../src/core/base/errors.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const base = await freePortBase(2);
const grpc = `127.0.0.1:${base + 1}`;
const broker = startVedette(
  ...['broker', '--id', 'b1', '--grpc', grpc, '--http', `127.0.0.1:${base + 2}`, '--peers', `b1=${grpc}`],
  ...['--shards', '1', '--data', tempDirectory('moved')],
);
const clients = createMonitorClients();
let named = '';
Object.assign(dns, { lookup: async () => [{ address: named, family: 4 }] });

/** @param isSilent it accepts connections, and says nothing. */
async function startRelay(host: string, port: number, isSilent = false) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    if (isSilent) return;
    const inner = connect(base + 1, '127.0.0.1').on('error', () => {});
    sockets.push(inner);
    socket.pipe(inner).pipe(socket);
  });
  await once(server.listen(port, host), 'listening');
  function stop(): void {
    server.close();
    for (const socket of sockets) socket.destroy();
  }
  return { port: (server.address() as AddressInfo).port, sockets, stop };
}

const answersAt = (port: number) => () =>
  clients
    .get(`broker.test:${port}`)
    .listBrokers({}, { deadlineMs: 500 })
    .then(Boolean, () => false);

test.before(() => until('the broker is ready', () => broker.output().includes('ready'), 30_000));
test.after(() => {
  clients.close();
  broker.child.kill('SIGKILL');
});

test('a client finds a broker at its new address, if the old one refuses connections', async () => {
  const old = await startRelay((named = '127.0.0.1'), 0);
  await until('the broker answers', answersAt(old.port));
  old.stop();
  const moved = await startRelay((named = '127.0.0.2'), old.port);
  await until('it answers at the new address', answersAt(old.port));
  moved.stop();
});

test('a client finds a broker at its new address, if the old one is silent', async () => {
  const old = await startRelay((named = '127.0.0.1'), 0, true);
  await until(
    'the client waits at the old address',
    async () => !(await answersAt(old.port)()) && old.sockets.length > 0,
  );
  const moved = await startRelay((named = '127.0.0.2'), old.port);
  await until('the broker answers at the new address', answersAt(old.port), 40_000);
  old.stop();
  moved.stop();
});

/** Resolves when a channel that has failed, and carries no session, has connected again by itself. */
async function whenRetried(): Promise<void> {
  const { port, stop } = await startRelay('127.0.0.1', 0);
  stop();
  await answersAt(port)();
  const returned = await startRelay('127.0.0.1', port);
  await until('the channel has connected', () => returned.sockets.length > 0);
  returned.stop();
}

test('an agent does not connect to a broker that has returned until it needs it', async () => {
  const { port, stop } = await startRelay((named = '127.0.0.1'), 0);
  stop();
  const { inbox } = clients.get(`127.0.0.1:${port}`).reportMetrics();
  await new Promise((error) => inbox.subscribe({ error }));
  // The attempt that was due when the session failed is still made.
  await whenRetried();
  const returned = await startRelay('127.0.0.1', port);
  await whenRetried();
  await whenRetried();
  const unneeded = returned.sockets.length;
  await until('the broker answers', () =>
    clients
      .get(`127.0.0.1:${port}`)
      .listBrokers({})
      .then(Boolean, () => false),
  );
  returned.stop();
  assert.is(unneeded, 0);
});

test('an agent learns that its connection waits for the handshake', async () => {
  const directory = tempDirectory('certs');
  await once(startVedette('certs', 'init', '--dir', directory, '--hosts', '127.0.0.1').child, 'exit');
  const certificates = openCertificates({ directory, role: null, say() {}, warn() {} });
  const secure = createMonitorClients({ token: null, certificates });
  const { port, stop } = await startRelay('127.0.0.1', 0);
  stop();
  let reached = 0;
  const report = () => secure.get(`127.0.0.1:${port}`).reportMetrics(() => reached++);
  const refusal = await new Promise<Error>((error) => report().inbox.subscribe({ error }));
  assert.is(refusal.message, NOTHING_LISTENS);
  assert.is(reached, 0);
  const busy = await startRelay('127.0.0.1', port, true);
  const { outbox } = report();
  await until('the agent knows', () => reached > 0);
  outbox.complete();
  secure.close();
  busy.stop();
});

test.run();
