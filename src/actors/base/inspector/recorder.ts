// Records the events of a cluster. The program that runs the cluster reports messages and faults. Statecharts report their own transitions.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Inspector, type RecordedTransition, withTerm } from '../../../streams/charts/inspector.ts';
import type { SeenMessage } from '../../../streams/charts/message-log.ts';
import type { Chart } from './chart.ts';
import { describeChart } from './describe-chart.ts';
import { pairMessages } from './pair-messages.ts';
import type { RecordedFault, RecordedMachine, RecordedMessage, Recording } from './recording.ts';

export interface Recorder {
  /** Call it before the statecharts start. */
  watch(inspector: Inspector): void;
  message(message: RecordedMessage): void;
  /** Records that a message was sent. `message` follows when it has arrived, or is lost. */
  sent?(message: Omit<RecordedMessage, 'arrivedAt'>): void;
  fault(fault: RecordedFault): void;
  /** Records the death of a process and its statecharts. */
  died(process: string, at: Millis): void;
  /** Returns everything recorded so far. */
  recording(title: string): Recording;
}

export function createRecorder(): Recorder {
  const machines = new Map<string, RecordedMachine>();
  const states = new Map<string, string>();
  const charts = new Map<string, Chart>();
  const transitions: RecordedTransition[] = [];
  const messages: RecordedMessage[] = [];
  /** Both ends of messages, as the brokers report them. */
  const seen: SeenMessage[] = [];
  const faults: RecordedFault[] = [];
  let messagesLeftOut = 0;

  function recordTransition(id: string, at: Millis, event: string, to: string, term?: number): void {
    const from = states.get(id) ?? '';
    if (from === to) return;
    states.set(id, to);
    transitions.push({ id, at, event, from, to, ...withTerm({ term }) });
  }

  return {
    watch(inspector) {
      inspector.messages.seen.subscribe((message) => {
        if (seen.length < 2 * limits.inspector.messagesMax) seen.push(message);
        else if (message.end === 'sent') messagesLeftOut++;
      });
      inspector.stream.subscribe((inspection) => {
        if (inspection.type === '@xstate.actor') {
          const { id, kind, machine, state, at } = inspection;
          machines.set(id, { id, kind, machine });
          const definition = charts.has(machine) ? undefined : inspector.definition(machine);
          if (definition !== undefined) charts.set(machine, describeChart(definition));
          recordTransition(id, at, 'started', state);
        } else if (inspection.type === '@xstate.transition')
          recordTransition(inspection.id, inspection.at, inspection.event, inspection.to, inspection.term);
        else if (inspection.type === '@vedette.stopped') recordTransition(inspection.id, inspection.at, 'ended', '');
      });
    },
    message(message) {
      if (messages.length < limits.inspector.messagesMax) messages.push(message);
      else messagesLeftOut++;
    },
    fault: (fault) => void faults.push(fault),
    died(process, at) {
      for (const id of machines.keys())
        if (id === process || id.startsWith(`${process}/`) || id === `agent/vedette/${process}`)
          recordTransition(id, at, 'process died', '');
    },
    recording(title) {
      const all = [...messages, ...pairMessages(seen)].sort((a, b) => a.sentAt - b.sentAt);
      const from = transitions[0]?.at ?? 0;
      const ends = [transitions.at(-1)?.at, all.at(-1)?.arrivedAt, ...faults.map((fault) => fault.to)];
      const to = Math.max(from, ...ends.map((end) => end ?? 0));
      return {
        title,
        from,
        to,
        transitions,
        faults,
        messagesLeftOut,
        machines: [...machines.values()],
        messages: all,
        charts: [...charts.values()],
      };
    },
  };
}
