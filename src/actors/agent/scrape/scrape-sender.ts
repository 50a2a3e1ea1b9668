// Sends the queued scrapes to the broker that has the agent's session. So the session alone finds a broker, and shows that the host is alive.
//
// Invariants
//   1. A scrape leaves the queue when each of its requests was stored, or refused for good.
//   2. A scrape is sent after the one before it has left, so the samples of a series arrive in order.
//   3. The first request of a scrape, which has `up`, is stored before the others are sent.
import { cached } from '../../../core/cached.ts';
import { describeError, VedetteError } from '../../../core/errors.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { vedette } from '../../../core/proto.ts';
import { backoffDelay } from '../../../streams/backoff.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import type { MonitorClient } from '../../api/monitor-client.ts';
import type { SampleQueue } from '../../stores/queue.ts';
import type { ReporterPorts } from '../broker-link.ts';
import { createProblemLog } from '../problem-log.ts';
import { type Refusal, writeAsRows } from './write-as-rows.ts';

export interface ScrapeSenderPorts extends Pick<ReporterPorts, 'agentId' | 'version' | 'clock' | 'random' | 'warn'> {
  readonly hostId: HostId;
  readonly queue: SampleQueue;
  /** The address of the broker that has the agent's session; null while there is none. */
  readonly broker: () => string | null;
  readonly clients: (address: string) => Pick<MonitorClient, 'write' | 'reportMetrics'>;
  readonly signal: AbortSignal;
}

export interface ScrapeSender {
  readonly counts: { readonly ackedRows: number; readonly rejectedFrames: number };
  /** Call this when a scrape was added to the queue. */
  recorded(): void;
}

const { requestsInFlight, requestMs, retryBaseMs, retryMaxMs } = limits.scrape;
/** Single requests fail in every election, so the log has only the failures that last. */
const ATTEMPTS_BEFORE_WARNING = 4;

export function startScrapeSender(ports: ScrapeSenderPorts): ScrapeSender {
  const { clock, queue, signal } = ports;
  const counts = { ackedRows: 0, rejectedFrames: 0 };
  const reportFailure = createProblemLog('sending scraped samples', ports);
  const refusalLogs = new Map<string, (problem: string) => void>();
  let wake = () => {};
  whenAborted(signal, () => wake());

  async function sendQueue(): Promise<void> {
    while (!signal.aborted) {
      try {
        const [next] = queue.readFrom(queue.firstSequence, 0);
        if (next === undefined) await new Promise<void>((resolve) => (wake = resolve));
        else await sendScrape(next.sequence, vedette.v1.QueuedScrape.decode(next.record));
      } catch (error) {
        if (signal.aborted) return;
        reportFailure(describeError(error));
        await pause(retryMaxMs);
      }
    }
  }

  async function sendScrape(sequence: number, { hostId, job, bodies }: vedette.v1.QueuedScrape): Promise<void> {
    const refusals: Refusal[] = [];
    const waiting = [...bodies];
    const sendNext = async (count: number) => {
      for (const body of take(waiting, count)) refusals.push(await sendUntilAnswered(sequence, hostId, body));
    };
    await sendNext(1);
    await Promise.all(Array.from({ length: requestsInFlight }, () => sendNext(Infinity)));
    if (signal.aborted || sequence < queue.firstSequence) return;
    queue.ackThrough(sequence);
    counts.ackedRows++;
    reportFailure('');
    const refused = refusals.filter(({ reason }) => reason !== '');
    counts.rejectedFrames += refused.length;
    const samples = refused.reduce((sum, { rejected }) => sum + rejected, 0);
    const report = cached(refusalLogs, job, () => createProblemLog(`storing the samples of ${job}`, ports));
    report(refused[0] === undefined ? '' : `the broker refused ${samples || 'some'} of them: ${refused[0].reason}`);
  }

  /** Also returns when the agent stops, or a limit of the queue has removed the scrape. */
  async function sendUntilAnswered(sequence: number, hostId: string, body: Uint8Array): Promise<Refusal> {
    for (let failures = 0; !signal.aborted && sequence >= queue.firstSequence; ) {
      const address = ports.broker();
      if (address === null) {
        await pause(retryBaseMs);
        continue;
      }
      try {
        return await write(ports.clients(address), body);
      } catch (error) {
        const reason = describeError(error);
        if (isFinal(error, hostId)) return { rejected: 0, reason };
        if (++failures >= ATTEMPTS_BEFORE_WARNING) reportFailure(`they wait in the queue (${address}: ${reason})`);
        await pause(backoffDelay(failures, { baseMs: retryBaseMs, maxMs: retryMaxMs }, ports.random));
      }
    }
    return { rejected: 0, reason: '' };
  }

  function isFinal(error: unknown, hostId: string): boolean {
    if (!(error instanceof VedetteError)) return false;
    // The agent may have had another --host-id when it scraped. If its token does not allow that host, the scrape would block the queue.
    if (error.code === 'PERMISSION_DENIED') return hostId !== ports.hostId;
    return error.code === 'INVALID_ARGUMENT' || (error.code === 'RESOURCE_EXHAUSTED' && error.field === 'body');
  }

  async function write(client: ReturnType<ScrapeSenderPorts['clients']>, body: Uint8Array): Promise<Refusal> {
    const request = { format: vedette.v1.WriteFormat.REMOTE_WRITE_2, body, noHeartbeats: true };
    try {
      return await client.write(request, { deadlineMs: requestMs, signal });
    } catch (error) {
      if (error instanceof VedetteError && error.code === 'UNIMPLEMENTED') return writeAsRows(client, body, ports);
      throw error;
    }
  }

  /** Never ends if the agent stops meanwhile. */
  function pause(ms: Millis): Promise<void> {
    return new Promise((resolve) => {
      let stopListening = () => {};
      const timer = clock.after(ms, () => {
        stopListening();
        resolve();
      });
      stopListening = whenAborted(signal, () => timer.cancel());
    });
  }

  void sendQueue();
  return { counts, recorded: () => wake() };
}

/** Removes up to `count` items from a list, each when it is needed. Several loops can share the list. */
function* take<Item>(items: Item[], count: number): Generator<Item> {
  for (let taken = 0; taken < count && items.length > 0; taken++) yield items.shift() as Item;
}
