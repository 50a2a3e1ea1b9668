// Finds the alerts that a template has not described. It was written for other alerts than the built-in ones, and may read a label or an
// annotation that these lack. A built-in alert also takes the common annotations away from the others in its group.
import { isFromPrometheus } from '../alert-log.ts';
import { listText } from '../messages/held.ts';
import { clip, oneLine } from '../messages/markup.ts';
import type { NotifiedAlert } from '../messages/notification.ts';

const LINE_LENGTH_MAX = 400;
const LENGTH_MAX = 1_000;

/** Escapes and changes of case leave these as they are. */
const lettersOf = (text: string): string =>
  text.toLowerCase().replace(/&(?:amp;)*(?:#?\w+;)?|[^\p{Ll}\p{Lo}\p{N}]/gu, '');

/** Returns a line for each such alert; '' for a group that Alertmanager would have sent, too. */
export function unsaidIn(message: string, alerts: readonly NotifiedAlert[]): string {
  if (alerts.every(isFromPrometheus)) return '';
  const said = lettersOf(message);
  const isSaid = ({ text, annotations: { summary, description, message: body } }: NotifiedAlert): boolean =>
    [text, summary, description, body].some((one) => one && said.includes(lettersOf(one)));
  const firing = alerts.filter(({ endedMs }) => endedMs === null);
  const unsaid = (firing.length > 0 ? firing : alerts).filter((alert) => !isSaid(alert));
  const lines = unsaid.map(({ text }) => clip(oneLine(text), LINE_LENGTH_MAX));
  return listText(lines, '\n', LENGTH_MAX);
}
