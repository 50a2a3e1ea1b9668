// Carries out the effects of one step of the statechart (the rules are in machines/raft/effects.ts). Writes, messages and the commit wait
// for the end of the step. It then writes to the log first, because the sender and the applier read the new entries from it. After that it
// sends the messages, and applies the committed entries.
import { assert, unreachable } from '../../../core/base/assert.ts';
import type { VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import { lastTerm } from '../../../machines/raft/log-view.ts';
import type { RaftMessage } from '../../../machines/raft/messages.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import type { LogEntry, LogStore } from '../../base/stores/log/log-store.ts';
import type { Applier } from './applier.ts';
import type { CarriedEntries } from './carried-entries.ts';
import type { Changes } from './changes.ts';
import { encodeConfiguration } from './configuration-codec.ts';
import type { Durability, DurableEntry } from './durability.ts';
import type { EntrySender } from './entry-sender.ts';
import type { GroupSnapshots } from './snapshots/group-snapshots.ts';
import type { PendingReads } from './pending-reads.ts';
import type { Proposals } from './proposals.ts';
import { newStep, type SendParams, type Step } from './step.ts';
import type { Transfers } from './transfers.ts';

export interface CarryOut {
  /** Collects the writes, messages and commit of a step. Other effects are carried out at once. */
  gather(effect: RaftEffect, event: RaftEvent | null): void;
  /** Carries out what was collected, at the end of the step. */
  finish(event: RaftEvent | null): void;
}

export interface CarryOutPorts {
  readonly group: GroupId;
  readonly log: LogStore;
  readonly clock: Clock;
  readonly out: (envelope: RaftEnvelope) => void;
  readonly durability: Durability;
  /** The entries that came with the leader's message. */
  readonly carried: CarriedEntries;
  readonly sender: EntrySender;
  readonly applier: Applier;
  readonly proposals: Proposals;
  /** Changes of the group's members. */
  readonly changes: Changes;
  readonly transfers: Transfers;
  readonly reads: PendingReads;
  readonly snapshots: () => GroupSnapshots | null;
  readonly context: () => RaftContext;
  /** The leader; null if it is this member, or unknown. */
  readonly otherLeader: () => BrokerId | null;
  /** Returns the error for a request that needs the leader. */
  readonly notLeading: () => VedetteError;
  /** Called with the last durable entry when it has changed. */
  readonly synced: (end: DurableEntry) => void;
  /** Called for each write, with the times at which it was requested and became durable. */
  readonly wrote: (beganAt: Millis, at: Millis) => void;
  readonly isStopped: () => boolean;
  readonly warn: ((message: string) => void) | undefined;
}

type AppendParams = Extract<RaftEffect, { type: 'append' }>['params'];

export function createCarryOut(ports: CarryOutPorts): CarryOut {
  const { group, log, out, durability, carried, sender, applier, proposals, changes, transfers, reads } = ports;
  let step = newStep();

  function writeOfStep(): NonNullable<Step['write']> {
    step.write ??= { group };
    return step.write;
  }

  function gather(effect: RaftEffect, event: RaftEvent | null): void {
    switch (effect.type) {
      case 'persist':
        writeOfStep().hard = effect.params.hard;
        return;
      case 'truncate':
        writeOfStep().truncateAfter = effect.params.after;
        return;
      case 'compact':
        writeOfStep().compactTo = { index: effect.params.through, term: effect.params.term };
        return;
      case 'restore':
        return ports.snapshots()?.restore(effect.params.base);
      case 'sendSnapshot':
        return ports.snapshots()?.send(effect.params.to, effect.params.term);
      case 'markIntact':
        writeOfStep().intact = true;
        return;
      case 'markUncertain':
        writeOfStep().intact = false;
        ports.warn?.(
          `the log of ${group} lacks entries that this broker has acknowledged: it does not vote there until the leader has repaired it`,
        );
        return;
      case 'append':
        writeOfStep().entries = entriesFor(effect.params, event);
        return;
      case 'send':
        step.sends.push(effect.params);
        return;
      case 'apply':
        step.committed = effect.params.through;
        return;
      case 'answerReads':
        reads.confirmed(effect.params.reads, effect.params.index);
        return;
      case 'refuseReads':
        reads.refused(effect.params.reads, ports.notLeading());
        return;
      case 'refuseChange':
        changes.refused(effect.params.ticket, effect.params.reason, effect.params.detail, ports.otherLeader());
        return;
      case 'endTransfer':
        transfers.ended(effect.params.to, effect.params.reason);
        return;
      case 'refuseProposal':
        proposals.refused(effect.params.ticket, effect.params.reason, ports.otherLeader());
        return;
      default:
        unreachable(effect);
    }
  }

  function entriesFor({ first, last, term, source, configuration }: AppendParams, event: RaftEvent | null): LogEntry[] {
    if (source === 'noop') return [{ index: first, term, kind: 'noop', payload: new Uint8Array(0) }];
    if (configuration !== undefined) {
      if (event?.type === 'changeMembership') changes.appended(event.ticket, first, term);
      return [{ index: first, term, kind: 'configuration', payload: encodeConfiguration(configuration) }];
    }
    if (event?.type === 'propose') {
      const payloads = proposals.appended(event.ticket, first, term);
      return payloads.map((payload, at) => ({ index: first + at, term, kind: 'data', payload }));
    }
    assert(event?.type === 'append', () => `${event?.type} carries no entries`);
    return carried.take(event, first, last);
  }

  function finish(event: RaftEvent | null): void {
    const { write, sends, committed } = step;
    step = newStep();
    if (write !== null) writeLog(write);
    if (event?.type === 'append.sent') sender.resume(event.peer);
    for (const { message, when } of sends) dispatch(message, when);
    if (committed !== null) applier.committed(committed);
  }

  function writeLog(write: NonNullable<Step['write']>): void {
    const { log: view } = ports.context();
    if (write.truncateAfter !== undefined) durability.forgetAfter(write.truncateAfter);
    // This write leaves the log without entries, so those of earlier writes must not be reported as durable.
    if (write.compactTo?.index === view.lastIndex) durability.forgetAfter(0);
    const writeNumber = durability.addWrite(
      write.entries === undefined ? null : { index: view.lastIndex, term: lastTerm(view) },
    );
    const beganAt = ports.clock.monotonic();
    log.write(write, () => {
      if (ports.isStopped()) return;
      ports.wrote(beganAt, ports.clock.monotonic());
      const end = durability.synced(writeNumber);
      if (end !== null) ports.synced(end);
    });
  }

  function dispatch(message: RaftMessage, when: SendParams['when']): void {
    if (message.type === 'append') sender.send(message);
    else if (when === 'now') out({ group, message, entries: [] });
    else durability.sendAfterSync({ group, message, entries: [] });
  }

  return { gather, finish };
}
