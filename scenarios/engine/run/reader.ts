// Reads the newest row of a few hosts again and again, from any broker. Together with the writes of the agents, the reads form a history
// that must be linearizable.
import { VedetteError } from '../../../src/core/base/errors.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { Operation } from '../sim/checks/linearizable.ts';
import { METRIC, type ScenarioHost } from './agents.ts';
import type { Stage } from './stage.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';

export interface Reader {
  stop(): void;
  /** Reads that were answered. */
  readonly reads: number;
  /** All reads and writes of the hosts that were read. */
  history(): readonly Operation[];
}

const HOSTS = 4;
const READERS = 3;
const PAUSE_MS = 100;

interface Read {
  readonly host: number;
  readonly timestamp: number;
  readonly call: number;
  readonly end: number;
}

export function startReader(stage: Stage, hosts: readonly ScenarioHost[], random: Random): Reader {
  const clock = createClockView(stage.clock);
  const clients = stage.clientsOf({ name: 'reader', clock });
  const watched = hosts.slice(0, HOSTS);
  const reads: Read[] = [];
  let isStopped = false;

  async function read(): Promise<void> {
    while (!isStopped) {
      const host = random.integer(0, watched.length - 1);
      const broker = stage.brokers[random.integer(0, stage.brokers.length - 1)];
      const call = stage.clock.monotonic();
      try {
        const { frame, complete } = await clients(broker?.grpc ?? '').getMetrics(
          {
            hostId: watched[host]?.name ?? '',
            metrics: [METRIC],
            consistency: vedette.v1.Consistency.LINEARIZABLE,
          },
          { deadlineMs: 1_000 },
        );
        const timestamp = frame?.timestampsMs?.at(-1) ?? 0;
        if (complete) reads.push({ host, timestamp, call, end: stage.clock.monotonic() });
      } catch (error) {
        // NOT_FOUND says that the host has no rows. Other errors prove nothing.
        if (error instanceof VedetteError && error.code === 'NOT_FOUND')
          reads.push({ host, timestamp: 0, call, end: stage.clock.monotonic() });
      }
      await sleep(stage.clock, PAUSE_MS * (0.5 + random.next()));
    }
  }
  for (let started = 0; started < READERS; started++) void read();

  return {
    stop() {
      isStopped = true;
    },
    get reads() {
      return reads.length;
    },
    history() {
      // Each host is a register. Its first row writes the value 1, the next one 2, and so on.
      const writes = watched.flatMap(({ rows }, key) =>
        rows.map(({ sampledAt, ackedAt }, at): Operation => {
          const end = ackedAt ?? Number.POSITIVE_INFINITY;
          return { key, type: 'write', value: at + 1, call: sampledAt, end };
        }),
      );
      const values = watched.map(({ rows }) => new Map(rows.map(({ timestamp }, at) => [timestamp, at + 1])));
      // If nobody wrote the row, its value differs from that of all writes.
      const valueOf = ({ host, timestamp }: Read) => (timestamp === 0 ? 0 : (values[host]?.get(timestamp) ?? -1));
      return [
        ...writes,
        ...reads.map(
          (one): Operation => ({ key: one.host, type: 'read', value: valueOf(one), call: one.call, end: one.end }),
        ),
      ];
    },
  };
}
