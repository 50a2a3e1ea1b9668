// Turns the counts of access logs into the series of each site, and judges them slot by slot.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Totals } from '../../../../core/host/log-counts.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { HARMS, isTrouble, judgeSlot, type Judgment, NEW_JUDGMENT } from '../../../../core/host/sites/harm-judge.ts';
import type { RequestCounts } from '../../../../core/host/sites/request-counter.ts';
import type { Harm, Tally } from '../../../../core/host/sites/site-tally.ts';
import { type CounterFile, restored, savedIn } from '../host/counter-file.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import type { Watcher } from '../watcher.ts';

export interface SitesPorts {
  readonly totals: () => Totals<RequestCounts> | null;
  /** Keeps what is usual, and the trouble that goes on. */
  readonly file: CounterFile;
}

interface Site {
  readonly labels: Figure['labels'];
  readonly judgments: readonly (readonly [Harm, Judgment])[];
  /** The counts at the end of the last slot, and those within it. */
  counts: Tally;
  slot: Tally;
  slotAt: Millis;
}

const { slotMs, slotRequests, slotMaxMs, keptMs, max } = limits.sites;
const FILE_FORMAT = 'sites 1';
const SAVE_MS = 60_000;

function createSite(key: string, now: Millis, saved: Readonly<Record<string, unknown>> = {}): Site {
  const [container, unit, site = ''] = key.split('\n');
  return {
    labels: { ...(container && { 'container.name': container }), site, ...(unit && { 'systemd.unit.name': unit }) },
    judgments: (Object.keys(HARMS) as Harm[]).map((harm) => [
      harm,
      { ...restored(NEW_JUDGMENT, saved[harm]), recent: [], pending: [] },
    ]),
    counts: {},
    slot: {},
    slotAt: now,
  };
}

function endSlot(site: Site, counts: Tally, run: string, now: Millis): void {
  const before = (counts.requests ?? 0) < (site.counts.requests ?? 0) ? {} : site.counts;
  const slot: Tally = Object.fromEntries(
    Object.entries(counts).map(([key, count = 0]) => [key, count - (before[key as keyof Tally] ?? 0)]),
  );
  if (!slot.requests || ((slot.judged ?? 0) < slotRequests && now - site.slotAt < slotMaxMs)) return;
  for (const [harm, judgment] of site.judgments) judgeSlot(judgment, harm, slot, now - site.slotAt, run);
  site.counts = counts;
  site.slot = slot;
  site.slotAt = now;
}

/** Failures of different kinds add up, but a stalled request is also a slow one. The largest harm gives the reason. */
function problemsOf({ labels, judgments }: Site): (Figure & { readonly reason: string })[] {
  return Object.entries({ failing: 'judged', slow: 'timed' }).flatMap(([problem, of]) => {
    const troubled = judgments.flatMap(([harm, one]) => (HARMS[harm].of === of && isTrouble(one) ? one : []));
    const [worst] = troubled.sort((a, b) => b.shown - a.shown);
    if (worst === undefined) return [];
    const share = problem === 'slow' ? worst.shown : troubled.reduce((sum, one) => sum + one.shown, 0);
    const value = Math.max(0.01, Math.min(1, share));
    return { labels: sortedLabels({ ...labels, 'site.problem': problem }), value, reason: worst.reason };
  });
}

export function watchSites({ totals, file }: SitesPorts): Watcher {
  const { series, ...savedSites } = Object.fromEntries(savedIn(file, FILE_FORMAT));
  const saved = Object.entries(savedSites);
  const sites = new Map<string, Site>();
  const shares = notableSeries('site.problem', 0.01, series);
  const reasons = notableSeries('site.problem.reason', 1);
  let run: string | null = null;
  let judgedAt = Number.NEGATIVE_INFINITY;
  let savedAt = Number.NEGATIVE_INFINITY;

  function save(): void {
    const plain = Array.from(sites, ([key, { judgments }]) => [key, Object.fromEntries(judgments)]);
    const text = JSON.stringify({ ...Object.fromEntries(plain), series: shares.saved() }, (_, value: unknown) =>
      Array.isArray(value) ? undefined : value,
    );
    if (run !== null) file.save(FILE_FORMAT, text);
  }

  function judge(read: Totals<RequestCounts> | null, now: Millis): void {
    for (const [key, one] of saved.splice(0)) sites.set(key, createSite(key, now, one));
    if (read !== null && read.run !== run) for (const site of sites.values()) site.counts = {};
    for (const [key, counts] of Object.entries(read?.counts ?? {})) {
      if (!counts.judged && !sites.has(key)) continue;
      const site = cached(sites, key, () => createSite(key, now - slotMs));
      // The first reading may cover weeks.
      if (run === null) site.counts = counts;
      else endSlot(site, counts, read?.run ?? '', now);
    }
    run = read?.run ?? run;
    const newestFirst = [...sites].sort(([, a], [, b]) => b.slotAt - a.slotAt);
    for (const [key] of newestFirst.slice(2 * max)) sites.delete(key);
    for (const [key, site] of sites) {
      // A site is not idle while nobody reads its log.
      if (read === null) site.slotAt = Math.min(now, site.slotAt + (now - judgedAt));
      if (now - site.slotAt <= keptMs) continue;
      if (read?.counts[key] === undefined) sites.delete(key);
      else sites.set(key, { ...createSite(key, site.slotAt), counts: site.counts });
    }
    const problems = [...sites.values()].flatMap(problemsOf);
    shares.update(now, problems);
    reasons.update(
      now,
      problems.map(({ labels, reason }) => ({ labels: sortedLabels({ ...labels, reason }), value: 1 })),
    );
    judgedAt = now;
    if (sites.size === 0 || (problems.length === 0 && now - savedAt < SAVE_MS)) return;
    savedAt = now;
    save();
  }

  return {
    addTo(builder, now) {
      const read = totals();
      if (now - judgedAt >= slotMs) judge(read, now);
      for (const [key, { labels, slot, slotAt }] of sites) {
        const counts = read?.counts[key];
        if (counts === undefined || now - slotAt > keptMs) continue;
        const { ms = 0, timed = 0, sampled = 0 } = now - slotAt > slotMaxMs + slotMs ? {} : slot;
        builder.add('site.requests', labels, counts.requests ?? 0);
        builder.add('site.errors', labels, counts.errors ?? 0);
        if (counts.timed) builder.add('site.duration', labels, ms / timed / 1_000);
        if (counts.sampled) builder.add('site.sampled', labels, Math.sign(sampled));
      }
      shares.addTo(builder);
      reasons.addTo(builder);
    },
    stop: save,
  };
}
