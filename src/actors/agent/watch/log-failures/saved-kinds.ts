// What the agent keeps of the failures in logs. It has no text of a log.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Kind } from '../../../../core/host/log-failures/spells.ts';
import { NEW_SURGE } from '../../../../core/host/log-failures/surge.ts';
import { ANY_BOOT, type CounterFile, restored } from '../host/counter-file.ts';

export interface KindState {
  /** The time for which logs have been read on this host. All other times are on this scale. */
  watchedMs: Millis;
  readonly kinds: Map<string, Kind>;
  /** The time at which a container of each name was first seen. */
  readonly containers: BoundedMap<string, Millis>;
  readonly series?: unknown;
  /** True if this release has not written the file yet. */
  readonly isOfEarlierRelease: boolean;
}

function containersOf(saved: readonly [string, Millis][] = []): KindState['containers'] {
  const containers = new BoundedMap<string, Millis>(limits.logFailures.kindsMax);
  for (const [name, seenMs] of saved) containers.set(name, seenMs);
  return containers;
}

/** A damaged text counts as none. */
export function restoreKinds(file: CounterFile): KindState {
  try {
    const saved = JSON.parse(file.load(ANY_BOOT)) as {
      watchedMs: Millis;
      kinds: [string, Kind][];
      containers?: [string, Millis][];
      series: unknown;
    };
    const whole = saved.kinds.filter(([, { source, spell }]) => typeof source === 'string' && spell !== undefined);
    for (const [, kind] of whole) kind.surge = restored(NEW_SURGE, kind.surge);
    const { watchedMs, containers, series } = saved;
    return {
      watchedMs: Number(watchedMs) || 0,
      kinds: new Map(whole),
      containers: containersOf(containers),
      series,
      isOfEarlierRelease: containers === undefined,
    };
  } catch {
    return { watchedMs: 0, kinds: new Map(), containers: containersOf(), isOfEarlierRelease: true };
  }
}

export function saveKinds(file: CounterFile, state: KindState, series: unknown): void {
  const plain = { watchedMs: state.watchedMs, kinds: [...state.kinds], containers: [...state.containers], series };
  const withoutText = (field: string, value: unknown) => (field === 'seen' ? undefined : value);
  file.save(ANY_BOOT, JSON.stringify(plain, withoutText));
}
