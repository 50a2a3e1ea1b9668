// Expectations about the behaviour of brokers and hosts, from the changes of their statecharts.
import type { Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { compileGlob } from '../../../src/core/data/model/names.ts';
import { isOwnHost } from '../../../src/core/data/model/own-hosts.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import {
  beginOf,
  counted,
  endOf,
  type Facts,
  type Finding,
  inWords,
  type Mark,
  met,
  missed,
  nextDisruption,
} from './facts.ts';
import type { MachineChange } from './stage.ts';
import { brokerOf, isIn } from './timeline.ts';

/** @throws RangeError if some changes were dropped, because an expectation could then be met by mistake. */
function allChanges({ timeline }: Facts): readonly MachineChange[] {
  if (timeline.isFull()) throw new RangeError('the run had more changes of states than can be kept; make it shorter');
  return timeline.changes;
}

/** The state of every machine at a moment, then each change after it. */
function* since(facts: Facts, from: Millis): Generator<MachineChange> {
  const changes = allChanges(facts);
  const states = new Map<string, MachineChange>();
  for (const change of changes) {
    if (change.at > from) break;
    states.set(change.id, change);
  }
  for (const change of states.values()) if (change.state !== null) yield { ...change, at: from };
  for (const change of changes) if (change.at > from) yield change;
}

export function oneLeaderPerTerm(facts: Facts): Finding {
  const leaders = new Map<string, string>();
  for (const { id, term, at } of allChanges(facts)) {
    if (term === undefined) continue;
    const [broker = '', , group = ''] = id.split('/');
    const key = `${group} in term ${term}`;
    const other = leaders.get(key);
    if (other !== undefined && other !== broker) return missed(`${other} and ${broker} both led ${key}`, at);
    leaders.set(key, broker);
  }
  if (leaders.size === 0) return missed('nobody was elected');
  return met(`${leaders.size} elections, each with one leader`);
}

/** A leader that has lost its majority steps down within this time. */
const STEP_DOWN_MS: Millis = 1_500;

/** The brokers that a step keeps from working for longer than `forMs`. They may still believe that they lead. */
function disabledBy(mark: Mark | undefined, forMs: Millis): readonly string[] {
  if (mark === undefined || mark.to - mark.from <= forMs) return [];
  const { step } = mark;
  const isMild =
    ['clock', 'memory', 'load', 'membership'].includes(step.fault) || (step.fault === 'disk' && step.kind !== 'hang');
  return isMild ? [] : mark.victims;
}

/** Met if the control group elects a leader in time, or if its leader can still work and does not step down. */
export function leaderWithin(facts: Facts, { withinMs, after }: ExpectationOf<'leader-within'>): Finding {
  const from = beginOf(facts, after);
  const disabled = disabledBy(facts.marks.get(after), withinMs);
  const next = nextDisruption(facts, endOf(facts, after));
  const watchedUntil = Math.max(from + STEP_DOWN_MS, Math.min(from + withinMs, next));
  const leading = new Set<string>();
  /** The leader from before the fault, as long as it can work and has not stepped down. */
  let survivor = '';
  let lost = '';
  for (const { at, id, state } of since(facts, from)) {
    if (!id.endsWith('/raft/control')) continue;
    if (survivor !== '' && at >= watchedUntil) break;
    if (!isIn(state, 'leader')) {
      leading.delete(id);
      if (id !== survivor) continue;
      lost = `${brokerOf(id)} stopped leading after ${inWords(at - from)}; `;
      survivor = '';
      continue;
    }
    if (leading.has(id)) continue;
    leading.add(id);
    if (at > from) {
      const evidence = `${lost}${brokerOf(id)} led after ${inWords(at - from)}`;
      return at - from <= withinMs ? met(evidence) : missed(evidence);
    }
    if (!disabled.includes(brokerOf(id))) survivor = id;
  }
  if (survivor !== '') return met(`${brokerOf(survivor)} stayed the leader`);
  const [old] = leading;
  if (old !== undefined) return missed(`no other broker took over from ${brokerOf(old)}`);
  return missed(`${lost}the control group had no leader afterwards`);
}

/** The time until a condition was true and stayed true. */
function steadyAfter(samples: Iterable<{ readonly at: Millis; readonly holds: boolean }>, from: Millis): Millis | null {
  let since: Millis | null = null;
  for (const { at, holds } of samples) {
    if (!holds) since = null;
    else since ??= Math.max(at, from);
  }
  return since === null ? null : since - from;
}

export function recoveredWithin(facts: Facts, { withinMs, after }: ExpectationOf<'recovered-within'>): Finding {
  const from = endOf(facts, after);
  const next = nextDisruption(facts, from);
  const serving = new Set<string>();
  const late = () => facts.stage.brokers.map(({ id }) => id).filter((id) => !serving.has(id));
  function* samples() {
    for (const { at, id, state } of since(facts, from)) {
      if (!id.endsWith('/broker')) continue;
      if (at >= next && late().length === 0) return;
      if (state === 'serving') serving.add(brokerOf(id));
      else serving.delete(brokerOf(id));
      yield { at, holds: late().length === 0 };
    }
  }
  const took = steadyAfter(samples(), from);
  if (took === null) return missed(`${late().join(', ')} never became ready`);
  const evidence = took === 0 ? 'all brokers were ready all along' : `all brokers were ready after ${inWords(took)}`;
  return took <= withinMs ? met(evidence) : missed(evidence);
}

/** The last heartbeat came up to one interval before the fault, so the host may have missed one more than the time since then suggests. */
export function hostOfflineAfter(facts: Facts, { heartbeats, after }: ExpectationOf<'host-offline-after'>): Finding {
  const from = beginOf(facts, after);
  const { victims = [] } = facts.marks.get(after) ?? {};
  const silent = victims.flatMap((victim) => (victim.startsWith('agent:') ? [victim.slice('agent:'.length)] : []));
  const isTarget = (host: string) => (silent.length === 0 ? !isOwnHost(host) : silent.includes(host));
  const intervalMs = limits.ingest.heartbeatMs;
  for (const { at, id, state } of since(facts, from)) {
    if (at === from || !id.includes('/host/') || !isIn(state, 'offline')) continue;
    const host = id.slice(id.indexOf('/host/') + '/host/'.length);
    if (!isTarget(host)) continue;
    const least = Math.floor((at - from) / intervalMs);
    const evidence = `${host} was offline ${inWords(at - from)} later; a heartbeat comes every ${inWords(intervalMs)}`;
    return heartbeats === least || heartbeats === least + 1 ? met(evidence) : missed(evidence);
  }
  return missed('no host went offline after that');
}

export function isOrReaches(
  facts: Facts,
  { machine, state, withinMs, after }: ExpectationOf<'is-or-reaches'>,
): Finding {
  const from = beginOf(facts, after);
  const matches = compileGlob(machine);
  let hasMatch = false;
  for (const change of since(facts, from)) {
    if (!matches(change.id)) continue;
    hasMatch = true;
    if (!isIn(change.state, state)) continue;
    const evidence = `${change.id} was ${change.state} after ${inWords(change.at - from)}`;
    return withinMs === null || change.at - from <= withinMs ? met(evidence) : missed(evidence);
  }
  return missed(hasMatch ? `no ${machine} became ${state}` : `there was no machine ${machine}`);
}

export function never(facts: Facts, { machine, state, during }: ExpectationOf<'never'>): Finding {
  const window = facts.marks.get(during) ?? facts;
  const matches = compileGlob(machine);
  const matched = new Set<string>();
  for (const change of since(facts, window.from)) {
    if (change.at > window.to) break;
    if (!matches(change.id)) continue;
    matched.add(change.id);
    if (isIn(change.state, state))
      return missed(`${change.id} was ${change.state} after ${inWords(change.at - window.from)}`, change.at);
  }
  return matched.size === 0
    ? missed(`there was no machine ${machine}`)
    : met(`${counted(matched.size, 'statechart')} stayed out of the state ${state}`);
}
