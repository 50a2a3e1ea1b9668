// The requests of one site in a short time. The counter fills slots by the lines' own times, and the agent judges them.
//
// Invariant: a slot has no client. It has only hashes of routes, unless the counter may pass on text.
import type { Millis } from '../../base/ids.ts';

/**
 * `failed` is a 5xx or a vain wait on a route that has worked, and `unproven` one on any other. `refused` is a 4xx or a loop. It is also `shut`
 * while nearly everybody is refused. `lone` is a 500 for the only user of a route. `stalled` is very slow.
 * `broken` is a 5xx on a route that fails several visitors, and serves nobody.
 */
export type Harm = 'failed' | 'unproven' | 'shut' | 'refused' | 'lone' | 'broken' | 'slow' | 'stalled';

/**
 * `judged` leaves out the noise among `requests`, and `timed` those without a duration. `routine` has those of a route's only user,
 * and `doubted` those of lately broken routes. A harm is counted with its mark, which is a status or a step of time: `failed 502`.
 * `any` counts a mark whether it is a harm or not, and `excused` a harm that the client may have caused.
 */
export type Tally = Partial<Record<Total | `${Harm | 'any' | 'excused'} ${string}`, number>>;
type Total = 'requests' | 'errors' | 'sampled' | 'judged' | 'routine' | 'doubted' | 'timed' | Time;
type Time = 'ms' | `${Harm}Ms` | `${Harm}UsualMs`;

/** The requests of one route with one harm and mark. */
export interface Hurt {
  readonly harm: Harm | 'any';
  readonly mark: string;
  /** A hash; '' for the routes for which a slot has no room. */
  readonly route: string;
  /** Such as `/item/*`. */
  readonly path?: string;
  bad: number;
  /** The sum of their durations. */
  ms: number;
  /** All that the route has served so far. */
  successes: number;
  readonly firstMs: Millis;
  lastMs: Millis;
}

export interface Slot {
  readonly number: number;
  readonly beganMs: Millis;
  /** The time of its last line while it is open. */
  endedMs: Millis;
  readonly counts: Tally;
  readonly hurts: Hurt[];
}

/** What the counter reports of a site. The tally has its totals, which only grow. */
export type SiteCounts = Tally & Recent;

interface Recent {
  /** False while its log has had no 200. Such a log may have only the errors. */
  readonly hasSuccesses: boolean;
  /** The time that the last lines of its log have covered at once. It is large if the server buffers. */
  readonly lateMs: Millis;
  /** The slots that were closed lately, oldest first. */
  readonly closed: readonly Slot[];
  readonly open: Slot | null;
}

/** A key has the container, the unit and the name of a site, each on a line. */
export type RequestCounts = Readonly<Record<string, SiteCounts>>;

/** The key of the sites for which there is no room. */
export const OTHER_SITES = '\n\nother sites';
