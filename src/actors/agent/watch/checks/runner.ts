// The part of an agent that runs checks. An agent without --run-checks does not load it.
//
//   leader ◀── last results, every 2 s ──┐
//      └────── the agent's checks ─▶ runs ─┴─▶ samples ─▶ queue on disk ─▶ sender ─▶ broker
//
// An agent without checks rests while the leader says so in its session. Each answer puts off the next call by one
// interval, so the calls begin again by themselves when the answers stop.
//
// Without the brokers, the agent goes on with the checks that it has. Their samples wait in a queue of their own, and are no votes.
import { createCheckSamples } from '../../../../core/features/checks/samples.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { compressSnappy } from '../../../base/stores/snappy.ts';
import type { CheckRunner } from '../../agent.ts';
import { type AnyBrokerPorts, createAnyBroker } from '../../link/any-broker.ts';
import { type Loss, REPORTED_MS } from '../../losses.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { type ScrapeSenderPorts, startScrapeSender } from '../scrape/scrape-sender.ts';
import type { MonitorClient } from '../../../base/api/monitor-client.ts';
import { createRuns, type RunsPorts } from './runs.ts';

export interface RunnerPorts
  extends Omit<ScrapeSenderPorts, 'signal' | 'broker' | 'clients'>,
    AnyBrokerPorts<Pick<MonitorClient, 'write' | 'reportMetrics' | 'syncChecks'>>,
    Pick<RunsPorts, 'probe' | 'pacesFile'> {
  readonly labels: Readonly<Record<string, string>>;
}

const { syncMs, gatherMs, queueMs, queueBehindMs } = limits.checks;
/** Single calls fail in every election, so the log has only the failures that last. */
const FAILURES_BEFORE_WARNING = 10;
const RETRY_MS: Millis = 500;

export function startCheckRunner(ports: RunnerPorts): CheckRunner {
  const { clock, hostId, agentId, labels } = ports;
  const stopping = new AbortController();
  const { signal } = stopping;
  const samples = startSampleQueue(ports, signal);
  const runs = createRuns({ ...ports, record: samples.add, changed: () => syncWithin(gatherMs) });
  const report = createProblemLog('asking for checks', ports);
  const anyBroker = createAnyBroker(ports);
  let next: { readonly timer: Timer; readonly at: Millis } | null = null;
  let isSyncing = false;
  let isResting = false;
  let sequence = 0;
  let failures = 0;

  function syncWithin(ms: Millis): void {
    const at = clock.monotonic() + ms;
    if (signal.aborted || (next !== null && next.at <= at)) return;
    next?.timer.cancel();
    next = { at, timer: clock.after(ms, () => void sync()) };
  }

  async function sync(): Promise<void> {
    next = null;
    if (isSyncing) return syncWithin(gatherMs);
    isSyncing = true;
    try {
      const request = { hostId, agentId, labels, sequence: ++sequence, checks: runs.reports() };
      const answer = await anyBroker((client) => client.syncChecks(request, { signal }));
      if (!answer.undecided && !signal.aborted) runs.assign(answer.checks);
      failures = 0;
      report('');
    } catch (error) {
      if (++failures >= FAILURES_BEFORE_WARNING && !signal.aborted) report(describeError(error));
    }
    isSyncing = false;
    syncWithin(failures > 0 && failures < FAILURES_BEFORE_WARNING ? RETRY_MS : syncMs);
  }

  syncWithin(0);
  return {
    told(hasNoChecks) {
      if (isResting && !hasNoChecks) syncWithin(0);
      // Only a call ends a check that was deleted before its first report.
      isResting = hasNoChecks && runs.reports().length === 0;
      if (!isResting) return;
      next?.timer.cancel();
      next = null;
      syncWithin(syncMs);
    },
    get counts() {
      return samples.counts();
    },
    queueLoss: () => ports.queue.losses?.last,
    losses: samples.losses,
    stop() {
      runs.stop();
      stopping.abort();
      next?.timer.cancel();
      samples.stop();
    },
  };
}

function startSampleQueue(ports: RunnerPorts, signal: AbortSignal) {
  const { clock, queue, hostId } = ports;
  /** It outlasts the next answers, because a record has only the checks that have just run. */
  let refusal: { readonly loss: Loss; readonly at: Millis } | null = null;

  function answered(_: string, problem: string): boolean {
    const loss = { key: 'refused checks', reason: `the results of checks were sent, but ${problem}` };
    if (problem !== '') refusal = { loss, at: clock.monotonic() };
    return false;
  }

  const sender = startScrapeSender({ ...ports, signal, answered });
  const bodies: Uint8Array[] = [];
  const samples = createCheckSamples(hostId, (request) => bodies.push(compressSnappy(request)));
  const report = createProblemLog('recording the results of checks', ports);
  const queued = () => queue.nextSequence - queue.firstSequence;
  let sampledRows = 0;
  let appendedAt = clock.monotonic();

  function append(): void {
    samples.flush();
    if (bodies.length === 0) return;
    appendedAt = clock.monotonic();
    try {
      const record = vedette.v1.QueuedScrape.encode({ hostId, job: 'checks', bodies: bodies.splice(0) }).finish();
      queue.append(record, 1, clock.now());
      sampledRows++;
      sender.recorded();
      report('');
    } catch (error) {
      report(describeError(error));
    }
  }

  // Records are sent one after the other. While some wait, they get larger, so that a slow link can keep up.
  const timer = repeat(clock, queueMs, () => {
    if (queued() === 0 || clock.monotonic() - appendedAt >= queueBehindMs) append();
  });
  return {
    add: samples.add,
    losses: (): Loss[] => (refusal !== null && clock.monotonic() - refusal.at < REPORTED_MS ? [refusal.loss] : []),
    counts: () => ({ sampledRows, queuedRows: queued(), droppedRows: queue.droppedRows, ...sender.counts }),
    stop() {
      timer.cancel();
      append();
      queue.close();
    },
  };
}
