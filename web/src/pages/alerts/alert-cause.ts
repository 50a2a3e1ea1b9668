// The likely cause of an alert, as the brokers have decided it (src/core/alerts/causes/cause.ts).
import { timeOfDay } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';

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

/** The sentences of the cause, or else of what has moved. The most telling one is first. */
export function findingsOf({ cause, explanation, firedMs }: Alert): string[] {
  return ((cause ?? explanation)?.text.match(SENTENCE) ?? []).map((text) => withLocalTimes(text.trim(), firedMs));
}

/** Plain text without a full stop, such as `app.service on web-1 waits for MariaDB on db-1`; '' if nothing was found. */
export function alertCause(alert: Alert): string {
  const [first = ''] = alert.cause ? findingsOf(alert) : [];
  return first.replaceAll(/^Since [^,]*, |\.$|`/g, '');
}
