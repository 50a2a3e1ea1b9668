// Finds the site and the time of each access line. A request without a name that can be trusted counts under the name of its log.
import { BoundedMap } from '../../base/bounded-map.ts';
import { cached } from '../../base/cached.ts';
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { sites as limits } from '../../base/limits/sites.ts';
import type { LineCounter, LogSource } from '../log-counts.ts';
import { type Access, parseAccessLine, timeOfLine } from './access-line.ts';
import { SiteTally } from './site-tally.ts';
import { OTHER_SITES, type RequestCounts } from './slot.ts';

interface Log {
  readonly name: string;
  /** Those who get its first answers. One of them may be a proxy, or the only user of an API. */
  readonly regulars: Set<number>;
  answers: number;
  hasSuccesses: boolean;
  /** The last two rounds that brought lines. */
  readMs: Millis;
  readBeforeMs: Millis;
  /** The oldest line of the last one. */
  firstMs: Millis;
}

const REGULAR_ANSWERS = 60;
const ON_EVERY_SITE = /^\/(?:$|\?|favicon|robots|sitemap)/;

/** Both `shop.access.log` and `shop/logs/access.log` give `shop`. */
function nameOfLog({ container, unit, file }: LogSource): string {
  const names = file
    .split('/')
    .map((part) => part.replace(/(?:^|[._-])(?:access|logs?|json|txt|var|\d[\d-]{5,})(?![a-z])/g, ''));
  return container || names.findLast(Boolean)?.replace(/^[._-]/, '') || unit.replace(/\.service$/, '') || 'web';
}

/** A line was written after the lines before it were read. So a wrong clock in a log cannot stop or stretch the time. */
function timeOf(log: Log, text: string, readMs: Millis): Millis {
  if (readMs !== log.readMs) {
    log.readBeforeMs = Math.min(log.readMs, readMs);
    log.readMs = readMs;
    log.firstMs = readMs;
  }
  const ownMs = timeOfLine(text);
  const atMs = ownMs <= readMs && readMs - ownMs <= limits.lateMaxMs ? Math.max(ownMs, log.readBeforeMs) : readMs;
  log.firstMs = Math.min(log.firstMs, atMs);
  return atMs;
}

/** @param withText true if the counts may name the paths that fail. */
export function createRequestCounter({ withText = false } = {}): LineCounter<RequestCounts> {
  const sites = new Map<string, SiteTally>();
  const logs = new BoundedMap<string, Log>(2 * limits.max);
  const candidates = new BoundedMap<number, { readonly addresses: Set<number>; answers: number }>(2 * limits.max);

  /** A header is `new` during its first answers. They are not judged, because no later request could end their alert. */
  function standingOf(
    key: string,
    { status, address }: Access,
    isRegular: boolean,
  ): 'site' | 'new' | 'nameless' | 'beyond' {
    if (sites.has(key)) return 'site';
    if (sites.size >= limits.byHeaderMax) return 'beyond';
    const create = () => ({ addresses: new Set<number>(), answers: 0 });
    const candidate = candidates.recall(hash32(key), create);
    if (status >= 200 && (status < 300 || status >= 499)) {
      candidate.answers++;
      if (candidate.addresses.size < limits.nameAddresses) candidate.addresses.add(hash32(address));
    }
    if (candidate.answers < limits.nameAnswers) return 'new';
    return isRegular || candidate.addresses.size >= limits.nameAddresses ? 'site' : 'nameless';
  }

  /** Traefik drops the router of a container that has stopped, and then answers 404 without a name. */
  function formerSite(place: string, access: Access): string | undefined {
    if (!access.isUnrouted || ON_EVERY_SITE.test(access.path)) return undefined;
    return [...sites].find(([key, site]) => key.startsWith(place) && site.routes.hasServed(access))?.[0];
  }

  function logOf(source: LogSource, place: string): Log {
    const create = (): Log => ({
      name: nameOfLog(source),
      regulars: new Set(),
      answers: 0,
      hasSuccesses: false,
      readMs: 0,
      readBeforeMs: 0,
      firstMs: 0,
    });
    return logs.recall(place + source.file, create);
  }

  return {
    take({ source, text, weight, readMs }) {
      const access = parseAccessLine(text);
      if (access === null) return false;
      const { status, host, method } = access;
      if (status === 0 && method === '') return true;
      const place = `${source.container}\n${source.unit}\n`;
      const log = logOf(source, place);
      const address = hash32(access.address);
      const browser = hash32(access.address + access.agent);
      if (status > 0 && (status < 300 || status >= 499) && log.answers++ < REGULAR_ANSWERS)
        log.regulars.add(address).add(browser);
      log.hasSuccesses ||= status === 200;
      const isRegular = log.regulars.has(browser);
      const name = /^[\w*][\w.:*-]{0,99}$/.test(access.name) ? access.name : '';
      const ofHost =
        place +
        host
          .toLowerCase()
          .replace(/^www\./, '')
          .slice(0, 100);
      const standing = name === '' && host !== '' ? standingOf(ofHost, access, isRegular) : 'nameless';
      const key = formerSite(place, access) ?? (standing === 'site' ? ofHost : place + (name || log.name));
      const hasRoom = standing !== 'beyond' && (sites.has(key) || sites.size < limits.max);
      const site = cached(sites, hasRoom ? key : OTHER_SITES, () => new SiteTally(withText));
      // Behind a proxy, only the user agent tells clients apart. Elsewhere a scanner could change it at will.
      const client = log.regulars.has(address) ? browser : address;
      const request = { atMs: timeOf(log, text, readMs), weight, client, isRegular, ...access };
      site.hasSuccesses ||= log.hasSuccesses;
      site.lateMs = request.atMs - log.firstMs;
      site.readMs = readMs;
      site.count(request);
      if (status !== 0 && standing !== 'new' && (!access.isUnrouted || site.routes.hasServed(access)))
        site.judge(request);
      return true;
    },
    counts(readMs) {
      // Only an idle site makes room. If busy ones displaced each other, none would be judged.
      const idleMs = sites.size >= limits.byHeaderMax ? limits.idleMs : Number.POSITIVE_INFINITY;
      for (const [key, site] of sites) if (readMs - site.readMs > idleMs) sites.delete(key);
      return Object.fromEntries(Array.from(sites, ([key, site]) => [key, site.counts(readMs)]));
    },
  };
}
