// Sends earlier rows of a host at full speed, in the messages that its agent would send.
import { filter, firstValueFrom, share, tap } from 'rxjs';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import type { KnownSchema } from '../../src/actors/agent/schema-changes.ts';
import { openSchemaTable } from '../../src/actors/agent/schema-table.ts';
import { createSessionEncoder, type Row } from '../../src/actors/agent/link/session-encoder.ts';
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import { pack } from '../../src/core/data/model/series-codec.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import type { BenchHost } from './hosts.ts';

export interface PastSession {
  /** Resolves when a row for each of these times is acknowledged. */
  send(times: readonly Millis[]): Promise<void>;
}

export function openPastSession(client: Pick<MonitorClient, 'reportMetrics'>, host: BenchHost): PastSession {
  const encoder = createSessionEncoder(openSchemaTable(createMemoryDisk(createRealClock()), 'agent', () => {}));
  const { inbox, outbox } = client.reportMetrics();
  const responses = inbox.pipe(tap(encoder.answered), share({ resetOnRefCountZero: false }));
  let schema: KnownSchema = { id: 0, series: [] };
  let sequence = 0;
  outbox.next({ hello: { agentId: `agent-of-${host.id}`, hostId: host.id } });

  return {
    async send(times) {
      const runs = new Map<KnownSchema, Row[]>();
      for (const timestamp of times) {
        const { series, values } = host.collect(timestamp);
        if (series !== schema.series) schema = { id: schema.id + 1, series };
        runs.set(schema, [...(runs.get(schema) ?? []), { timestamp, packed: pack(values.slice()) }]);
      }
      const schemas = [...runs.keys()].flatMap((one) => encoder.announce(one) ?? []);
      const frames = [...runs].map(([one, rows]) => encoder.frame(one, rows));
      const own = ++sequence;
      const acked = firstValueFrom(responses.pipe(filter(({ ackedSequence }) => (ackedSequence ?? 0) >= own)));
      outbox.next({ batch: { sequence, schemas, frames, retiredSchemaIds: encoder.retire() } });
      const [rejection] = (await acked).rejections ?? [];
      if (rejection !== undefined) throw new Error(`rows of ${host.id} were rejected: ${rejection.reason}`);
    },
  };
}
