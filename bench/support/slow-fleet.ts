// Many hosts with the series of real ones, which one forwarder reports at a slow pace.
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import { pack, seriesToProto } from '../../src/core/data/model/series-codec.ts';
import { createHosts } from '../agents/hosts.ts';

export const ROW_EVERY_SECONDS = 30;
const KINDS = 8;
const HOSTS_IN_HEARTBEAT = 1_000;

export function startSlowFleet(client: MonitorClient, count: number) {
  let outbox: ReturnType<MonitorClient['reportMetrics']>['outbox'];
  let close = () => {};
  let second = 0;
  const kinds = createHosts(KINDS, 0);
  let ids = Array.from({ length: count }, (_, n) => `host-${n}`);
  let sequence = 0;
  let allowed = 0;
  let window = 0;
  let heartbeats: NodeJS.Timeout | undefined;

  function beat(): void {
    for (let at = 0; at < ids.length; at += HOSTS_IN_HEARTBEAT)
      outbox.next({ heartbeat: { sentAtMs: Date.now(), hostIds: ids.slice(at, at + HOSTS_IN_HEARTBEAT) } });
  }

  function send(): void {
    if (sequence >= allowed) return;
    second++;
    const now = Date.now();
    const samples = kinds.map((kind) => kind.collect(now));
    const rows = samples.map(({ values }) => pack(values.slice()));
    const announced = sequence++ === 0 ? samples : [];
    const schemas = announced.map(({ series }, n) => ({ schemaId: n + 1, series: series.map(seriesToProto) }));
    const frames = ids
      .map((hostId, n) => ({ hostId, timestampsMs: [now], schemaId: (n % KINDS) + 1, packed: rows[n % KINDS] ?? null }))
      .filter((_, n) => (n - second) % ROW_EVERY_SECONDS === 0);
    outbox.next({ batch: { sequence, schemas, frames } });
  }

  function connect(): void {
    const session = client.reportMetrics();
    outbox = session.outbox;
    sequence = allowed = 0;
    const subscription = session.inbox.subscribe({
      next({ ackedSequence, sendWindow, heartbeatIntervalMs, rejections: [rejection] }) {
        if (rejection !== undefined) throw new Error(`rows of ${rejection.hostId} were rejected: ${rejection.reason}`);
        window = sendWindow || window;
        allowed = ackedSequence + window;
        heartbeats ??= setInterval(beat, heartbeatIntervalMs);
      },
      error(error: Error) {
        process.stderr.write(`the forwarder connects again, and has lost rows: ${error.message}\n`);
        const retry = setTimeout(connect, 1_000);
        close = () => clearTimeout(retry);
      },
    });
    close = () => subscription.unsubscribe();
    outbox.next({ hello: { agentId: 'slow-fleet', version: 'bench', intervalMs: 1_000 * ROW_EVERY_SECONDS } });
  }

  connect();
  const timer = setInterval(send, 1_000);
  return {
    /** The other hosts fall silent. */
    keep(hosts: number): void {
      ids = ids.slice(0, hosts);
    },
    stop(): void {
      clearInterval(timer);
      clearInterval(heartbeats);
      close();
    },
  };
}
