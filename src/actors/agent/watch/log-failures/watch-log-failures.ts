// Finds the units and containers that keep logging a new kind of failure, or a usual one far more often. If the counts have lines,
// last-words.ts sends them to the brokers.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import type { Totals } from '../../../../core/host/log-counts.ts';
import { type FailureCounts, setNewest } from '../../../../core/host/log-failures/failure-counter.ts';
import { withBatch } from '../../../../core/host/log-failures/rise.ts';
import { labelsOfSource } from '../../../../core/host/log-failures/sources.ts';
import {
  isBreached,
  isProven,
  isUnusual,
  isUsual,
  judge,
  type Kind,
  noteLine,
} from '../../../../core/host/log-failures/spells.ts';
import { isToldSurge, NEW_SURGE, observeSlot } from '../../../../core/host/log-failures/surge.ts';
import { type Line, NEW_FAILURES } from '../../../../core/host/log-lines/lines.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import type { FailingThing, Watcher } from '../watcher.ts';
import type { Programs } from './programs.ts';
import { restoreUnitErrors } from '../../migrations/unit-errors.ts';
import { restoreKinds, saveKinds } from './saved-kinds.ts';
import { createUnitErrors } from './unit-errors.ts';

export interface LogFailurePorts {
  /** Null while no log is read. */
  readonly totals: () => Totals<FailureCounts> | null;
  readonly file: CounterFile;
  readonly unitErrorsFile?: CounterFile;
  readonly programs?: Programs;
  /** True for an agent without --count-logs, which tells only of floods. */
  readonly onlyFloods?: boolean;
  readonly clock: Pick<Clock, 'now'>;
}

const { keptMs, gapMs, slotMs, shownMax, firstStartMs } = limits.logFailures;
const SAVE_EVERY_MS: Millis = 10 * 60_000;
/** The rate of a rare kind varies by chance, so it counts as this many lines a minute. */
const LEVEL_MIN = 6;
/** A kind has stopped after a slot, and so many of its mean pauses. */
const PAUSES = 3;

/** An application tells more than its proxy, and that more than a bystander. Clients and pieces of traces tell least. */
function rankOf({ source, isOfClients, seen }: Kind, programs: Programs | undefined): number {
  if (isOfClients || seen?.text.startsWith(' ')) return 0;
  return programs?.isFront(source) ? 2 : programs?.servesSite(source) ? 3 : 1;
}

/** Returns the newest line of a kind that is unusual, or has risen. */
function lineOf(kind: Kind, programs: Programs | undefined, nowMs: Millis): Line[] {
  const { text = '', batches = [], risen = [] } = kind.seen ?? {};
  const atMs = batches.at(-1)?.atMs ?? 0;
  const beganMs = risen[0]?.atMs ?? 0;
  // Strangers knock at every port, so their lines can explain only a site.
  const isRisen = beganMs > 0 && kind.spell !== null && (!kind.isOfClients || programs?.servesSite(kind.source));
  if (text === '' || !(isRisen || isUnusual(kind))) return [];
  const dueMs = Math.round(atMs + slotMs + (PAUSES * (atMs - beganMs)) / risen.length);
  const rise = { beganMs, endedMs: nowMs > dueMs ? dueMs : 0, rank: rankOf(kind, programs) };
  return [{ atMs, text, ...(isRisen && { rise }) }];
}

/** The brokers get a newer line whenever the age of a rise has doubled. */
const versionOf = ({ atMs, rise }: Line): string =>
  rise ? `${rise.endedMs} ${Math.floor(Math.log2(1 + (atMs - rise.beganMs) / slotMs))}` : '';

/** Each source has its best line last. The sources of sites come first, because there is room only for a few. */
function thingsOf(kinds: readonly Kind[], programs: Programs | undefined, nowMs: Millis): FailingThing[] {
  const worthOf = (kind: Kind) => 2 * rankOf(kind, programs) + Number(isBreached(kind));
  const bySource = new Map<string, Line[]>();
  for (const kind of kinds.toSorted((a, b) => worthOf(a) - worthOf(b)))
    for (const line of lineOf(kind, programs, nowMs))
      bySource.set(kind.source, [...(bySource.get(kind.source) ?? []), line].slice(-shownMax));
  const topOf = (lines: readonly Line[]) => Math.max(...lines.map(({ rise }) => rise?.rank ?? -1));
  const sources = [...bySource].sort((a, b) => topOf(b[1]) - topOf(a[1]) || a[0].localeCompare(b[0]));
  return sources.slice(0, shownMax).map(([source, lines]) => ({
    name: (NEW_FAILURES + source).slice(0, 255),
    failure: lines.map(versionOf).sort().join(),
    isNew: false,
    readLines: async () => lines,
  }));
}

const partOf = ([part, { source, surge }]: readonly [string, Kind]): Figure => ({
  labels: sortedLabels({ ...labelsOfSource(source), part, what: 'one kind of line' }),
  value: Math.max(LEVEL_MIN, (surge.recent * 60_000) / slotMs),
});

export function watchLogFailures(ports: LogFailurePorts): Required<Watcher> {
  const { totals, file, clock, programs, onlyFloods } = ports;
  const state = restoreKinds(file);
  const { kinds, containers } = state;
  const earlierSurges = restoreUnitErrors(state.isOfEarlierRelease ? ports.unitErrorsFile : undefined);
  const startedAt = state.watchedMs;
  const failing = notableSeries('log.failing', 1, state.series);
  const parts = notableSeries('log.failing.part', 1);
  const errors = createUnitErrors();
  const inSlot = new Map<string, number>();
  let before: Totals<FailureCounts> | null = null;
  let lookedAt: Millis = 0;
  /** The time at which the present counter was first read. */
  let countedMs: Millis = 0;
  let slotAt = state.watchedMs;
  let saved = '';
  const save = (): void => saveKinds(file, state, failing.saved());

  /** What a container logs from its very first start on is its habit, as it would be if the agent had come later. */
  const isFirstStart = (source: string, now: Millis): boolean =>
    programs?.isYoung(source) === true && now - (containers.get(source) ?? now) < firstStartMs;

  function observe(counts: FailureCounts, known: FailureCounts, now: Millis): void {
    for (const [id, count] of counts === known ? [] : Object.entries(counts)) {
      const { source, lines, isGrave, isError, text } = count;
      const knownLines = known[id]?.lines ?? 0;
      if (lines === knownLines) continue;
      const added = lines > knownLines ? lines - knownLines : lines;
      const kind: Kind = kinds.get(id) ?? { source, usual: 0, lastAt: now, spell: null, surge: { ...NEW_SURGE } };
      if (isError && kind.surge.learnt === 0 && now - startedAt < slotMs * 2)
        Object.assign(kind.surge, earlierSurges.get(source));
      noteLine(kind, isGrave, now);
      kind.seen = withBatch(kind.seen, text, added, countedMs, Math.floor(clock.now()));
      if (!count.isSevere && isFirstStart(source, now)) kind.isHabit = true;
      kind.isOfClients = count.isOfClients && !(count.isHangUp && programs?.isWorker(source));
      setNewest(kinds, id, kind);
      inSlot.set(id, (inSlot.get(id) ?? 0) + added);
      if (isError) errors.count(source, added, lookedAt);
    }
  }

  function endSlot(now: Millis): void {
    // With a long --interval, a slot is longer.
    const scale = slotMs / (now - slotAt);
    for (const [id, kind] of kinds) observeSlot(kind.surge, scale * (inSlot.get(id) ?? 0), isUsual(kind));
    inSlot.clear();
    slotAt = now;
    programs?.refresh();
    for (const source of programs?.containers() ?? []) containers.recall(source, () => now);
  }

  function look(now: Millis): void {
    const current = totals();
    if (current !== null && current.run === before?.run) {
      // Logs that nobody reads are not silent.
      if (current.round === before.round) return;
      const stepMs = Math.min(now - lookedAt, gapMs);
      const watchedMs = (state.watchedMs += stepMs);
      observe(current.counts, before.counts, watchedMs);
      for (const [id, kind] of kinds) {
        judge(kind, watchedMs, stepMs);
        if (watchedMs - kind.lastAt > keptMs) kinds.delete(id);
      }
      if (watchedMs - slotAt >= slotMs) endSlot(watchedMs);
    } else countedMs = clock.now();
    before = current;
    lookedAt = now;
  }

  return {
    addTo(builder, now) {
      look(now);
      const breached = [...kinds].filter(
        ([, kind]) => isBreached(kind) && !kind.isOfClients && !programs?.servesSite(kind.source),
      );
      const told = breached.map(([, kind]) => kind).filter((kind) => isProven(kind) || isToldSurge(kind.surge));
      failing.update(
        now,
        onlyFloods ? [] : breached.map(([, { source }]) => ({ labels: labelsOfSource(source), value: 1 })),
      );
      parts.update(now, breached.map(partOf));
      failing.addTo(builder);
      parts.addTo(builder);
      errors.addTo(builder, told, now);
      const summary = `${told.length} ${Math.floor((state.watchedMs - 2 * gapMs) / SAVE_EVERY_MS)}`;
      if (summary !== saved) save();
      saved = summary;
    },
    failingThings: () => (onlyFloods ? [] : thingsOf([...kinds.values()], programs, clock.now())),
    stop: save,
  };
}
