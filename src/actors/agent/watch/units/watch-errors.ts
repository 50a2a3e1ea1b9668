// With --journal: counts the errors that each service logs, and finds those that suddenly log many. No line reaches the agent, only its unit.
//
// What a program prints has the priority `info`, whatever it says. So a second `journalctl` searches the other lines for the usual words.
import { cached } from '../../../../core/base/cached.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { lastingUnit } from '../../../../core/host/programs/units.ts';
import { ErrorSurge, type SavedSurge } from '../../../../core/host/systemd/error-surge.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { notableSeries } from '../notable-series.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { labelSets } from '../../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import { runningServices, runOf } from './runs.ts';

/** Passes on each new line of `journalctl` until the signal is aborted. It rejects if the program ends by itself. */
export type FollowJournal = (
  args: readonly string[],
  take: (line: string) => void,
  signal: AbortSignal,
) => Promise<void>;

export interface ErrorPorts {
  readonly root: string;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly warn: (message: string) => void;
  /** Keeps what is usual, so that the next agent does not learn it from a flood. */
  readonly file: CounterFile;
  /** Called once for each search. */
  readonly createFollower: () => FollowJournal;
}

const { slotMs, slotErrorsMax, startMs, errorUnitsMax, errorsKeptMs } = limits.systemd;
const RETRY_MS = 60_000;
/** It stands in the place of the boot's id, because the file outlives a reboot. */
const FILE_FORMAT = 'errors 1';

/** In PCRE's syntax. A word in lower case counts only where loggers put the level, because requests and names have it, too. */
const ERROR_WORDS = [
  String.raw`(?<![\w/=-])(ERROR|FATAL|CRITICAL|PANIC|SEVERE)\b`,
  String.raw`\[(\w*:)?(?i:error|crit|alert|emerg|fatal)\]`,
  String.raw`\b(level|lvl|severity)"?[=:] ?"?(?i:error|fatal|critical|panic|50|60)\b`,
  String.raw`^([\w.]*(Error|Exception)|error|fatal|panic)[: ]`,
].join('|');
const OUTPUT = ['--output=json', '--output-fields=_SYSTEMD_UNIT,CONTAINER_ID'];
const SEARCHES = [
  { subject: 'counting the errors in the journal', args: [...OUTPUT, '--priority=0..3'] },
  {
    subject: 'counting the errors that programs print',
    args: [...OUTPUT, '--priority=4..7', '--case-sensitive=true', `--grep=${ERROR_WORDS}`],
  },
];

const named = labelSets('systemd.unit.name');
const withProblem = labelSets('systemd.unit.name', 'systemd.unit.problem');

/** Docker passes on all that its containers write to stderr as its own errors. */
function serviceOf(line: string): string | undefined {
  const name = line.includes('"CONTAINER_ID"') ? undefined : /"_SYSTEMD_UNIT" *: *"([^"]+\.service)"/.exec(line)?.[1];
  return name?.replaceAll('\\\\', '\\');
}

/** Keeps one `journalctl` running. A flood stops it until the next slot, so that the agent does not add to the load. */
function keepFollowing(ports: ErrorPorts, search: (typeof SEARCHES)[number], take: (line: string) => void) {
  const report = createProblemLog(search.subject, ports);
  const follow = ports.createFollower();
  let running: AbortController | null = null;
  let retryAt = Number.NEGATIVE_INFINITY;
  let lines = 0;
  function stop(): void {
    running?.abort();
    running = null;
  }
  function start(): void {
    const own = (running = new AbortController());
    const count = (line: string) => {
      take(line);
      if (++lines >= slotErrorsMax) stop();
    };
    follow(search.args, count, own.signal).catch((error: unknown) => {
      if (own.signal.aborted) return;
      report(describeError(error));
      retryAt = ports.clock.monotonic() + RETRY_MS;
      running = null;
    });
  }
  return {
    stop,
    isBroken: (now: Millis) => now < retryAt,
    beginSlot(now: Millis): void {
      lines = 0;
      if (running !== null) report('');
      else if (now >= retryAt) start();
    },
  };
}

interface Counted {
  readonly surge: ErrorSurge;
  total: number;
  lastErrorAt: Millis;
}

/** Times are those at which the agent first saw it. */
interface Running {
  readonly run: string;
  readonly runSince: Millis;
  /** Over all its restarts. */
  readonly since: Millis;
}

function readRunning(root: string, before: ReadonlyMap<string, Running>, now: Millis): Map<string, Running> {
  return new Map(
    runningServices(root).map((name) => {
      const known = before.get(name);
      const run = runOf(root, name);
      return [name, known?.run === run ? known : { run, runSince: now, since: known?.since ?? now }];
    }),
  );
}

/** A damaged text counts as none. */
function restore(text: string, now: Millis): Map<string, Counted> {
  try {
    const saved = Object.entries(JSON.parse(text) as Record<string, SavedSurge>).slice(0, errorUnitsMax);
    return new Map(saved.map(([name, one]) => [name, { surge: ErrorSurge.restore(one), total: 0, lastErrorAt: now }]));
  } catch {
    return new Map();
  }
}

const textOf = (units: ReadonlyMap<string, Counted>): string =>
  JSON.stringify(Object.fromEntries(Array.from(units, ([name, { surge }]) => [name, surge.saved ?? undefined])));

export function watchErrors(ports: ErrorPorts): Watcher {
  const { root, file } = ports;
  const units = restore(file.load(FILE_FORMAT), ports.clock.monotonic());
  let saved = textOf(units);
  const surges = notableSeries('systemd.unit.problem', 1);
  let inSlot = new Map<string, number>();
  let slotAt = Number.NEGATIVE_INFINITY;
  let running = new Map<string, Running>();
  const followers = SEARCHES.map((search) =>
    keepFollowing(ports, search, (line) => {
      const service = serviceOf(line);
      const name = service && lastingUnit(service);
      if (name) inSlot.set(name, (inSlot.get(name) ?? 0) + 1);
    }),
  );

  function endSlot(now: Millis): void {
    // While nothing is read, no unit is known to be quiet.
    const isBlind = followers.every((follower) => follower.isBroken(now));
    running = isBlind ? new Map() : readRunning(root, running, now);
    for (const [name, errors] of inSlot) {
      if (!units.has(name) && units.size >= errorUnitsMax) makeRoom();
      const unit = cached(units, name, () => ({
        surge: new ErrorSurge((running.get(name)?.since ?? now) < slotAt),
        total: 0,
        lastErrorAt: now,
      }));
      unit.total += errors;
      unit.lastErrorAt = now;
    }
    for (const [name, unit] of units) {
      // With a long --interval, a slot is longer.
      const errors = Math.round(((inSlot.get(name) ?? 0) * slotMs) / (now - slotAt));
      unit.surge.observe(errors, now - (running.get(name)?.runSince ?? Number.NaN) < startMs);
      if (now - unit.lastErrorAt > errorsKeptMs) units.delete(name);
    }
    const surging = [...units].filter(([, { surge }]) => surge.isOn);
    surges.update(
      now,
      surging.map(([name]) => ({ labels: withProblem(name, 'errors'), value: 1 })),
    );
    const text = textOf(units);
    if (text !== saved) file.save(FILE_FORMAT, text);
    saved = text;
    inSlot = new Map();
    slotAt = now;
  }

  function makeRoom(): void {
    const [[oldest] = ['']] = [...units].sort(([, a], [, b]) => a.lastErrorAt - b.lastErrorAt);
    units.delete(oldest);
  }

  return {
    addTo(builder, now) {
      if (now - slotAt >= slotMs) {
        endSlot(now);
        for (const follower of followers) follower.beginSlot(now);
      }
      for (const [name, { total }] of units) builder.add('systemd.unit.log.errors', named(name), total);
      surges.addTo(builder);
    },
    stop: () => followers.forEach((follower) => follower.stop()),
  };
}
