// Prints what is watched, what is not, and the steps that mend it.
import {
  type Covered,
  type Gap,
  gapsOf,
  hasGap,
  namesOfServices,
  WATCH_WORDS,
} from '../../../core/host/services/coverage.ts';
import { printableLines } from '../../common/print/printable.ts';

export const gapTitle = ({ watch, services }: Gap): string => `${WATCH_WORDS[watch]}: ${namesOfServices(services)}`;

export const stepLines = ({ reason, remedy }: Gap): string[] => [reason, ...remedy.split('\n')].filter(Boolean);

export const gapText = (gap: Gap): string => printableLines(`${[gapTitle(gap), ...stepLines(gap)].join('\n  ')}\n`);

/** For the services of one host. */
export function coverageText(covered: readonly Covered[]): string {
  const watched = covered.filter((one) => !hasGap(one)).map(({ title, down }) => (down ? `${title} (down)` : title));
  const first = watched.length === 0 ? '' : printableLines(`${WATCH_WORDS.full}: ${watched.join(', ')}\n`);
  return first + gapsOf(covered).map(gapText).join('');
}
