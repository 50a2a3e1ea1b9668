// Turns the counts of access logs into the series of each site and of its problems.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Totals } from '../../../../core/host/log-counts.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import type { RequestCounts, SiteCounts } from '../../../../core/host/sites/slot.ts';
import { type CounterFile, savedIn } from '../host/counter-file.ts';
import { notableSeries } from '../notable-series.ts';
import type { Watcher } from '../watcher.ts';
import { createSite, judgeSite, problemsOf, savedSite, type Site, type SiteProblem } from './judged-site.ts';

export interface SitesPorts {
  readonly totals: () => Totals<RequestCounts> | null;
  /** Keeps what is usual, and the trouble that goes on. */
  readonly file: CounterFile;
}

export interface SitesWatcher extends Watcher {
  /** The labels of the sites whose requests are judged. */
  judged(): readonly Site['labels'][];
}

const { slotMs, slotMaxMs, keptMs, max } = limits.sites;
const FILE_FORMAT = 'sites 1';
const SAVE_MS = 60_000;
const NO_COUNTS: SiteCounts = { hasSuccesses: false, lateMs: 0, closed: [], open: null };

function createProblemSeries(saved: unknown) {
  const shares = notableSeries('site.problem', 0.01, saved);
  const reasons = notableSeries('site.problem.reason', 1);
  const ages = notableSeries('site.problem.age', 1);
  const calms = notableSeries('site.problem.calm', 0);
  const parts = notableSeries('site.problem.part', 0.01);
  const withLabels = ({ labels }: SiteProblem, more: Site['labels']) => sortedLabels({ ...labels, ...more });
  const reasonOf = (one: SiteProblem) =>
    withLabels(one, { reason: one.reason, ...(!one.isShare && { value: 'unknown' }) });
  return {
    saved: shares.saved,
    update(problems: readonly SiteProblem[], now: Millis, readMs: Millis): void {
      shares.update(now, problems);
      reasons.update(
        now,
        problems.map((one) => ({ labels: reasonOf(one), value: 1 })),
      );
      ages.update(
        now,
        problems.map(({ labels, firstMs }) => ({ labels, value: (readMs - firstMs) / 1_000 })),
      );
      calms.update(
        now,
        problems.map(({ labels, lastMs }) => ({ labels, value: Math.max(0, readMs - lastMs) / 1_000 })),
      );
      parts.update(
        now,
        problems.flatMap((one) =>
          one.parts.map(({ level, ...names }) => ({ labels: withLabels(one, names), value: level })),
        ),
      );
    },
    all: [shares, reasons, ages, calms, parts],
  };
}

export function watchSites({ totals, file }: SitesPorts): SitesWatcher {
  const { series: savedSeries, ...savedSites } = Object.fromEntries(savedIn(file, FILE_FORMAT));
  const saved = Object.entries(savedSites);
  const sites = new Map<string, Site>();
  const series = createProblemSeries(savedSeries);
  let last: Totals<RequestCounts> | null = null;
  let firstReadMs: Millis = 0;
  let lookedAt = Number.NEGATIVE_INFINITY;
  let written = { at: Number.NEGATIVE_INFINITY, outline: '[]' };

  function save(isRoutine = false): void {
    const plain = Object.fromEntries(Array.from(sites, ([key, site]) => [key, savedSite(site)]));
    if (last !== null) file.save(FILE_FORMAT, JSON.stringify({ ...plain, series: series.saved() }), isRoutine);
  }

  function judge(read: Totals<RequestCounts>, now: Millis): void {
    const { run, counts, readMs } = read;
    for (const [key, one] of saved.splice(0)) sites.set(key, createSite(key, now, readMs, one));
    if (run !== last?.run) firstReadMs = readMs;
    for (const [key, site] of sites) if (run !== last?.run || counts[key] === undefined) site.slot = null;
    last = read;
    for (const [key, one] of Object.entries(counts)) {
      const hasNews = one.closed.length > 0 || one.open !== null;
      if (!sites.has(key) && !(one.judged && hasNews)) continue;
      const silentMs = (one.closed[0] ?? one.open ?? { beganMs: 0 }).beganMs - firstReadMs;
      const site = cached(sites, key, () => createSite(key, now, readMs, {}, Math.max(0, silentMs)));
      judgeSite(site, one, run, readMs, now);
    }
    for (const [key, site] of sites) if (counts[key] === undefined) judgeSite(site, NO_COUNTS, run, readMs, now);
  }

  function forget(now: Millis): void {
    const newestFirst = sites.size > 2 * max ? [...sites].sort(([, a], [, b]) => b.usedAt - a.usedAt) : [];
    for (const [key] of newestFirst.slice(2 * max)) sites.delete(key);
    for (const [key, { usedAt }] of sites) if (now - usedAt > keptMs) sites.delete(key);
  }

  function look(read: Totals<RequestCounts> | null, now: Millis): void {
    // A site is not idle while nobody reads its log.
    if (read === null) for (const site of sites.values()) site.usedAt = Math.min(now, site.usedAt + (now - lookedAt));
    else judge(read, now);
    lookedAt = now;
    if (last === null) return;
    forget(now);
    const problems = [...sites.values()].flatMap(problemsOf);
    series.update(problems, now, last.readMs);
    const outline = JSON.stringify(problems.map(({ labels, parts }) => [labels, parts.map(({ part }) => part)]));
    const hasLearnt = now - written.at >= SAVE_MS && [...sites.values()].some(({ usedAt }) => usedAt > written.at);
    if (!hasLearnt && outline === written.outline) return;
    save(outline === written.outline);
    written = { at: now, outline };
  }

  return {
    addTo(builder, now) {
      const read = totals();
      if (read?.round !== last?.round || read?.run !== last?.run || now - lookedAt >= slotMs) look(read, now);
      for (const [key, { labels, slot, usedAt }] of sites) {
        const counts = read?.counts[key];
        if (counts === undefined) continue;
        const { ms = 0, timed = 0, sampled = 0 } = slot?.counts ?? {};
        const isRecent = now - usedAt <= slotMaxMs + slotMs;
        builder.add('site.requests', labels, counts.requests ?? 0);
        builder.add('site.errors', labels, counts.errors ?? 0);
        if (counts.timed) builder.add('site.duration', labels, isRecent ? ms / timed / 1_000 : Number.NaN);
        if (counts.sampled) builder.add('site.sampled', labels, isRecent ? Math.sign(sampled) : 0);
      }
      for (const one of series.all) one.addTo(builder);
    },
    judged: () => Array.from(sites.values(), ({ labels }) => labels),
    stop: save,
  };
}
