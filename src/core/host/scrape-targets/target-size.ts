// Bounds what a source of targets can cost. Targets share the labels of their group, so a short answer can stand for gigabytes.
//
// Invariant: a source keeps shared labels as a layer (`FoundTarget`). They are copied only after their size was checked.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sizeText } from '../../base/text/units.ts';
import type { FoundTarget, TargetLabels } from './target-state.ts';

const { foundSizeMax } = limits.scrape;
/** About the memory that a target and a label take beside their texts. */
const TARGET_SIZE = 256;
const LABEL_SIZE = 64;

export const labelSize = (name: string, value: string): number => LABEL_SIZE + name.length + value.length;

const sizes = new WeakMap<TargetLabels, number>();

export const labelsSize = (labels: TargetLabels): number =>
  cached(sizes, labels, () => Object.entries(labels).reduce((sum, [name, value]) => sum + labelSize(name, value), 0));

export const targetSize = (target: FoundTarget): number =>
  [target].flat().reduce((sum, layer) => sum + labelsSize(layer), TARGET_SIZE);

/** Takes targets until they are too large. @throws VedetteError INVALID_ARGUMENT */
export function withinSize<Target extends FoundTarget>(targets: Iterable<Target>): Target[] {
  const all: Target[] = [];
  let size = 0;
  for (const target of targets) {
    size += targetSize(target);
    if (size > foundSizeMax)
      throw invalidArgument(
        'targets',
        `its targets, each with all its labels, take more than ${sizeText(foundSizeMax)}; give it fewer targets, or fewer or shorter labels`,
      );
    all.push(target);
  }
  return all;
}
