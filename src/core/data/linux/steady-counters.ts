// Keeps counters from going back. A query takes any fall for a restart from 0, and so adds the whole value to a rate. The kernel's counters
// fall when they wrap at 32 bits, when a device is created again, when a CPU goes offline, and iowait for no visible reason.
//
// Invariant: a value is the kernel's plus an offset, which stays 0 until the kernel's has fallen.
import { isObject } from '../../base/is-object.ts';
import { CPU_MODES, type CpuTimes, type KernelStat } from './linux-proc.ts';

type Counts<Name extends string> = Readonly<Record<Name, number>>;

interface Entry {
  raw: Counts<string>;
  value: Counts<string>;
  /** The last sample that had it. */
  sample: number;
}

export const WRAP = 2 ** 32;
/** Devices that are gone are remembered up to this number, in case they come back. */
const GONE_MAX = 500;
/** A CPU time that falls by fewer seconds catches up soon, so it is only held. */
const HELD_SECONDS = 3;

export class SteadyCounters {
  readonly #entries = new Map<string, Entry>();
  readonly #growth = new Map<string, Counts<string>>();
  #cores: KernelStat['cores'] | null = null;
  #sample = 1;

  /** @param saved the `text` of an earlier agent since the same boot. Anything else is ignored. */
  constructor(saved = '') {
    const isCounts = (counts: unknown): counts is Counts<string> =>
      isObject(counts) && Object.values(counts).every((count) => typeof count === 'number' || count === null);
    try {
      for (const [key, raw, value] of JSON.parse(saved) as unknown[][])
        if (isCounts(raw) && isCounts(value)) this.#entries.set(String(key), { raw, value, sample: 0 });
    } catch {
      // The counters then start at the kernel's values.
    }
  }

  get text(): string {
    return JSON.stringify(Array.from(this.#entries, ([key, { raw, value }]) => [key, raw, value]));
  }

  /** Call it after each sample. */
  endSample(): void {
    this.#growth.clear();
    if (this.#entries.size > GONE_MAX) {
      const gone = [...this.#entries].filter(([, { sample }]) => sample < this.#sample);
      for (const [key] of gone.sort(([, a], [, b]) => b.sample - a.sample).slice(GONE_MAX)) this.#entries.delete(key);
    }
    this.#sample++;
  }

  /**
   * Returns the steady values of counters that start together, such as those of one device.
   * @param wraps for each counter, the value at which it starts again if the kernel keeps it in 32 bits.
   */
  of<Name extends string>(key: string, raw: Counts<NoInfer<Name>>, wraps: Counts<Name>): Counts<Name> {
    const before = this.#entries.get(key);
    const names = Object.keys(wraps) as Name[];
    const last = (name: Name) => before?.raw[name] ?? Number.NaN;
    const mayHaveWrapped = (name: Name) => last(name) < wraps[name] && last(name) - raw[name] > wraps[name] / 2;
    // One counter wraps at a time, but all of them restart.
    const hasRestarted = names.some((name) => raw[name] < last(name) / 2 && !mayHaveWrapped(name));
    const growth: Record<string, number> = {};
    for (const name of names) {
      const change = raw[name] - last(name);
      if (!(change < 0)) growth[name] = change;
      else if (mayHaveWrapped(name) && !hasRestarted) growth[name] = change + wraps[name];
      else growth[name] = raw[name] < last(name) / 2 ? raw[name] : 0;
    }
    // The bytes of a device that was away did not all pass in this second.
    if (before?.sample === this.#sample - 1) this.#growth.set(key, growth);
    return this.#advance(key, raw, growth);
  }

  /**
   * Returns the sum of a counter over some keys, which were given to `of` in this sample. It grows only as they do, so a device that joins
   * or leaves makes no step.
   */
  sum(key: string, parts: readonly string[], name: string): number {
    let [sum, growth] = [0, 0];
    for (const part of parts) {
      sum += this.#entries.get(part)?.value[name] || 0;
      growth += this.#growth.get(part)?.[name] || 0;
    }
    return this.#advance(key, { sum }, { sum: growth }).sum;
  }

  /** Returns the steady times of all CPUs together. */
  cpu({ cpu, cores }: Pick<KernelStat, 'cpu' | 'cores'>): CpuTimes {
    const before = this.#entries.get('cpu')?.raw;
    const earlier = this.#cores ?? cores;
    this.#cores = cores;
    const staying = [...cores.keys()].filter((number) => earlier.has(number));
    // The kernel's sum jumps when a CPU goes offline or comes back.
    const isPlugged = staying.length !== cores.size || staying.length !== earlier.size;
    const raw = { ...cpu };
    const growth: Record<string, number> = {};
    for (const mode of CPU_MODES) {
      const last = before?.[mode] ?? Number.NaN;
      const growthOf = (number: number) => (cores.get(number)?.[mode] ?? 0) - (earlier.get(number)?.[mode] ?? 0);
      if (!isPlugged && cpu[mode] < last && last - cpu[mode] < HELD_SECONDS) raw[mode] = last;
      growth[mode] = Math.max(
        0,
        isPlugged ? staying.reduce((sum, number) => sum + growthOf(number), 0) : raw[mode] - last,
      );
    }
    return this.#advance('cpu', raw, growth);
  }

  /** A counter starts at its raw value. One that cannot be read is NaN, and continues when it is back. */
  #advance<Name extends string>(key: string, raw: Counts<Name>, growth: Counts<string>): Counts<Name> {
    const before = this.#entries.get(key);
    const next = { raw: { ...before?.raw }, value: { ...before?.value }, sample: this.#sample };
    const result = {} as Record<Name, number>;
    for (const name of Object.keys(growth) as Name[]) {
      const value = (before?.value[name] ?? Number.NaN) + (growth[name] ?? 0);
      result[name] = Number.isNaN(value) ? raw[name] : value;
      if (Number.isNaN(result[name])) continue;
      next.raw[name] = raw[name];
      next.value[name] = result[name];
    }
    this.#entries.set(key, next);
    return result;
  }
}
