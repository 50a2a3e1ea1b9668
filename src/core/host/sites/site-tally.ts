// Counts the requests of one site in slots. Two ideas tell an outage from noise: a request is bad only if its route has done better before
// (routes.ts), and only if that is not the doing of one client (visitors.ts).
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Millis } from '../../base/ids.ts';
import { sites } from '../../base/limits/sites.ts';
import type { Access } from './access.ts';
import { Leavers } from './leavers.ts';
import { isSlow, learnPace } from './pace.ts';
import { breakRoute, isFrontPage, isOnlyUser, isStream, publicPath, type Route, Routes } from './routes.ts';
import type { Harm, Hurt, SiteCounts, Slot, Tally } from './slot.ts';
import { type Client, Visitors } from './visitors.ts';

export interface Request extends Access {
  readonly atMs: Millis;
  readonly weight: number;
  readonly client: number;
  /** True if the client is among the first of its log. */
  readonly isRegular: boolean;
}

const { slotMs, slotRequests, slotMaxMs, slotsMax, slotKeptMs, slotRoutesMax } = sites;
const LOOP_REDIRECTS = 5;
const STEPS_MS = [250, 1_000, 4_000, 16_000];
/** A browser drops what it no longer needs well within this time. */
const REAL_WAIT_MS: Millis = 1_000;
/** A service counts as working for this long after a good answer. It exceeds the usual interval of a check. */
const LATELY_MS: Millis = 2 * 60_000;
/** The kernel takes so much of an answer at once. The rest goes at the pace of the client, which may be that of a poor mobile link. */
const BUFFERED_BYTES = 100_000;
const BYTES_PER_MS = 100;
/** Robots name themselves, or give an address for complaints. Cubot makes phones. */
const ROBOT = /(?<!cu)bot\b|crawl|spider|scan|zgrab|\(compatible; (?!MSIE)|\+http/i;
/** Nobody reads these files, and nobody misses them. */
const FOR_ROBOTS =
  /^\/(?:robots\.txt|favicon\.ico|(?:app-)?ads\.txt|[\w-]{0,30}sitemap[\w-]{0,30}\.xml|\.well-known\/security\.txt)/;

/** A program that writes or calls an API does the work of people, even if its name is that of a robot. */
const isBot = ({ agent, method, path }: Access): boolean =>
  FOR_ROBOTS.test(path) ||
  (ROBOT.test(agent) && !/^(?:POST|PUT|PATCH|DELETE)$/.test(method) && !path.startsWith('/api/'));
const isCheck = ({ agent }: Access): boolean => agent.startsWith('vedette');
/** The name of every browser begins with Mozilla. */
const isProgram = ({ agent }: Access): boolean => /^(?!Mozilla)[a-z]/i.test(agent);
const hasWaited = (route: Route, ms: number): boolean => ms >= Math.max(REAL_WAIT_MS, 2 * route.usualMs);
const transferMs = ({ bytes }: Access): Millis => Math.max(0, bytes - BUFFERED_BYTES) / BYTES_PER_MS;

export class SiteTally {
  readonly routes: Routes;
  readonly #leavers = new Leavers();
  readonly #visitors = new Visitors();
  readonly #redirects = new BoundedMap<number, { inRow: number }>(sites.rememberedMax);
  readonly #totals: Tally = {};
  #closed: { readonly slot: Slot; readonly readMs: Millis }[] = [];
  #slot: Slot = { number: 0, beganMs: 0, endedMs: 0, counts: {}, hurts: [] };
  /** The requests of the open slot that were judged or excused. */
  #weighed = 0;
  /** The last client whose requests have failed, and the time of the first of them in a row. */
  #lastFailed: { readonly client: Client; readonly sinceMs: Millis } | null = null;
  /** The last good answers to two different clients, and that to a check. */
  #served: { readonly client: Client; readonly atMs: Millis }[] = [];
  #checkServedMs = Number.NEGATIVE_INFINITY;
  hasSuccesses = false;
  lateMs: Millis = 0;
  readMs: Millis = 0;

  constructor(namesPaths: boolean) {
    this.routes = new Routes(namesPaths);
  }

  #add(key: keyof Tally, amount: number): void {
    const { counts } = this.#slot;
    counts[key] = (counts[key] ?? 0) + amount;
    this.#totals[key] = (this.#totals[key] ?? 0) + amount;
    if (key === 'judged' || key.startsWith('excused')) this.#weighed += amount;
  }

  /** Closes the open slot if it is over at this time. */
  #close(atMs: Millis, readMs: Millis): void {
    const slot = this.#slot;
    // The clock may have been set back.
    const lengthMs = Math.abs(atMs - slot.beganMs);
    if (!slot.counts.requests || lengthMs < (this.#weighed < slotRequests ? slotMaxMs : slotMs)) return;
    slot.endedMs = slot.beganMs + Math.min(lengthMs, slotMaxMs);
    this.#closed = [...this.#closed, { slot, readMs }].slice(-slotsMax);
    this.#slot = { number: slot.number + 1, beganMs: 0, endedMs: 0, counts: {}, hurts: [] };
    this.#weighed = 0;
  }

  counts(readMs: Millis): SiteCounts {
    this.#close(readMs, readMs);
    this.#closed = this.#closed.filter((one) => readMs - one.readMs <= slotKeptMs);
    return {
      ...this.#totals,
      hasSuccesses: this.hasSuccesses,
      lateMs: this.lateMs,
      closed: this.#closed.map(({ slot }) => slot),
      open: this.#slot.counts.requests ? this.#slot : null,
    };
  }

  /** Counts a request, without judging it. */
  count({ status, atMs, weight }: Request): void {
    this.#close(atMs, this.readMs);
    if (!this.#slot.counts.requests) this.#slot = { ...this.#slot, beganMs: atMs };
    this.#slot.endedMs = atMs;
    this.#add('requests', weight);
    if (weight > 1) this.#add('sampled', weight);
    if (status >= 500) this.#add('errors', weight);
  }

  judge(request: Request): void {
    const { status, method, atMs, weight } = request;
    const client = this.#visitors.clientOf(request.client);
    const isRedirect = status > 300 && status < 400 && status !== 304 && method === 'GET';
    if (status < 400 && !isRedirect) return this.#serve(request, client);
    const route = this.routes.miss(request, atMs);
    if (isStream(route, request, false) && status === 499) return;
    if (status === 499 && request.ms !== null && !hasWaited(route, request.ms)) return;
    if (status === 499 && request.ms === null && !this.#leavers.hasWaited(route, atMs)) return;
    this.#hurt('any', `${status}`, route, request);
    if (isRedirect) {
      const inRow = ++this.#redirects.recall(request.client, () => ({ inRow: 0 })).inRow;
      if (Math.min(inRow, route.misses) < LOOP_REDIRECTS || !this.routes.hasDoneBetter(route, request))
        return this.#add('judged', inRow === 1 ? weight : 0);
    }
    const harm = this.#harmOf(request, route);
    if (harm === null) return;
    if (status < 500 && harm !== 'unproven') this.#add('errors', weight);
    if (harm === 'failed' && status >= 500) this.#judgeRoute(request, route, client);
    const harms = this.#sharedHarms(harm, request, route, client);
    if (harms.length === 0) return this.#add(`excused ${harm} ${status}`, weight);
    this.#add('judged', weight);
    if (harms.includes('lone')) this.#add('routine', weight);
    for (const one of harms) this.#hurt(one, `${status}`, route, request);
  }

  /** Compares a route with itself, because the files of one page can outnumber all uses of its form. */
  #judgeRoute(request: Request, route: Route, client: Client): void {
    const isVisitor = client.slots > 0 && !isBot(request);
    if (!isVisitor || !this.routes.hasServed(request) || !this.routes.hasDoneBetter(route, request)) return;
    const proven = breakRoute(route, client, request.atMs, request.weight);
    if (proven === null) return;
    this.#add('doubted', proven.weight);
    this.#hurt('broken', `${request.status}`, route, { ...request, weight: proven.weight }, proven.firstMs);
  }

  #serve(request: Request, client: Client): void {
    const { atMs, ms, weight } = request;
    const route = this.routes.serve(request, client, atMs);
    this.#leavers.noteServed();
    if (isCheck(request)) this.#checkServedMs = atMs;
    else this.#visitors.serve(client, this.#slot.number);
    this.#served = [{ client, atMs }, ...this.#served.filter((one) => one.client !== client)].slice(0, 2);
    this.#redirects.delete(request.client);
    if (isOnlyUser(route, client)) this.#add('routine', weight);
    if (route.successes <= route.doubtedUntil) this.#add('doubted', weight);
    if (!isStream(route, request, true) && ms !== null) this.#time(request, route, client, ms);
    this.#add('judged', weight);
  }

  #harmOf(request: Request, route: Route): Harm | null {
    const { status, isUnrouted } = request;
    if (status === 501 || status === 505) return null;
    if (status < 499 && !isUnrouted) return this.routes.hasDoneBetter(route, request) ? 'refused' : null;
    if (route.successes > 0) return 'failed';
    return route.misses > 2 || this.routes.hasServedSibling(request) ? 'unproven' : null;
  }

  /** Returns no harm if the request is caused by its client, or if no person has made it. */
  #sharedHarms(harm: Harm, request: Request, route: Route, client: Client): Harm[] {
    const visitors = this.#visitors;
    const { status, atMs, isRegular } = request;
    if (isBot(request)) return [];
    // No route is known to have worked after a restart of the counter, and in a log that has only errors.
    if (harm === 'failed' || (harm === 'unproven' && !this.hasSuccesses)) {
      if (!this.#isOwnFailure(request, route, client)) return [harm];
      // Nobody else can show that this route works. Those who are served may be on other sites that share the log.
      return status === 500 && isOnlyUser(route, client) ? ['lone'] : [];
    }
    if (harm === 'unproven' && visitors.standForAll([client])) return [harm];
    if (isCheck(request)) return [];
    const isNews = visitors.turnAway(client, atMs, isFrontPage(request));
    if (harm === 'refused' && visitors.areShutOut(atMs - this.#checkServedMs < LATELY_MS)) return [harm, 'shut'];
    // A tab stays open after its session has ended. A program that is the site's only user has no such excuse.
    const countsAgain = (status > 500 && isRegular) || (isProgram(request) && visitors.standForAll([client]));
    return (isNews || countsAgain) && visitors.witness(harm, client) ? [harm] : [];
  }

  /** One client can provoke a 500, meet a limit, or lose its link. It cannot make a backend go away. */
  #isOwnFailure(request: Request, route: Route, client: Client): boolean {
    const { status, atMs } = request;
    const last = this.#lastFailed;
    if (last?.client !== client) {
      this.#lastFailed = { client, sinceMs: atMs };
      return false;
    }
    const sinceMs = Math.max(last.sinceMs, atMs - LATELY_MS);
    const stillWorks = route.servedMs > sinceMs;
    if (this.#visitors.standForAll([client]) || isFrontPage(request)) return stillWorks && route.servedTo !== client;
    const areOthersServed = this.#served.some((one) => one.client !== client && one.atMs > sinceMs);
    if (status === 500) return stillWorks || areOthersServed || route.servedTo !== client;
    return stillWorks && areOthersServed;
  }

  #hurt(harm: Hurt['harm'], mark: string, route: Route, { atMs, ms, weight }: Request, firstMs = atMs): void {
    const { hurts } = this.#slot;
    const alike = hurts.filter((one) => one.harm === harm && one.mark === mark);
    const find = (id: string) => alike.find((one) => one.route === id);
    const own = route.id.toString(36);
    const id = alike.length < slotRoutesMax || find(own) ? own : '';
    const known = find(id);
    const path = id !== '' && harm !== 'any' ? publicPath(route) : '';
    const hurt = known ?? {
      harm,
      mark,
      route: id,
      ...(path && { path }),
      bad: 0,
      ms: 0,
      successes: 0,
      firstMs,
      lastMs: atMs,
    };
    if (known === undefined) hurts.push(hurt);
    hurt.bad += weight;
    hurt.ms += (ms ?? 0) * weight;
    hurt.successes = route.successes;
    hurt.lastMs = atMs;
    this.#add(`${harm} ${mark}`, weight);
  }

  #time(request: Request, route: Route, client: Client, ms: number): void {
    const { weight, method } = request;
    const steps = STEPS_MS.filter((step) => ms > step);
    const isLong = isSlow(route, ms);
    if (!isLong) learnPace(route, ms, 100_000);
    // The time of an upload is the client's, and a log does not say how large that was.
    const isOwn = () =>
      !isSlow(route, ms - transferMs(request)) || !this.#visitors.witness('slow', client, method !== 'GET');
    if (isLong && isOwn()) return;
    this.#add('timed', weight);
    this.#add('ms', ms * weight);
    for (const step of steps) this.#hurt('any', `${step}ms`, route, request);
    if (!isLong) return;
    const harms: Harm[] = ms > Math.max(2_000, 10 * route.usualMs) ? ['slow', 'stalled'] : ['slow'];
    for (const harm of harms) {
      this.#hurt(harm, `${steps.at(-1)}ms`, route, request);
      this.#add(`${harm}Ms`, ms * weight);
      this.#add(`${harm}UsualMs`, route.usualMs * weight);
    }
  }
}
