// Collects what one step of the chart changes in the log, and writes it as a whole. For example, a follower may adopt a newer term, remove
// entries that conflict with the leader's, and append the leader's, all in one write. When the write is on disk, the messages that waited
// for it leave, and the chart gets `log.synced`.
import { assert } from '../../../core/base/assert.ts';
import type { LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import type { HardState, RaftEffect } from '../../../machines/raft/effects.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import { lastTerm } from '../../../machines/raft/log-view.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import type { LogEntry, LogWrite } from '../../base/stores/log/log-store.ts';
import type { CarriedEntries } from './carried-entries.ts';
import type { ChartView } from './chart-view.ts';
import { encodeConfiguration } from './configuration-codec.ts';
import { createDurability } from './durability.ts';
import { eventOf } from './message-event.ts';
import type { RaftGroupPorts } from './raft-group.ts';
import type { Requests } from './requests.ts';

type AppendParams = Extract<RaftEffect, { type: 'append' }>['params'];
type Draft = { -readonly [Key in keyof LogWrite]: LogWrite[Key] };

/** The methods before `flush` add the effect of their name to the next write. machines/raft/effects.ts describes them. */
export interface LogWriter {
  persist(hard: HardState): void;
  truncate(after: LogIndex): void;
  compact(through: LogIndex, term: Term): void;
  append(params: AppendParams, event: RaftEvent | null): void;
  markIntact(): void;
  markUncertain(): void;
  /** Writes what was collected, if anything. */
  flush(): void;
  /** Sends the message when all flushed writes are on disk; at once if they are. */
  sendAfterSync(envelope: RaftEnvelope): void;
}

/** The parts that keep the data of new entries until the chart has decided where they go. */
interface EntrySources {
  /** At a leader, the data comes from a request of its own broker. */
  readonly requests: Pick<Requests, 'proposals' | 'changes'>;
  /** At a follower, it comes with the leader's message. */
  readonly carried: CarriedEntries;
}

interface LogWriterParts extends EntrySources {
  /** Called for each write, with the times at which it was requested and became durable. */
  readonly wrote: (beganAt: Millis, at: Millis) => void;
}

export function createLogWriter(
  {
    self,
    group,
    clock,
    log,
    outbox,
    warn,
  }: Pick<RaftGroupPorts, 'self' | 'group' | 'clock' | 'log' | 'outbox' | 'warn'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
  parts: LogWriterParts,
): LogWriter {
  // A member sends a message to itself only if its own vote is enough to win the election.
  const durability = createDurability((envelope) =>
    envelope.message.to === self ? inbox.next(eventOf(envelope.message, clock.monotonic())) : outbox(envelope),
  );
  /** Null while the step has changed nothing. */
  let collected: Draft | null = null;

  function draft(): Draft {
    collected ??= { group };
    return collected;
  }

  function flush(): void {
    const write = collected;
    if (write === null) return;
    collected = null;
    const { log: after } = view.context();
    if (write.truncateAfter !== undefined) durability.forgetAfter(write.truncateAfter);
    // This write leaves the log without entries, so those of earlier writes must not be reported as durable.
    if (write.compactTo?.index === after.lastIndex) durability.forgetAfter(0);
    const writeNumber = durability.addWrite(
      write.entries === undefined ? null : { index: after.lastIndex, term: lastTerm(after) },
    );
    const beganAt = clock.monotonic();
    log.write(write, () => {
      if (view.isStopped()) return;
      parts.wrote(beganAt, clock.monotonic());
      const end = durability.synced(writeNumber);
      if (end !== null) inbox.next({ type: 'log.synced', ...end, at: clock.monotonic() });
    });
  }

  return {
    persist(hard) {
      draft().hard = hard;
    },
    truncate(after) {
      draft().truncateAfter = after;
    },
    compact(through, term) {
      draft().compactTo = { index: through, term };
    },
    append(params, event) {
      draft().entries = entriesFor(params, event, parts);
    },
    markIntact() {
      draft().intact = true;
    },
    markUncertain() {
      draft().intact = false;
      warn?.(
        `the log of ${group} lacks entries that this broker has acknowledged: it does not vote there until the leader has repaired it`,
      );
    },
    flush,
    sendAfterSync: durability.sendAfterSync,
  };
}

/** Finds the data of the entries that the chart appends. A request also learns here at which index and term its entry is. */
function entriesFor(
  { first, last, term, source, configuration }: AppendParams,
  event: RaftEvent | null,
  { requests, carried }: EntrySources,
): LogEntry[] {
  if (source === 'noop') return [{ index: first, term, kind: 'noop', payload: new Uint8Array(0) }];
  if (configuration !== undefined) {
    if (event?.type === 'changeMembership') requests.changes.appended(event.ticket, first, term);
    return [{ index: first, term, kind: 'configuration', payload: encodeConfiguration(configuration) }];
  }
  if (event?.type === 'propose') {
    const payloads = requests.proposals.appended(event.ticket, first, term);
    return payloads.map((payload, at) => ({ index: first + at, term, kind: 'data', payload }));
  }
  assert(event?.type === 'append', () => `${event?.type} carries no entries`);
  return carried.take(event, first, last);
}
