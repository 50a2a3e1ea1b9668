// Reports many hosts to a broker in one session. It sends as many batches at once as the broker allows.
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import { pack } from '../../src/core/data/model/series-codec.ts';
import type { Fleet } from './fleet.ts';
import type { Lane } from './ingest-load.ts';

interface Sent {
  readonly acked: () => void;
  readonly failed: (error: Error) => void;
}

const SCHEMA = 1;

export function openForwarder(client: MonitorClient, fleet: Fleet, name: string): Lane {
  const { inbox, outbox } = client.reportMetrics();
  const inFlight: Sent[] = [];
  let sequence = 0;
  let window = 0;
  let failure: Error | null = null;
  let roomMade = () => {};
  /** Hosts that have reported since the last heartbeat. */
  const alive = new Set<string>();
  let heartbeats: NodeJS.Timeout | undefined;

  function beat(): void {
    outbox.next({ heartbeat: { sentAtMs: Date.now(), hostIds: [...alive] } });
    alive.clear();
  }

  function end(error: Error): void {
    failure ??= error;
    clearInterval(heartbeats);
    for (const { failed } of inFlight.splice(0)) failed(failure);
    roomMade();
  }

  inbox.subscribe({
    next({ ackedSequence, sendWindow, heartbeatIntervalMs, rejections }) {
      const [rejection] = rejections;
      if (rejection !== undefined)
        return end(new Error(`${client.address} rejected rows of ${rejection.hostId}: ${rejection.reason}`));
      for (const { acked } of inFlight.splice(0, inFlight.length - (sequence - ackedSequence))) acked();
      if (sendWindow > 0) window = sendWindow;
      heartbeats ??= setInterval(beat, heartbeatIntervalMs);
      roomMade();
    },
    error: (error: Error) => end(new Error(`${client.address} ended the session: ${error.message}`)),
    complete: () => end(new Error(`${client.address} ended the session`)),
  });
  outbox.next({ hello: { agentId: name, version: 'bench' } });

  return {
    async room() {
      while (inFlight.length >= window && failure === null)
        await new Promise<void>((resolve) => {
          roomMade = resolve;
        });
      if (failure !== null) throw failure;
    },
    send({ timestamps, hosts }) {
      sequence++;
      for (const { host } of hosts) alive.add(host);
      const schemas =
        sequence === 1 ? [{ schemaId: SCHEMA, series: fleet.metrics.map((metric) => ({ metric, unit: '1' })) }] : [];
      const frames = hosts.map(({ host, values }) => ({
        hostId: host,
        timestampsMs: [...timestamps],
        schemaId: SCHEMA,
        packed: pack(values),
      }));
      outbox.next({ batch: { sequence, schemas, frames } });
      return new Promise((acked, failed) => {
        inFlight.push({ acked, failed });
      });
    },
    close() {
      clearInterval(heartbeats);
      outbox.complete();
    },
  };
}
