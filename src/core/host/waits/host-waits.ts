// Finds the waits of one host that came with an outage. Those that were there before, such as long polls, do not count.
//
//   ──── before: the usual number of each wait ────┬──── the outage may have begun ────┬─ now
//                                                fromMs
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { CONTAINER_NAME, PROGRAM_NAME, UNIT_NAME } from '../../data/model/program.ts';
import { promqlLabel } from '../../data/prometheus/names.ts';
import { type Labels, presentSteps, type Steps, type StepSeries, timeOf } from '../../data/promql/samples.ts';
import { PEER_ADDRESS, PEER_PORT, PEER_WAITING, PORT_WAITING, SOCKETS, USER_NAME, WAIT_REASON } from './series.ts';

export interface Program {
  readonly name: string;
  /** True for a unit or a container. Other names are guesses, which may not fit all sockets of the program. */
  readonly isSure: boolean;
}

export interface Wait {
  readonly program: Program;
  /** The peer; '' for clients that wait at a port of this host. */
  readonly address: string;
  readonly port: number;
  readonly reason: string;
  /** The first and the last time at which there were more such waits than usual. */
  readonly sinceMs: Millis;
  readonly untilMs: Millis;
  /** The most connections that waited at once, beyond the usual number. */
  readonly count: number;
  /** False if the rise may be chance, because such waits come and go. */
  readonly isClear: boolean;
}

export interface HostWaits {
  readonly waits: readonly Wait[];
  /** A wait that began later may not have been reported yet. */
  readonly knownUntilMs: Millis;
  /** The names of the programs that have a stopped process. */
  readonly stopped: readonly string[];
}

/** Begins the name of a program of which only the user is known. */
export const OF_USER = 'a program of ';

const { beforeLeastMs, scanEveryMs, pausePerSocketMs } = limits.connections;
/** A host whose last report is older may have got new waits since. */
const STALE_MS = 15_000;
/** Waits that showed in less of the time before were single slow answers. */
const HABIT_SHARE = 0.05;
/** Waits that had lasted this long when all still worked are no cause, however new they were. */
const HARMLESS_MS = 4_000;
/** Waits that are closer than this belong to one spell. */
const SPELL_GAP_MS = 60_000;

const SOCKETS_NAME = promqlLabel(SOCKETS);
const WAIT_NAMES = [PEER_WAITING, PORT_WAITING].map(promqlLabel);
const STUCK_NAME = 'process_stuck';

/** Selects the series that `hostWaitsOf` needs. */
export const waitsQuery = (instance: string): string =>
  `{__name__=~"${[SOCKETS_NAME, ...WAIT_NAMES, STUCK_NAME].join('|')}",instance=${JSON.stringify(instance)}}`;

const labelOf = (labels: Labels, name: string): string | undefined => labels[promqlLabel(name)];

function programOf(labels: Labels): Program {
  const place = labelOf(labels, UNIT_NAME) ?? labelOf(labels, CONTAINER_NAME);
  const user = labelOf(labels, USER_NAME);
  const name = place ?? labelOf(labels, PROGRAM_NAME) ?? (user === undefined ? '' : OF_USER + user);
  return { name, isSure: place !== undefined };
}

/** True if the waits came in one spell that is over, as those of an earlier outage do. */
function isPastSpell(counts: readonly number[], stepMs: Millis): boolean {
  const busy = counts.flatMap((count, at) => (count > 0 ? at : []));
  const gaps = busy.map((at, place) => ((busy[place + 1] ?? counts.length) - at) * stepMs >= SPELL_GAP_MS);
  return (busy[0] ?? 0) > 0 && gaps.indexOf(true) === gaps.length - 1;
}

function waitOf(series: StepSeries, steps: Steps, before: readonly number[], during: readonly number[]): Wait | null {
  const { labels, has, values } = series;
  const countAt = (step: number) => (has[step] === 1 ? (values[step] ?? 0) : 0);
  const earlier = before.map(countAt);
  const isHabit =
    (earlier.filter((count) => count > 0).length > HABIT_SHARE * earlier.length &&
      !isPastSpell(earlier, steps.stepMs)) ||
    earlier.slice(-Math.ceil(HARMLESS_MS / steps.stepMs)).every((count) => count > 0);
  const most = isHabit ? Math.max(...earlier) : 0;
  const firstAt = earlier.findIndex((count) => count > 0);
  const sinceFirst = earlier.slice(firstAt);
  const isSteady = sinceFirst.filter((count) => count === most).length >= (1 - HABIT_SHARE) * sinceFirst.length;
  // Waits may pile up for some time, until a pool is used up and the outage begins.
  const hasPiledUp = most > 1 && !isSteady && firstAt > earlier.length / 2;
  const [first, ...later] = during.filter((step) => countAt(step) > (hasPiledUp ? 0 : most));
  if (first === undefined) return null;
  return {
    program: programOf(labels),
    address: labelOf(labels, PEER_ADDRESS) ?? '',
    port: Number(labelOf(labels, PEER_PORT) ?? labels['port'] ?? 0),
    reason: labelOf(labels, WAIT_REASON) ?? '',
    sinceMs: timeOf(steps, first),
    untilMs: timeOf(steps, later.at(-1) ?? first),
    count: during.reduce((peak, step) => Math.max(peak, countAt(step)), 0) - (hasPiledUp ? 0 : most),
    // The idle connections of some pools look as if they waited, and all become idle when their program hangs.
    isClear: !isHabit || isSteady,
  };
}

/** Null if the host does not report its waits, or has not done so for long enough. */
export function hostWaitsOf(all: readonly StepSeries[], steps: Steps, fromMs: Millis): HostWaits | null {
  const named = (...names: string[]) => all.filter(({ labels }) => names.includes(labels['__name__'] ?? ''));
  const seen = named(SOCKETS_NAME)
    .flatMap(presentSteps)
    .sort((a, b) => a - b);
  const last = seen.at(-1);
  if (last === undefined || (steps.count - 1 - last) * steps.stepMs > STALE_MS) return null;
  const before = seen.filter((step, at) => timeOf(steps, step) < fromMs || at * steps.stepMs < beforeLeastMs);
  const during = seen.slice(before.length);
  if (during.length === 0) return null;
  const stopped = named(STUCK_NAME).filter(
    ({ labels, has, values }) => labels['process_state'] === 'stopped' && has[last] === 1 && values[last] === 1,
  );
  const sockets = Math.max(
    ...named(SOCKETS_NAME).map(({ has, values }) => (has[last] === 1 ? (values[last] ?? 0) : 0)),
  );
  return {
    knownUntilMs: timeOf(steps, last) - Math.max(scanEveryMs, pausePerSocketMs * sockets),
    waits: named(...WAIT_NAMES).flatMap((series) => waitOf(series, steps, before, during) ?? []),
    stopped: stopped.map(({ labels }) => labels['systemd_unit_name'] ?? programOf(labels).name),
  };
}
