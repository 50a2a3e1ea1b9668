// level: full
// watchdog: 90s
// Two brokers behind NAT: each listens on one address, and others reach it at another, through a small relay in this test.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const relays: ReturnType<typeof createServer>[] = [];
const used = new Set<number>();

/** @returns the address at which others reach a port of this machine. */
async function mapPort(port: number): Promise<string> {
  const relay = createServer((socket) => {
    used.add(port);
    const inner = connect(port, '127.0.0.1');
    socket.pipe(inner).pipe(socket);
    socket.on('error', () => inner.destroy());
    inner.on('error', () => socket.destroy());
  }).listen(0, '127.0.0.1');
  relays.push(relay);
  await once(relay, 'listening');
  return `127.0.0.1:${(relay.address() as AddressInfo).port}`;
}

test('brokers and clients use the advertised addresses', async () => {
  const base = await freePortBase(4);
  const brokers = await Promise.all(
    ['b1', 'b2'].map(async (id, number) => {
      const [grpc, http] = [base + 1 + 2 * number, base + 2 + 2 * number];
      return { id, grpc, http, advertised: { grpc: await mapPort(grpc), http: await mapPort(http) } };
    }),
  );
  const peers = brokers.map(({ id, advertised }) => `${id}=${advertised.grpc}`).join();
  const data = tempDirectory('advertise');
  const processes = brokers.map(({ id, grpc, http, advertised }) =>
    startVedette(
      ...['broker', '--id', id, '--grpc', `127.0.0.1:${grpc}`, '--http', `127.0.0.1:${http}`, '--data', join(data, id)],
      ...['--advertise', advertised.grpc, '--advertise-http', advertised.http, '--peers', peers, '--shards', '1'],
    ),
  );
  await until('the brokers are ready', () => processes.every(({ output }) => output().includes('ready')), 60_000);
  const [first] = brokers;
  const answer = await fetch(`http://${first?.advertised.http}/api/v1/cluster/nodes`);
  const { nodes } = (await answer.json()) as { nodes: { id: string; grpc: string; http: string }[] };
  assert.equal(
    nodes.map(({ id, grpc, http }) => ({ id, advertised: { grpc, http } })),
    brokers.map(({ id, advertised }) => ({ id, advertised })),
  );
  await until('each broker was reached from outside', () => brokers.every(({ grpc }) => used.has(grpc)));
  for (const { child } of processes) child.kill('SIGKILL');
  for (const relay of relays) relay.close();
});

test.run();
