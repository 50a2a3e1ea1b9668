// The pauses of a broker: turns of the event loop that take so long that heartbeats and answers are late. Finds the cause of each, counts
// them, and decides which are logged.
import type { Millis } from '../../base/ids.ts';
import { MINUTE_MS } from '../../base/text/units.ts';

const ACTIVITIES = ['rules', 'queries', 'ingest', 'applying', 'snapshots', 'history', 'other'] as const;
export type Activity = (typeof ACTIVITIES)[number];

export const PAUSE_CAUSES = [...ACTIVITIES, 'garbage_collection', 'blocked', 'no_core'] as const;
type PauseCause = (typeof PAUSE_CAUSES)[number];

export interface Pause {
  readonly ms: Millis;
  /** The time by the clock for each kind of work. The rest of `ms` counts as `other`. */
  readonly parts: ReadonlyMap<Activity | 'garbage_collection', Millis>;
  /** The time for which the thread ran, and for which it was ready but had no core. For the rest of `ms`, it was blocked. */
  readonly runningMs: Millis;
  readonly waitingMs: Millis;
}

export type PauseTotals = ReadonlyMap<PauseCause, { readonly count: number; readonly ms: Millis }>;

/** Within a minute, a pause is logged only if it is so many times as long as the last one in the log that has its cause. */
const LONGER = 1.1;

/** The longest comes first. */
function partsOf({ ms, parts }: Pause): [PauseCause, Millis][] {
  const named = [...parts].filter(([name]) => name !== 'other');
  const otherMs = named.reduce((rest, [, partMs]) => rest - partMs, ms);
  const all: [PauseCause, Millis][] = [...named, ['other', otherMs]];
  return all.filter(([, partMs]) => partMs >= 1).sort(([, a], [, b]) => b - a);
}

const blockedMs = ({ ms, runningMs, waitingMs }: Pause): Millis => Math.max(0, ms - runningMs - waitingMs);

function causeOf(pause: Pause): PauseCause {
  const [longest] = partsOf(pause)[0] ?? ['other'];
  if (pause.waitingMs > Math.max(pause.runningMs, blockedMs(pause))) return 'no_core';
  // During a collection, the thread also waits for V8's helper threads.
  return blockedMs(pause) > pause.runningMs && longest !== 'garbage_collection' ? 'blocked' : longest;
}

function describe(pause: Pause): string {
  const text = (ms: Millis) => `${Math.round(ms)} ms`;
  const parts = partsOf(pause).map(([name, ms]) => `${name} ${text(ms)}`);
  return (
    `this broker paused for ${text(pause.ms)}, cause ${causeOf(pause)}: ${parts.join(', ')}. ` +
    `It ran for ${text(pause.runningMs)}, waited for a core for ${text(pause.waitingMs)}, and was blocked for ${text(blockedMs(pause))}`
  );
}

export class PauseRecord {
  readonly totals = new Map(PAUSE_CAUSES.map((cause) => [cause, { count: 0, ms: 0 }]));
  readonly #logged = new Map<PauseCause, { readonly ms: Millis; readonly at: Millis }>();
  #leftOut = 0;

  /** Returns the line for the log, or null. */
  add(pause: Pause, at: Millis): string | null {
    const cause = causeOf(pause);
    const { count = 0, ms = 0 } = this.totals.get(cause) ?? {};
    this.totals.set(cause, { count: count + 1, ms: ms + pause.ms });
    const last = this.#logged.get(cause);
    if (last !== undefined && at - last.at < MINUTE_MS && pause.ms < LONGER * last.ms) {
      this.#leftOut++;
      return null;
    }
    const others = this.#leftOut === 0 ? '' : ` (and ${this.#leftOut} more since the last pause in this log)`;
    this.#logged.set(cause, { ms: pause.ms, at });
    this.#leftOut = 0;
    return `${describe(pause)}${others}`;
  }
}
