// Prepares the series of one host for scoring. Most are ready at once. Those that may lack a past wait until the host's other series are known.
import type { SeriesDefinition } from '../../data/model/frame.ts';
import { limits } from '../../base/limits.ts';
import type { Work } from '../../base/work.ts';
import { type Measured, measure, type RawSamples, withZerosBefore } from './points.ts';
import { isProgram, withPasts } from './programs.ts';

/** Series of one scrape, and the first two rows of an agent, begin at about the same time. */
const LATER_MS = 10_000;
/** The units of work (core/base/work.ts) for a series, and for each of its samples. */
const [SERIES_UNITS, SAMPLE_UNITS] = [1_000, 2];

export class HostSeries {
  readonly #use: (points: Measured) => void;
  readonly #programs: Measured[] = [];
  /** Counters that may have begun at zero within the time that is read. Programs create a counter at its first event. */
  readonly #young: Measured[] = [];
  #heldPoints = 0;
  /** The times of the series that begins first. */
  #times: Float64Array = new Float64Array(0);

  constructor(use: (points: Measured) => void) {
    this.#use = use;
  }

  /** @returns the units of work. */
  add(series: SeriesDefinition, samples: RawSamples): number {
    const { times, values } = samples;
    if ((times[0] ?? 0) < (this.#times[0] ?? Number.POSITIVE_INFINITY)) this.#times = times;
    const points = measure(series, samples);
    if (points !== null) {
      const isYoung = points.isCounter && 2 * (values[0] ?? 0) < (values.at(-1) ?? 0);
      const held = isProgram(series) ? this.#programs : isYoung ? this.#young : null;
      if (held === null || this.#heldPoints > limits.explain.heldPointsMax) this.#use(points);
      else {
        held.push(points);
        this.#heldPoints += this.#times.length;
      }
    }
    return SERIES_UNITS + SAMPLE_UNITS * times.length;
  }

  *finish(): Work<void> {
    const [first = 0, second = 0] = this.#times;
    const lateMs = second + Math.max(LATER_MS, second - first);
    for (const points of this.#young) {
      this.#use((points.times[0] ?? 0) > lateMs ? withZerosBefore(points, this.#times) : points);
      yield SERIES_UNITS + SAMPLE_UNITS * this.#times.length;
    }
    for (const points of yield* withPasts(this.#programs, this.#times)) {
      this.#use(points);
      yield SERIES_UNITS + SAMPLE_UNITS * points.times.length;
    }
  }
}
