// Chooses the programs that a host reports by name, and computes `other`.
import type { Millis } from '../../base/ids.ts';
import { MIB } from '../../base/limits/units.ts';
import { OTHER, programLabels } from '../../data/model/program.ts';
import { type Candidate, ShortList } from './short-list.ts';

export interface ProgramUsage {
  readonly labels: Readonly<Record<string, string>>;
  readonly cores: number;
  readonly bytes: number;
}

/** The whole host. Any value may be NaN. */
export interface HostUsage {
  readonly cores: number;
  readonly bytes: number;
  readonly coresMax: number;
  readonly bytesMax: number;
  /** True while programs are missing, because the names of their containers are being looked up. */
  readonly isPartial: boolean;
}

/** A program deserves a place if it reaches one of these. */
const BUSY = { cores: 0.1, meanCores: 0.02, bytes: 256 * MIB, growthBytes: 64 * MIB };
/** The times over which CPU and memory are averaged. */
const [CPU_MEAN_MS, MEMORY_MEAN_MS] = [10_000, 60_000];
/** So many programs with the most memory have a place, too. Otherwise a quiet host would show only `other`. */
const LARGEST = 10;
/** The most CPU time that the programs can be ahead of the host. */
const AHEAD_SECONDS_MAX = 0.5;
const OTHER_LABELS = programLabels(OTHER, {});

interface Means {
  cores: number;
  bytes: number;
}

export class BusiestPrograms {
  readonly #list: ShortList;
  #means: Map<string, Means> | null = null;
  #labels = new Map<string, ProgramUsage['labels']>();
  #aheadSeconds = 0;
  /** True if the largest programs were last chosen while some were missing. */
  #choosesAgain = false;

  constructor(max: number) {
    this.#list = new ShortList(max);
  }

  /** Returns the listed programs, and then `other`. A program that has ended has zeros until it leaves the list. */
  update(now: Millis, elapsedMs: Millis, all: ReadonlyMap<string, ProgramUsage>, host: HostUsage): ProgramUsage[] {
    this.#list.update(now, this.#candidates(now, elapsedMs, all, host), (key) => all.has(key));
    const listed = this.#list.keys.map((key) => {
      const usage = all.get(key) ?? { labels: this.#labels.get(key) ?? {}, cores: 0, bytes: 0 };
      return [key, usage] as const;
    });
    this.#labels = new Map(listed.map(([key, { labels }]) => [key, labels]));
    const programs = listed.map(([, usage]) => usage);
    const [named, every] = [sumOf(programs), sumOf(all.values())];
    // The kernel counts the host and its processes at slightly different times. `other` is never negative, and makes up for that later.
    const restSeconds = (((Number.isNaN(host.cores) ? every.cores : host.cores) - named.cores) * elapsedMs) / 1000;
    const seconds = (restSeconds || 0) - this.#aheadSeconds;
    this.#aheadSeconds = Math.min(AHEAD_SECONDS_MAX, Math.max(0, -seconds));
    const cores = (1000 * Math.max(0, seconds)) / elapsedMs;
    return [...programs, { labels: OTHER_LABELS, cores, bytes: Math.max(every.bytes, host.bytes || 0) - named.bytes }];
  }

  #candidates(now: Millis, elapsedMs: Millis, all: ReadonlyMap<string, ProgramUsage>, host: HostUsage): Candidate[] {
    const cpuPart = 1 - Math.exp(-elapsedMs / CPU_MEAN_MS) || 0;
    const memoryPart = 1 - Math.exp(-elapsedMs / MEMORY_MEAN_MS) || 0;
    const isFirst = this.#means === null;
    const means = (this.#means ??= new Map<string, Means>());
    const choosesLargest = this.#list.isRound(now) || this.#choosesAgain;
    this.#choosesAgain = choosesLargest && host.isPartial;
    const sizes = choosesLargest ? Float64Array.from(all.values(), ({ bytes }) => bytes).sort() : null;
    const largeBytes = sizes === null ? BUSY.bytes : Math.min(BUSY.bytes, (sizes.at(-LARGEST - 1) ?? 0) + 1);
    const busy: Candidate[] = [];
    all.forEach(({ cores, bytes }, key) => {
      let mean = means.get(key);
      if (mean === undefined) means.set(key, (mean = { cores: 0, bytes: isFirst ? bytes : 0 }));
      const growthBytes = bytes - mean.bytes;
      mean.cores += cpuPart * (cores - mean.cores);
      mean.bytes += memoryPart * growthBytes;
      if (cores >= BUSY.cores || mean.cores >= BUSY.meanCores || bytes >= largeBytes || growthBytes >= BUSY.growthBytes)
        busy.push({ key, weight: Math.max(cores / host.coresMax || 0, (bytes + growthBytes) / host.bytesMax || 0) });
    });
    if (means.size > all.size) for (const key of means.keys()) if (!all.has(key)) means.delete(key);
    return busy;
  }
}

function sumOf(programs: Iterable<ProgramUsage>): Means {
  const sum = { cores: 0, bytes: 0 };
  for (const { cores, bytes } of programs) {
    sum.cores += cores;
    sum.bytes += bytes;
  }
  return sum;
}
