// Carries out the effects that wait for the end of a step of the chart (the rules are in machines/raft/effects.ts). It writes to the log
// first, because the sender and the applier read the new entries from it. Then it sends the messages, and applies the committed entries.
// The chart gets `append.sent` for a message that was large, or had to be shortened (entry-sender.ts).
import type { LogIndex } from '../../../core/base/ids.ts';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import type { Channel } from '../../../streams/channel.ts';
import type { Applier } from './applier.ts';
import type { ChartView } from './chart-view.ts';
import { createEntrySender } from './entry-sender.ts';
import type { LogWriter } from './log-writer.ts';
import type { RaftGroupPorts } from './raft-group.ts';

type SendParams = Extract<RaftEffect, { type: 'send' }>['params'];

export interface CarryOut {
  /** Keeps a message until the end of the step. */
  send(params: SendParams): void;
  /** The entries up to `through` are committed. They are handed to the applier at the end of the step. */
  apply(through: LogIndex): void;
  /** @param event the event of the step. */
  finishStep(event: RaftEvent): void;
  stop(): void;
}

export function createCarryOut(
  { group, clock, log, outbox, failed }: Pick<RaftGroupPorts, 'group' | 'clock' | 'log' | 'outbox' | 'failed'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
  { writer, applier }: { readonly writer: LogWriter; readonly applier: Applier },
): CarryOut {
  const { context } = view;
  const sender = createEntrySender({
    group,
    log,
    out: outbox,
    isCurrent: ({ term, prevIndex }) =>
      context().term === term && view.leads() && prevIndex >= context().log.firstIndex - 1,
    onSent: ({ to, term }, lastIndex, bytes) =>
      inbox.next({ type: 'append.sent', peer: to, term, lastIndex, bytes, at: clock.monotonic() }),
    onError: failed,
  });
  let step = newStep();

  function dispatch({ message, when }: SendParams): void {
    if (message.type === 'append') sender.send(message);
    else if (when === 'now') outbox({ group, message, entries: [] });
    else writer.sendAfterSync({ group, message, entries: [] });
  }

  return {
    send(params) {
      step.sends.push(params);
    },
    apply(through) {
      step.committed = through;
    },
    finishStep(event) {
      const { sends, committed } = step;
      step = newStep();
      writer.flush();
      if (event.type === 'append.sent') sender.resume(event.peer);
      for (const params of sends) dispatch(params);
      if (committed !== null) applier.committed(committed);
    },
    stop: sender.stop,
  };
}

interface Step {
  readonly sends: SendParams[];
  /** The new commit index; null if the step has committed nothing. */
  committed: LogIndex | null;
}

const newStep = (): Step => ({ sends: [], committed: null });
