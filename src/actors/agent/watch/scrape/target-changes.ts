// Remembers what the leader knows of this agent's targets, so that a call has only the changes (targets.proto).
import { createHash } from 'node:crypto';
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { vedette } from '../../../../core/data/proto/proto.ts';
import { secretsHider, shownLabels } from '../../../../core/host/scrape-targets/shown-target.ts';
import type {
  DroppedTarget,
  ScrapeTargets,
  TargetLabels,
  TargetState,
} from '../../../../core/host/scrape-targets/target-state.ts';
import { cutText } from '../../../../core/base/text/cut-text.ts';

export interface Offered {
  readonly id: number;
  /** The key that the leader and the other agents know. The scraper's own may hold a secret. */
  readonly key: string;
  /** True once the leader has confirmed that it lists the target. */
  isListed: boolean;
}

interface Entry extends Offered {
  /** Changes with the description of the target. */
  readonly version: string;
  /** The scrape that the leader knows, and whether it has failed. */
  sentMs: Millis;
  sentError: string;
  offerAt: Millis;
}

export interface Changes {
  readonly fields: Pick<vedette.v1.ISyncTargetsRequest, 'added' | 'scraped' | 'removed' | 'total'>;
  /** False if there are only further scrapes with the same result. */
  readonly isNews: boolean;
  /** True if some changes did not fit. */
  readonly hasMore: boolean;
  /** Call this when the leader has applied them. */
  confirm(refused: readonly number[]): void;
}

const { callSizeMax, targetSizeMax, offerAgainMs, droppedMax, errorMax } = limits.targets;
const HEALTH_SIZE = 40;

const digest = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, 16);

function describe({ id, key }: Entry, target: TargetState | DroppedTarget): vedette.v1.IListedTarget {
  const hide = secretsHider('url' in target ? target.url : '');
  const common = { id, key, job: target.job, discoveredLabels: shownLabels(target.discoveredLabels, hide) };
  if (!('url' in target)) return { ...common, isDropped: true };
  const { url, labels, intervalMs, timeoutMs, isLoopback, isLocal = false } = target;
  return { ...common, url: hide(url), labels, intervalMs, timeoutMs, isLoopback, isLocal };
}

function healthOf(id: number, target: TargetState) {
  const { url, health, lastError, durationMs, samples } = target;
  const error = lastError && cutText(secretsHider(url)(lastError), errorMax);
  return { id, atMs: scrapedMs(target), isUp: health === 'up', error, durationMs, samples };
}

const scrapedMs = ({ health, lastScrapeMs }: TargetState): Millis => (health === 'unknown' ? 0 : lastScrapeMs);

export class TargetChanges {
  /** By the scraper's key. */
  #entries = new Map<string, Entry>();
  readonly #removed = new Set<number>();
  readonly #digests = new WeakMap<TargetLabels, string>();
  #ids = 0;

  get(key: string): Offered | undefined {
    return this.#entries.get(key);
  }

  /** The next changes have all targets. */
  restart(): void {
    this.#removed.clear();
    for (const entry of this.#entries.values()) Object.assign(entry, { isListed: false, sentMs: 0, offerAt: 0 });
  }

  /** @param at a monotonic time. */
  next(scraper: ScrapeTargets, at: Millis): Changes {
    const [active, dropped] = [scraper.targets(), scraper.dropped()];
    const added = new Map<Entry, vedette.v1.IListedTarget>();
    const scraped = new Map<Entry, TargetState>();
    const current = this.#update(active, dropped.slice(0, droppedMax));
    let size = 0;
    // The others take over by the list, so it goes before the results.
    for (const [entry, target] of current) {
      if (entry.isListed || at < entry.offerAt || size >= callSizeMax) continue;
      const listed = describe(entry, target);
      const { length } = JSON.stringify(listed);
      if (length > targetSizeMax) entry.offerAt = Number.POSITIVE_INFINITY;
      else if (added.set(entry, listed)) size += length;
    }
    for (const [entry, target] of current) {
      if (!('url' in target) || scrapedMs(target) === entry.sentMs || size >= callSizeMax) continue;
      if (!entry.isListed && !added.has(entry)) continue;
      scraped.set(entry, target);
      size += HEALTH_SIZE + Math.min(target.lastError.length, errorMax);
    }
    const removed = [...this.#removed];
    const results = Array.from(scraped, ([entry, target]) => [entry, healthOf(entry.id, target)] as const);
    const isNew = ([{ sentMs, sentError }, { error }]: (typeof results)[number]) =>
      sentMs === 0 || (sentError === '') !== (error === '');
    const total = active.length + dropped.length;
    return {
      fields: { added: [...added.values()], scraped: results.map(([, health]) => health), removed, total },
      isNews: added.size > 0 || removed.length > 0 || results.some(isNew),
      hasMore: size >= callSizeMax,
      confirm: (refused) => {
        const isRefused = new Set(refused);
        for (const id of removed) this.#removed.delete(id);
        for (const entry of added.keys())
          if (isRefused.has(entry.id)) entry.offerAt = at + offerAgainMs;
          else entry.isListed = true;
        for (const [entry, { atMs, error }] of results)
          if (entry.isListed) Object.assign(entry, { sentMs: atMs, sentError: error });
      },
    };
  }

  #update(active: readonly TargetState[], dropped: readonly DroppedTarget[]): [Entry, TargetState | DroppedTarget][] {
    const before = this.#entries;
    const entries = new Map<string, Entry>();
    const current: [Entry, TargetState | DroppedTarget][] = [];
    const digestOf = (labels: TargetLabels) => cached(this.#digests, labels, () => digest(JSON.stringify(labels)));
    const keep = (key: string, version: string, target: TargetState | DroppedTarget) => {
      const known = before.get(key);
      const entry =
        known?.version === version
          ? known
          : { id: ++this.#ids, key: digest(key), version, isListed: false, sentMs: 0, sentError: '', offerAt: 0 };
      entries.set(key, entry);
      current.push([entry, target]);
    };
    for (const target of active) {
      const { key, labels, discoveredLabels, intervalMs, timeoutMs, isLocal } = target;
      keep(key, `${digestOf(labels)} ${digestOf(discoveredLabels)} ${intervalMs} ${timeoutMs} ${isLocal}`, target);
    }
    // A discovery may give the same labels twice.
    const repeats = new Map<string, number>();
    for (const target of dropped) {
      const name = `dropped ${target.job} ${digestOf(target.discoveredLabels)}`;
      repeats.set(name, (repeats.get(name) ?? 0) + 1);
      keep(`${name} ${repeats.get(name)}`, '', target);
    }
    // Those that are not confirmed count too, because only the answer may have been lost.
    for (const [key, entry] of before) if (entries.get(key) !== entry) this.#removed.add(entry.id);
    this.#entries = entries;
    return current;
  }
}
