// Sends `no-writes` from alarm-thread.ts, unless another broker answers. That one reports the outage.
import { once } from 'node:events';
import { type MessagePort, parentPort } from 'node:worker_threads';
import { cached } from '../../../core/base/cached.ts';
import { createDocuments } from '../../../core/features/control/documents.ts';
import { unavailable } from '../../../core/base/errors.ts';
import { upkeep } from '../../../core/base/limits/upkeep.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { type AlertDocuments, createAlertDocuments, openAlertStores } from '../../alerts/documents.ts';
import { withExternalLabels } from '../../alerts/send/labelled-sender.ts';
import { createSender } from '../../alerts/send/sender.ts';
import { createUnrecordedAlarm, NO_WRITES } from '../../alerts/send/unrecorded-alarm.ts';
import { openTcp, type Prepared } from '../outgoing/open-socket.ts';
import { twinAt } from './alarm-twin.ts';
import { sendMessage } from './send-message.ts';
import type { SignOfLife } from './watch-main-thread.ts';

const ANSWER_MS = 3_000;

/** The kernel accepts a connection for a blocked broker, too. Only one that runs sends something, or closes its side. */
async function reach(address: string, prepared: Prepared): Promise<true> {
  const signal = AbortSignal.timeout(ANSWER_MS);
  const socket = await openTcp(splitAddress(address), prepared, signal);
  await once(socket.end(), 'readable', { signal }).finally(() => socket.destroy());
  return true;
}

export function startAlarm(known: Required<SignOfLife>, isBlocked: () => boolean, twinPort: MessagePort): void {
  const clock = createRealClock();
  const warn = (message: string) => parentPort?.postMessage(message);
  const refuse = () => Promise.reject(unavailable('this thread only reads'));
  const labels = () => known.externalLabels;
  const parsed = new WeakMap<object, AlertDocuments>();
  const documents = (): AlertDocuments =>
    cached(parsed, known.documents, () => {
      const state = { documents: createDocuments(known.documents), features: new Set<never>() };
      const stores = openAlertStores({ state, change: refuse, caughtUp: refuse, slackMs: () => 0, clock, warn });
      return createAlertDocuments(stores, () => true, labels);
    });
  const twin = twinAt(twinPort);
  // An end from this thread would also end the alarm of the main thread, which has the same id.
  const isShared = (): boolean => alarm.hasFired() && twin.fired() !== null;
  const isSeen = (): boolean => isBlocked() || isShared() || (alarm.hasFired() && known.busyMs >= upkeep.stalledMs);
  const reachAny = () => Promise.any(known.others.map((address) => reach(address, known.prepared))).catch(() => false);
  const isConfirmed = async (): Promise<boolean> => isShared() || !(await reachAny());
  const sender = createSender((receiver, payload) => sendMessage(receiver, payload, known.prepared), clock);
  const send = withExternalLabels(sender, labels);
  const silences = () => documents().silences();
  const receivers = () => documents().receivers();
  const ports = { hasLowestId: () => true, silences, receivers, send, clock, warn };
  const why =
    'A broker is blocked, for example by a disk that does not respond. Hosts keep their rows until it works again.';
  const alarm = createUnrecordedAlarm({ ...NO_WRITES, why, isSeen, isConfirmed, twin }, ports, 0);
}
