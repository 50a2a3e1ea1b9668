// The buffer between HTTP/2 and the socket of a dialled connection.
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { credentials } from '@grpc/grpc-js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BufferedChannel } from '../../../src/actors/transports/grpc/buffered-channel.ts';
import { limits } from '../../../src/core/base/limits.ts';

const WINDOW = Buffer.alloc(limits.transport.windowBytes);

/** The peer reads nothing, so no write of the socket ends. HTTP/2 is paused, as it is while it writes. */
async function dial() {
  const socket = new Duplex({ read() {}, write() {} });
  const connector = new BufferedChannel(credentials.createInsecure())._createSecureConnector({ path: 'b' }, {});
  const { socket: stream } = await connector.connect(socket as Socket);
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(chunk)).pause();
  return { socket, stream, chunks };
}

test('what arrives during a pause is given to HTTP/2 as one chunk, in its order', async () => {
  const { socket, stream, chunks } = await dial();
  for (const word of ['one ', 'two ', 'three']) socket.push(word);
  await nextTurn();
  stream.resume();
  await nextTurn();
  assert.equal(chunks.map(String), ['one two three']);
});

test('a peer that sends without end is no longer read, and loses nothing', async () => {
  const { socket, stream, chunks } = await dial();
  for (let count = 0; count < 5; count++) socket.push(WINDOW);
  socket.push(null);
  await nextTurn();
  assert.is(socket.readableLength, 2 * WINDOW.length, 'the socket keeps what is beyond the limit');
  await once(stream.resume(), 'end');
  assert.is(Buffer.concat(chunks).length, 5 * WINDOW.length);
});

test('writes end at once, until a peer that does not read has filled the buffer', async () => {
  const { stream } = await dial();
  let written = 0;
  for (let count = 0; count < 5; count++) {
    stream.write(WINDOW, () => written++);
    await nextTurn();
  }
  assert.is(written, 3);
});

test.run();
