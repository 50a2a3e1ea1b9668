// One member of a Raft group in its own process. It uses the same connections, Raft code and log store as a broker, and accepts proposals
// (member-client.ts).
//
//   node dist/bench/support/raft-member-process.js ID DIRECTORY id=grpc-address=client-address …
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { createPeers } from '../../src/actors/cluster/peers/create-peers.ts';
import { splitPeerMessages } from '../../src/actors/cluster/peers/peer-messages.ts';
import { createRaftGroups } from '../../src/actors/cluster/peers/raft-groups.ts';
import { openLog } from '../../src/actors/base/stores/log/create-log-store.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { raftDefinition } from '../../src/actors/transports/grpc/grpc-definitions.ts';
import { createGrpcPeers } from '../../src/actors/transports/grpc/grpc-peers.ts';
import type { PeerServerStream } from '../../src/actors/transports/grpc/peer-lanes.ts';
import { crc32c } from '../../src/actors/base/stores/native-functions.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { answerAll, memberService, COUNT_MISSING, ID_BYTES, PROPOSE, SERVES, TERM } from './member-client.ts';

const [id = '', directory = '', ...places] = process.argv.slice(2);
const self = id as BrokerId;
const members = new Map<BrokerId, string>();
let listenAddress = '';
for (const place of places) {
  const [name = '', grpc = '', clientAddress = ''] = place.split('=');
  members.set(name as BrokerId, grpc);
  if (name === id) listenAddress = clientAddress;
}
const PROPOSAL_TIMEOUT_MS = 5_000;

const fail = (error: Error): never => {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
};
const clock = createRealClock();
const random = createRandom(`${id} ${process.pid} ${Date.now()}`);
const inspector = createInspector({ clock });
const log = openLog({
  disk: createNodeDisk(),
  directory,
  clock,
  random,
  crc32c,
  warn: (message) => process.stderr.write(`${message}\n`),
  failed: fail,
});
const transport = createGrpcPeers(self);
const peers = createPeers({
  self,
  members,
  hello: () => ({
    broker: self,
    incarnation: `${id} ${process.pid}`,
    cluster: '',
    founding: 'bench',
    grpcAddress: members.get(self) ?? '',
    httpAddress: '',
    zone: '',
    membersIndex: 0,
    runId: `${process.pid}`,
  }),
  transport,
  clock,
  random,
  inspector,
  warn: () => {},
  refused: fail,
});
const messages = splitPeerMessages(peers.messages, () => {});
const raft = createRaftGroups({
  self,
  clock,
  random,
  log,
  inspector,
  batches: messages.open('raft'),
  heartbeats: messages.open('brokerHeartbeat'),
  send: (to, envelope) => peers.sendRaft(to, envelope),
  sendHeartbeat: (to, heartbeat) => peers.send(to, heartbeat),
  options: { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500, closedConnectionHint: true },
  failed: fail,
});
/** The ids of all applied payloads. */
const applied = new Set<bigint>();
const idOf = (payload: Uint8Array): bigint =>
  Buffer.from(payload.buffer, payload.byteOffset, ID_BYTES).readBigUInt64LE(0);
const group = raft.create('control', [...members.keys()], {
  apply(entries) {
    for (const { kind, payload } of entries) if (kind === 'data') applied.add(idOf(payload));
  },
});
// The storage is always intact here.
group.trust();
peers.opened.subscribe((peer) => raft.peerOpened(peer));
peers.closed.subscribe((peer) => raft.peerClosed(peer));

function serve(stream: ServerDuplexStream<Buffer, Buffer>): void {
  answerAll(stream, (what, content, answer) => {
    switch (what) {
      case PROPOSE:
        return group.propose(content, PROPOSAL_TIMEOUT_MS, ({ outcome }) => answer(outcome === 'done' ? 1 : 0));
      case SERVES:
        return answer(group.status.serving ? 1 : 0);
      case COUNT_MISSING:
        return answer(countMissing(content));
      case TERM:
        return answer(group.status.term);
      default:
        fail(new Error(`unknown request ${what}`));
    }
  });
  stream.on('end', () => stream.end());
  stream.on('error', () => {});
}

function countMissing(ids: Buffer): number {
  let count = 0;
  for (let at = 0; at < ids.length; at += ID_BYTES) if (!applied.has(ids.readBigUInt64LE(at))) count++;
  return count;
}

function listen(server: Server, address: string): void {
  server.bindAsync(address, ServerCredentials.createInsecure(), (error) => {
    if (error !== null) fail(error);
  });
}
const peerServer = new Server();
peerServer.addService(raftDefinition, { Peer: (stream: PeerServerStream) => transport.accept(stream) });
listen(peerServer, members.get(self) ?? '');
const clientServer = new Server();
clientServer.addService(memberService, { Ask: serve });
listen(clientServer, listenAddress);
process.on('SIGTERM', () => process.exit(0));
