// What the message about a cause says of the alerts that it holds back. Its delivery records that, so a new leader knows who was told of what.
//
// A message also names things whose alerts are still to come, such as the checks behind a router. These then need no further message.
import { cached } from '../../cached.ts';
import { hash32 } from '../../hash.ts';
import { limits } from '../../limits.ts';
import { type AgreedAlert, alertKey, type Delivery } from '../alert-log.ts';
import type { Rule } from '../rule.ts';
import type { Timed } from '../stand-ins.ts';
import { isSameOutage } from './built-in.ts';
import { meansDown, thingKeysOf } from './ties.ts';

export interface Naming {
  readonly held: readonly AgreedAlert[];
  /** The names of the things. */
  readonly foreseen: readonly string[];
  /** The value for `Delivery.named`. */
  readonly marks: readonly number[];
}

const markSets = new WeakMap<readonly number[], ReadonlySet<number>>();

type Rules = ReadonlyMap<string, Rule>;

/** A message that only warns of a thing has not said that it is down. So the two have different marks. */
const warnedKeysOf = (alert: Timed): string[] => thingKeysOf(alert).map((key) => `warned ${key}`);

/** A message of release 0.3.0 counts as naming all, so that an upgrade sends nothing. */
export const namedTest =
  (rules: Rules) =>
  (alert: Timed, cause: Timed, { named }: Delivery): boolean => {
    if (named === undefined) return true;
    const marks = cached(markSets, named, () => new Set(named));
    const things = [...thingKeysOf(alert), ...(meansDown(rules.get(alert.rule)) ? [] : warnedKeysOf(alert))];
    return [alertKey(alert), ...(isSameOutage(cause, alert) ? things : [])].some((key) => marks.has(hash32(key)));
  };

/** A text may name its check by the title. */
const thingsInText = ({ ties, text, subject }: AgreedAlert): string[] =>
  ties?.things.filter((thing) => thing === `check ${subject}` || text.includes(thing.slice(thing.indexOf(' ') + 1))) ??
  [];

/** @param prospects the alerts that the cause would hold if they fired. @param before its last delivery to this receiver. */
export function namingOf(
  cause: AgreedAlert,
  held: readonly AgreedAlert[],
  prospects: readonly Timed[],
  before: Delivery,
  rules: Rules,
): Naming {
  // An alert that has ended says nothing about the next ones of its things.
  const current = [cause, ...held.filter(({ state }) => state !== 'ended')];
  const places = current.flatMap(
    ({ ties }) => ties?.things.filter((thing) => /^(?:unit|container) /.test(thing)) ?? [],
  );
  const said = new Set(current.flatMap(thingsInText));
  const things = new Set([...places, ...prospects.flatMap(({ ties }) => ties?.things[0] ?? [])]);
  const keysOf = (alert: Timed) => (meansDown(rules.get(alert.rule)) ? thingKeysOf(alert) : warnedKeysOf(alert));
  const keys = [...held.map(alertKey), ...[...current, ...prospects].flatMap(keysOf)];
  // An alert that comes and goes is named once.
  const marks = new Set([...keys.map((key) => hash32(key)), ...(before.named ?? [])]);
  return {
    held,
    foreseen: [...things].filter((thing) => !said.has(thing)),
    marks: [...marks].slice(0, limits.alerts.inhibitions.marksMax),
  };
}
