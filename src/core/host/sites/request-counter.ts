// Finds the site of each access line. A request without a name that can be trusted counts under the name of its log.
import { hash32 } from '../../base/hash.ts';
import { sites as limits } from '../../base/limits/sites.ts';
import type { LineCounter, LogSource } from '../log-counts.ts';
import { type Access, parseAccessLine } from './access-line.ts';
import { recall, SiteTally, type Tally } from './site-tally.ts';

/** A key has the container, the unit and the name of a site, each on a line. */
export type RequestCounts = Readonly<Record<string, Tally>>;

/** Those who get the first answers of a log are its regular clients. One of them may be a proxy, or the only user of an API. */
const REGULAR_ANSWERS = 60;
const ON_EVERY_SITE = /^\/(?:$|\?|favicon|robots|sitemap)/;

/** Both `shop.access.log` and `shop/logs/access.log` give `shop`. */
function nameOfLog({ container, unit, file }: LogSource): string {
  const names = file
    .split('/')
    .map((part) => part.replace(/(?:^|[._-])(?:access|logs?|json|txt|var|\d[\d-]{5,})(?![a-z])/g, ''));
  return container || names.findLast(Boolean)?.replace(/^[._-]/, '') || unit.replace(/\.service$/, '') || 'web';
}

export function createRequestCounter(): LineCounter<RequestCounts> {
  const sites = new Map<string, SiteTally>();
  const logs = new Map<string, { readonly name: string; readonly regulars: Set<number>; answers: number }>();
  const candidates = new Map<number, { readonly addresses: Set<number>; answers: number }>();

  /** A header is `new` during its first answers. They are not judged, because no later request could end their alert. */
  function standingOf(key: string, { status, address }: Access, isRegular: boolean): 'site' | 'new' | 'nameless' {
    if (sites.has(key)) return 'site';
    if (sites.size >= limits.max / 2) return 'nameless';
    const candidate = recall(candidates, hash32(key), () => ({ addresses: new Set<number>(), answers: 0 }));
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
    return [...sites].find(([key, site]) => key.startsWith(place) && site.hasServed(access))?.[0];
  }

  return {
    take({ source, text, weight }) {
      const access = parseAccessLine(text);
      if (access === null) return false;
      const { status, host } = access;
      const place = `${source.container}\n${source.unit}\n`;
      const log = recall(logs, place + source.file, () => ({
        name: nameOfLog(source),
        regulars: new Set<number>(),
        answers: 0,
      }));
      const address = hash32(access.address);
      const browser = hash32(access.address + access.agent);
      if (status > 0 && (status < 300 || status >= 499) && log.answers++ < REGULAR_ANSWERS)
        log.regulars.add(address).add(browser);
      const isRegular = log.regulars.has(browser);
      const name = /^[\w*][\w.:*-]{0,99}$/.test(access.name) ? access.name : '';
      const ofHost =
        place +
        host
          .toLowerCase()
          .replace(/^www\./, '')
          .slice(0, 100);
      const standing = name === '' && host !== '' ? standingOf(ofHost, access, isRegular) : 'nameless';
      const former = formerSite(place, access);
      const key = former ?? (standing === 'site' ? ofHost : place + (name || log.name));
      const site = recall(sites, key, () => new SiteTally(), limits.max);
      site.add('requests', weight);
      if (weight > 1) site.add('sampled', weight);
      if (status >= 500) site.add('errors', weight);
      if (status === 0 || standing === 'new' || (access.isUnrouted && !site.hasServed(access))) return true;
      // Behind a proxy, only the user agent tells clients apart. Elsewhere a scanner could change it at will.
      site.judge(access, weight, log.regulars.has(address) ? browser : address, isRegular);
      return true;
    },
    counts: () => Object.fromEntries(Array.from(sites, ([key, { counts }]) => [key, { ...counts }])),
  };
}
