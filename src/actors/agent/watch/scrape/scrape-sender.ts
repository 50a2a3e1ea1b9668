// Sends the queued scrapes to the broker that has the agent's session. So the session alone finds a broker, and shows that the host is alive.
//
// Invariants
//   1. A scrape leaves the queue when each of its requests was stored, or refused for good.
//   2. A scrape is sent after the one before it of the same target was answered, so the samples of a series arrive in order. The scrapes of
//      different targets are sent together.
//   3. The first request of a scrape, which has `up`, is stored before the others are sent.
import { setMaxListeners } from 'node:events';
import { cached } from '../../../../core/base/cached.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import { backoffDelay } from '../../../../streams/time/backoff.ts';
import { whenAborted } from '../../../../streams/run-work.ts';
import type { MonitorClient } from '../../../base/api/monitor-client.ts';
import type { SampleQueue } from '../../../base/stores/queue/queue.ts';
import type { ReporterPorts } from '../../link/broker-link.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { migrateScrape } from '../../migrations/missing-fields.ts';
import { createJointWrites } from './joint-writes.ts';

export interface ScrapeSenderPorts extends Pick<ReporterPorts, 'agentId' | 'clock' | 'random' | 'warn'> {
  readonly hostId: HostId;
  readonly queue: SampleQueue;
  /** The address of the broker that has the agent's session; null while there is none. */
  readonly broker: () => string | null;
  readonly clients: (address: string) => Pick<MonitorClient, 'write'>;
  /** Is told what the brokers have refused of a scrape, or ''. Returns true if it writes that to the log itself. */
  readonly answered?: (target: string, problem: string) => boolean;
  readonly signal: AbortSignal;
}

export interface ScrapeSender {
  readonly counts: { readonly ackedRows: number; readonly rejectedFrames: number };
  /** Call this when a scrape was added to the queue. */
  recorded(): void;
}

type Refusal = Pick<vedette.v1.WriteResponse, 'rejected' | 'reason'>;

interface Sending {
  readonly sequence: number;
  readonly target: string;
  readonly bytes: number;
  readonly sent: Promise<void>;
  isDone: boolean;
}

const { scrapesInFlight, bytesInFlight, requestsInFlight, requestMs, retryBaseMs, retryMaxMs } = limits.scrape;
/** Single requests fail in every election, so the log has only the failures that last. */
const ATTEMPTS_BEFORE_WARNING = 4;

export function startScrapeSender(ports: ScrapeSenderPorts): ScrapeSender {
  const { queue, signal } = ports;
  const counts = { ackedRows: 0, rejectedFrames: 0 };
  const reportFailure = createProblemLog('sending scraped samples', ports);
  const sendUntilAnswered = createRequestSender(ports, reportFailure);
  // A local name holds for a whole request, and a shared target may have the same `instance`.
  const writeShared = createJointWrites(ports);
  const writeLocal = createJointWrites(ports);
  const refusalLogs = new Map<string, (problem: string) => void>();
  /** The oldest scrapes of the queue, in its order. */
  const sending: Sending[] = [];
  let wake = () => {};
  // Each request listens to it.
  setMaxListeners(0, signal);
  whenAborted(signal, () => wake());

  /** Returns false if nothing waits, or if enough scrapes are on their way. */
  function sendNextScrape(): boolean {
    const bytes = sending.reduce((sum, one) => sum + one.bytes, 0);
    if (sending.length >= scrapesInFlight || bytes >= bytesInFlight) return false;
    const [next] = queue.readFrom((sending.at(-1)?.sequence ?? queue.firstSequence - 1) + 1, 0);
    if (next === undefined) return false;
    const { sequence, record } = next;
    const scrape = migrateScrape(vedette.v1.QueuedScrape.decode(record));
    const before = sending.findLast(({ target }) => target === scrape.target)?.sent;
    const sent = Promise.resolve(before).then(async () => {
      // A scrape that has waited for the one before it must catch up.
      await sendScrape(sequence, scrape, scrape.showsLife && before === undefined);
      own.isDone = true;
      wake();
    });
    const own: Sending = { sequence, target: scrape.target, bytes: record.length, sent, isDone: false };
    sending.push(own);
    return true;
  }

  async function sendQueue(): Promise<void> {
    while (!signal.aborted) {
      try {
        for (let first = sending[0]; first?.isDone === true; first = sending[0]) {
          if (first.sequence >= queue.firstSequence) counts.ackedRows++;
          queue.ackThrough(first.sequence);
          sending.shift();
        }
        if (!sendNextScrape()) await new Promise<void>((resolve) => (wake = resolve));
      } catch (error) {
        if (signal.aborted) return;
        reportFailure(describeError(error));
        await pause(ports, retryMaxMs);
      }
    }
  }

  async function sendScrape(sequence: number, scrape: vedette.v1.QueuedScrape, mayJoin: boolean): Promise<void> {
    const { job, target, localName } = scrape;
    const refusals: Refusal[] = [];
    const waiting = [...scrape.bodies];
    const sendNext = async (count: number) => {
      for (const body of take(waiting, count)) refusals.push(await sendUntilAnswered(sequence, scrape, body));
    };
    const writeJointly = localName === '' ? writeShared : writeLocal;
    if (mayJoin && waiting[0] !== undefined && (await writeJointly(waiting[0], localName))) waiting.shift();
    else await sendNext(1);
    await Promise.all(Array.from({ length: Math.min(requestsInFlight, waiting.length) }, () => sendNext(Infinity)));
    if (signal.aborted || sequence < queue.firstSequence) return;
    reportFailure('');
    const refused = refusals.filter(({ reason }) => reason !== '');
    counts.rejectedFrames += refused.length;
    const samples = refused.reduce((sum, { rejected }) => sum + rejected, 0);
    const problem =
      refused[0] === undefined ? '' : `the broker refused ${samples || 'some'} of them: ${refused[0].reason}`;
    if (ports.answered?.(target, problem) === true) return;
    cached(refusalLogs, job, () => createProblemLog(`storing the samples of ${job}`, ports))(problem);
  }

  void sendQueue();
  return { counts, recorded: () => wake() };
}

/** Never ends if the agent stops meanwhile. */
function pause({ clock, signal }: ScrapeSenderPorts, ms: Millis): Promise<void> {
  return new Promise((resolve) => {
    let stopListening = () => {};
    const timer = clock.after(ms, () => {
      stopListening();
      resolve();
    });
    stopListening = whenAborted(signal, () => timer.cancel());
  });
}

/** The function also returns when the agent stops, or a limit of the queue has removed the scrape. */
function createRequestSender(ports: ScrapeSenderPorts, reportFailure: (problem: string) => void) {
  const { queue, signal } = ports;

  function isFinal(error: unknown, { hostId, showsLife }: vedette.v1.QueuedScrape): boolean {
    if (!(error instanceof VedetteError)) return false;
    // A scrape may be for another host, also because the agent had another --host-id. If the token does not allow it, it would block the queue.
    if (error.code === 'PERMISSION_DENIED') return showsLife || hostId !== ports.hostId;
    return error.code === 'INVALID_ARGUMENT' || (error.code === 'RESOURCE_EXHAUSTED' && error.field === 'body');
  }

  return async function sendUntilAnswered(
    sequence: number,
    scrape: vedette.v1.QueuedScrape,
    body: Uint8Array,
  ): Promise<Refusal> {
    const request = {
      format: vedette.v1.WriteFormat.REMOTE_WRITE_2,
      body,
      noHeartbeats: !scrape.showsLife,
      hostId: ports.hostId,
      localNames: scrape.localName === '' ? [] : [scrape.localName],
    };
    for (let failures = 0; !signal.aborted && sequence >= queue.firstSequence; ) {
      const address = ports.broker();
      if (address === null) {
        await pause(ports, retryBaseMs);
        continue;
      }
      try {
        return await ports.clients(address).write(request, { deadlineMs: requestMs, signal });
      } catch (error) {
        const reason = describeError(error);
        if (isFinal(error, scrape)) return { rejected: 0, reason };
        if (++failures >= ATTEMPTS_BEFORE_WARNING) reportFailure(`they wait in the queue (${address}: ${reason})`);
        await pause(ports, backoffDelay(failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, ports.random));
      }
    }
    return { rejected: 0, reason: '' };
  };
}

/** Removes up to `count` items from a list, each when it is needed. Several loops can share the list. */
function* take<Item>(items: Item[], count: number): Generator<Item> {
  for (let taken = 0; taken < count && items.length > 0; taken++) yield items.shift() as Item;
}
