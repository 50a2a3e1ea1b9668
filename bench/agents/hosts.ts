// The samples of the hosts in `bench agents`. A minute of a few synthetic hosts is computed once and then repeated, because computing each row
// would take the processor away from the stores.
import type { Collector, Sample } from '../../src/actors/agent/collector.ts';
import { addPrograms, addReadings } from '../../src/actors/agent/host-readings.ts';
import { createSampleBuilder } from '../../src/actors/agent/sample-builder.ts';
import { createRoster, type SyntheticHost } from '../../src/actors/agent/fleet/roster.ts';
import { createHostModel } from '../../src/actors/agent/fleet/synthetic-host.ts';
import { createProgramModel } from '../../src/actors/agent/fleet/synthetic-programs.ts';
import { present } from '../../src/core/base/assert.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { HostId, Millis } from '../../src/core/base/ids.ts';
import { INTERVAL_MS } from './target.ts';

export interface BenchHost extends Collector {
  readonly id: HostId;
  readonly seriesCount: number;
  readonly intervalMs: Millis;
  /** The host's clock is this much behind, so it samples this long after the full second. */
  readonly lateMs: Millis;
}

/** Real hosts have about these numbers of series. */
const SIZES = [120, 139, 157, 176, 194, 213, 231, 250];
const LOOP_SECONDS = 60;
/** The list of the busiest programs changes 100 times an hour. */
const CHANGE_EVERY_SECONDS = 36;
const NAMES_PER_HOST = 20;
const PROGRAM = 'process.executable.name';
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

interface Loop {
  readonly series: readonly SeriesDefinition[];
  readonly rows: readonly Float64Array[];
  /** The increase of each counter in one round, and 0 for gauges. */
  readonly growth: Float64Array;
}

/** @param spreadMs the hosts sample within this time after the full second. @param loopSeconds the samples repeat after this time. */
export function createHosts(count: number, spreadMs: Millis, loopSeconds = LOOP_SECONDS): BenchHost[] {
  const loops = createRoster(SIZES.length).map((host, n) => loopOf(host, SIZES[n] ?? 0, loopSeconds));
  return Array.from({ length: count }, (_, n) => ({
    ...replay(present(loops[n % loops.length], 'there are loops'), n),
    id: `host-${n}` as HostId,
    intervalMs: INTERVAL_MS,
    lateMs: Math.floor(((n * GOLDEN_RATIO) % 1) * spreadMs),
  }));
}

function replay({ series: usual, rows, growth }: Loop, number: number): Pick<BenchHost, 'collect' | 'seriesCount'> {
  let at = number;
  // One program has a name that no other host has, so no two hosts share a schema.
  const seriesNow = () => {
    const name = `job-${number}-${Math.floor(at / CHANGE_EVERY_SECONDS) % NAMES_PER_HOST}`;
    return usual.map((one) =>
      one.labels[PROGRAM] === 'program-0' ? { ...one, labels: { ...one.labels, [PROGRAM]: name } } : one,
    );
  };
  let series = seriesNow();
  // The callers copy the values at once.
  const values = new Float64Array(usual.length);
  return {
    seriesCount: usual.length,
    collect(timestamp) {
      if (++at % CHANGE_EVERY_SECONDS === 0) series = seriesNow();
      const [row, rounds] = [rows[at % rows.length] ?? values, Math.floor(at / rows.length)];
      for (let s = 0; s < values.length; s++) values[s] = (row[s] ?? 0) + rounds * (growth[s] ?? 0);
      return { timestamp, series, values };
    },
  };
}

/** Gives the host more cores and programs until it has `size` series. */
function loopOf(host: SyntheticHost, size: number, seconds: number): Loop {
  let cores = 2;
  while (samplerOf(host, cores)(0).series.length < size) cores++;
  const sampleAt = samplerOf(host, cores);
  const { series, values: first } = sampleAt(0);
  const rows = Array.from({ length: seconds }, (_, second) => (second === 0 ? first : sampleAt(second).values));
  const growth = sampleAt(seconds).values.map((last, s) =>
    series[s]?.kind === 'counter' ? last - (first[s] ?? 0) : 0,
  );
  return { series, rows, growth };
}

function samplerOf(host: SyntheticHost, cores: number): (second: number) => Sample {
  const steady: SyntheticHost = { ...host, behaviour: 'steady', role: { ...host.role, cores } };
  const [model, programsOf] = [createHostModel(steady), createProgramModel(steady)];
  const builder = createSampleBuilder(2_000, () => {});
  let start = 1_700_000_000;
  while (!model.isUp(start - 1) || !model.isUp(start + LOOP_SECONDS)) start += LOOP_SECONDS;
  return (second) => {
    const [readings, before] = [model.readings(start + second), model.cpu(start + second - 1)];
    const own = programsOf(readings, before, model.burstCores(start + second));
    const more = Array.from({ length: Math.min(34, 6 + cores) }, (_, n) => {
      const like = present(own.programs[n % 2], 'each role has two programs');
      const labels = { ...like.labels, [PROGRAM]: `program-${n}` };
      return { ...like, labels, cores: like.cores / (n + 2), bytes: 4_096 * Math.round(like.bytes / 4e5 / (n + 2)) };
    });
    addReadings(builder, readings, before);
    addPrograms(builder, { ...own, programs: [...more, ...own.programs] });
    return builder.finish(0);
  };
}
