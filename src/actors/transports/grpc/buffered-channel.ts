// Keeps a connection with large windows from a deadlock. The HTTP/2 of Node.js does not read while one of its writes is in progress. If both
// ends write more than the sockets hold, each waits for the other to read. So the end that dials keeps both directions in memory:
// its writes are done at once, and its socket is read whether or not HTTP/2 takes the bytes.
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ChannelCredentials } from '@grpc/grpc-js';
import { limits } from '../../../core/base/limits.ts';
import { SocketChannel } from './socket-channel.ts';

/** Flow control ends at one window. Only a peer that asks for answers, such as to pings, and does not read them gets beyond that. */
const BUFFER_BYTES_MAX = 2 * limits.transport.windowBytes;

function buffered(socket: Socket): Duplex {
  const arrived: Buffer[] = [];
  let arrivedBytes = 0;

  /** HTTP/2 often takes only one chunk in a turn of the event loop. So it gets all that has arrived as one. */
  function deliver(): void {
    const [first, second] = arrived;
    if (first === undefined) return;
    const bytes = second === undefined ? first : Buffer.concat(arrived);
    arrived.length = 0;
    arrivedBytes = 0;
    stream.push(bytes);
    socket.resume();
  }

  const stream = new Duplex({
    read() {},
    writev(writes, done) {
      // The chunks belong to HTTP/2, which reuses them once the write is done.
      const bytes = Buffer.concat(writes.map(({ chunk }) => chunk as Buffer));
      if (socket.writableLength > BUFFER_BYTES_MAX) return void socket.write(bytes, done);
      socket.write(bytes);
      done();
    },
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk: Buffer) => {
    arrived.push(chunk);
    arrivedBytes += chunk.length;
    if (!stream.isPaused()) deliver();
    else if (arrivedBytes > BUFFER_BYTES_MAX) socket.pause();
  });
  stream.on('resume', () => {
    if (!stream.isPaused()) deliver();
  });
  socket.on('end', () => {
    deliver();
    stream.push(null);
  });
  socket.on('error', (error) => stream.destroy(error));
  // What has arrived before a regular end is still read.
  socket.on('close', () => {
    if (!socket.readableEnded) stream.destroy();
  });
  return stream;
}

export class BufferedChannel extends SocketChannel {
  constructor(inner: ChannelCredentials) {
    // HTTP/2 takes any duplex stream as its socket.
    super(inner, { wrap: (socket) => buffered(socket) as Socket });
  }
}
