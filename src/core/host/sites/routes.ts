// What the routes of a site have done so far. A route is a method and a path without its ids.
import { BoundedMap } from '../../base/bounded-map.ts';
import { hash32 } from '../../base/hash.ts';
import type { Millis } from '../../base/ids.ts';
import { sites } from '../../base/limits/sites.ts';
import type { Access } from './access.ts';
import type { Pace } from './pace.ts';
import type { Client } from './visitors.ts';

export interface Route extends Pace {
  readonly id: number;
  /** Its path without anything that may be an id or a secret; '' if no text may leave the counter. */
  readonly shape: string;
  /** The first few different clients that it has served. */
  readonly users: Client[];
  /** Rises with each success, and stays once it is `MANY`. Until then, refusals between successes lower it. So a login is seldom proven. */
  credit: number;
  /** The answers since the last success, and the time of the first of them. */
  misses: number;
  missedMs: Millis;
  /** The refusals among them, and the most that a success has ever followed. */
  refusals: number;
  refusalsMost: number;
  /** The last client that it has served, and how often in a row. */
  servedTo: Client | null;
  servedInRow: number;
  servedMs: Millis;
  successes: number;
  /** The 5xx of visitors since the last success. `only` is their client, until another one shares them. */
  streak: { only: Client | null; uncounted: number; readonly firstMs: Millis; lastMs: Millis } | null;
  /** The `successes` at which it is trusted again, after it was broken. */
  doubtedUntil: number;
  /** As `credit`, for the quick answers of a route that has the name of a stream. */
  quick: number;
}

const PROVEN = 3;
/** So many answers of one kind are no chance. */
const MANY = 20;
const LONG_POLL_MS = 10_000;
const STREAM = /poll(?:ing)?\b|\b(?:(?:web)?socket|ws|sse|events|stream|cable|watch=)\b/i;
const ASKS_TO_WAIT = /[?&][\w-]{0,20}(?:timeout|wait)[\w-]{0,20}=[1-9]/i;
const ID = /(?<=.\/)(?:[^/]*\d|[^/]{20})[^/]*/g;

/** Keeps the name of the first parameter, because scanners try queries on pages that work. */
const pageOf = ({ method, path }: Access): string =>
  `${method} ${path.slice(0, 200).replace(/^https?:\/\/[^/]*|=.*|(?<=\?)\d.*/g, '')}`;

/** `/p/shoes` gives the hash of `/p/*`. A page at the top stands for itself, because scanners invent most paths there. */
const parentOf = (page: string): number => hash32(page.replace(/(?<=[^ ]\/)[^/?]+\/?(?:\?.*)?$/, '*'));

/** Only a path that has worked for several clients is named. So no visitor can invent it, and it is nobody's own. */
export const publicPath = ({ shape, users }: Route): string => (users.length >= PROVEN ? shape : '');

/** `/users/ann/invoices` gives `/users/*`. What follows the first word is often a name or a secret. */
function shapeOf(path: string): string {
  const [, start, rest] =
    /^((?:\/api)?(?:\/v\d)?\/(?:[a-z_-]{1,14}(?:\.[a-z]{1,4})?)?)(?:(\/[^?]*)?(?:\?.*)?)$/i.exec(path) ?? [];
  return start === undefined ? '' : start + (rest === undefined ? '' : '/*');
}

export const isFrontPage = (access: Access): boolean => pageOf(access) === 'GET /';
const isMissing = ({ status }: Access): boolean => status === 404 || status === 410;

export const isOnlyUser = (route: Route, client: Client): boolean =>
  route.servedTo === client && route.servedInRow >= MANY;

/** Notes a 5xx. Returns the failures that it proves: none until a second client fails, and then also the earlier ones. */
export function breakRoute(route: Route, client: Client, atMs: Millis, weight: number) {
  if (route.streak === null || Math.abs(atMs - route.streak.lastMs) > sites.brokenMs)
    route.streak = { only: client, uncounted: 0, firstMs: atMs, lastMs: atMs };
  const { streak } = route;
  streak.lastMs = atMs;
  streak.uncounted += weight;
  if (streak.only === client) return null;
  const proven = { weight: streak.uncounted, firstMs: streak.firstMs };
  streak.only = null;
  streak.uncounted = 0;
  route.doubtedUntil = route.successes + MANY;
  return proven;
}

/** True if the answer took just as long as a number in the query says, in seconds or milliseconds. */
function takesAskedTime({ path, ms }: Access): boolean {
  if (ms === null || ms < LONG_POLL_MS / 2) return false;
  const numbers = Array.from(path.matchAll(/=(\d{1,6})(?!\d)/g), ([, figure]) => Number(figure));
  return numbers.some((asked) => [asked, 1_000 * asked].some((askedMs) => ms >= askedMs && ms < 1.02 * askedMs));
}

/** True if the client has chosen how long the request takes. Call it once for each request. */
export function isStream(route: Route, access: Access, isServed: boolean): boolean {
  const { path, status, ms } = access;
  const mayBeStream = route.quick < MANY && STREAM.test(path);
  if (mayBeStream) route.quick += status === 499 || (ms ?? 0) > 2_000 ? -MANY : Number(isServed);
  const isKnown = status === 101 || route.usualMs > LONG_POLL_MS || mayBeStream;
  return isKnown || ASKS_TO_WAIT.test(path) || takesAskedTime(access);
}

export class Routes {
  /** Routes that have never worked have their own room, so that a scanner pushes out no others. */
  readonly #working = new BoundedMap<number, Route>(sites.rememberedMax);
  readonly #strays = new BoundedMap<number, Route>(sites.rememberedMax);
  readonly #pages = new BoundedMap<number, boolean>(sites.rememberedMax);
  readonly #namesPaths: boolean;

  constructor(namesPaths: boolean) {
    this.#namesPaths = namesPaths;
  }

  hasServed(access: Access): boolean {
    return this.#pages.has(hash32(pageOf(access)));
  }

  hasServedSibling(access: Access): boolean {
    return this.#pages.has(parentOf(pageOf(access)));
  }

  #routeOf(access: Access, isServed: boolean): Route {
    const { method } = access;
    const path = pageOf(access).slice(method.length + 1);
    const id = hash32(method + path.replace(/\?.*/, '').replace(ID, '*'));
    const create = (): Route =>
      this.#strays.get(id) ?? {
        id,
        shape: this.#namesPaths ? shapeOf(path) : '',
        users: [],
        credit: 0,
        misses: 0,
        missedMs: 0,
        refusals: 0,
        refusalsMost: 0,
        servedTo: null,
        servedInRow: 0,
        servedMs: 0,
        successes: 0,
        streak: null,
        doubtedUntil: 0,
        quick: 0,
        answers: 0,
        usualMs: 1,
      };
    return (isServed || this.#working.has(id) ? this.#working : this.#strays).recall(id, create);
  }

  serve(access: Access, client: Client, atMs: Millis): Route {
    const route = this.#routeOf(access, true);
    const page = pageOf(access);
    if (route.credit < MANY) route.credit = Math.max(-10, route.credit + 1 - 3 * Math.min(route.refusals, PROVEN));
    route.refusalsMost = Math.max(route.refusalsMost, route.refusals);
    route.misses = 0;
    route.streak = null;
    route.refusals = 0;
    if (route.users.length < PROVEN && !route.users.includes(client)) route.users.push(client);
    route.servedInRow = route.servedTo === client ? route.servedInRow + 1 : 1;
    route.servedTo = client;
    route.servedMs = atMs;
    route.successes++;
    this.#pages.recall(hash32(page), () => true);
    this.#pages.recall(parentOf(page), () => true);
    return route;
  }

  miss(access: Access, atMs: Millis): Route {
    const route = this.#routeOf(access, false);
    if (route.misses++ === 0) route.missedMs = atMs;
    const isRefusal = access.status >= 400 && access.status < 499;
    // A crawler asks a good route for things that never were.
    if (isRefusal && (!isMissing(access) || route.successes === 0 || this.hasServed(access))) route.refusals++;
    return route;
  }

  /** False if the route or the page is known to refuse, so that this answer is no news. */
  hasDoneBetter(route: Route, access: Access): boolean {
    if (isMissing(access) && !this.hasServed(access)) return false;
    if (route.credit >= (isMissing(access) ? Math.min(PROVEN, route.successes) : PROVEN)) return true;
    return route.successes >= MANY && route.refusals >= Math.max(MANY, 3 * route.refusalsMost);
  }
}
