// A rotation passes its alerts to the receiver whose shift it is:
//
//   { "receivers": ["ana", "ben"], "start": "2027-01-04T09:00", "shift": "7d", "zone": "Europe/Berlin",
//     "overrides": [{ "receiver": "ben", "from": "2027-02-01", "until": "2027-02-08" }] }
//
// Invariants
//   1. Shifts follow the clocks of the zone. So a handover stays at its hour, and a shift is shorter or longer if the clocks are set in it.
//   2. An override moves no shift. Of several overrides at one time, the last in the list counts.
//   3. The shifts of a receiver that does not exist go to the next one in the list.
import { remembered } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { DAY_MS, durationText } from '../../base/text/units.ts';
import { checkFields, inside, listOf, spanWithin, textOf } from '../../base/fields.ts';
import { checkName } from '../../base/check-name.ts';
import { checkZone } from '../send/weekly.ts';
import { lasting } from './hours.ts';
import { lacksOffset, momentIn, momentOf, wallAt } from './wall-clock.ts';

/** Times are kept as they were written, so that an export reads like the file. `momentIn` reads them. */
type Time = string | Millis;

export interface Override {
  readonly receiver: string;
  readonly from: Time;
  readonly until: Time;
}

export interface Rotation {
  readonly receivers: readonly string[];
  /** The first shift begins then. Before it, only overrides put somebody on duty. */
  readonly start: Time;
  readonly shift: string;
  /** Without it, UTC. */
  readonly zone?: string;
  readonly overrides?: readonly Override[];
}

const { membersMax, overridesMax } = limits.alerts.onCall;
const SHIFT_MAX_MS: Millis = 366 * DAY_MS;
const LATEST: Millis = Date.UTC(9999, 0);

/** @throws VedetteError INVALID_ARGUMENT naming `rotation`. */
export const parseRotation = (written: unknown): Rotation => inside('rotation', () => readRotation(written));

function readRotation(written: unknown): Rotation {
  const json = checkFields(written, ['receivers', 'start', 'shift', 'zone', 'overrides'], 'rotation');
  const receivers = listOf(json, 'receivers').map((name) => checkName(name, 'the receiver'));
  if (receivers.length === 0)
    throw invalidArgument('receivers', 'receivers is missing: name them in the order of their shifts');
  if (receivers.length > membersMax)
    throw invalidArgument('receivers', `receivers has ${receivers.length} names; the limit is ${membersMax}`);
  const named = textOf(json, 'zone');
  const zone = checkZone(named || 'UTC', 'zone');
  if ((json['shift'] ?? '') === '') throw invalidArgument('shift', 'shift is missing: write its length, such as 7d');
  const listed = json['overrides'] ?? [];
  const overrides: unknown[] = Array.isArray(listed) ? listed : [listed];
  if (overrides.length > overridesMax)
    throw invalidArgument('overrides', `there are ${overrides.length} overrides; the limit is ${overridesMax}`);
  return {
    receivers,
    start: timeOf(json['start'], 'start', zone),
    shift: durationText(spanWithin(json, 'shift', 0, 1_000, SHIFT_MAX_MS)),
    ...(named !== '' && { zone }),
    ...(overrides.length > 0 && { overrides: overrides.map((each, at) => readOverride(each, at + 1, zone)) }),
  };
}

function readOverride(written: unknown, number: number, zone: string): Override {
  const json = checkFields(written, ['receiver', 'from', 'until'], 'single override');
  const receiver = checkName(textOf(json, 'receiver'), `override ${number}: receiver`);
  const from = timeOf(json['from'], `override ${number}: from`, zone);
  const until = timeOf(json['until'], `override ${number}: until`, zone);
  if (momentIn(zone, until) > momentIn(zone, from)) return { receiver, from, until };
  throw invalidArgument('overrides', `override ${number}: until must be after from; a date alone means 00:00`);
}

function timeOf(value: unknown, field: string, zone: string): Time {
  const time = typeof value === 'string' ? value.trim() : value;
  if (typeof time === 'string' || typeof time === 'number') {
    const moment = momentIn(zone, time);
    if (Number.isInteger(moment) && moment >= 0 && moment <= LATEST) return time;
  }
  throw invalidArgument(
    field,
    `${field} is ${JSON.stringify(value) ?? 'missing'}; it must be a time such as 2027-01-04T09:00, a time in RFC 3339, or milliseconds since 1970`,
  );
}

/** Those who have shifts, and those who stand in. */
export const membersOf = ({ receivers = [], overrides = [] }: Partial<Rotation> = {}): string[] => [
  ...new Set([...receivers, ...overrides.map(({ receiver }) => receiver)]),
];

/**
 * Drops a member's overrides, and writes the next member in its places, because a shorter list would move the shifts of all.
 * The list may not be empty, so the only member stays in it.
 */
export function withoutMember(rotation: Rotation, name: string): Rotation {
  if (!membersOf(rotation).includes(name)) return rotation;
  const { overrides: all = [], ...rest } = rotation;
  const overrides = all.filter(({ receiver }) => receiver !== name);
  const receivers = rest.receivers.map(
    (_, at, list) => [...list.slice(at), ...list].find((member) => member !== name) ?? name,
  );
  return {
    ...rest,
    receivers: new Set(receivers).size === 1 ? receivers.slice(0, 1) : receivers,
    ...(overrides.length > 0 && { overrides }),
  };
}

interface Moments {
  readonly start: Millis;
  readonly shiftMs: Millis;
  readonly overrides: readonly { readonly receiver: string; readonly from: Millis; readonly until: Millis }[];
}

const momentsOf = remembered(
  ({ start, shift, zone = 'UTC', overrides = [] }: Rotation): Moments => ({
    start: momentIn(zone, start),
    shiftMs: spanWithin({ shift }, 'shift', 0, 0, SHIFT_MAX_MS),
    overrides: overrides.map(({ receiver, from, until }) => ({
      receiver,
      from: momentIn(zone, from),
      until: momentIn(zone, until),
    })),
  }),
);

interface Shift {
  /** -1 before the first. */
  readonly number: number;
  readonly until: Millis;
}

function findShift(rotation: Rotation, at: Millis): Shift {
  const { start, shiftMs } = momentsOf(rotation);
  const { zone = 'UTC' } = rotation;
  if (at < start) return { number: -1, until: start };
  // The written hour counts, even if the clocks skip it on the first day.
  const first = lacksOffset(rotation.start) ? momentIn('UTC', rotation.start) : wallAt(zone, start);
  // After the clocks were set back, the shifts of the repeated hour are over already.
  for (let number = Math.max(0, Math.floor((wallAt(zone, at) - first) / shiftMs)); ; number++) {
    const until = momentOf(zone, first + (number + 1) * shiftMs);
    if (until > at) return { number, until };
  }
}

const shiftAt = lasting(findShift);

export interface Turn {
  readonly receiver: string | undefined;
  /** The next moment at which a shift or an override begins or ends. */
  readonly until: Millis;
}

export function turnAt(rotation: Rotation, at: Millis, exists: (name: string) => boolean): Turn {
  const { receivers } = rotation;
  const { overrides } = momentsOf(rotation);
  const { number, until } = shiftAt(rotation, at);
  const inOrder = number < 0 ? [] : [...receivers.slice(number % receivers.length), ...receivers];
  const override = overrides.findLast((each) => each.from <= at && at < each.until && exists(each.receiver));
  const edges = overrides.flatMap((each) => [each.from, each.until]).filter((edge) => edge > at);
  return { receiver: override?.receiver ?? inOrder.find(exists), until: Math.min(until, ...edges) };
}
