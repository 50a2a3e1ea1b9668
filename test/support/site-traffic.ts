// Seeded, uneven traffic that passes the counter of requests and the agent's judgment, second by second.
import { watchSites } from '../../src/actors/agent/watch/sites/watch-sites.ts';
import { hash32 } from '../../src/core/base/hash.ts';
import { createRequestCounter } from '../../src/core/host/sites/request-counter.ts';

const BROWSER = 'Mozilla/5.0';

export interface Visit {
  readonly path: string;
  readonly status: number;
  readonly ms: number;
  readonly client: number;
  readonly host: string;
  readonly method: string;
  readonly bytes: number;
  readonly agent: string;
}

export interface Traffic {
  /** Requests a second, on average. */
  readonly rate?: number;
  /** The visitors are always these few. By default, new ones keep coming. */
  readonly clients?: number;
  /** Several results stand for several requests. */
  readonly change?: (visit: Visit, chance: number, second: number) => Partial<Visit> | Partial<Visit>[] | false;
  /** Further requests in each second. They come from one client. */
  readonly extra?: (second: number, chance: number) => Partial<Visit>[];
}

const PATHS = ['/', '/', '/', '/cart', '/search', '/item/N', '/item/N', '/about', '/app.js', '/checkout'];
const PROBLEMS = ['failing', 'refused', 'slow'] as const;
const START_MS = Date.parse('2027-01-01T10:00:00Z');
const timeText = (ms: number) =>
  new Date(ms).toUTCString().replace(/.*, (\S+) (\S+) (\S+) (\S+) GMT/, '$1/$2/$3:$4 +0000');

/** How the server writes its log. */
export interface Logging {
  readonly hasDurations?: boolean;
  readonly keeps?: (status: number) => boolean;
  readonly flushSeconds?: number;
  readonly withText?: boolean;
}

export function createSiteTraffic(seed: number, { hasDurations = true, keeps, flushSeconds, withText }: Logging = {}) {
  let draws = 0;
  const random = () => (hash32(`${seed} ${draws++}`) + 0.5) / 2 ** 32;
  const spread = (sigma: number) =>
    Math.exp(sigma * Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random()));
  let saved = '';
  const file = { load: () => saved, save: (_: string, text: string) => void (saved = text) };
  let counter = createRequestCounter({ withText });
  let run = 0;
  const now = () => START_MS + 1_000 * second;
  const totals = () => ({ run: `${run}`, round: second, readMs: now(), counts: counter.counts(now()) });
  let isBlind = false;
  const ports = { totals: () => (isBlind ? null : totals()), file };
  let watcher = watchSites(ports);
  let second = 0;
  let wave = 1;
  let series: { metric: string; labels: Readonly<Record<string, string>>; value: number }[] = [];
  const firing = new Set<string>();
  const buffer: string[] = [];
  const write = (text: string, weight = 1) =>
    counter.take({
      source: { unit: 'nginx.service', container: '', file: '/var/log/nginx/shop.access.log' },
      text,
      priority: null,
      weight,
      readMs: now(),
    });

  function log(visit: Partial<Visit>, weight = 1): void {
    const { path = '/', status = 200, ms = 5, client = 60_000, host = '-' } = visit;
    const { method = 'GET', bytes = 9, agent = BROWSER } = visit;
    const duration = hasDurations ? ` ${(ms / 1_000).toFixed(3)}` : '';
    const text = `10.0.${client >> 8}.${client & 255} - - [${timeText(now())}] "${method} ${path} HTTP/1.1" ${status} ${bytes} "-" "${agent}" ${host}${duration}`;
    if (keeps?.(status) === false) return;
    if (flushSeconds === undefined) write(text, weight);
    else buffer.push(text);
  }

  const labelsOf = (metric: string, problem: string) =>
    series
      .filter((one) => one.metric === metric && one.labels['site.problem'] === problem && one.value > 0)
      .map(({ labels }) => labels);
  const reasonOf = (problem: string) => labelsOf('site.problem.reason', problem)[0]?.['reason'];

  /** Returns the alerts that the built-in rules would raise. */
  function play(seconds: number, { rate = 1, clients, change, extra }: Traffic = {}) {
    const told: { problem: string; reason: string; afterSeconds: number }[] = [];
    for (let at = 0; at < seconds; at++) {
      if (second++ % 15 === 0) wave = spread(0.5) / 1.13;
      for (let left = rate * wave + Math.log(random()); left > 0; left += Math.log(random())) {
        const path = PATHS[Math.floor(random() * 10)]?.replace('N', `${Math.floor(random() * 50)}`) ?? '';
        const client = Math.floor(clients ? random() * clients : (second * rate) / 6 + random() * 12) % 50_000;
        const ms = (path === '/search' ? 600 : 80) * spread(0.7);
        const visit = { path, status: 200, ms, client, host: '-', method: 'GET', bytes: 9, agent: BROWSER };
        for (const changed of [change?.(visit, random(), at)].flat()) log({ ...visit, ...changed });
      }
      for (const visit of extra?.(at, random()) ?? []) log(visit);
      if (second % (flushSeconds ?? 1) === 0) for (const text of buffer.splice(0)) write(text);
      if (second % (rate < 0.05 && rate > 0 ? 10 : 2) !== 0) continue;
      series = [];
      watcher.addTo({ add: (metric, labels, value) => series.push({ metric, labels, value }) }, second * 1_000);
      for (const problem of PROBLEMS) {
        const reason = reasonOf(problem);
        if (reason === undefined) firing.delete(problem);
        else if (!firing.has(problem)) told.push({ problem, reason, afterSeconds: at + 1 });
        if (reason !== undefined) firing.add(problem);
      }
    }
    return told;
  }

  /** Restarts the counter and the agent, as an upgrade does. */
  function restart(damaged?: string): void {
    watcher.stop?.();
    saved = damaged ?? saved;
    counter = createRequestCounter({ withText });
    run++;
    watcher = watchSites(ports);
  }
  return {
    play,
    write,
    log,
    restart,
    stopCounter: () => void (isBlind = true),
    totals,
    series: () => series,
    trouble: () => PROBLEMS.map(reasonOf).find(Boolean),
    parts: (problem: string) => labelsOf('site.problem.part', problem).map(({ part }) => part),
  };
}

const many = (length: number, visit: Partial<Visit>) => Array.from({ length }, () => visit);
const checkout = (changed: Partial<Visit> | Partial<Visit>[]): Traffic => ({
  change: ({ path }) => path === '/checkout' && changed,
});
const share = (bad: number, changed: Partial<Visit>): Traffic => ({ change: (_, chance) => chance < bad && changed });
const deploy = (seconds: number, bad: number): Traffic => ({
  change: (_, chance, at) => at % 603 > 6 && at % 603 <= 6 + seconds && chance < bad && { status: 502 },
});

const every = (seconds: number, ...visits: Partial<Visit>[]): Traffic => ({
  extra: (at) => (at % seconds === 0 ? visits : []),
});
const ALL_FORBIDDEN = share(1, { status: 403 });

/** The text has the problem and its reason. `before` is the healthy traffic, if that is not the usual one. */
type Outage = readonly [during: Traffic, text: RegExp, before?: Traffic];

export const OUTAGES: Readonly<Record<string, Outage>> = {
  'the backend is down': [share(1, { status: 502 }), /failing fail with 502/],
  'one backend of three is down': [share(1 / 3, { status: 502 }), /failing fail with 502/],
  'one route in ten fails': [checkout({ status: 500 }), /failing fail with 500/],
  'a new route fails': [share(0.25, { path: '/new', status: 500 }), /failing fail with 500/],
  'visitors give up': [share(0.5, { status: 499, ms: 8_000 }), /failing get no answer/],
  'everybody is forbidden': [ALL_FORBIDDEN, /failing fail with 403/],
  'all four users are forbidden': [{ ...ALL_FORBIDDEN, clients: 4 }, /failing fail with 403/, { clients: 4 }],
  'all behind one proxy are forbidden': [{ ...ALL_FORBIDDEN, clients: 1 }, /failing fail with 403/, { clients: 1 }],
  'all clients of an API are refused': [
    { ...share(1, { path: '/api/orders', status: 401 }), clients: 5 },
    /failing fail with 401/,
    { ...share(1, { path: '/api/orders' }), clients: 5 },
  ],
  'a page fails for the only user': [
    { ...checkout({ status: 500 }), clients: 1, rate: 2 },
    /failing/,
    { clients: 1, rate: 2 },
  ],
  'a rate limit is too low': [share(0.4, { status: 429 }), /refused fail with 429/],
  'all but the home page is forbidden': [
    { change: ({ path }) => path !== '/' && { status: 403 } },
    /refused fail with 403/,
  ],
  'uploads are too large': [checkout({ status: 413 }), /refused fail with 413/],
  'pages have gone': [{ change: ({ path }) => /^\/[ac]/.test(path) && { status: 404 } }, /refused fail with 404/],
  'a page redirects to itself': [checkout(many(20, { status: 302 })), /refused .* in a loop/],
  'everything is slow': [{ change: ({ ms }) => ({ ms: 10 * ms }) }, /slow .* instead of/],
  'everything is slow for the only user': [
    { change: ({ ms }) => ({ ms: 10 * ms }), clients: 1 },
    /slow/,
    { clients: 1 },
  ],
  'one backend of three is slow': [share(1 / 3, { ms: 1_500 }), /slow 1.\d s instead of/],
  'one route in ten is very slow': [checkout({ ms: 8_000 }), /s instead of/],
};

const FEW: Traffic = { clients: 3, rate: 0.3 };
const CHECK = { agent: 'vedette', client: 999 };
const tabs = (clients: readonly number[], visit: Partial<Visit>, endsAt = (_: number) => 0): Traffic => ({
  extra: (at) =>
    clients.flatMap((client) =>
      (at + client) % 5 === 0 ? { client, path: '/api/devices', ...(at >= endsAt(client) && visit) } : [],
    ),
});
const tabOf = (client: number, status: number): Partial<Visit> => ({ client, status, path: '/api/devices' });
const withCheck = ({ extra, ...rest }: Traffic): Traffic => ({
  ...rest,
  extra: (at, chance) => [...(extra?.(at, chance) ?? []), ...many(Number(at % 30 === 0), CHECK)],
});
const photos = (dropped: Partial<Visit>): Traffic => ({
  extra: (at) => [0, 1, 2].map((n) => ({ client: 0, path: `/thumb/${3 * at + n}`, ms: 40, ...(n === 0 && dropped) })),
});
const sync = (query: string, ms: number) => every(2, { client: 0, path: `/_matrix/client/v3/sync?${query}`, ms });

/** What clients do on a small site: the healthy traffic, and then the harmless one. */
export const DOINGS: Readonly<Record<string, readonly [before: Traffic, during: Traffic]>> = {
  'the session of a tab ends': [
    { ...FEW, ...tabs([10], {}) },
    { ...FEW, ...tabs([10], { status: 401 }) },
  ],
  'the session of the only user ends': [
    { rate: 0, ...tabs([10], {}) },
    { rate: 0, ...tabs([10], { status: 403 }) },
  ],
  'the sessions of four tabs end one by one at night': [
    { ...FEW, ...tabs([10, 11, 12, 13], {}) },
    { rate: 0, ...tabs([10, 11, 12, 13], { status: 401 }, (client) => 70 * (client - 10)) },
  ],
  'a restart ends the sessions of four tabs, and the check works': [
    withCheck({ ...FEW, ...tabs([10, 11, 12, 13], {}) }),
    withCheck({ rate: 0, ...tabs([10, 11, 12, 13], { status: 401 }) }),
  ],
  'a tab asks for something that was deleted': [
    { ...FEW, ...tabs([0], {}) },
    { ...FEW, ...tabs([0], { status: 404 }) },
  ],
  'one of two tabs gets 500': [
    { ...FEW, ...tabs([10, 11], {}) },
    { ...FEW, extra: (at) => (at % 5 === 0 ? [tabOf(10, 500), tabOf(11, 200)] : []) },
  ],
  'a scanner finds a page that nobody else asks for, and provokes errors there': [
    { ...FEW, ...tabs([10], {}) },
    { ...FEW, extra: (at) => [tabOf(11, at < 5 ? 200 : 500)] },
  ],
  'a browser drops thumbnails': [
    { ...FEW, ...photos({}) },
    { ...FEW, ...photos({ status: 499, ms: 50 }) },
  ],
  'a chat calms down': [
    { ...FEW, ...sync('timeout=30000', 60) },
    { ...FEW, ...sync('timeout=30000', 12_000) },
  ],
  'a client asks to block': [
    { rate: 0, ...sync('block=25', 60) },
    { rate: 0, ...sync('block=25', 25_010) },
  ],
  'people fetch larger files': [
    { ...FEW, ...share(0.6, { path: '/media/1.jpg', bytes: 20_000, ms: 1 }) },
    { ...FEW, ...share(0.6, { path: '/media/2.mp4', bytes: 3_000_000, ms: 3_000 }) },
  ],
  'the only user uploads larger files': [
    { rate: 0, ...every(1, { method: 'PUT', path: '/files/1', ms: 30 }) },
    { rate: 0, ...every(4, { method: 'PUT', path: '/files/2', ms: 4_000 }) },
  ],
  'one of four users has a poor link': [
    { clients: 4 },
    { clients: 4, change: ({ client }) => client === 0 && { ms: 3_000 } },
  ],
  'the first client meets a limit that answers 503': [
    { ...FEW, ...every(1, { path: '/about' }) },
    { ...FEW, ...every(1, { path: '/about' }, ...many(3, { path: '/about', status: 503 })) },
  ],
};

/** These begin on a healthy site. */
export const HARMLESS: Readonly<Record<string, Traffic>> = {
  'a deploy gives 502 for 15 s': deploy(15, 1),
  'a rolling deploy takes 20 s': deploy(20, 1 / 3),
  'a cache is cold for 45 s': { change: ({ ms }, _, at) => at < 45 && { ms: 10 * ms } },
  'a crawler asks for old items': {
    extra: (at) => many(2, { path: `/item/${100 + at}`, status: 404, client: at % 500 }),
  },
  'a crawler meets the rate limit': { extra: () => [{ path: '/about' }, ...many(2, { path: '/about', status: 429 })] },
  'a scanner provokes errors': {
    extra: (at) => [
      { path: `/${at % 9}.php`, status: 502 },
      { path: `/search?q=${at}`, status: 500 },
    ],
  },
  'a monitor is always redirected': { extra: () => [{ status: 301 }] },
  'a page has moved': checkout([{ status: 301 }, { path: '/pay' }]),
  'long polls and WebSockets begin': {
    extra: (at, chance) => [
      { path: '/poll', ms: 30_000 * chance ** 4, status: chance > 0.7 ? 499 : 200, client: at },
      { status: 101, ms: 90_000 },
    ],
  },
  'five times the visitors come': { rate: 5, change: ({ ms }) => ({ ms: 1.5 * ms }) },
};

/** These have always been so. */
export const HABITS: Readonly<Record<string, Traffic>> = {
  'one request in 200 fails': share(0.005, { status: 500 }),
  'one request in 30 fails': share(0.033, { status: 500 }),
  'a path always fails': checkout({ status: 500 }),
  'a client polls a broken path': { extra: (at) => many(Number(at % 5 === 0), { path: '/old', status: 500 }) },
  'some visitors are not logged in': share(0.08, { status: 401 }),
  'a cache misses at times': share(0.15, { ms: 1_200 }),
};
