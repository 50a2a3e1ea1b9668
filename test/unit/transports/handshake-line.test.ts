// Connections wait for their TLS handshake when many arrive at once.
import { EventEmitter } from 'node:events';
import type { Server } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { spaceHandshakes } from '../../../src/actors/transports/grpc/handshake-line.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { until } from '../../support/until.ts';

const { handshakeBurst, handshakesWaitingMax } = limits.pacing;

class FakeSocket extends EventEmitter {
  destroyed = false;
  readonly remoteAddress: string;

  constructor(remoteAddress: string) {
    super();
    this.remoteAddress = remoteAddress;
  }

  destroy(): void {
    this.destroyed = true;
  }
}

test('a crowd waits for its handshakes, and keeps neither a broker nor another address waiting', async () => {
  const begun: string[] = [];
  const server = new EventEmitter().on('connection', ({ remoteAddress }: FakeSocket) => begun.push(remoteAddress));
  const close = spaceHandshakes(server as Server, (ip) => ip === 'broker');
  const crowd = Array.from({ length: handshakeBurst + handshakesWaitingMax + 5 }, () => new FakeSocket('crowd'));
  for (const socket of [...crowd, new FakeSocket('other'), new FakeSocket('broker')]) server.emit('connection', socket);
  assert.is(begun.length, handshakeBurst);
  assert.is(crowd.filter(({ destroyed }) => destroyed).length, 5);
  await until('four more have begun', () => begun.length >= handshakeBurst + 4);
  assert.equal(begun.slice(handshakeBurst, handshakeBurst + 4), ['broker', 'crowd', 'other', 'crowd']);
  close();
  assert.is(crowd.filter(({ destroyed }) => !destroyed).length, begun.length - 2);
});

test.run();
