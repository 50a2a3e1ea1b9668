// Formats the trace of a script: one line for each message that is sent, each effect, and each change of a member's role or term.
//
//   1->2  append          t1   prev 1@1 entries 2..3@1 commit 1        a message: sender and receiver, type, term, details
//   2     append               2..3@1                                  an effect at a member
//   2     follower        t1   vote - leader 1                         a member's new role
//   2     ignores              1->2 append t0 …                        an event without effect
//   @ 350 ms                                                           the time of the following lines
//
// `3@1` is entry 3, of term 1.
import { isDeepStrictEqual } from 'node:util';
import type { LogIndex, Term } from '../../src/core/base/ids.ts';
import type { RaftContext } from '../../src/machines/raft/context.ts';
import type { RaftEffect } from '../../src/machines/raft/effects.ts';
import type { RaftEvent } from '../../src/machines/raft/events.ts';
import { runsBetween } from '../../src/machines/raft/log-view.ts';
import { inForce } from '../../src/machines/raft/membership.ts';
import type { RaftMessage, TermRun } from '../../src/machines/raft/messages.ts';
import type { TraceEvent, Snapshot } from './raft-charts.ts';

/** A line with the subject, the type, the term and details. */
export function line(who: string, what: string, term: Term | null, rest: string): string {
  const columns = `${who.padEnd(5)} ${what.padEnd(15)} ${(term === null ? '' : `t${term}`).padEnd(4)}`;
  return `${columns} ${rest}`.trimEnd();
}

const at = (index: LogIndex, term: Term): string => `${index}@${term}`;

/** For example `4..5@1 6@2`. */
export function entries(runs: readonly TermRun[], last: LogIndex): string {
  const parts = runs.map(({ first, term }, position) => {
    const end = (runs[position + 1]?.first ?? last + 1) - 1;
    return end > first ? `${first}..${at(end, term)}` : at(first, term);
  });
  return parts.length === 0 ? 'none' : parts.join(' ');
}

function value(item: unknown): string {
  if (Array.isArray(item)) return item.map(value).join(',');
  if (typeof item === 'object' && item !== null) return plain(item as Record<string, unknown>);
  return String(item);
}

/** Formats each field as its name and its value. */
const plain = (fields: Readonly<Record<string, unknown>>): string =>
  Object.entries(fields)
    .map(([name, field]) => `${name} ${value(field)}`)
    .join(' ');

const uncertainOf = ({ uncertain }: { readonly uncertain?: number | undefined }): string =>
  uncertain === undefined ? '' : ` uncertain ${uncertain}`;

function content(message: RaftMessage): string {
  switch (message.type) {
    case 'preVote':
      return `last ${at(message.lastIndex, message.lastTerm)}`;
    case 'vote':
      return `last ${at(message.lastIndex, message.lastTerm)}${message.transfer === true ? ' by transfer' : ''}`;
    case 'preVoteReply':
    case 'voteReply':
      return message.granted ? 'granted' : 'refused';
    case 'append': {
      const { prevIndex, prevTerm, runs, lastIndex, commit } = message;
      return `prev ${at(prevIndex, prevTerm)} entries ${entries(runs, lastIndex)} commit ${commit}`;
    }
    case 'appendReply':
      return message.rejected
        ? `refused behind ${message.index} hint ${at(message.hintIndex, message.hintTerm)}${uncertainOf(message)}`
        : `holds ${message.index}${uncertainOf(message)}`;
    // Round 0 needs no reply.
    case 'heartbeat':
      return `commit ${message.commit}${message.round > 0 ? ` round ${message.round}` : ''}`;
    case 'heartbeatReply':
      return `round ${message.round}${message.commit === undefined ? '' : ` commit ${message.commit}`}${uncertainOf(message)}`;
    case 'installSnapshot':
      return `log begins behind ${at(message.index, message.indexTerm)}`;
    case 'timeoutNow':
      return 'campaign at once';
    case 'readIndex':
      return `read ${message.read}`;
    case 'readIndexReply':
      return `read ${message.read} ${message.index === null ? 'refused' : `at ${message.index}`}`;
    case 'vouch':
      return `runId ${message.runId} entry ${message.index}`;
    case 'vouchReply':
      return `runId ${message.runId}`;
  }
}

export const messageLine = (message: RaftMessage): string =>
  line(`${message.from}->${message.to}`, message.type, message.term, content(message));

function effectContent(effect: RaftEffect, before: RaftContext | undefined, after: RaftContext): string {
  switch (effect.type) {
    case 'persist':
      return `vote ${effect.params.hard.votedFor ?? '-'}`;
    case 'truncate':
      return `behind ${effect.params.after}`;
    case 'compact':
      return `through ${at(effect.params.through, effect.params.term)}`;
    case 'append':
      return entries(runsBetween(after.log, effect.params.first, effect.params.last), effect.params.last);
    case 'apply':
      return `${(before?.commit ?? 0) + 1}..${effect.params.through}`;
    case 'answerReads':
      return `${effect.params.reads.join(',')} at ${effect.params.index}`;
    default:
      return plain(effect.params as unknown as Record<string, unknown>);
  }
}

export function effectLine(
  name: string,
  effect: RaftEffect,
  before: RaftContext | undefined,
  after: RaftContext,
): string {
  const term = effect.type === 'persist' ? effect.params.hard.term : null;
  return line(name, effect.type, term, effectContent(effect, before, after));
}

/** For example `voters 1,2,4 outgoing 1,2,3 learners 5 joining 5 (entry 7)`. */
export function membershipOf({ configurations }: RaftContext): string {
  const { index, configuration } = inForce(configurations);
  const { voters, outgoing, learners, joining } = configuration;
  const parts = Object.entries({ voters, outgoing, learners, joining }).filter(([, ids]) => ids.length > 0);
  return [...parts.map(([name, ids]) => `${name} ${ids.join(',')}`), `(entry ${index})`].join(' ');
}

/** For example `leader.serving`. */
export function stateOf({ value: state }: Snapshot): string {
  return typeof state === 'string' ? state : Object.entries(state).flat().join('.');
}

function roleLine(snapshot: Snapshot): string {
  const { self, term, votedFor, leader } = snapshot.context;
  return line(self, stateOf(snapshot), term, `vote ${votedFor ?? '-'} leader ${leader ?? '-'}`);
}

/** A change of `heardAt` alone does not count. */
function isUnchanged(before: Snapshot, after: Snapshot): boolean {
  return isDeepStrictEqual({ ...before.context, heardAt: 0 }, { ...after.context, heardAt: 0 });
}

const isMessage = (event: RaftEvent): event is RaftEvent & RaftMessage => 'from' in event && 'to' in event;

/** Only timeouts and ignored messages get a line. Other events are visible from their effects. */
function cause(name: string, event: RaftEvent, isIdle: boolean): string[] {
  if (event.type.startsWith('xstate.after') && !isIdle) return [line(name, 'timeout', null, '')];
  if (isIdle && isMessage(event)) return [line(name, 'ignores', null, messageLine(event).replace(/ +/g, ' '))];
  return [];
}

function stepLines({ name, event, before, after, effects }: Extract<TraceEvent, { kind: 'step' }>): string[] {
  const lines: string[] = [];
  if (event !== null && before !== null) {
    const isSame = roleLine(before) === roleLine(after);
    const isQuiet = effects.length === 0 && isSame;
    lines.push(...cause(name, event, isQuiet && (!isMessage(event) || isUnchanged(before, after))));
    if (!isSame) lines.push(roleLine(after));
  }
  const membership = membershipOf(after.context);
  if (before !== null && membership !== membershipOf(before.context))
    lines.push(line(name, 'members', null, membership));
  const shown = effects.filter(({ type }) => type !== 'send');
  return [...lines, ...shown.map((effect) => effectLine(name, effect, before?.context, after.context))];
}

export function linesOf(traceEvent: TraceEvent): string[] {
  if (traceEvent.kind === 'step') return stepLines(traceEvent);
  if (traceEvent.kind === 'synced') {
    const { name, hard, last } = traceEvent;
    const vote = hard === undefined ? '' : `vote ${hard.votedFor ?? '-'} `;
    return [line(name, 'synced', hard?.term ?? null, `${vote}log to ${at(last.index, last.term)}`)];
  }
  const text = messageLine(traceEvent.message);
  return [traceEvent.kind === 'lost' ? `${text}  (lost)` : text];
}
