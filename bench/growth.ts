// The traffic of the busiest broker while a simulated cluster grows, with as many hosts for each broker. Each host has its own session, and
// sends a row every second. The counts do not depend on this machine.
//
// Messages count in both directions, and bytes only to and from other brokers. The run takes ten minutes, and 4 GB.
//
//   vedette bench growth [--seconds=6] [--json]
import { tap } from 'rxjs';
import { createWorld } from '../scenarios/engine/world/create-world.ts';
import type { World } from '../scenarios/engine/world/world.ts';
import { type BrokerLink, openBrokerLink } from '../src/actors/agent/link/broker-link.ts';
import { METHODS } from '../src/actors/base/api/grpc-methods.ts';
import { type CallClient, clientOf, type MonitorClient } from '../src/actors/base/api/monitor-client.ts';
import { createRoster } from '../src/actors/agent/fleet/roster.ts';
import { createWaitingSamples } from '../src/actors/agent/fleet/waiting-samples.ts';
import { encodePeerMessage } from '../src/actors/transports/grpc/peer-codec.ts';
import { present } from '../src/core/base/assert.ts';
import { cached } from '../src/core/base/cached.ts';
import type { AgentId, BrokerId } from '../src/core/base/ids.ts';
import { vedette } from '../src/core/data/proto/proto.ts';
import { createInspector } from '../src/streams/charts/inspector.ts';
import { createRandom } from '../src/streams/random.ts';
import { alignedDelay, repeat } from '../src/streams/time/repeat.ts';
import { type BenchHost, createHosts } from './agents/hosts.ts';
import { benchFlags } from './flags.ts';
import { createReport } from './support/figures.ts';

const CLUSTERS = [
  { brokers: 3, shards: 16 },
  { brokers: 12, shards: 32 },
  { brokers: 24, shards: 64 },
];
/** By then, the brokers know all schemas, and that their senders may wait for the shared tick. */
const WARM_MS = 6_000;
const FOUNDERS = 3;
const SECOND = 1_000;

/** The traffic of a broker in both directions. The bytes are those between brokers. */
class Traffic {
  agents = 0;
  heartbeats = 0;
  calls = 0;
  others = 0;
  bytes = 0;

  get messages(): number {
    return this.agents + this.heartbeats + this.calls + this.others;
  }
}

const flags = benchFlags('growth', { seconds: 6, hosts: 300 });
const report = createReport('growth', flags);
const template = present(createRoster(1)[0], 'there is a host');

function startHost({ clock, client }: World, host: BenchHost, broker: string): BrokerLink {
  const second = (): number => Math.floor(clock.now() / SECOND);
  const member = { host: { ...template, id: host.id }, sampleAt: (at: number) => host.collect(at * SECOND) };
  const rows = createWaitingSamples([member], second() + 1);
  const link = openBrokerLink({
    name: host.id,
    hello: { agentId: `agent-of-${host.id}` as AgentId, hostId: host.id },
    hostsAlive: () => [],
    brokers: [broker],
    random: createRandom(host.id),
    inspector: createInspector({ clock }),
    say: () => {},
    warn: () => {},
    clients: client,
    clock,
    rows,
  });
  repeat(clock, SECOND, () => {
    rows.add(second());
    link.recorded();
  });
  return link;
}

/** Only brokers make calls here, and only hosts open sessions. */
function countingClient(client: MonitorClient, caller: string, of: (address: string) => Traffic): MonitorClient {
  const calls: CallClient = client;
  return {
    ...client,
    ...clientOf(async (name, message, options) => {
      const { request, response } = METHODS[name];
      const answer = await calls[name](message, options);
      const bytes = request.encode(message).finish().length + response.encode(answer).finish().length;
      for (const end of [of(caller), of(client.address)]) {
        end.calls += 2;
        end.bytes += bytes;
      }
      return answer;
    }),
    reportMetrics(reached) {
      const { inbox, outbox } = client.reportMetrics(reached);
      return {
        inbox: inbox.pipe(tap(() => of(client.address).agents++)),
        outbox: {
          next(request) {
            of(client.address).agents++;
            outbox.next(request);
          },
          error: (error) => outbox.error(error),
          complete: () => outbox.complete(),
        },
      };
    },
  };
}

/** Returns the brokers' addresses when the shards have moved, and their leaders are spread. */
async function growTo(world: World, brokers: number): Promise<string[]> {
  const first = present(world.ids[0], 'there are founders');
  for (const id of world.ids) world.start(id);
  await world.advance(3 * SECOND);
  for (let number = FOUNDERS + 1; number <= brokers; number++) await world.join(`broker-${number}` as BrokerId, first);
  for (let waited = 0; waited < 600; waited++) {
    await world.advance(SECOND);
    const { shards, brokers: members } = world.broker(first).view.status();
    const mostLed = Math.max(...members.map(({ id }) => shards.filter(({ leader }) => leader === id).length));
    if (mostLed <= Math.ceil(shards.length / brokers) && shards.every(({ moving }) => !moving))
      return members.map(({ grpc }) => grpc);
  }
  throw new Error(`${brokers} brokers have not spread their shards in ten minutes`);
}

async function measure(brokers: number, shards: number): Promise<void> {
  const traffic = new Map<string, Traffic>();
  const of = (address: string): Traffic => cached(traffic, address, () => new Traffic());
  const world = createWorld({
    brokers: FOUNDERS,
    joiners: brokers - FOUNDERS,
    shards,
    replicas: 3,
    seed: 1,
    latency: { networkMs: 0.5, syncMs: 1 },
    aroundClient: (client, caller) => countingClient(client, caller, of),
    onPeerMessage(ends, message) {
      const bytes = vedette.v1.PeerFrame.encode(encodePeerMessage(message)).len;
      for (const end of ends.map(of)) {
        end[message.kind === 'brokerHeartbeat' ? 'heartbeats' : 'others']++;
        end.bytes += bytes;
      }
    },
  });
  const addresses = await growTo(world, brokers);
  await world.advance(alignedDelay(world.clock, SECOND));
  const links = createHosts(brokers * flags.hosts, 0).map((host, at) =>
    startHost(world, host, addresses[at % brokers] ?? ''),
  );
  const ackedRows = (): number => links.reduce((sum, link) => sum + link.status.ackedRows, 0);
  await world.advance(WARM_MS + SECOND / 2);
  traffic.clear();
  const ackedBefore = ackedRows();
  await world.advance(flags.seconds * SECOND);

  const most = (kind: keyof Traffic): number => Math.max(...[...traffic.values()].map((one) => one[kind]));
  const totals = {
    rows: ackedRows() - ackedBefore,
    messages: most('messages'),
    agents: most('agents'),
    heartbeats: most('heartbeats'),
    calls: most('calls'),
    others: most('others'),
    kilobytes: most('bytes') / 1000,
  };
  const rates = Object.entries(totals).map(([name, total]) => [name, Math.round(total / flags.seconds)] as const);
  report.row(
    `${brokers} brokers, ${shards} shards, ${links.length} hosts`,
    columns(rates.map(([, rate]) => rate.toLocaleString('en'))),
    Object.fromEntries(rates),
  );
}

const columns = (cells: readonly string[]): string => cells.map((cell) => cell.padStart(11)).join('');

report.heading(
  'per second: all rows; the most at one broker',
  columns(['rows', 'messages', 'agents', 'heartbeats', 'calls', 'others', 'kB']),
);
for (const { brokers, shards } of CLUSTERS) {
  report.progress(`${brokers} brokers`);
  await measure(brokers, shards);
}
report.end();
