// One part of Grafana's JSON can stand for another, so a small file can stand for a huge one. Whoever copies a part counts it here first.
import { limits } from '../../../base/limits.ts';

/** It is no VedetteError, because those cost only a panel or a variable, and this must end the translation. */
export class TooManyCopies extends Error {}

/** @throws TooManyCopies */
export type CountCopies = (part: unknown, count?: number) => void;

export function copyCounter(): CountCopies {
  const { copiesLengthMax } = limits.dashboards;
  let length = 0;
  return (part, count = 1) => {
    length += count * (JSON.stringify(part)?.length ?? 0);
    if (length > copiesLengthMax)
      throw new TooManyCopies(
        `the dashboard stands for more than ${copiesLengthMax} characters of copies, such as of shared queries or of the settings in overrides: split it`,
      );
  };
}
