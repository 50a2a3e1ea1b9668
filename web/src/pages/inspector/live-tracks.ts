// Builds the tracks of the running cluster from its answers, and from their absence.
import {
  type Asked,
  changesWithGaps,
  isSilent,
  type Past,
  withAnswer,
  withSilence,
} from '../../../../src/core/data/cluster/machine-past.ts';
import { shortList } from '../../../../src/core/base/text/units.ts';
import type { Json } from '../../parts/api.ts';
import { withReplacements } from './replaced.ts';
import type { Fault } from './source.ts';
import { processOf, type Track, type Transition, withoutProcess } from './track.ts';

/** The length of the timeline. */
export const KEPT_MS = 5 * 60_000;
/** The states in which a process of `vedette up` is shown as a fault. */
const BROKEN = /^(crashing|crashed|frozen|backingOff)/;

export function faultsOf({ last, transitions }: Past): Fault[] {
  if (last.kind !== 'process') return [];
  // `crashing` leads to `crashed` within moments, and both are one fault.
  const changes = transitions.filter(({ from, to }) => !(from.startsWith('crashing') && to.startsWith('crashed')));
  return changes.flatMap(({ to: kind, at }, index) =>
    BROKEN.test(kind) ? [{ kind, on: [withoutProcess(last.id)], from: at, to: changes[index + 1]?.at ?? null }] : [],
  );
}

/** The faults of the map that change the state of no process. Each lasts until the next act on its target. */
export function stagedFaults(injected: NonNullable<Json<'BreakableBrokers'>['injected']>): Fault[] {
  return injected.flatMap(({ atMs: from, id, fault: kind }, index) => {
    if (!['isolate', 'memory', 'flood', 'empty'].includes(kind)) return [];
    const end = injected.slice(index + 1).find((next) => next.id === id);
    return [{ kind, on: [id], from, to: kind === 'empty' ? from : (end?.atMs ?? null) }];
  });
}

/** Names the processes that do not answer. A dead broker takes its agents' statecharts with it, so agents are named only by themselves. */
export function silenceText(pasts: readonly Past[]): string {
  const silent = pasts.filter(isSilent).map(({ last }) => last);
  const processes = [...new Set(silent.flatMap(({ id, kind }) => (kind === 'agent' ? [] : processOf(id))))];
  const names = processes.length > 0 ? processes : silent.map(({ id }) => id);
  if (names.length > 1) return `${shortList(names.sort(), 3)} do not answer, so their states are unknown.`;
  return `${names[0] ?? 'A process'} does not answer, so its states are unknown.`;
}

/** The past of a statechart that had ended before the page was opened. */
export function endedPast(detail: Json<'MachineDetail'>, endedAt: number, seenAt: number): Past {
  const { id, kind, machine, state, transitions } = detail;
  const end = { at: endedAt, event: 'ended', from: state, to: '' };
  const all = [...transitions.filter(({ to }) => to !== ''), end];
  return { last: { id, kind, machine, state: '', since: endedAt }, seenAt, transitions: all, gaps: [] };
}

export function takeAnswers(
  pasts: Map<string, Past>,
  { machines, complete }: Json<'MachineList'>,
  transitions: readonly Json<'RecordedTransition'>[],
  asked: Asked,
): void {
  const changes = new Map<string, Transition[]>(machines.map(({ id }) => [id, []]));
  for (const { id, ...transition } of transitions) changes.get(id)?.push(transition);
  for (const machine of machines) {
    const past = pasts.get(machine.id);
    const own = changes.get(machine.id) ?? [];
    // The list may be a moment newer than the transitions. That state waits for them, so that the chart skips no step.
    const isAhead = past && !isSilent(past) && machine.since >= asked.from && own.every(({ at }) => at < machine.since);
    pasts.set(machine.id, withAnswer(past, isAhead ? past.last : machine, own, asked));
  }
  const answering = new Set(['dashboard', ...machines.map(({ id }) => processOf(id))]);
  for (const [id, past] of pasts) {
    if (changes.has(id)) continue;
    const { state, since, kind } = past.last;
    // Sessions and agents come and go, while the page may be open for days. A broker that is still awaited stays.
    if (past.seenAt < asked.from - KEPT_MS && (complete || state === '' || kind === 'agent')) pasts.delete(id);
    // Each agent is a process of its own.
    else if (kind === 'agent' || !answering.has(processOf(id))) pasts.set(id, withSilence(past));
    else if (state !== '') {
      const end = { at: Math.max(asked.from, since), event: 'ended', from: state, to: '' };
      pasts.set(id, withAnswer(past, { ...past.last, state: '', since: end.at }, [end], asked));
    }
  }
}

/** Returns `before` if nothing has changed, so that nothing is drawn again. */
export function trackOf(
  { last, transitions, gaps }: Past,
  faults: readonly Fault[],
  victories: readonly Transition[],
  before?: Track,
): Track {
  // A short freeze only delays an answer, but `vedette up` knows of it.
  const freezes = faults.filter(({ kind, on }) => kind === 'frozen' && on.includes(processOf(last.id)));
  const all = withReplacements(changesWithGaps(transitions, [...gaps, ...freezes, ...(last.pauses ?? [])]), victories);
  const track = { ...last, state: all.at(-1)?.to ?? last.state, since: all.at(-1)?.at ?? last.since, transitions: all };
  const versionOf = (one: Track): string =>
    [one.state, one.since, one.term, one.transitions.length, one.transitions.at(-1)?.event].join();
  return before !== undefined && versionOf(before) === versionOf(track) ? before : track;
}
