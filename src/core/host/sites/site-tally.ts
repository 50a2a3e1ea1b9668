// Counts the requests of one site. One idea tells an outage from noise: a request is bad if its route has done better before.
//
// Invariant: paths and clients are kept only as hashes, and are no part of the counts.
import { hash32 } from '../../base/hash.ts';
import { sites } from '../../base/limits/sites.ts';
import type { Access } from './access-line.ts';
import { isSlow, learnPace, type Pace } from './pace.ts';

/** `failed` is a 5xx on a route that has worked, and `unproven` one on any other. `refused` is a 4xx or a loop. `stalled` is very slow. */
export type Harm = 'failed' | 'unproven' | 'refused' | 'slow' | 'stalled';

/**
 * `judged` leaves out the noise among `requests`, and `timed` those without a duration. A harm is counted with its mark, which is a status or a
 * step of time: `failed 502`. `any` counts a mark whether it is a harm or not, and `excused` a harm that the client may have caused.
 */
export type Tally = Partial<Record<Total | `${Harm | 'any' | 'excused'} ${string}`, number>>;
type Total = 'requests' | 'errors' | 'sampled' | 'judged' | 'timed' | 'ms' | `${Harm}Ms` | `${Harm}UsualMs`;

interface Route extends Pace {
  /** Rises with each success, and stays once it is `PROVEN`. Refusals lower it until then, so a login is seldom proven. */
  credit: number;
  /** The answers since the last success, and who got that. */
  misses: number;
  servedTo: number | null;
  successes: number;
  /** As `credit`, for the quick answers of a route that has the name of a stream. It stays at `MANY`. */
  quick: number;
}

const PROVEN = 3;
/** So many answers of one kind are no chance. */
const MANY = 20;
const LOOP_REDIRECTS = 5;
/** A stranger's trouble counts once in so many requests. So one crawler or guesser of passwords stays at 1 %. */
const STRANGER_REQUESTS = 100;
const STEPS_MS = [250, 1_000, 4_000, 16_000];
const LONG_POLL_MS = 10_000;
const STREAM = /poll(?:ing)?\b|\b(?:(?:web)?socket|ws|sse|events|stream|cable|watch=)\b/i;
const ID = /(?<=.\/)(?:[^/]*\d|[^/]{20})[^/]*/g;

/** Returns the value of a key. A full map forgets the key that was used least recently. */
export function recall<Key, Value>(
  map: Map<Key, Value>,
  key: Key,
  create: () => Value,
  max: number = sites.rememberedMax,
): Value {
  const known = map.get(key);
  // Moving a key is costly, and the order matters only near the limit.
  if (known !== undefined && map.size < 0.8 * max) return known;
  const value = known ?? create();
  if (!map.delete(key) && map.size >= max) map.delete(map.keys().next().value as Key);
  map.set(key, value);
  return value;
}

/** Keeps the name of the first parameter, because scanners try queries on pages that work. */
const pageOf = ({ method, path }: Access): string =>
  `${method} ${path.slice(0, 200).replace(/^https?:\/\/[^/]*|=.*|(?<=\?)\d.*/g, '')}`;

/** `/p/shoes` gives the hash of `/p/*`. A page at the top stands for itself, because scanners invent most paths there. */
const parentOf = (page: string): number => hash32(page.replace(/(?<=[^ ]\/)[^/?]+\/?(?:\?.*)?$/, '*'));

export class SiteTally {
  readonly counts: Tally = {};
  /** Routes that have never worked have their own room, so that a scanner pushes out no others. */
  readonly #routes = new Map<number, Route>();
  readonly #strays = new Map<number, Route>();
  readonly #pages = new Map<number, boolean>();
  readonly #redirects = new Map<number, { inRow: number }>();
  /** The value of `judged` from which each stranger counts again. */
  readonly #strangers = new Map<number, { from: number }>();
  #lastFailed: number | null = null;

  add(key: keyof Tally, amount: number): void {
    this.counts[key] = (this.counts[key] ?? 0) + amount;
  }

  hasServed(access: Access): boolean {
    return this.#pages.has(hash32(pageOf(access)));
  }

  judge(access: Access, weight: number, client: number, isRegular: boolean): void {
    const { status, method, ms } = access;
    const page = pageOf(access);
    const key = hash32(
      method +
        page
          .slice(method.length + 1)
          .replace(/\?.*/, '')
          .replace(ID, '*'),
    );
    const isRedirect = status > 300 && status < 400 && status !== 304 && method === 'GET';
    const isServed = status < 400 && !isRedirect;
    const create = (): Route =>
      this.#strays.get(key) ?? { credit: 0, misses: 0, servedTo: null, successes: 0, quick: 0, answers: 0, usualMs: 1 };
    const route = recall(isServed || this.#routes.has(key) ? this.#routes : this.#strays, key, create);
    const mayBeStream = route.quick < MANY && STREAM.test(access.path);
    if (mayBeStream) route.quick += status === 499 || (ms ?? 0) > 2_000 ? -MANY : Number(isServed);
    const isStream = status === 101 || route.usualMs > LONG_POLL_MS || mayBeStream;
    route.misses = isServed ? 0 : route.misses + 1;
    if (route.credit < PROVEN && !isRedirect) route.credit = Math.max(-10, route.credit + (isServed ? 1 : -3));
    if (isServed) {
      route.servedTo = client;
      route.successes++;
      recall(this.#pages, hash32(page), () => true);
      recall(this.#pages, parentOf(page), () => true);
      this.#redirects.delete(client);
      if (ms !== null && !isStream) this.#time(route, ms, weight);
      return this.add('judged', weight);
    }
    if (status === 499 && isStream) return;
    this.add(`any ${status}`, weight);
    if (isRedirect) {
      const inRow = ++recall(this.#redirects, client, () => ({ inRow: 0 })).inRow;
      if (Math.min(inRow, route.misses) < LOOP_REDIRECTS || route.credit < PROVEN)
        return this.add('judged', inRow === 1 ? weight : 0);
    }
    const harm = this.#harmOf(access, route);
    if (harm === null) return;
    if (harm === 'refused') this.add('errors', weight);
    if (!isRegular && this.#isOwnFault(access, harm, route, client))
      return this.add(`excused ${harm} ${status}`, weight);
    this.add('judged', weight);
    this.add(`${harm} ${status}`, weight);
  }

  #harmOf(access: Access, { credit, misses, servedTo, successes }: Route): Harm | null {
    const { status } = access;
    if (status === 501 || status === 505) return null;
    if (status >= 500 && servedTo !== null) return 'failed';
    if (status >= 499 && servedTo === null)
      return misses > 2 || this.#pages.has(parentOf(pageOf(access))) ? 'unproven' : null;
    const hasWorked = credit >= PROVEN || Math.min(successes, misses) >= MANY;
    // A crawler asks a good route for things that never were.
    return (status === 404 || status === 410 ? this.hasServed(access) : hasWorked) ? 'refused' : null;
  }

  /** One client can provoke a 500 or a refusal, but hardly a 502. */
  #isOwnFault({ status, agent }: Access, harm: Harm, route: Route, client: number): boolean {
    if (harm === 'failed') {
      const isAlone = client === this.#lastFailed && client !== route.servedTo;
      this.#lastFailed = client;
      return status === 500 && isAlone;
    }
    const { judged = 0 } = this.counts;
    const stranger = recall(this.#strangers, client, () => ({ from: 0 }));
    if (judged < stranger.from || /bot\b|crawl|spider/i.test(agent)) return true;
    stranger.from = judged + STRANGER_REQUESTS;
    return false;
  }

  #time(route: Route, ms: number, weight: number): void {
    const steps = STEPS_MS.filter((step) => ms > step);
    this.add('timed', weight);
    this.add('ms', ms * weight);
    for (const step of steps) this.add(`any ${step}ms`, weight);
    if (!isSlow(route, ms)) return learnPace(route, ms, 100_000);
    const harms: Harm[] = ms > Math.max(2_000, 10 * route.usualMs) ? ['slow', 'stalled'] : ['slow'];
    for (const harm of harms) {
      this.add(`${harm} ${steps.at(-1)}ms`, weight);
      this.add(`${harm}Ms`, ms * weight);
      this.add(`${harm}UsualMs`, route.usualMs * weight);
    }
  }
}
