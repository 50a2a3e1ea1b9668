// Says who is on duty at a time. The answer follows from the receivers and the time alone, so every leader gives the same one.
//
//   rotation ─▶ the member whose shift it is ─▶ … ─▶ a receiver with a URL        each of them must be within its `during`
//
// Invariants
//   1. The `match` and `fallback` of a member say what it gets by itself. They do not limit what it gets from a rotation.
//   2. A member with neither gets nothing by itself, unless a rule names it.
//   3. Rotations that contain each other lead to nobody.
import { BoundedMap } from '../../base/bounded-map.ts';
import { cached, remembered } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { routeOf, type Routing } from '../send/routing.ts';
import { isDuring, nextEdge } from './hours.ts';
import { membersOf, turnAt } from './rotation.ts';
import type { Receiver } from '../receivers/receiver.ts';

export type Receivers = ReadonlyMap<string, Receiver>;
export type Routings = ReadonlyMap<string, Routing & Pick<Receiver, 'rotation'>>;

/** The way from the receiver or rotation that chooses an alert to the receiver that is told. */
export interface Way {
  readonly chooser: string;
  readonly receiver: string;
  /** 0 for none. */
  readonly afterMs: Millis;
  readonly repeatMs: Millis;
}

export interface Roster {
  /** It holds in this time. The next one may be the same. */
  readonly from: Millis;
  readonly until: Millis;
  /** By chooser. One that is off duty has none. */
  readonly ways: ReadonlyMap<string, Way>;
  readonly waysTo: ReadonlyMap<string, readonly Way[]>;
  /** The receivers that have a way. */
  readonly onDuty: Receivers;
  /** Those of `onDuty` that get alerts without being named by a rule. */
  readonly choosing: Receivers;
}

export interface Rosters {
  /** The members that get nothing by themselves (invariant 2). */
  readonly onlyMembers: ReadonlySet<string>;
  at(time: Millis): Roster;
  /** The rosters from this time on, as far as `limits.alerts.onCall` lets anybody look. */
  from(time: Millis): Iterable<Roster>;
}

const { aheadMs, changesMax } = limits.alerts.onCall;

function rosterAt(receivers: Receivers, onlyMembers: ReadonlySet<string>, from: Millis): Roster {
  const turns = new Map<string, string | undefined>();
  let until = Number.POSITIVE_INFINITY;
  for (const [name, { during, rotation }] of receivers) {
    const turn = rotation && turnAt(rotation, from, (member) => receivers.has(member));
    turns.set(name, turn?.receiver);
    until = Math.min(until, nextEdge(during, from), turn?.until ?? until);
  }

  function wayFrom(chooser: string): Way | undefined {
    const passed = new Set<string>();
    let afterMs = 0;
    let repeatMs = 0;
    for (let name: string | undefined = chooser; name !== undefined && !passed.has(name); name = turns.get(name)) {
      const receiver = receivers.get(name);
      if (receiver === undefined || !isDuring(receiver.during, from)) break;
      passed.add(name);
      // The `after` of a member with a `match` belongs to that.
      if (name === chooser || onlyMembers.has(name)) afterMs = Math.max(afterMs, routeOf(receiver).afterMs);
      repeatMs ||= routeOf(receiver).repeatMs;
      if (receiver.rotation === undefined) return { chooser, receiver: name, afterMs, repeatMs };
    }
    return undefined;
  }

  const ways = new Map<string, Way>();
  const waysTo = new Map<string, Way[]>();
  for (const way of [...receivers.keys()].flatMap((name) => wayFrom(name) ?? [])) {
    ways.set(way.chooser, way);
    cached(waysTo, way.receiver, () => []).push(way);
  }
  const onDuty = new Map([...receivers].filter(([name]) => ways.has(name)));
  const choosing = new Map([...onDuty].filter(([name]) => !onlyMembers.has(name)));
  return { from, until, ways, waysTo, onDuty, choosing };
}

const choosesItself = ({ match, fallback, alertmanager }: Routing = {}): boolean =>
  Boolean(match ?? fallback ?? alertmanager);

export function onlyMembersOf(receivers: Routings): ReadonlySet<string> {
  const members = [...receivers.values()].flatMap(({ rotation }) => membersOf(rotation));
  return new Set(members.filter((name) => !choosesItself(receivers.get(name))));
}

function createRosters(receivers: Receivers): Rosters {
  const onlyMembers = onlyMembersOf(receivers);
  // Each round asks again, and about every alert.
  const known = new BoundedMap<Millis, Roster>(2 * changesMax);
  let latest: Roster | undefined;

  function at(time: Millis): Roster {
    if (latest !== undefined && latest.from <= time && time < latest.until) return latest;
    latest = cached(known, time, () => {
      const around = [...known.values()].find(({ from, until }) => from <= time && time < until);
      return around ?? rosterAt(receivers, onlyMembers, time);
    });
    return latest;
  }

  return {
    onlyMembers,
    at,
    *from(time) {
      for (let next = time, count = 0; next < time + aheadMs && count < changesMax; count++) {
        const roster = at(next);
        yield roster;
        next = roster.until;
      }
    },
  };
}

export const rostersOf = remembered(createRosters);
