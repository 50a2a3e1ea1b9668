// One end of the link in `bench link`, with the transport of the given checkout. It tells its parent how late each message has arrived.
import { pathToFileURL } from 'node:url';
import { firstValueFrom } from 'rxjs';
import type * as Certificates from '../../src/actors/transports/certificates.ts';
import type * as Peers from '../../src/actors/transports/grpc/grpc-peers.ts';
import type * as Server from '../../src/actors/transports/grpc/grpc-server.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { sleep } from './children.ts';

const TURN_MS = 200;
const MESSAGES_PER_TURN = 4;
const MESSAGE_BYTES = 100_000;

const [checkout, directory = '', address = '', end] = process.argv.slice(2);
const load = <Module>(path: string) =>
  import(pathToFileURL(`${checkout}/dist/src/actors/transports/${path}.js`).href) as Promise<Module>;
const { openCertificates } = await load<typeof Certificates>('certificates');
const { createGrpcPeers } = await load<typeof Peers>('grpc/grpc-peers');
const { startGrpcServer } = await load<typeof Server>('grpc/grpc-server');

const certificates = openCertificates({ directory, role: 'broker', say() {}, warn() {} });
const peers = createGrpcPeers(end as BrokerId, { token: null, certificates });
if (end === 'accepts')
  await startGrpcServer({ address, peers, certificates, service: {} as never, admin: {} as never });
const { inbox, outbox } = end === 'accepts' ? (await firstValueFrom(peers.accepted)).wire : peers.dial(address);
inbox.subscribe((message) => {
  if (message.kind === 'rpc') for (const { id } of message.messages) process.send?.(Date.now() - id);
});

// The link is idle for a second first.
for (let count = 0; count < 20; count++, await sleep(50)) outbox.next({ kind: 'sessions', count });
const request = { what: 'rows', shard: 0, proposal: new Uint8Array(MESSAGE_BYTES) } as const;
for (; ; await new Promise(setImmediate)) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TURN_MS);
  for (let count = 0; count < MESSAGES_PER_TURN; count++)
    outbox.next({ kind: 'rpc', messages: [{ kind: 'request', id: Date.now(), request, timeoutMs: 0, relay: false }] });
  outbox.next({ kind: 'sessions', count: 0 });
}
