// Seeded, uneven traffic that passes the counter of requests and the agent's judgment, second by second.
import { watchSites } from '../../src/actors/agent/watch/sites/watch-sites.ts';
import { hash32 } from '../../src/core/base/hash.ts';
import { createRequestCounter } from '../../src/core/host/sites/request-counter.ts';

export interface Visit {
  readonly path: string;
  readonly status: number;
  readonly ms: number;
  readonly client: number;
  readonly host: string;
}

export interface Traffic {
  /** Requests a second, on average. */
  readonly rate?: number;
  /** Several results stand for several requests. */
  readonly change?: (visit: Visit, chance: number, second: number) => Partial<Visit> | Partial<Visit>[] | false;
  /** Further requests in each second. They come from one client. */
  readonly extra?: (second: number, chance: number) => Partial<Visit>[];
}

const PATHS = ['/', '/', '/', '/cart', '/search', '/item/N', '/item/N', '/about', '/app.js', '/checkout'];
const FOR_SECONDS = { failing: 30, slow: 40 };

export function createSiteTraffic(seed: number) {
  let draws = 0;
  const random = () => (hash32(`${seed} ${draws++}`) + 0.5) / 2 ** 32;
  const spread = (sigma: number) =>
    Math.exp(sigma * Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random()));
  let saved = '';
  const file = { load: () => saved, save: (_: string, text: string) => void (saved = text) };
  let counter = createRequestCounter();
  let run = 0;
  const totals = () => ({ run: `${run}`, round: second, counts: counter.counts() });
  let isBlind = false;
  const ports = { totals: () => (isBlind ? null : totals()), file };
  let watcher = watchSites(ports);
  let second = 0;
  let wave = 1;
  let series: { metric: string; labels: Readonly<Record<string, string>>; value: number }[] = [];
  const breachedFor = { failing: 0, slow: 0 };
  const write = (text: string, weight = 1) =>
    counter.take({
      source: { unit: 'nginx.service', container: '', file: '/var/log/nginx/shop.access.log' },
      text,
      priority: null,
      weight,
    });
  const log = ({ path = '/', status = 200, ms = 5, client = 60_000, host = '-' }: Partial<Visit>, weight = 1) =>
    write(
      `10.0.${client >> 8}.${client & 255} - - [01/Jan/2027:10:00:00 +0000] "GET ${path} HTTP/1.1" ${status} 9 "-" "a" ${host} ${(ms / 1_000).toFixed(3)}`,
      weight,
    );
  const reasonOf = (problem: string) =>
    series.find(({ labels, value }) => labels['site.problem'] === problem && 'reason' in labels && value > 0)?.labels[
      'reason'
    ];

  /** Returns the alerts that the built-in rules would raise. */
  function play(seconds: number, { rate = 1, change, extra }: Traffic = {}) {
    const told: { reason: string; afterSeconds: number }[] = [];
    for (let at = 0; at < seconds; at++) {
      if (second++ % 15 === 0) wave = spread(0.5) / 1.13;
      for (let left = rate * wave + Math.log(random()); left > 0; left += Math.log(random())) {
        const path = PATHS[Math.floor(random() * 10)]?.replace('N', `${Math.floor(random() * 50)}`) ?? '';
        const client = Math.floor((second * rate) / 6 + random() * 12) % 50_000;
        const visit = { path, status: 200, ms: (path === '/search' ? 600 : 80) * spread(0.7), client, host: '-' };
        for (const changed of [change?.(visit, random(), at)].flat()) log({ ...visit, ...changed });
      }
      for (const visit of extra?.(at, random()) ?? []) log(visit);
      if (second % 5 !== 0) continue;
      series = [];
      watcher.addTo({ add: (metric, labels, value) => series.push({ metric, labels, value }) }, second * 1_000);
      for (const problem of ['failing', 'slow'] as const) {
        const reason = reasonOf(problem) ?? '';
        breachedFor[problem] = reason === '' ? 0 : breachedFor[problem] + 5;
        if (breachedFor[problem] === FOR_SECONDS[problem] + 5) told.push({ reason, afterSeconds: at + 1 });
      }
    }
    return told;
  }

  /** Restarts the counter and the agent, as an upgrade does. */
  function restart(damaged?: string): void {
    watcher.stop?.();
    saved = damaged ?? saved;
    counter = createRequestCounter();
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
    trouble: () => reasonOf('failing') ?? reasonOf('slow'),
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

export const OUTAGES: Readonly<Record<string, readonly [Traffic, RegExp]>> = {
  'the backend is down': [share(1, { status: 502 }), /fail with 502/],
  'one backend of three is down': [share(1 / 3, { status: 502 }), /fail with 502/],
  'one route in ten fails': [checkout({ status: 500 }), /fail with 500/],
  'a new route fails': [share(0.25, { path: '/new', status: 500 }), /fail with 500/],
  'visitors give up': [share(0.5, { status: 499 }), /no answer/],
  'a rate limit is too low': [share(0.4, { status: 429 }), /fail with 429/],
  'all but the home page is forbidden': [{ change: ({ path }) => path !== '/' && { status: 403 } }, /fail with 403/],
  'uploads are too large': [checkout({ status: 413 }), /fail with 413/],
  'pages have gone': [{ change: ({ path }) => /^\/[ac]/.test(path) && { status: 404 } }, /fail with 404/],
  'a page redirects to itself': [checkout(many(20, { status: 302 })), /in a loop/],
  'everything is slow': [{ change: ({ ms }) => ({ ms: 10 * ms }) }, /instead of/],
  'one backend of three is slow': [share(1 / 3, { ms: 1_500 }), /1.5 s instead of/],
  'one route in ten is very slow': [checkout({ ms: 8_000 }), /s instead of/],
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
