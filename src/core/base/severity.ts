// The urgency of a severity. Messages, pages and MCP all sort alerts by it.

/** Least urgent first. These are the severities of PagerDuty. */
export const URGENCIES = ['info', 'warning', 'error', 'critical'] as const;
export type Urgency = (typeof URGENCIES)[number];

const WORDS: readonly (readonly [severity: RegExp, urgency: Urgency])[] = [
  [/^(?:crit(?:ical)?|page|fatal|emerg(?:ency)?|disaster|urgent|(?:p|sev)[01])$/i, 'critical'],
  [/^(?:err(?:or)?|high|major|(?:p|sev)2)$/i, 'error'],
  [/^(?:info(?:rmational)?|notice|low|none|debug|(?:p|sev)[45])$/i, 'info'],
];

/** A severity is any word. Unknown ones count as `warning`. */
export const urgencyOf = ({ severity }: { readonly severity: string }): Urgency =>
  WORDS.find(([words]) => words.test(severity))?.[1] ?? 'warning';

/** The most urgent has the lowest rank. */
export const rankOf = (severity: string): number => URGENCIES.length - 1 - URGENCIES.indexOf(urgencyOf({ severity }));

export const isCritical = (alert: { readonly severity: string }): boolean => urgencyOf(alert) === 'critical';
