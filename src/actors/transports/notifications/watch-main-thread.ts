// A disk that hangs can block a broker's main thread in any synchronous file call, and its alarms with it. So a second thread has a copy of
// the receivers, and sends `no-writes` when the main thread falls silent (alarm-thread.ts).
import { Worker } from 'node:worker_threads';
import { routeTreeKind } from '../../../core/alerts/alertmanager/route-tree.ts';
import { receiverKind, silenceKind } from '../../../core/alerts/kinds.ts';
import type { Document } from '../../../core/control/documents.ts';
import { describeError } from '../../../core/errors.ts';
import type { BrokerId, Millis } from '../../../core/ids.ts';
import type { Clock } from '../../../streams/clock.ts';
import type { Broker } from '../../broker/broker.ts';
import type { Identity } from '../../stores/identity.ts';
import type { LogStore } from '../../stores/log-store.ts';
import { threadProgram } from '../../stores/thread-program.ts';

export interface SignOfLife {
  /** The time for which the log has been waiting for the disk. */
  readonly busyMs: Millis;
  /** The gRPC addresses of the other brokers. */
  readonly others: readonly string[];
  /** Missing if they have not changed. */
  readonly documents?: readonly Document[];
}

interface WatchPorts {
  readonly self: BrokerId;
  readonly broker: Pick<Broker, 'documents'>;
  readonly identity: { readonly identity: Identity };
  readonly log: Pick<LogStore, 'busySince'>;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const EVERY_MS = 2_500;

export function watchMainThread({ self, broker: { documents }, identity, log, clock, warn }: WatchPorts): void {
  /** A broker without receivers needs none. */
  let thread: Worker | undefined;
  let sent: readonly (readonly Document[])[] = [];

  function showLife(): void {
    const lists = [receiverKind, silenceKind, routeTreeKind].map(({ name }) => documents.state.documents.all(name));
    if (thread === undefined && lists[0]?.length === 0) return;
    const options = { eval: true, workerData: EVERY_MS, resourceLimits: { maxYoungGenerationSizeMb: 1 }, execArgv: [] };
    thread ??= new Worker(threadProgram('alarm-thread', import.meta.url), options)
      .on('message', warn)
      .on('error', (error) => warn(`the thread that tells of a hanging disk has failed: ${describeError(error)}`));
    thread.unref();
    thread.postMessage({
      busyMs: log.busySince === null ? 0 : clock.monotonic() - log.busySince,
      others: Object.entries(identity.identity.memberList.members).flatMap(([id, at]) => (id === self ? [] : at)),
      ...(lists.some((list, at) => list !== sent[at]) && { documents: lists.flat() }),
    } satisfies SignOfLife);
    sent = lists;
  }

  setInterval(showLife, EVERY_MS).unref();
  documents.applied.subscribe(showLife);
}
