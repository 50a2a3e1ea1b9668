// The product's own agent, with its statechart and batcher. Its samples are synthetic, its queue is in memory, and its gRPC client is light.
import type { SecureContext } from 'node:tls';
import { tap } from 'rxjs';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import { createAgent } from '../../src/actors/agent/agent.ts';
import type { ReporterPorts } from '../../src/actors/agent/link/broker-link.ts';
import { openSchemaTable } from '../../src/actors/agent/schema-table.ts';
import type { QueuedRecord, SampleQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { programVersion } from '../../src/cli/common/process/process.ts';
import type { AgentId, Millis } from '../../src/core/base/ids.ts';
import type { vedette } from '../../src/core/data/proto/proto.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import type { BenchHost } from './hosts.ts';
import { createLightClients } from './light-client.ts';
import type { Tally } from './target.ts';

export interface AgentAccess {
  readonly brokers: readonly string[];
  readonly trust: SecureContext;
  readonly token: string;
  readonly warn: (message: string) => void;
}

export function startAgent(host: BenchHost, clock: Clock, tally: Tally, access: AgentAccess): { stop(): void } {
  const { brokers, warn } = access;
  const clients = createLightClients(access.trust, access.token);
  const agent = createAgent({
    agentId: `agent-of-${host.id}` as AgentId,
    hostId: host.id,
    labels: { 'host.name': host.id, 'os.type': process.platform, 'host.arch': process.arch },
    version: programVersion(),
    intervalMs: host.intervalMs,
    collector: host,
    queue: new MemoryQueue(host, clock, tally),
    schemas: openSchemaTable(createMemoryDisk(clock), 'agent', warn),
    clients: countSessions(clients.get, tally),
    random: createRandom(host.id),
    inspector: createInspector({ clock }),
    say: () => {},
    ...{ brokers, clock, warn },
  });
  return {
    stop() {
      agent.stop();
      clients.close();
    },
  };
}

export function countSessions(clients: ReporterPorts['clients'], tally: Tally): ReporterPorts['clients'] {
  let last: 'unanswered' | 'accepted' | 'redirected' = 'unanswered';
  let wasAnswered = false;
  const answered = ({ moveTo }: vedette.v1.ReportResponse) => {
    if (!wasAnswered) tally.connected++;
    wasAnswered = true;
    last = moveTo === '' ? 'accepted' : 'redirected';
  };
  return (address) => ({
    ...clients(address),
    reportMetrics(reached) {
      if (last === 'accepted') tally.reconnects++;
      if (last === 'redirected') tally.redirects++;
      last = 'unanswered';
      const { inbox, outbox } = clients(address).reportMetrics(reached);
      return { outbox, inbox: inbox.pipe(tap(answered)) };
    },
  });
}

/** Has no limit, so an agent never drops a row. */
export class MemoryQueue implements SampleQueue {
  readonly isFrozen = false;
  readonly droppedRows = 0;
  bytes = 0;
  firstSequence = 1;
  nextSequence = 1;
  private readonly records: (QueuedRecord & { readonly timestamp: Millis })[] = [];
  private readonly host: BenchHost;
  private readonly clock: Clock;
  private readonly tally: Tally;

  constructor(host: BenchHost, clock: Clock, tally: Tally) {
    this.host = host;
    this.clock = clock;
    this.tally = tally;
  }

  append(record: Uint8Array, rows: number, timestamp: Millis): void {
    if (!this.tally.isSampling) return;
    this.tally.sampledRows += rows;
    this.bytes += record.length;
    this.records.push({ sequence: this.nextSequence++, record, rows, timestamp });
  }

  readFrom(sequence: number, maxBytes: number): readonly QueuedRecord[] {
    const from = Math.max(0, sequence - this.firstSequence);
    let to = from;
    for (let bytes = 0; to < this.records.length && bytes < maxBytes; to++)
      bytes += this.records[to]?.record.length ?? 0;
    return this.records.slice(from, to);
  }

  ackThrough(sequence: number): void {
    for (const { record, timestamp } of this.records.splice(0, sequence + 1 - this.firstSequence)) {
      this.firstSequence++;
      this.bytes -= record.length;
      this.tally.acked(this.host, timestamp, this.clock.now());
    }
  }

  markDamaged(): void {}
  leaveFiles(): void {}
  close(): void {}
}
