// What the agent knows of one site: what is usual for it, and its troubles.
import type { Millis } from '../../../../core/base/ids.ts';
import { isObject } from '../../../../core/base/is-object.ts';
import { limits } from '../../../../core/base/limits.ts';
import { objectOf } from '../../../../core/base/text/loose-json.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import {
  type Assumption,
  LEARNING_MS,
  NEW_ASSUMPTION,
  silentSlots,
  withAssumed,
} from '../../../../core/host/sites/errors-only.ts';
import { HARMS, isTold, NEW_JUDGMENT } from '../../../../core/host/sites/harm-judge.ts';
import type { Harm, SiteCounts, Slot } from '../../../../core/host/sites/slot.ts';
import { type Problem, TERMS, totalOf, type Trial } from '../../../../core/host/sites/trial.ts';
import {
  followTrouble,
  judgeTrouble,
  pathsText,
  type ShownPart,
  shownParts,
  type Trouble,
} from '../../../../core/host/sites/trouble.ts';
import { migrateJudgment } from '../../migrations/missing-fields.ts';
import { restored } from '../host/counter-file.ts';
import type { Figure } from '../notable-series.ts';

type Saved = Readonly<Record<string, unknown>>;

export interface Site {
  readonly labels: Figure['labels'];
  readonly troubles: readonly Trouble[];
  /** Null once the site's log has had a success. */
  assumption: Assumption | null;
  /** The last slot that was judged, if it is of the present counter. */
  slot: Slot | null;
  /** The time up to which its log is judged, by the counter's clock. */
  judgedMs: Millis;
  lateMs: Millis;
  /** The monotonic time of its last request. */
  usedAt: Millis;
}

export interface SiteProblem extends Figure {
  readonly reason: string;
  /** False if the log has only errors, or if only the failing paths were counted. The value is then 1. */
  readonly isShare: boolean;
  /** The times of its first and its last bad request. */
  readonly firstMs: Millis;
  readonly lastMs: Millis;
  readonly parts: readonly ShownPart[];
}

const PROBLEMS: readonly Problem[] = ['failing', 'refused', 'slow'];
/** For each harm, the one that tells of the same requests. */
const GRAVER: Partial<Record<Harm, Harm>> = { refused: 'shut', lone: 'failed', broken: 'failed' };
const NO_TOTAL = { bad: 0, firstMs: 0, lastMs: 0 };
const NO_PART = { ...NO_TOTAL, path: '', successes: 0, recent: 0, good: 0, ms: 0 };
const LATE_MS: Millis = 45_000;

function restoreTrial(harm: Harm, saved: Saved, nowMs: Millis): Trial {
  const judgment = { ...restored(NEW_JUDGMENT, migrateJudgment(saved)), recent: [], pending: [] };
  const { bad, firstMs } = restored({ ...NO_TOTAL, firstMs: nowMs - TERMS[harm].spanMs }, saved['total']);
  // Nobody has read the log meanwhile, so that time is no silence.
  const total = { harm, mark: judgment.mark, route: '', ms: 0, successes: 0, bad, firstMs, lastMs: nowMs };
  return { harm, judgment, hurts: isTold(judgment) ? [total] : [] };
}

function restoreTrouble(harm: Harm, { rest, parts, ...saved }: Saved, nowMs: Millis): Trouble {
  const savedParts = Object.entries(objectOf(parts)).slice(0, limits.sites.partsMax);
  return {
    ...restoreTrial(harm, saved, nowMs),
    unexplained: [],
    rest: isObject(rest) ? restoreTrial(harm, rest, nowMs) : null,
    parts: new Map(savedParts.map(([id, part]) => [id, { ...restored(NO_PART, part), lastMs: nowMs }])),
  };
}

/** @param silentMs the time for which its log was read before its first line. */
export function createSite(key: string, now: Millis, nowMs: Millis, saved: Saved = {}, silentMs = 0): Site {
  const [container, unit, site = ''] = key.split('\n');
  const troubles = (Object.keys(HARMS) as Harm[]).map((harm) => restoreTrouble(harm, objectOf(saved[harm]), nowMs));
  const hasServed = troubles.some(({ harm, judgment }) => harm === 'failed' && judgment.all > 2 * judgment.bad);
  const fresh = { ...NEW_ASSUMPTION, learntMs: silentMs >= LEARNING_MS ? LEARNING_MS : 0 };
  return {
    labels: { ...(container && { 'container.name': container }), site, ...(unit && { 'systemd.unit.name': unit }) },
    troubles,
    assumption: hasServed && !isObject(saved['assumption']) ? null : restored(fresh, saved['assumption']),
    slot: null,
    judgedMs: nowMs - silentMs,
    lateMs: 0,
    usedAt: now,
  };
}

/** Returns plain JSON for the next agent. */
export function savedSite({ troubles, assumption }: Site): Saved {
  const ofTrial = ({ judgment, hurts }: Trial) => {
    const { recent: _, pending: __, ...figures } = judgment;
    return { ...figures, total: isTold(judgment) ? totalOf(hurts) : undefined };
  };
  const ofHarms = troubles.map(({ rest, parts, ...trial }) => [
    trial.harm,
    { ...ofTrial(trial), ...(rest && { rest: ofTrial(rest), parts: Object.fromEntries(parts) }) },
  ]);
  return { ...Object.fromEntries(ofHarms), assumption };
}

export function judgeSite(site: Site, counts: SiteCounts, run: string, readMs: Millis, now: Millis): void {
  if (counts.hasSuccesses) site.assumption = null;
  const { troubles, assumption } = site;
  const isCalm = troubles.every(({ judgment }) => judgment.score === 0);
  if (isCalm && assumption === null && (counts.closed.at(-1)?.number ?? -1) <= (site.slot?.number ?? -1)) return;
  function take(slot: Slot): void {
    for (const whole of assumption === null ? [slot] : withAssumed(assumption, slot))
      for (const trouble of troubles) judgeTrouble(trouble, whole, run);
    site.judgedMs = slot.endedMs;
  }
  const passUntil = (untilMs: Millis) => assumption && silentSlots(site.judgedMs, untilMs).forEach(take);
  for (const slot of counts.closed.filter(({ number }) => number > (site.slot?.number ?? -1))) {
    passUntil(slot.beganMs);
    take(slot);
    site.slot = slot;
    site.usedAt = now;
  }
  site.lateMs = counts.lateMs;
  // A server that buffers its log may still bring lines of the time since then.
  const knownMs = readMs - 1.2 * counts.lateMs;
  passUntil(Math.min(knownMs, counts.open?.beganMs ?? knownMs));
  const hasGraver = (own: Harm) => troubles.some(({ harm, judgment }) => harm === GRAVER[own] && isTold(judgment));
  for (const trouble of troubles) followTrouble(trouble, counts.open, knownMs, !hasGraver(trouble.harm));
}

/** Failures of different kinds add up, but a stalled request is also a slow one. The largest harm gives the reason. */
export function problemsOf({ labels, troubles, assumption, lateMs }: Site): SiteProblem[] {
  if (!troubles.some(({ judgment }) => isTold(judgment))) return [];
  return PROBLEMS.flatMap((problem) => {
    const told = troubles.filter(({ harm, judgment }) => TERMS[harm].problem === problem && isTold(judgment));
    const [worst, ...others] = told.map(({ judgment }) => judgment).sort((a, b) => b.shown - a.shown);
    if (worst === undefined) return [];
    // After a restart, a trouble counts all requests with its status, also those of the others.
    const overlap = problem === 'slow' || told.some(({ judgment }) => judgment.blindMs > 0);
    const share = overlap ? worst.shown : others.reduce((sum, one) => sum + one.shown, worst.shown);
    const isShare = assumption === null && told.some(({ harm }) => harm !== 'broken');
    const late = lateMs < LATE_MS ? '' : ' (its server buffers the log, so this is told late)';
    const { firstMs, lastMs } = totalOf(told.flatMap(({ hurts }) => hurts));
    return {
      labels: sortedLabels({ ...labels, 'site.problem': problem }),
      value: isShare ? Math.max(0.01, Math.min(1, share)) : 1,
      isShare,
      reason: worst.reason + pathsText(told) + late,
      firstMs,
      lastMs,
      parts: told.flatMap(shownParts),
    };
  });
}
