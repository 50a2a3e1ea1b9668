// Messages from the WebSocket server to a browser, on a real socket.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { firstValueFrom } from 'rxjs';
import { test } from 'uvu';
import WebSocket from 'ws';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { startWsServer } from '../../../src/actors/transports/http/ws-server.ts';
import { until } from '../../support/until.ts';

test('messages of every size arrive complete and in order, and then the reason for closing', async () => {
  const http = await startHttpServer({ address: '127.0.0.1:0', routes: [] });
  const sockets = startWsServer(http, '/api/v1/stream');
  const accepted = firstValueFrom(sockets.connections);
  const client = new WebSocket(`ws://127.0.0.1:${http.port}/api/v1/stream`);
  const received: (string | Buffer)[] = [];
  client.on('message', (data: Buffer, isBinary) => received.push(isBinary ? data : data.toString()));
  await once(client, 'open');
  const connection = await accepted;
  const expected: (string | Buffer)[] = [];
  for (const length of [0, 100, 123, 124, 65_530, 65_533, 70_000, 300_000]) {
    const rest = Buffer.alloc(length, 'x');
    connection.send('é', rest);
    connection.send('between');
    connection.send(Uint8Array.of(1, 2), rest);
    expected.push(`é${rest.toString()}`, 'between', Buffer.concat([Uint8Array.of(1, 2), rest]));
  }
  await until('all have arrived', () => received.length === expected.length);
  assert.deepEqual(received, expected);
  // There is room for 123 bytes.
  connection.close(1008, 'é'.repeat(100));
  assert.deepEqual((await once(client, 'close')).map(String), ['1008', 'é'.repeat(61)]);
  sockets.stop();
  await new Promise<void>((done) => http.stop(done));
});

test.run();
