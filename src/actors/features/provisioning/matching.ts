// Says which of the active alerts a silence or a receiver selects.
import { printable } from '../../../core/base/text/printable.ts';
import { countText } from '../../../core/base/text/units.ts';
import type { Json } from '../../base/api/table/json.ts';

const SHOWN = 10;

export function matchingText(subject: string, { count, of, alerts }: Json<'Matching'>): string {
  if (count === 0) return `${subject} matches no active alert${of === 0 ? '' : ` (of ${of})`}`;
  const lines = alerts.slice(0, SHOWN).map(({ text }) => `\n  ${printable(text)}`);
  const more = count > lines.length ? `\n  and ${count - lines.length} more` : '';
  return `${subject} matches ${count} of ${countText(of, 'active alert')}:${lines.join('')}${more}`;
}
