// A disk that hangs can block a broker's main thread in any synchronous file call, and its alarms with it. So a second thread has a copy of
// the receivers, and sends `no-writes` when the main thread falls silent (alarm-thread.ts).
//
// Invariant: while the disk hangs, both threads send with what prepare-sending.ts has fetched, and so open no file.
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { routeTreeKind } from '../../../core/alerts/alertmanager/route-tree.ts';
import { receiverKind, silenceKind } from '../../../core/alerts/kinds.ts';
import type { Document } from '../../../core/features/control/documents.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { upkeep } from '../../../core/base/limits/upkeep.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { unlessBusy } from '../../../streams/time/poll.ts';
import type { Broker, BrokerPorts } from '../../broker/broker.ts';
import { openStore } from '../../cluster/control/document-store.ts';
import type { Identity } from '../../base/stores/identity.ts';
import type { LogStore } from '../../base/stores/log/log-store.ts';
import { threadProgram } from '../../base/stores/thread-program.ts';
import type { Prepared } from '../outgoing/open-socket.ts';
import { twinAt } from './alarm-twin.ts';
import { prepareSending } from './prepare-sending.ts';
import { sendMessage } from './send-message.ts';

export interface ThreadData {
  readonly everyMs: Millis;
  readonly twinPort: MessagePort;
}

export interface SignOfLife {
  /** The time for which the log has been waiting for the disk. */
  readonly busyMs: Millis;
  /** The gRPC addresses of the other brokers. */
  readonly others: readonly string[];
  /** These may be missing if they have not changed. */
  readonly externalLabels?: Readonly<Record<string, string>>;
  readonly documents?: readonly Document[];
  readonly prepared?: Prepared;
}

interface WatchPorts {
  readonly self: BrokerId;
  readonly identity: { readonly identity: Identity };
  readonly log: Pick<LogStore, 'busySince'>;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export interface MainThreadWatch {
  readonly ports: Pick<BrokerPorts, 'sendMessage' | 'alarmTwin'>;
  start(broker: Pick<Broker, 'documents' | 'alerts' | 'upkeep'>): void;
}

const EVERY_MS = 2_500;
const NONE: readonly Document[] = [];

function startThread(twinPort: MessagePort, warn: WatchPorts['warn']): Worker {
  const thread = new Worker(threadProgram('alarm-thread', import.meta.url), {
    eval: true,
    workerData: { everyMs: EVERY_MS, twinPort } satisfies ThreadData,
    transferList: [twinPort],
    resourceLimits: { maxYoungGenerationSizeMb: 1 },
    execArgv: [],
  });
  thread.on('message', warn);
  thread.on('error', (error) => warn(`the thread that tells of a hanging disk has failed: ${describeError(error)}`));
  thread.unref();
  return thread;
}

export function watchMainThread({ self, identity, log, clock, warn }: WatchPorts): MainThreadWatch {
  const twins = new MessageChannel();
  const preparation = prepareSending();
  const busyMs = (): Millis => (log.busySince === null ? 0 : clock.monotonic() - log.busySince);
  const isStalled = (): boolean => busyMs() >= upkeep.stalledMs;
  const others = (): string[] =>
    Object.entries(identity.identity.memberList.members).flatMap(([id, at]) => (id === self ? [] : at));

  function start({ documents, alerts, upkeep: { isHeld } }: Parameters<MainThreadWatch['start']>[0]): void {
    // The alerts warn of a receiver that cannot be read.
    const receivers = openStore(receiverKind, { ...documents, warn: () => {} });
    /** A broker without receivers needs none. */
    let thread: Worker | undefined;
    let sent: { readonly lists: readonly (readonly Document[])[]; readonly prepared?: Prepared } = { lists: [] };
    let renewed: { readonly receivers?: object; readonly at: Millis } = { at: 0 };

    const renew = unlessBusy(() => {
      renewed = { receivers: receivers.all(), at: clock.monotonic() };
      const hosts = others().map((address) => splitAddress(address).host);
      return preparation
        .renew([...receivers.all().values()], hosts)
        .catch((error: unknown) => warn(`cannot prepare the alarm about a hanging disk: ${describeError(error)}`))
        .then(showLife);
    });

    function showLife(): void {
      const listOf = ({ name }: { name: string }) => (isHeld() ? NONE : documents.state.documents.all(name));
      const lists = [receiverKind, silenceKind, routeTreeKind].map(listOf);
      if (thread === undefined && lists[0]?.length === 0) return;
      const prepared = preparation.current();
      // This also keeps them at hand for the alarms of the main thread, which cannot query during an outage.
      const externalLabels = isStalled() ? null : alerts.externalLabels();
      thread ??= startThread(twins.port2, warn);
      thread.postMessage({
        busyMs: busyMs(),
        others: others(),
        ...(externalLabels && { externalLabels }),
        ...(lists.some((list, at) => list !== sent.lists[at]) && { documents: lists.flat() }),
        ...(prepared !== sent.prepared && { prepared }),
      } satisfies SignOfLife);
      sent = { lists, prepared };
      const isDue = renewed.receivers !== receivers.all() || clock.monotonic() - renewed.at >= upkeep.prepareEveryMs;
      if (isDue && !isStalled()) renew();
    }

    setInterval(showLife, EVERY_MS).unref();
    documents.applied.subscribe(showLife);
  }

  return {
    ports: {
      sendMessage: (receiver, payload) => sendMessage(receiver, payload, isStalled() ? preparation.current() : {}),
      alarmTwin: twinAt(twins.port1),
    },
    start,
  };
}
