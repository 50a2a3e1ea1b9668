// The clients of one group. Ordinary ones send a read or a burst of proposals, usually to the presumed leader, and wait for the answers.
// Polling ones only read, each at one fixed member.
import type { BrokerId, LogIndex, Millis } from '../../../src/core/base/ids.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import type { GroupChecker } from './checks/checker.ts';
import type { WorkloadOptions } from './options.ts';
import { encodeProposal } from './payload.ts';
import type { SimProcess } from './process.ts';
import type { Trace } from './trace.ts';
import { rule } from './checks/violation.ts';

export interface Clients {
  stop(): void;
  /** Proposes at a member. @param done gets the index if the proposal was applied, or null. */
  propose(process: SimProcess, done: (index: LogIndex | null) => void): void;
  /** Reads at a member. @param done gets whether the read was answered. */
  read(process: SimProcess, done: (answered: boolean) => void): void;
}

export interface ClientsPorts {
  readonly group: number;
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly names: readonly BrokerId[];
  readonly processes: readonly SimProcess[];
  readonly checker: GroupChecker;
  readonly trace: Trace;
  readonly options: WorkloadOptions;
}

const BACKOFF_DOUBLINGS_MAX = 5;
const RESULTS = { done: 1, notDone: 2, unknown: 3 } as const;

export function createClients({
  group,
  clock,
  random,
  names,
  processes,
  checker,
  trace,
  options,
}: ClientsPorts): Clients {
  const { clientsPerGroup, thinkMeanMs, readChance, timeoutMs, payloadBytesMax, burstMax, pollMeanMs } = options;
  let nextProposal = 1;
  let nextRead = 1;
  let stopped = false;
  /** The last member that acknowledged a proposal, or that a refusal named as the leader. */
  let leader: number | null = null;

  function propose(process: SimProcess, done: (index: LogIndex | null) => void): void {
    const proposal = nextProposal++;
    const payload = encodeProposal(proposal, random.integer(4, payloadBytesMax));
    trace.note('propose', process.number, group, proposal);
    checker.history.proposed(proposal);
    process.enter(() => {
      const member = process.group(group);
      if (member === undefined) return;
      let isSynchronous = true;
      member.propose(payload, timeoutMs, (outcome) => {
        rule('outcomes are asynchronous', !isSynchronous, () => `proposal ${proposal} was answered synchronously`);
        trace.note(
          'outcome',
          process.number,
          group,
          proposal,
          RESULTS[outcome.outcome],
          outcome.outcome === 'done' ? outcome.value : -1,
        );
        checker.history.settled(proposal, outcome);
        if (outcome.outcome === 'done') leader = process.number;
        else if (outcome.outcome === 'notDone') leader = outcome.leader === null ? null : names.indexOf(outcome.leader);
        done(outcome.outcome === 'done' ? outcome.value : null);
      });
      isSynchronous = false;
    });
  }

  function read(process: SimProcess, done: (answered: boolean) => void): void {
    const readNumber = nextRead++;
    const read = checker.history.asked();
    trace.note('read', process.number, group, readNumber, read.floor);
    process.enter(() => {
      const member = process.group(group);
      if (member === undefined) return;
      let responses = 0;
      member.read((error) => {
        rule('one response to a read', ++responses === 1, () => `read ${readNumber} was answered ${responses} times`);
        trace.note(
          'answer',
          process.number,
          group,
          readNumber,
          error === null ? 1 : 0,
          checker.appliedBy(process.number),
        );
        if (error === null) checker.answered(process.number, read);
        else if (leader === process.number) leader = null;
        done(error === null);
      });
    });
  }

  function target(): SimProcess {
    const presumedLeader = leader === null || random.next() < 0.1 ? undefined : processes[leader];
    const found = presumedLeader ?? processes[random.integer(0, processes.length - 1)];
    if (found === undefined) throw new RangeError('a cluster must have members');
    return found;
  }

  const later = (ms: Millis, run: () => void) => clock.after(-Math.log(1 - random.next()) * ms, run);

  /** Starts a client. It waits longer after each refusal or timeout in a row. */
  function startClient(): void {
    let refusals = 0;

    function next(succeeded: boolean): void {
      refusals = succeeded ? 0 : Math.min(refusals + 1, BACKOFF_DOUBLINGS_MAX);
      if (!stopped) later(thinkMeanMs * 2 ** refusals, act);
    }

    function act(): void {
      if (stopped) return;
      const process = target();
      if (!process.isUp()) {
        leader = null;
        next(false);
        return;
      }
      const reads = random.next() < readChance;
      let waiting = reads ? 1 : random.integer(1, burstMax);
      let over = false;
      // The member may be dead, so the client does not wait for ever.
      const timeout = clock.after(timeoutMs * 1.5, () => {
        over = true;
        leader = null;
        next(false);
      });
      const answered = (succeeded: boolean) => {
        if (over || --waiting > 0) return;
        over = true;
        timeout.cancel();
        next(succeeded);
      };
      if (reads) read(process, answered);
      else for (let n = waiting; n > 0; n--) propose(process, (index) => answered(index !== null));
    }

    later(thinkMeanMs, act);
  }

  /** Keeps reading at this member, even if it is a deposed leader. */
  function poll(process: SimProcess): void {
    if (stopped) return;
    if (process.isUp()) read(process, () => {});
    later(pollMeanMs, () => poll(process));
  }

  for (let client = 0; client < clientsPerGroup; client++) startClient();
  if (pollMeanMs > 0) for (const process of processes) later(pollMeanMs, () => poll(process));

  return {
    stop() {
      stopped = true;
    },
    propose,
    read,
  };
}
