// Remembers the targets of the agent's own flags from one run to the next. A flag is switched off by a restart. If the `up` of its target got
// no stale marker then, the brokers would raise `job-silent`.
import type { Millis } from '../../../../core/base/ids.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { sameLabels } from '../../../../core/data/model/names.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { ANY_BOOT, type CounterFile } from '../host/counter-file.ts';

/** Services and the page of the disks become targets shortly after the start. */
const SETTLE_MS: Millis = 10_000;

export interface EarlierTargetsPorts {
  readonly clock: Clock;
  readonly file: CounterFile;
  /** The label of this host. A token may not allow the id of an earlier run. */
  readonly instance: string;
  /** Takes a target of the last run that this one lacks. */
  readonly end: (labels: Labels) => void;
}

export interface EarlierTargets extends Timer {
  /** Takes the labels of all own targets, whenever they change. */
  follow(targets: readonly Labels[]): void;
}

function savedIn(file: CounterFile, instance: string): Labels[] {
  try {
    return (JSON.parse(file.load(ANY_BOOT)) as Labels[]).filter((labels) => labels['instance'] === instance);
  } catch {
    return [];
  }
}

export function watchEarlierTargets({ clock, file, instance, end }: EarlierTargetsPorts): EarlierTargets {
  let missing = savedIn(file, instance);
  let current: readonly Labels[] = [];

  function save(): void {
    const text = JSON.stringify([...current, ...missing]);
    if (text !== (file.load(ANY_BOOT) || '[]')) file.save(ANY_BOOT, text);
  }

  const timer = clock.after(SETTLE_MS, () => {
    for (const labels of missing) end(labels);
    missing = [];
    save();
  });
  return {
    cancel: () => timer.cancel(),
    follow(targets) {
      current = targets;
      missing = missing.filter((labels) => !targets.some((other) => sameLabels(other, labels)));
      save();
    },
  };
}
