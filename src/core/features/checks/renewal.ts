// Chooses the certificate that the alert `certificate-expires` is about.
//
// Invariants
//   1. A certificate with a short life counts only once its renewal is overdue. Otherwise a new one would alert, too.
//   2. A certificate counts for a while after it was last seen, because the servers behind one address are not renewed together.
//   3. It does not age meanwhile. So one that was replaced in time never begins an alert.
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';

export interface Validity {
  readonly fromMs: Millis;
  readonly endMs: Millis;
}

export interface Renewal {
  readonly endMs: Millis;
  /** The time since it was last seen; 0 if the last run saw it. */
  readonly unseenMs: Millis;
}

const { shortLifeMs, serverShare, authorityShare, unseenRuns, unseenMinMs, unseenMaxMs, gapFactor, rememberedMax } =
  limits.checks.certificates;

/** The ends of the certificates that count. @param path begins with the server's own. */
export const countedEnds = (path: readonly Validity[], now: Millis): Millis[] =>
  path.flatMap(({ fromMs, endMs }, at) => {
    const lifeMs = endMs - fromMs;
    return lifeMs >= shortLifeMs || endMs - now < lifeMs * (at === 0 ? serverShare : authorityShare) ? endMs : [];
  });

export const leftMs = ({ endMs, unseenMs }: Renewal, now: Millis): Millis => endMs + unseenMs - now;

export const mostUrgent = (all: readonly Renewal[]): Renewal | undefined =>
  all.toSorted((a, b) => leftMs(a, 0) - leftMs(b, 0))[0];

/** The certificates that the runs of one check have seen. Times are monotonic. */
export class SeenCertificates {
  /** By their ends; the last seen comes last. `gap` is the largest number of runs after which one has returned. */
  private readonly seen = new BoundedMap<Millis, { readonly at: Millis; readonly run: number; readonly gap: number }>(
    rememberedMax,
  );
  private runs = 0;

  /** @param endMs null if no certificate of this run counts. */
  note(endMs: Millis | null, at: Millis): void {
    const run = ++this.runs;
    if (endMs === null) return;
    const before = this.seen.get(endMs);
    this.seen.set(endMs, { at, run, gap: before === undefined ? 0 : Math.max(before.gap, run - before.run) });
  }

  renewal(everyMs: Millis, now: Millis): Renewal | undefined {
    const counted = [...this.seen].flatMap(([endMs, { at, run, gap }]) => {
      const keptMs = Math.min(unseenMaxMs, Math.max(unseenMinMs, everyMs * Math.max(unseenRuns, gapFactor * gap)));
      const missed = this.runs - run;
      return missed * everyMs > keptMs ? [] : { endMs, unseenMs: missed === 0 ? 0 : Math.round(now - at) };
    });
    return mostUrgent(counted);
  }
}
