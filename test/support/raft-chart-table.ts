// Describes how a group member reacts to every event, as text. For each situation, the table lists the events, and below each
// event the new state, the changes and the effects. The program writes the tables, and people review them line by line.
//
//   b->a vote t4 last 4@3
//     → follower, waits an election timeout   the state changed, or its timer was restarted
//     term: 3 → 4                             a change of the context; `now` is the time of the event
//     persist t4 vote b                       an effect; `when synced`: the message waits for the disk
//
// Events without any reaction are listed at the end. For a situation that is like another one, only the differences are listed.
import { isDeepStrictEqual } from 'node:util';
import type { RaftContext } from '../../src/machines/raft/context.ts';
import type { RaftEffect } from '../../src/machines/raft/effects.ts';
import type { RaftEvent } from '../../src/machines/raft/events.ts';
import type { RaftMessage } from '../../src/machines/raft/messages.ts';
import { raftMachine } from '../../src/machines/raft/raft-machine.ts';
import { createStepper, type SteppedAction } from '../../src/streams/charts/stepper.ts';
import { allEvents } from './raft-chart-events.ts';
import { INPUT, type Situation } from './raft-chart-situations.ts';
import type { Snapshot } from './raft-charts.ts';
import { effectLine, entries, membershipOf, messageLine, stateOf } from './raft-script-trace.ts';

/** A running timer. */
interface Timer {
  readonly type: string;
  readonly delay: number;
}
interface Position {
  readonly snapshot: Snapshot;
  readonly timer: Timer | null;
  readonly at: number;
}
interface Row {
  readonly type: string;
  readonly event: string;
  /** Empty if the event has no effect. */
  readonly reaction: readonly string[];
}
interface Table {
  readonly position: readonly string[];
  /** The rows have the same order in all situations. */
  readonly rows: readonly Row[];
}

const BEGIN_MS = 1_000;
/** Time between the situation and the event, so that changed times are visible. */
const LATER_MS = 10;

// ---------------------------------------------------------------- stepping

function timerAfter(before: Timer | null, actions: readonly SteppedAction[]): Timer | null {
  let timer = before;
  for (const { type, params } of actions) {
    if (type === 'xstate.cancel') timer = null;
    if (type !== 'xstate.raise') continue;
    const { delay, event } = params as { readonly delay?: number; readonly event: { readonly type: string } };
    if (delay !== undefined) timer = { type: event.type, delay };
  }
  return timer;
}

/** The event of the running timer. If there is no timer, the chart ignores the event. */
const timeout = ({ timer }: Position, at: number): RaftEvent =>
  ({ type: timer?.type ?? 'xstate.after.none', at }) as unknown as RaftEvent;

const typeOf = ({ type }: RaftEvent): string => (type.startsWith('xstate.') ? 'timeout' : type);

function rowsOf({ input, steps, waitMs = LATER_MS }: Situation): Table {
  const stepper = createStepper(raftMachine, { ...INPUT, ...input });
  const first = stepper.initial();
  let here: Position = { snapshot: first.snapshot, timer: timerAfter(null, first.actions), at: BEGIN_MS };

  function after({ snapshot, timer }: Position, event: RaftEvent) {
    const { snapshot: next, actions } = stepper.step(snapshot, event);
    return { actions, position: { snapshot: next, timer: timerAfter(timer, actions), at: event.at } };
  }

  for (const event of steps) {
    const isTimeout = event === 'timeout';
    const next = isTimeout ? timeout(here, here.at + (here.timer?.delay ?? 0)) : { ...event, at: here.at };
    here = after(here, next as RaftEvent).position;
  }
  const at = here.at + waitMs;
  const events = allEvents(here.snapshot.context).map((event) => ({ ...event, at }) as RaftEvent);
  const rows = [...events, timeout(here, at)].map((event): Row => {
    const row = { type: typeOf(event), event: eventLine(event) };
    try {
      const { actions, position } = after(here, event);
      return { ...row, reaction: reactionTo(here, position, actions) };
    } catch (error) {
      return { ...row, reaction: [`the process ends: ${error instanceof Error ? error.message : error}`] };
    }
  });
  return { position: position(here), rows };
}

// ---------------------------------------------------------------- text

/** @param others the situations that this one can refer to. */
export function tableOf(situation: Situation, others: readonly Situation[]): string {
  const { what, like, about } = situation;
  const { position: where, rows } = rowsOf(situation);
  const model = others.find(({ name }) => name === like);
  const modelRows = model === undefined ? [] : rowsOf(model).rows;
  const shown = rows.filter(
    (row, at) =>
      (about?.includes(row.type as 'timeout') ?? true) && !isDeepStrictEqual(row.reaction, modelRows[at]?.reaction),
  );
  const head = [
    `# ${what}${like === undefined ? '' : `; otherwise like ${like}.txt`}`,
    ...where.map((line) => `# ${line}`),
  ];
  const withEffect = shown.filter(({ reaction: lines }) => lines.length > 0);
  const withoutEffect = shown.filter(({ reaction: lines }) => lines.length === 0);
  return [
    ...head,
    '',
    ...withEffect.flatMap(({ event, reaction: lines }) => [event, ...lines.map((line) => `  ${line}`)]),
    ...(withoutEffect.length === 0 ? [] : ['', '# No effect', ...new Set(withoutEffect.map(({ event }) => event))]),
    '',
  ].join('\n');
}

const compact = (text: string): string => text.replace(/ +/g, ' ').trim();

function position({ snapshot }: Position): string[] {
  const { term, votedFor, leader, log, commit, applied, durable } = snapshot.context;
  return [
    `${stateOf(snapshot)}, term ${term}, vote ${votedFor ?? '-'}, leader ${leader ?? '-'}`,
    `log ${entries(log.runs, log.lastIndex)}, durable ${durable}, commit ${commit}, applied ${applied}`,
    membershipOf(snapshot.context),
  ];
}

function eventLine(event: RaftEvent): string {
  const { type, at: _, ...fields } = event;
  if (typeOf(event) === 'timeout') return 'timeout';
  if (!('from' in event)) return compact(`${type} ${textOf(fields).replace(/[{}]/g, '')}`);
  const more = ('configurations' in event ? ' a configuration' : '') + ('snapshotIndex' in event ? ', held' : '');
  return `${compact(messageLine(event as RaftMessage))}${more}`;
}

function reactionTo(before: Position, { snapshot, timer, at }: Position, actions: readonly SteppedAction[]): string[] {
  const [was, is] = [before.snapshot.context, snapshot.context];
  const lines = differences(partsOf(was), partsOf(is), at);
  const hasMoved = stateOf(before.snapshot) !== stateOf(snapshot);
  const waits = timer === null || timer === before.timer ? '' : `, waits ${timeoutText(timer.delay, is)}`;
  if (hasMoved || waits !== '') lines.unshift(`→ ${stateOf(snapshot)}${waits}`);
  for (const action of actions) {
    if (action.type.startsWith('xstate.')) continue;
    const effect = action as RaftEffect;
    const text = effect.type === 'send' ? messageLine(effect.params.message) : effectLine('', effect, was, is);
    lines.push(compact(`${text}${effect.type === 'send' && effect.params.when === 'synced' ? ', when synced' : ''}`));
  }
  return lines;
}

/** Leaves out the length of an election timeout, because it is random. */
const timeoutText = (delay: number, { timer }: RaftContext): string =>
  delay === timer.timeout ? 'an election timeout' : `${delay} ms`;

/** The context without its random values, and with the log and the members as short texts. */
function partsOf(context: RaftContext): Readonly<Record<string, unknown>> {
  const { self: _self, options: _options, timer: _timer, configurations: _all, log, leadership, ...others } = context;
  return {
    ...others,
    log: entries(log.runs, log.lastIndex),
    members: membershipOf(context),
    leads: leadership !== null,
    ...(leadership === null ? {} : { leadership }),
  };
}

/** The differences between two contexts, down to single fields. */
function differences(before: unknown, after: unknown, now: number, path = ''): string[] {
  if (isDeepStrictEqual(before, after)) return [];
  // Leadership started or ended.
  if (path === 'leadership' && !(isRecord(before) && isRecord(after))) return [];
  if (!isRecord(before) || !isRecord(after))
    return [`${path}: ${textOf(before)} → ${after === now ? 'now' : textOf(after)}`];
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  return keys.flatMap((key) => differences(before[key], after[key], now, path === '' ? key : `${path}.${key}`));
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

function textOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(textOf).join(' ')}]`;
  if (!isRecord(value))
    return value === Number.NEGATIVE_INFINITY ? '-' : String((value as string | number | null) ?? '-');
  return `{${Object.entries(value)
    .map(([key, field]) => `${key} ${textOf(field)}`)
    .join(' ')}}`;
}
