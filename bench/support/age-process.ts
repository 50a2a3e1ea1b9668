// Subscribes to the newest row of a host, over WebSocket or WebTransport, and measures the age of the last row received every few milliseconds.
// Prints the ages as JSON.
import WebSocket from 'ws';
import { vedette } from '../../src/core/data/proto/proto.ts';
import type { WebTransportOffer } from '../../src/actors/transports/quic/webtransport-server.ts';
import { connectWebTransport } from './webtransport-client.ts';

const [transport = '', host = '', port = '', seconds = '10'] = process.argv.slice(2);
const MEASURE_EVERY_MS = 5;
const WARM_UP_MS = 2_000;
const SUBSCRIBE = JSON.stringify({ op: 'subscribe', id: 's', hosts: ['*'], delivery: 'latest' });

let newest = 0;
function receive(data: string | Uint8Array): void {
  if (typeof data === 'string') return;
  const { frames } = vedette.v1.SubscribeResponse.decode(data.subarray(2));
  for (const { timestampsMs } of frames) newest = Math.max(newest, ...(timestampsMs ?? []));
}

if (transport === 'webtransport') {
  const response = await fetch(`http://${host}:${port}/api/v1/webtransport`);
  const offer = (await response.json()) as WebTransportOffer;
  const client = await connectWebTransport({ offer, host, handlers: { message: receive, datagram: receive } });
  client.send(SUBSCRIBE);
} else {
  const socket = new WebSocket(`ws://${host}:${port}/api/v1/stream`, 'vedette.v1.proto');
  socket.on('open', () => socket.send(SUBSCRIBE));
  socket.on('message', (data: Buffer, isBinary) => isBinary && receive(data));
}

const ages: number[] = [];
setTimeout(() => setInterval(() => ages.push(Date.now() - newest), MEASURE_EVERY_MS), WARM_UP_MS);
setTimeout(
  () => {
    process.stdout.write(JSON.stringify(ages), () => process.exit(0));
  },
  WARM_UP_MS + Number(seconds) * 1_000,
);
