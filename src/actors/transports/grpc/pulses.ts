// Tells the other brokers that this process is alive, from a thread and a connection of their own. A heartbeat takes several turns of the event
// loop on each side, and waits behind rows and answers in its stream. So under load, turns of 100 ms already cause silences of 300 ms.
// peers/broker-heartbeats.ts says what the receiver makes of a pulse.
import { Worker } from 'node:worker_threads';
import { describeError } from '../../../core/base/errors.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { RAFT } from '../../base/api/grpc-methods.ts';
import { restMsFor } from '../../cluster/peers/rests.ts';
import type { IdentityStore } from '../../base/stores/identity.ts';
import { threadProgram } from '../../base/stores/thread-program.ts';
import type { Certificates } from '../certificates.ts';

export interface PulseSettings {
  readonly path: string;
  /** One message, with gRPC's prefix. */
  readonly frame: Uint8Array;
}

export interface PulseTargets {
  readonly addresses: readonly string[];
  readonly everyMs: Millis;
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string } | null;
}

export interface PulsePorts {
  readonly identity: Pick<IdentityStore, 'identity'>;
  readonly certificates: Certificates | null;
  readonly heartbeatMs: Millis;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** The thread gets the members and the certificates this often, and then opens the connections that it lacks. */
const UPDATE_EVERY_MS = 2_000;

function frameOf(brokerId: BrokerId): Uint8Array {
  const message = vedette.v1.Pulse.encode({ brokerId }).finish();
  const frame = Buffer.concat([Buffer.alloc(5), message]);
  frame.writeUInt32BE(message.length, 1);
  return Uint8Array.from(frame);
}

export function sendPulses({ identity, certificates, heartbeatMs, clock, warn }: PulsePorts): { stop(): void } {
  const self = identity.identity.broker;
  /** A broker that is alone needs none. */
  let thread: Worker | null = null;

  function startThread(): Worker {
    const workerData: PulseSettings = { path: RAFT.SendPulses.path, frame: frameOf(self) };
    const resourceLimits = { maxYoungGenerationSizeMb: 1 };
    const program = threadProgram('pulse-thread', import.meta.url);
    const started = new Worker(program, { eval: true, workerData, resourceLimits, execArgv: [] });
    started.on('error', (error) => warn(`the thread that sends pulses has failed: ${describeError(error)}`));
    started.once('exit', () => (thread = null)).unref();
    return started;
  }

  const timer = repeat(clock, UPDATE_EVERY_MS, () => {
    const { memberList } = identity.identity;
    const addresses = Object.entries(memberList.members).flatMap(([id, address]) => (id === self ? [] : address));
    if (addresses.length > 0) thread ??= startThread();
    const { ca, own } = certificates?.current ?? {};
    const tls = ca && own ? { ca: String(ca), cert: String(own.cert), key: String(own.key) } : null;
    const everyMs = 2 * heartbeatMs + restMsFor(addresses.length, heartbeatMs);
    thread?.postMessage({ addresses, everyMs, tls } satisfies PulseTargets);
  });
  return {
    stop() {
      timer.cancel();
      void thread?.terminate();
    },
  };
}
