// Finds the units and containers that keep logging a new kind of failure. If the counts have lines, last-words.ts sends them to the brokers.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Totals } from '../../../../core/host/log-counts.ts';
import { type FailureCounts, setNewest } from '../../../../core/host/log-failures/failure-counter.ts';
import { isProven, isUnusual, judge, type Kind, noteLine } from '../../../../core/host/log-failures/spells.ts';
import { type Line, NEW_FAILURES, OF_CONTAINER } from '../../../../core/host/log-lines/lines.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { ANY_BOOT, type CounterFile } from '../host/counter-file.ts';
import { notableSeries } from '../notable-series.ts';
import type { FailingThing, Watcher } from '../watcher.ts';

export interface LogFailurePorts {
  /** Null while no log is read. */
  readonly totals: () => Totals<FailureCounts> | null;
  readonly file: CounterFile;
  readonly clock: Pick<Clock, 'now'>;
}

const { keptMs, gapMs, shownMax } = limits.logFailures;
const SAVE_EVERY_MS: Millis = 10 * 60_000;

/** A damaged text counts as none. */
function restore(text: string): { watchedMs: Millis; kinds: Map<string, Kind>; series?: unknown } {
  try {
    const saved = JSON.parse(text) as { watchedMs: Millis; kinds: [string, Kind][]; series: unknown };
    const whole = saved.kinds.filter(
      ([, { source, spell }]) => typeof source === 'string' && (spell === null || spell.line),
    );
    return { watchedMs: Number(saved.watchedMs) || 0, kinds: new Map(whole), series: saved.series };
  } catch {
    return { watchedMs: 0, kinds: new Map() };
  }
}

const labelsOf = (source: string): Record<string, string> =>
  source.startsWith(OF_CONTAINER)
    ? { 'container.name': source.slice(OF_CONTAINER.length) }
    : { 'systemd.unit.name': source };

/** The oldest spells come first, so that passing lines do not displace those of an alert. */
function thingsOf(kinds: readonly Kind[]): FailingThing[] {
  const bySource = new Map<string, Line[]>();
  const oldestFirst = kinds
    .filter(isUnusual)
    .sort((a, b) => (a.spell?.beganAt ?? 0) - (b.spell?.beganAt ?? 0) || a.source.localeCompare(b.source));
  for (const { source, spell } of oldestFirst)
    if (spell?.line.text) bySource.set(source, [...(bySource.get(source) ?? []), spell.line].slice(0, shownMax));
  return [...bySource].slice(0, shownMax).map(([source, lines]) => ({
    name: (NEW_FAILURES + source).slice(0, 255),
    failure: lines.map(({ atMs }) => atMs).join(),
    isNew: false,
    readLines: async () => lines,
  }));
}

export function watchLogFailures({ totals, file, clock }: LogFailurePorts): Required<Watcher> {
  const state = restore(file.load(ANY_BOOT));
  const { kinds } = state;
  const failing = notableSeries('log.failing', 1, state.series);
  let before: Totals<FailureCounts> | null = null;
  let lookedAt: Millis = 0;
  let saved = '';

  function save(): void {
    const withoutText = (field: string, value: unknown) => (field === 'text' ? '' : value);
    file.save(ANY_BOOT, JSON.stringify({ ...state, kinds: [...kinds], series: failing.saved() }, withoutText));
  }

  function observe(counts: FailureCounts, known: FailureCounts, stepMs: Millis): void {
    const now = (state.watchedMs += stepMs);
    for (const [id, { source, lines, isGrave, text }] of counts === known ? [] : Object.entries(counts)) {
      if (lines === known[id]?.lines) continue;
      const kind = kinds.get(id) ?? { source, usual: 0, lastAt: now, spell: null };
      noteLine(kind, { atMs: Math.floor(clock.now()), text }, isGrave, now);
      setNewest(kinds, id, kind);
    }
    for (const [id, kind] of kinds) {
      judge(kind, now, stepMs);
      if (now - kind.lastAt > keptMs) kinds.delete(id);
    }
  }

  function look(now: Millis): void {
    const current = totals();
    if (current !== null && current.run === before?.run) {
      // Logs that nobody reads are not silent.
      if (current.round === before.round) return;
      observe(current.counts, before.counts, Math.min(now - lookedAt, gapMs));
    }
    before = current;
    lookedAt = now;
  }

  return {
    addTo(builder, now) {
      look(now);
      const breached = [...kinds.values()].filter(({ spell }) => spell?.breachedMs);
      failing.update(
        now,
        breached.map(({ source }) => ({ labels: labelsOf(source), value: 1 })),
      );
      failing.addTo(builder);
      const summary = `${breached.filter(isProven).length} ${Math.floor((state.watchedMs - 2 * gapMs) / SAVE_EVERY_MS)}`;
      if (summary !== saved) save();
      saved = summary;
    },
    failingThings: () => thingsOf([...kinds.values()]),
    stop: save,
  };
}
