import type { ScrapedTarget } from './running-target.ts';

/** True if the relabeling of a target drops none of these metrics. */
export const keeps = ({ rules, labels }: ScrapedTarget, names: readonly string[]): boolean =>
  names.every((name) => rules?.relabel(new Map(Object.entries({ ...labels, __name__: name }))) !== null);
