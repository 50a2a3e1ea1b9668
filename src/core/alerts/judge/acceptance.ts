// What a person has accepted as normal (docs/alerts.md). Only the brokers know it. Agents go on reporting each part that is wrong.
//
// Invariant: an acceptance covers only the parts that it names, up to a level. Whatever cannot be told apart is never normal.
import { mapValues } from '../../base/collections.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { objectOf, objectsOf, textOf } from '../../base/text/loose-json.ts';
import type { Labels } from '../../data/model/labels.ts';
import type { ServedKind } from '../../features/control/document-kind.ts';
import { builtInRules } from '../rules/built-in.ts';

/** One thing that is wrong with the subject of an alert (`Meaning.parts`). */
export interface Part {
  readonly part: string;
  readonly what: string;
  readonly level: number;
}

export interface Acceptance {
  readonly rule: string;
  readonly subject: string;
  readonly host: string;
  readonly labels: Labels;
  /** The id of the alert that was accepted. */
  readonly alert: string;
  /** The text of that alert, and what it does not say about the parts. */
  readonly what: string;
  readonly parts: readonly Part[];
  readonly by: string;
  readonly atMs: Millis;
}

/** The part that stands for many things. */
export const OTHER_PART = 'other';

const { max, worseFactor } = limits.alerts.acceptances;

/** A flood of errors has the parts of its unit's log. So one acceptance holds for `logs-failures` and `unit-logs-errors`. */
export const ownerOfParts = (subject: string): string => subject.replace(',systemd.unit.problem=errors', '');

/** Alerts with the same key share their acceptances. */
export const acceptanceKey = ({ rule, subject }: Pick<Acceptance, 'rule' | 'subject'>): string =>
  `${builtInRules.get(rule)?.parts} ${ownerOfParts(subject)}`;

/** Returns the parts that nobody has accepted, or that are much worse than they were then. */
export function unaccepted(parts: readonly Part[], acceptances: readonly Acceptance[]): Part[] {
  const accepted = acceptances.flatMap((one) => one.parts);
  return parts.filter(
    ({ part, level }) => !accepted.some((one) => one.part === part && level <= worseFactor * one.level),
  );
}

/** Adds to the text of an alert what it does not say about these parts. */
export function withParts(text: string, parts: readonly Part[]): string {
  const all = parts.map(({ what }) => what);
  const counted = [...new Set(all)].flatMap((what) => {
    const count = all.filter((other) => other === what).length;
    if (count > 1) return `${count} × ${what}`;
    return text.includes(what) ? [] : what;
  });
  return counted.length === 0 ? text : `${text} (${counted.join(', ')})`;
}

export function readAcceptance(stored: unknown): Acceptance {
  const fields = objectOf(stored);
  return {
    rule: textOf(fields['rule']),
    subject: textOf(fields['subject']),
    host: textOf(fields['host']),
    labels: mapValues(objectOf(fields['labels']), (one) => textOf(one)),
    alert: textOf(fields['alert']),
    what: textOf(fields['what']),
    parts: objectsOf(fields['parts']).map(({ part, what, level }) => ({
      part: textOf(part),
      what: textOf(what),
      level: Number(textOf(level)) || 0,
    })),
    by: textOf(fields['by']),
    atMs: Number(textOf(fields['atMs'])) || 0,
  };
}

export const acceptanceKind: ServedKind<Acceptance, '/api/v1/alerts/accepted'> = {
  name: 'acceptance',
  plural: 'accepted',
  path: '/api/v1/alerts/accepted',
  key: 'id',
  read: (_, stored) => readAcceptance(stored),
  quota: { max },
  audit: { deleted: (id, value) => `undid the acceptance ${id}${value === undefined ? '' : `: ${value.what}`}` },
};
