// systems: linux
// The user at the other end of a connection, with the addon and without it.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Ends, socketUser, socketUserInProc } from '../../../src/actors/transports/host/socket-user.ts';

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
const usersAt = (ends: Ends) => Promise.all([socketUser(ends), socketUserInProc(ends)]);
const ME = process.geteuid?.();

async function open(listens: string, host: string) {
  const server = createServer({ allowHalfOpen: true });
  await once(server.listen(0, listens), 'listening');
  const client = connect((server.address() as AddressInfo).port, host);
  const [accepted] = (await once(server, 'connection')) as [Socket];
  server.close();
  const { remoteAddress, remotePort, localAddress, localPort } = accepted;
  return { client, accepted, ends: { remoteAddress, remotePort, localAddress, localPort } };
}

test('it finds the user of a connection, with either version of IP', async () => {
  const ofIpv6 = [
    ['::1', '::1'],
    ['::', '127.0.0.1'],
    ['127.0.0.1', '::ffff:127.0.0.1'],
  ] as const;
  for (const [listens, host] of [['127.0.0.1', '127.0.0.1'] as const, ...(hasIpv6 ? ofIpv6 : [])]) {
    const { client, accepted, ends } = await open(listens, host);
    assert.equal(await usersAt(ends), [ME, ME], `from ${host} to ${listens}`);
    assert.equal(await usersAt({ ...ends, remoteAddress: '127.0.0.2' }), [null, null]);
    for (const socket of [client, accepted]) socket.destroy();
  }
});

test('a caller that has hung up is nobody, although the kernel lists its socket as that of root', async () => {
  for (const hangUp of ['destroy', 'resetAndDestroy'] as const) {
    const { client, accepted, ends } = await open('127.0.0.1', '127.0.0.1');
    accepted.on('error', () => {});
    await once(client[hangUp](), 'close');
    assert.equal(await usersAt(ends), [null, null], hangUp);
    accepted.destroy();
  }
});

test('a listener is not the other end of a connection from its port', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const ends = { remoteAddress: '127.0.0.1', remotePort: port, localAddress: '127.0.0.1', localPort: 9 };
  assert.equal(await usersAt(ends), [null, null]);
  server.close();
});

test.run();
