// All brokers of a cluster, found from any seed address. Every few seconds each broker is asked for the list of members. This keeps a connection
// open to it, measures its latency, and finds new brokers.
//
//   call ──▶ a broker ──slow, or an error that only it may have──▶ the next broker … ──all failed quickly──▶ wait, then try all once more
import { filter, type Observable, Subject, takeUntil, tap } from 'rxjs';
import { describeError, type ErrorCode, hasCode, unavailable, VedetteError } from '../../../core/base/errors.ts';
import { createHistogram, type Histogram } from '../../../core/data/model/histogram.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { poll } from '../../../streams/time/poll.ts';
import type { Random } from '../../../streams/random.ts';
import type { Source } from '../../../streams/sink.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import type { PoolCallOptions } from '../../base/api/query-client.ts';
import { type BrokerBalancer, createBrokerBalancer } from './broker-balancer.ts';
import { firstAnswer, isTimeout } from './first-answer.ts';
import { sleep } from '../../../streams/time/sleep.ts';

export interface KnownBroker {
  readonly id: string;
  readonly grpcAddress: string;
  readonly httpAddress: string;
}

/** Makes a call to one broker. */
type Ask<T> = (client: MonitorClient, deadlineMs: Millis, signal: AbortSignal) => Promise<T>;

export interface BrokerPool {
  readonly brokers: readonly KnownBroker[];
  readonly majorities: Pick<BrokerBalancer, 'hasMajorityBesides' | 'isCutOff'>;
  /** Says why no rows can arrive; null if a broker that reaches a majority has answered in the last round. */
  readonly problem: () => VedetteError | null;
  /** The durations of calls, including retries. */
  readonly durations: Histogram;
  /** Counts the answers to calls and the messages of streams. */
  readonly received: () => number;
  /**
   * Asks one broker after another until one answers. If one is slow, the next one is asked too. If all fail quickly, they are asked once more.
   * @param timeoutFactor how many times longer than usual the call may take.
   * @throws VedetteError from a broker, if it would be the same on all of them; UNAVAILABLE with the error of each broker, if all failed.
   */
  call<T>(ask: Ask<T>, timeoutFactor?: number, options?: PoolCallOptions): Promise<T>;
  /** Opens a stream from one broker. If the broker fails, or its first message does not come in time, the next stream prefers another one. */
  subscribe(request: vedette.v1.ISubscribeRequest): Source<vedette.v1.SubscribeResponse>;
  stop(): void;
}

export interface BrokerPoolPorts {
  /** gRPC addresses, at least one. */
  readonly seeds: readonly string[];
  readonly clients: (address: string) => MonitorClient;
  readonly clock: Clock;
  readonly random: Random;
  /** Called with the reasons when no broker answers any more, and with null when one answers again. */
  readonly reportOutage?: (reasons: string | null) => void;
}

/** After these errors, another broker may succeed. All other errors would be the same everywhere. */
const WORTH_ANOTHER_BROKER: ReadonlySet<ErrorCode> = new Set([
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'RESOURCE_EXHAUSTED',
  'INTERNAL',
]);
const isRetryable = (error: unknown): boolean => error instanceof VedetteError && WORTH_ANOTHER_BROKER.has(error.code);

const { membersIntervalMs, foundingIntervalMs, callDeadlineMs, callTimeoutMs, answerTimeoutMs, callRetry } =
  limits.dashboard;

type Listed = vedette.v1.ListBrokersResponse['brokers'];

const hasMajority = (brokers: Listed): boolean =>
  2 * brokers.filter(({ state }) => state === 'up').length > brokers.length;

function membersOf(brokers: Listed, before: readonly KnownBroker[]): KnownBroker[] {
  // A broker that has just started does not know the HTTP address of one that is down.
  const httpAddressOf = (id: string) => before.find((broker) => broker.id === id)?.httpAddress ?? '';
  return brokers.flatMap(({ brokerId: id = '', grpcAddress, httpAddress }) =>
    id && grpcAddress ? [{ id, grpcAddress, httpAddress: httpAddress || httpAddressOf(id) }] : [],
  );
}

/** @param cutOffs the addresses of brokers that are cut off. Their streams would stay open without rows. */
function openStream(
  request: vedette.v1.ISubscribeRequest,
  balancer: BrokerBalancer,
  cutOffs: Observable<string>,
  ping: (address: string) => Promise<unknown>,
  { clients, clock }: Pick<BrokerPoolPorts, 'clients' | 'clock'>,
): Source<vedette.v1.SubscribeResponse> {
  const [address = ''] = balancer.next();
  if (balancer.isOutdated(address)) void ping(address);
  const source = clients(address).subscribe(request);
  const began = clock.monotonic();
  let hasAnswered = false;
  const inbox = source.inbox.pipe(
    tap({
      next: () => (hasAnswered = true),
      error: (error: unknown) => isRetryable(error) && balancer.streamBroke(address),
    }),
    takeUntil(cutOffs.pipe(filter((one) => one === address))),
  );
  return {
    inbox,
    isFed: balancer.majorityOf(address),
    pause: () => source.pause(),
    resume: () => source.resume(),
    close() {
      if (!hasAnswered && clock.monotonic() - began >= answerTimeoutMs) balancer.failed(address);
      source.close();
    },
  };
}

async function callWithRetry<T>(
  askBrokers: () => Promise<T>,
  isStopped: () => boolean,
  { clock, random }: Pick<BrokerPoolPorts, 'clock' | 'random'>,
): Promise<T> {
  const began = clock.monotonic();
  try {
    return await askBrokers();
  } catch (error) {
    // Usually this happens during an election, which ends in a moment.
    const delay = backoffDelay(1, callRetry, random);
    const isInTime = clock.monotonic() + delay - began < callDeadlineMs;
    if (!(hasCode(error, 'UNAVAILABLE') && isInTime) || isStopped()) throw error;
    await sleep(clock, delay);
    return askBrokers();
  }
}

function problemOf(answering: readonly string[], { lacksMajority }: BrokerBalancer): VedetteError | null {
  if (answering.length === 0) return unavailable('no broker answers, so no new rows arrive');
  return answering.every(lacksMajority) ? unavailable('no broker reaches a majority, so no new rows arrive') : null;
}

export function createBrokerPool({ seeds, clients, clock, random, reportOutage }: BrokerPoolPorts): BrokerPool {
  const balancer = createBrokerBalancer(seeds, random.integer(0, seeds.length - 1));
  const cutOffs = new Subject<string>();
  const durations = createHistogram();
  let knownBrokers: readonly KnownBroker[] = [];
  let clusterId = '';
  /** The extra time that calls need because the links between brokers are slow, by the word of each broker that answers. */
  const slackOf = new Map<string, Millis>();
  const slackMs = (): Millis => Math.max(0, ...slackOf.values());
  /** The version of the layout that `knownBrokers` came with. */
  let version = -1;
  let isCutOff = false;
  let problem: VedetteError | null = null;
  let stopped = false;
  let received = 0;

  async function call<T>(ask: Ask<T>, timeoutFactor = 1, options: PoolCallOptions = {}): Promise<T> {
    const began = clock.monotonic();
    const askBrokers = () => askAll(ask, timeoutFactor, options);
    return callWithRetry(askBrokers, () => stopped, { clock, random }).finally(() =>
      durations.observe((clock.monotonic() - began) / 1000),
    );
  }

  function askAll<T>(ask: Ask<T>, timeoutFactor: number, { signal, hedges = true }: PoolCallOptions): Promise<T> {
    const slowMs = callTimeoutMs * timeoutFactor + slackMs();
    async function askOne(client: MonitorClient, cancelled: AbortSignal): Promise<T> {
      const began = clock.monotonic();
      try {
        const answer = await ask(client, callDeadlineMs * timeoutFactor + slackMs(), cancelled);
        received++;
        return answer;
      } catch (error) {
        // A broker that another one has overtaken may hang, but its call is cancelled before it could time out.
        const isSlow = hedges && clock.monotonic() - began >= slowMs;
        if (isRetryable(error) || (cancelled.aborted && isSlow)) balancer.failed(client.address);
        throw error;
      }
    }
    /** Tells a heavy query from a broker that hangs or is cut off: a broker at work still answers small calls. */
    async function isWorking(client: MonitorClient): Promise<boolean> {
      const answer = await client.listBrokers({}, { deadlineMs: slowMs / 2 }).catch(() => null);
      const works = hasMajority(answer?.brokers ?? []);
      if (!works) balancer.failed(client.address);
      return works;
    }
    return firstAnswer(balancer.next().map(clients), askOne, {
      clock,
      signal,
      timeoutMs: slowMs,
      isWorking: hedges ? undefined : isWorking,
      // A query that has used up its time at a working broker would do so at the next.
      isRetryable: (error, hangs) => isRetryable(error) && (hangs || !isTimeout(error)),
      nameOf: ({ address }) => knownBrokers.find(({ grpcAddress }) => grpcAddress === address)?.id ?? address,
      failureMessage: 'no broker could answer',
    });
  }

  /** @returns the reason why the broker did not answer; null if it did. */
  async function ping(address: string): Promise<string | null> {
    const began = clock.monotonic();
    try {
      const answer = await clients(address).listBrokers({}, { deadlineMs: callDeadlineMs });
      if (stopped) return null;
      balancer.answered(address, clock.monotonic() - began, hasMajority(answer.brokers));
      slackOf.set(address, answer.slackMs || 0);
      updateMembers(answer);
      return null;
    } catch (error) {
      balancer.failed(address);
      slackOf.delete(address);
      return `${address}: ${describeError(error)}`;
    }
  }

  /** If the lists of two brokers differ, the newer one counts. */
  function updateMembers({ brokers, clusterId: cluster, ringVersion }: vedette.v1.ListBrokersResponse): void {
    if (cluster === clusterId && ringVersion < version) return;
    clusterId = cluster;
    version = ringVersion;
    knownBrokers = membersOf(brokers, knownBrokers);
    balancer.setAddresses(knownBrokers.length > 0 ? knownBrokers.map(({ grpcAddress }) => grpcAddress) : seeds);
  }

  /** Resolves to the time until the next round. */
  async function pingMembers(): Promise<Millis> {
    const members = knownBrokers.length > 0 ? knownBrokers.map(({ grpcAddress }) => grpcAddress) : seeds;
    for (const address of slackOf.keys()) if (!members.includes(address)) slackOf.delete(address);
    const failures = await Promise.all(members.map(ping));
    for (const address of members.filter(balancer.isCutOff)) cutOffs.next(address);
    const answering = members.filter((_, at) => failures[at] === null);
    problem = problemOf(answering, balancer);
    const isReachable = answering.length > 0;
    if (isReachable === isCutOff && !stopped) {
      isCutOff = !isReachable;
      reportOutage?.(isReachable ? null : failures.join(', '));
    }
    // No member answers: the whole cluster may have moved.
    if (!isReachable && !stopped) await Promise.all(seeds.filter((seed) => !members.includes(seed)).map(ping));
    const isSettled =
      problem === null && knownBrokers.length > 0 && knownBrokers.every(({ httpAddress }) => httpAddress !== '');
    return isSettled ? membersIntervalMs : foundingIntervalMs;
  }

  const pinging = poll(clock, { pauseMs: (waitMs) => waitMs, first: 'now' }, pingMembers);
  return {
    get brokers() {
      return knownBrokers;
    },
    problem: () => problem,
    durations,
    received: () => received,
    call,
    subscribe(request) {
      const stream = openStream(request, balancer, cutOffs, ping, { clients, clock });
      return { ...stream, inbox: stream.inbox.pipe(tap(() => received++)) };
    },
    majorities: balancer,
    stop() {
      stopped = true;
      pinging.stop();
    },
  };
}
