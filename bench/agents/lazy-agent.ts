// An agent of which one core can run thousands. It has the product's link, statechart and encoder, so a broker sees the same messages and
// timeouts. But it only counts its rows, and makes each when it is first sent.
import { createBatcher } from '../../src/actors/agent/link/batcher.ts';
import { openBrokerLink } from '../../src/actors/agent/link/broker-link.ts';
import { addToQueue } from '../../src/actors/agent/recorder.ts';
import { decodeRow, type SchemaTable } from '../../src/actors/agent/schema-table.ts';
import type { QueuedRecord, SampleQueue } from '../../src/actors/base/stores/queue/queue.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { AgentId } from '../../src/core/base/ids.ts';
import { limits } from '../../src/core/base/limits.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { type AgentAccess, countSessions } from './agent.ts';
import type { BenchHost } from './hosts.ts';
import { createLightClients } from './light-client.ts';
import type { Tally } from './target.ts';

class LazyRows implements SampleQueue, SchemaTable {
  readonly isFrozen = false;
  readonly droppedRows = 0;
  readonly bytes = 0;
  firstSequence = 1;
  nextSequence = 1;
  readonly #startMs: number;
  readonly #made: QueuedRecord[] = [];
  readonly #schemas: (readonly SeriesDefinition[])[] = [];
  readonly #host: BenchHost;
  readonly #tally: Tally;
  #ackedSchema = 0;

  constructor(host: BenchHost, tally: Tally) {
    this.#startMs = Date.now() - (Date.now() % host.intervalMs);
    this.#host = host;
    this.#tally = tally;
  }

  /** Counts all rows that are due, so a busy generator offers no less. */
  sample(): void {
    this.#endBefore(1 + Math.floor((Date.now() - this.#startMs) / this.#host.intervalMs));
  }

  dropUnsent(): void {
    this.#endBefore(this.firstSequence + this.#made.length);
  }

  #endBefore(next: number): void {
    this.#tally.sampledRows += next - this.nextSequence;
    this.nextSequence = next;
  }

  append(record: Uint8Array, rows: number): void {
    this.#made.push({ sequence: this.firstSequence + this.#made.length, record, rows });
  }

  readFrom(sequence: number, maxBytes: number): readonly QueuedRecord[] {
    const end = Math.min(this.nextSequence, sequence + Math.ceil(maxBytes / 8 / this.#host.seriesCount));
    for (let next = this.firstSequence + this.#made.length; next < end; next++)
      addToQueue({ queue: this, schemas: this }, this.#host.collect(this.#startMs + next * this.#host.intervalMs));
    return this.#made.slice(sequence - this.firstSequence, end - this.firstSequence);
  }

  ackThrough(sequence: number): void {
    const acked = this.#made.splice(0, sequence + 1 - this.firstSequence);
    this.firstSequence += acked.length;
    this.#tally.ackedRows += acked.length;
    this.#tally.ackedSamples += acked.length * this.#host.seriesCount;
    for (const { record } of acked.slice(-1)) this.#ackedSchema = decodeRow(record).schemaId;
  }

  idOf(series: readonly SeriesDefinition[]): number {
    return this.#schemas.at(-1) === series ? this.#schemas.length : this.#schemas.push(series);
  }

  get(id: number) {
    return this.#schemas[id - 1];
  }

  oldest() {
    const series = this.get(this.#ackedSchema);
    return series === undefined ? null : { id: this.#ackedSchema, series };
  }

  isDurable = () => true;
  follow(): void {}
  markDamaged(): void {}
  leaveFiles(): void {}
  close(): void {}
}

export function startLazyAgent(host: BenchHost, clock: Clock, tally: Tally, access: AgentAccess): { stop(): void } {
  const clients = createLightClients(null, access.token);
  const rows = new LazyRows(host, tally);
  const newBatcher = () => createBatcher(rows, rows, limits.agent, () => {});
  let batcher = newBatcher();
  const labels = { 'host.name': host.id, 'os.type': process.platform, 'host.arch': process.arch };
  const link = openBrokerLink({
    name: host.id,
    hello: { agentId: `agent-of-${host.id}` as AgentId, hostId: host.id, labels, intervalMs: host.intervalMs },
    hostsAlive: () => [],
    rows: { openBatcher: () => (batcher = newBatcher()), ackThrough: (sequence) => rows.ackThrough(sequence) },
    clients: countSessions(clients.get, tally),
    brokers: access.brokers,
    clock,
    random: createRandom(host.id),
    inspector: createInspector({ clock }),
    say() {},
    warn: access.warn,
  });
  const sampling = setInterval(() => {
    if (tally.dropsUnsent) rows.dropUnsent();
    if (!tally.isSampling) return;
    const knowsOfRows = batcher.backlog;
    rows.sample();
    if (!knowsOfRows) link.recorded();
  }, host.intervalMs);
  return {
    stop() {
      clearInterval(sampling);
      link.stop();
      clients.close();
    },
  };
}
