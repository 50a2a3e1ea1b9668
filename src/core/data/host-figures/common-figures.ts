// The figures that are computed in the same way for all sources (sources.ts).
import { cached } from '../../base/cached.ts';
import { isDisk } from '../linux/mounts.ts';
import { holdsData } from './devices.ts';
import { type Figure, gauges, type Input, type Labels, sums, total } from './figures.ts';

export interface Inputs<In extends Input> {
  /** The series of a metric that have these labels. */
  readonly all: (metric: string, labels?: Labels) => readonly In[];
  readonly newestValue: (input: In) => number;
}

export const memoryState = (state: string): Labels => ({ 'system.memory.state': state });
export const pagingState = (state: string): Labels => ({ 'system.paging.state': state });
export const labelOf = (input: Input, name: string): string => input.labels[name] ?? '';

export const load = <In extends Input>(of: (minutes: number) => In | undefined): Figure<In> =>
  gauges({ one: of(1), five: of(5), fifteen: of(15) }, [
    ['system.cpu.load_average.1m', ({ one }) => one],
    ['system.cpu.load_average.5m', ({ five }) => five],
    ['system.cpu.load_average.15m', ({ fifteen }) => fifteen],
  ]);

export const uptime = <In extends Input>(boot: In | undefined): Figure<In> =>
  gauges({ boot }, [['system.uptime', ({ boot: seconds }, timeMs) => Math.max(0, timeMs / 1000 - seconds)]]);

export const swap = <In extends Input>(sizes: readonly In[], frees: readonly In[]): Figure<In> =>
  sums({ size: sizes, free: frees }, [
    ['system.paging.usage', ({ size, free }) => size - free, pagingState('used')],
    ['system.paging.usage', ({ free }) => free, pagingState('free')],
    ['system.paging.utilization', ({ size, free }) => (size === 0 ? 0 : 1 - free / size)],
  ]);

export function traffic<In extends Input>(
  kind: 'network' | 'disk',
  directions: Readonly<Record<string, readonly In[]>>,
  label: string,
  counted: (names: readonly string[]) => readonly string[],
): Figure<In>[] {
  const all = Object.values(directions).flat();
  const names = new Set(counted([...new Set(all.map((input) => labelOf(input, label)))]));
  return Object.entries(directions).map(([direction, inputs]) =>
    total(
      inputs.filter((input) => names.has(labelOf(input, label))),
      [`system.${kind}.host.io`, { [`${kind}.io.direction`]: direction }],
    ),
  );
}

interface Space {
  readonly used: number;
  /** Without the space that only root may use. */
  readonly free: number;
  readonly size: number;
  readonly inodes?: number;
  readonly readonly: number;
}

/**
 * A disk with several mounts gets figures for one: the shortest path among those that can be written to.
 * @param parts the series of all file systems, by a name for `spaceOf`.
 */
export function filesystems<In extends Input, Name extends string>(
  newestValue: Inputs<In>['newestValue'],
  parts: Readonly<Record<Name, readonly In[]>>,
  mountOf: (input: In) => readonly [device: string, mountpoint: string, type: string],
  spaceOf: (values: Readonly<Record<Name, number>>, some: In) => Space & { readonly share?: number },
): Figure<In>[] {
  const none = Object.fromEntries(Object.keys(parts).map((name) => [name, undefined]));
  const mounts = new Map<string, { readonly some: In; readonly named: Record<string, In | undefined> }>();
  for (const [name, inputs] of Object.entries<readonly In[]>(parts))
    for (const input of inputs) {
      const mount = mountOf(input);
      if (holdsData(mount[1], mount[2]))
        cached(mounts, JSON.stringify(mount), () => ({ some: input, named: { ...none } })).named[name] = input;
    }
  const ranked = Array.from(mounts, ([key, { some, named }]) => {
    const [device, path] = mountOf(some);
    const values = Object.entries(named).map(([name, input]) => [name, input ? newestValue(input) : Number.NaN]);
    const { readonly } = spaceOf(Object.fromEntries(values) as Record<Name, number>, some);
    return { some, named, path, readonly: readonly || 0, filesystem: isDisk(device) ? device : key };
  }).sort((a, b) => a.readonly - b.readonly || a.path.length - b.path.length || (a.path < b.path ? -1 : 1));
  const chosen = new Map<string, (typeof ranked)[number]>();
  for (const mount of ranked) cached(chosen, mount.filesystem, () => mount);
  return Array.from(chosen.values(), ({ some, named }) => {
    const [device, mountpoint, type] = mountOf(some);
    const labels = {
      'system.device': device,
      'system.filesystem.mountpoint': mountpoint,
      'system.filesystem.type': type,
    };
    const state = (name: string) => ({ ...labels, 'system.filesystem.state': name });
    const of = (pick: (space: ReturnType<typeof spaceOf>) => number) => (values: Readonly<Record<string, number>>) => {
      const space = spaceOf(values as Record<Name, number>, some);
      return space.size === 0 ? Number.NaN : pick(space);
    };
    return gauges(named, [
      ['system.filesystem.utilization', of(({ used, free, share }) => share ?? used / (used + free)), labels],
      ['system.filesystem.usage', of(({ used }) => used), state('used')],
      ['system.filesystem.usage', of(({ free }) => free), state('free')],
      ['system.filesystem.limit', of(({ size }) => size), labels],
      ['system.filesystem.inodes.utilization', of(({ inodes = Number.NaN }) => inodes), labels],
      ['system.filesystem.readonly', of(({ readonly }) => readonly), labels],
    ]);
  });
}
