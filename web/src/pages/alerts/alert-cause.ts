// The likely cause of an alert, from what the brokers found when it fired (src/core/alerts/explanation.ts).
import { timeOfDay } from '../../parts/format.ts';
import { activeAlerts, type Alert } from '../../store/alerts.ts';

const DAY_MS = 86_400_000;
/** Names are in backticks, and have none themselves. A full stop in a name ends nothing. */
const SENTENCE = /(?:`[^`]*`|[^`])+?(?:\.(?: |$)|$)/g;

/** Brokers do not know the reader's time zone. Their times have no date, and are within hours of `nearMs`. */
const withLocalTimes = (text: string, nearMs: number): string =>
  text.replaceAll(/`[^`]*`|(\d\d:\d\d)(:\d\d)? UTC/g, (whole, minute?: string, second?: string) => {
    if (minute === undefined) return whole;
    const inDayMs = Date.parse(`1970-01-01T${minute}${second ?? ''}Z`);
    const atMs = inDayMs + DAY_MS * Math.round((nearMs - inDayMs) / DAY_MS);
    return timeOfDay(atMs, second !== undefined);
  });

/** The sentences of the explanation, with the most telling one first. */
export function findingsOf({ explanation }: Pick<Alert, 'explanation'>): string[] {
  if (explanation === null) return [];
  return (explanation.text.match(SENTENCE) ?? []).map((text) => withLocalTimes(text.trim(), explanation.endMs));
}

/** The alert that holds this one back. */
export const holderOf = ({ heldBy }: Alert): Alert | undefined =>
  heldBy === '' ? undefined : activeAlerts().find(({ id }) => id === heldBy);

/** Plain text without a full stop, such as `app.service on web-1 waits for MariaDB on db-1`; '' if nothing was found. */
export function alertCause(alert: Alert): string {
  const [first = ''] = findingsOf(alert);
  const found = first
    .replace(/^Since [^,]*, /, '')
    .replace(/\.$/, '')
    .replaceAll('`', '');
  return holderOf(alert)?.text ?? found;
}
