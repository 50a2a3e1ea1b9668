// The answers of machines.ts.
import { z } from 'zod';
import { count, text, texts, time } from './common-schemas.ts';

const complete = z.boolean().describe('False if a process did not answer, or there were too many to ask.');

const term = count.exactOptional().describe('The term of a member of a Raft group.');
const pause = z.object({ from: time, to: time });
const machine = z.object({ id: text, kind: text, machine: text.describe('The name of its chart.') });
const MachineSummary = machine.extend({
  state: text.describe('The path of the active state, such as `leader.serving`, or several with commas.'),
  since: time,
  term,
  pauses: z.array(pause).exactOptional().describe('The last times in which the broker of a Raft member stood still.'),
});

const Transition = z.object({
  at: time,
  event: text,
  from: text.describe('Empty if the statechart was just started.'),
  to: text.describe('Empty if the statechart was stopped in a state that is not final.'),
  term,
});
const RecordedTransition = Transition.extend({ id: text });

const MachineDetail = MachineSummary.extend({
  definition: z
    .unknown()
    .describe("A config for xstate's `createMachine`, as `vedette statechart --format xstate` prints it."),
  context: z.unknown(),
  startedAt: time.exactOptional(),
  endedAt: time.exactOptional().describe('Set if it has ended. `state` is then its last one.'),
  transitions: z.array(Transition).describe('The most recent changes of state, oldest first.'),
  events: count.describe('The number of events handled so far.'),
});

const lane = z.object({
  last: MachineSummary,
  seenAt: time.describe('The time of the last request that it answered.'),
  transitions: z.array(Transition),
  gaps: z.array(z.object({ from: time, to: time.nullable() })).describe('The times in which it did not answer.'),
});
const askedAt = time.exactOptional().describe('The time at which a dashboard asked the processes.');

const forgottenUntil = time
  .exactOptional()
  .describe('Set if transitions of the requested time are no longer kept. The list has all later ones.');

const message = z.object({ from: text, to: text, type: text, term: count });
const seenMessage = message.extend({
  end: z.enum(['sent', 'arrived']),
  number: count.describe('Tells messages of one type and term apart.'),
  at: time,
});
const Message = message.extend({
  sentAt: time,
  arrivedAt: time.nullable().describe('Null if it was lost, or its arrival was not recorded.'),
});

const Reason = z.object({ event: text, guard: text.nullable(), words: text.describe('The label of the arrow.') });
const Box = z.object({
  id: text,
  name: text,
  kind: z.enum(['state', 'parallel', 'final', 'choice', 'any', 'start']),
  description: text,
  get children() {
    return z.array(Box);
  },
  handles: z.array(Reason).describe('Events that the state handles without a transition to another one.'),
});
const Chart = z.object({
  machine: text,
  root: Box,
  arrows: z.array(z.object({ from: text, to: text, reasons: z.array(Reason) })),
});

const Recording = z.object({
  title: text,
  from: time,
  to: time,
  machines: z.array(machine),
  transitions: z.array(RecordedTransition),
  messages: z.array(Message),
  faults: z.array(z.object({ kind: text, on: texts, from: time, to: time })),
  failures: z
    .array(z.object({ expectation: text, evidence: text, at: time, machine: text.exactOptional() }))
    .exactOptional(),
  noMajority: z.array(z.object({ from: time, to: time, group: text.exactOptional() })).exactOptional(),
  messagesLeftOut: count.describe('The number of messages that did not fit into the recording.'),
});

export const machineSchemas = {
  MachineSummary,
  MachineList: z.object({ machines: z.array(MachineSummary), complete, at: askedAt }),
  LaneList: z.object({ lanes: z.array(lane) }),
  MachineDetail,
  Transition,
  RecordedTransition,
  TransitionList: z.object({ transitions: z.array(RecordedTransition), complete, forgottenUntil }),
  SeenMessages: z
    .object({ seen: z.array(seenMessage), complete })
    .describe('The messages that one broker has sent and received. A dashboard joins the two ends of each.'),
  Message,
  MessageList: z.object({ from: time, messages: z.array(Message), complete }),
  Reason,
  Box,
  Chart,
  DrawnChart: Chart.extend({ svg: text }),
  Recording,
};
