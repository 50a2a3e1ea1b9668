// The words that tell an alert from similar ones about the same subject.
import type { Labels } from '../../../../src/core/data/model/labels.ts';

/** A reason is a phrase, which would make a list of names unreadable. So it appears only if nothing else differs. */
export function ownLabels(labels: Labels, twins: readonly Labels[]): string[] {
  const own = Object.entries(labels).filter(([name, value]) => twins.some((twin) => twin[name] !== value));
  return own.filter(([name]) => name !== 'reason' || own.length === 1).map(([, value]) => value);
}
