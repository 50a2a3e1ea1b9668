// level: slow
// watchdog: 180s
// From access lines to the series that `requests-failing` and `requests-slow` read, and the agent's part of `check-slow`.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { createSlowness } from '../../../src/actors/agent/watch/checks/slowness.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { parseAccessLine } from '../../../src/core/host/sites/access-line.ts';
import { OTHER_SITES } from '../../../src/core/host/sites/slot.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { ACCESS_LINES, OTHER_LINES } from '../../support/access-lines.ts';
import {
  createSiteTraffic,
  DOINGS,
  HABITS,
  HARMLESS,
  OUTAGES,
  type Logging,
  type Traffic,
  type Visit,
} from '../../support/site-traffic.ts';

const test = suite('sites');
const DOWN: Traffic = { change: () => ({ status: 502 }) };

function installedTwoMinutesAgo(traffic?: Traffic, logging?: Logging) {
  const site = createSiteTraffic(1, logging);
  assert.deepEqual(site.play(120, traffic), []);
  return site;
}

for (const [program, [line, says]] of Object.entries(ACCESS_LINES))
  test(`a line is read: ${program}`, () => {
    const { method, path, status, ms, name, host } = parseAccessLine(line) ?? {};
    assert.equal([method, path, status, ms && Math.round(ms), name || host].filter(Boolean).join(' '), says);
  });

test('errors, and the requests that a program makes itself, are no access lines', () => {
  assert.deepEqual(OTHER_LINES.filter(parseAccessLine), []);
});

for (const [name, [traffic, text, before]] of Object.entries(OUTAGES))
  test(`it is told once, outlasts a restart, and ends with its repair: ${name}`, () => {
    const site = installedTwoMinutesAgo(before);
    const told = site.play(300, traffic);
    assert.equal(told.length, 1);
    assert.match(`${told[0]?.problem} ${told[0]?.reason}`, text);
    site.restart();
    assert.deepEqual(site.play(300, traffic), []);
    assert.ok(site.trouble());
    site.play(400, before);
    assert.equal(site.trouble(), undefined);
  });

for (const [name, [before, during]] of Object.entries(DOINGS))
  test(`it is no outage, and hides none: ${name}`, () => {
    const site = installedTwoMinutesAgo(before);
    assert.deepEqual(site.play(400, during), []);
    assert.equal(site.play(60, DOWN)[0]?.problem, 'failing');
  });

for (const [name, traffic] of Object.entries(HARMLESS))
  test(`nobody is told: ${name}`, () => assert.deepEqual(installedTwoMinutesAgo().play(200, traffic), []));

for (const [name, traffic] of Object.entries(HABITS))
  test(`it is usual, also at night, and hides no outage: ${name}`, () => {
    const site = createSiteTraffic(1);
    assert.deepEqual(site.play(600, traffic), []);
    assert.deepEqual(site.play(1_800, { ...traffic, rate: 0.02 }), []);
    assert.equal(site.play(90, DOWN).length, 1);
  });

test('a quiet site is told later, and neither a day of failures nor an hour without requests ends that', () => {
  const site = installedTwoMinutesAgo();
  assert.equal(site.play(600, { ...DOWN, rate: 0.02 }).length, 1);
  assert.deepEqual(site.play(90_000, { ...DOWN, rate: 0.01 }), []);
  site.play(3_600, { rate: 0 });
  assert.equal(site.trouble(), 'fail with 502');
});

test('a route that fails since a reboot is told, and so is a site that is down when nothing is known of it', () => {
  const site = installedTwoMinutesAgo();
  site.restart();
  assert.equal(site.play(200, { change: ({ path }) => path.startsWith('/item') && { status: 502 } }).length, 1);
  site.restart('{"\\nnginx.service\\nshop":{"failed":{"score":"high"}},"other":null}');
  assert.equal(site.play(120, DOWN).length, 1);
});

test('invented Host headers name no site, and leave room for a real one', () => {
  const site = installedTwoMinutesAgo();
  site.play(60, {
    change: () => ({ host: 'www.Blog.example' }),
    extra: (at) =>
      Array.from({ length: 40 }, (_, n) => ({ host: n < 5 ? 'evil.example' : `a${at}-${n}.example`, path: '/secret' })),
  });
  assert.deepEqual([...new Set(site.series().map(({ labels }) => labels['site']))], ['shop', 'blog.example']);
  assert.doesNotMatch(JSON.stringify(site.totals()), /secret|evil|10\.0\./);
});

test('a router that Traefik has dropped fails under its name', () => {
  const site = createSiteTraffic(1);
  const answer = (status: number, router: string) =>
    site.write(
      `10.0.0.1 - - [01/Jan/2027:10:14:28 +0000] "GET /cart HTTP/1.1" ${status} 19 "-" "-" 4 "${router}" "-" 0ms`,
    );
  for (let second = 0; second < 180; second++) {
    if (second < 120) answer(200, 'store@docker');
    else answer(404, '-');
    site.play(1, { rate: 0 });
  }
  assert.equal(site.series().find(({ labels }) => labels['reason'] === 'fail with 404')?.labels['site'], 'store');
});

test('one of 500 sites that fails is told in the usual time, and the sites beyond the limit are counted together', () => {
  const site = createSiteTraffic(1);
  const answer = (status: number, name: string) =>
    site.write(`{"status":${status},"method":"GET","path":"/","server_name":"${name}"}`);
  const firstTold = (seconds: number, status: number) => {
    for (let second = 0; second < seconds; second++) {
      for (let at = 0; at < 500; at++) answer(at === 7 ? status : 200, `site-${at}`);
      if (site.play(1, { rate: 0 }).length > 0) return second;
    }
  };
  assert.equal(firstTold(70, 200), undefined);
  assert.ok((firstTold(30, 502) ?? 0) >= 24);
  for (let at = 0; at < 100; at++) answer(200, `preview-${at}`);
  assert.equal(site.totals().counts[OTHER_SITES]?.requests, 600 - limits.sites.max);
});

test('sites that are named by their Host header are counted together beyond their limit', () => {
  const site = createSiteTraffic(1);
  for (let at = 0; at < 12 * 530; at++)
    site.write(`{"status":200,"method":"GET","path":"/","host":"site-${Math.floor(at / 12)}.example"}`);
  assert.ok(site.totals().counts[OTHER_SITES]?.requests);
});

test('a proxy that has tried several upstreams counts its own answer', () => {
  const statusOf = (statuses: string) =>
    parseAccessLine(`[03/Jan/2027:14:58:03 +0000] - ${statuses} - GET https shop.example "/" [Client 192.0.2.7]`)
      ?.status;
  assert.deepEqual(['502, 200 200', '200 502', '- 404'].map(statusOf), [200, 502, 404]);
});

test('a log without durations tells visitors who wait in vain from a browser that drops thumbnails', () => {
  const [before, during] = DOINGS['a browser drops thumbnails'] ?? [];
  const site = installedTwoMinutesAgo(before, { hasDurations: false });
  assert.deepEqual(site.play(400, during), []);
  assert.match(site.play(60, { clients: 1, change: () => ({ status: 499 }) })[0]?.reason ?? '', /no answer/);
});

test('visitors on poor links who leave at once are no outage, even if most do, but a page that hangs is', () => {
  for (const [rate, leaving] of [
    [1, 0.5],
    [1, 0.7],
    [0.3, 0.7],
    [5, 0.8],
  ] as const)
    for (let seed = 1; seed <= 5; seed++) {
      const site = createSiteTraffic(seed, { hasDurations: false });
      site.play(120, { rate });
      assert.deepEqual(site.play(400, { rate, change: (_, chance) => chance < leaving && { status: 499 } }), []);
    }
  const site = installedTwoMinutesAgo({ rate: 2 }, { hasDurations: false });
  const [told] = site.play(120, { rate: 2, change: ({ path }) => /^\/(?:item|c)/.test(path) && { status: 499 } });
  assert.match(told?.reason ?? '', /no answer/);
});

test('a site that only bots ask for is stopped without an alarm, until people come', () => {
  const robots = [
    { path: '/robots.txt', agent: '-' },
    { path: '/favicon.ico', agent: '-' },
    { agent: 'Bingbot/2.0' },
    { agent: 'Mozilla/5.0 (compatible; Census/1.1)' },
    { agent: 'Survey/2 (+https://example.org/about)' },
  ];
  const bots = (status: number): Traffic => ({
    rate: 0,
    extra: (at) => [{ ...robots[at % robots.length], status }],
  });
  const site = installedTwoMinutesAgo(bots(200));
  assert.deepEqual(site.play(600, bots(502)), []);
  assert.match(site.play(90, DOWN)[0]?.reason ?? '', /502/);
});

test('a site is told if its only client works for people, whatever its name', () => {
  for (const visit of [
    { method: 'POST', path: '/hook', agent: 'Slackbot 1.0' },
    { path: '/api/orders', agent: 'shop-chatbot/1.0' },
    { agent: 'Mozilla/5.0 (Linux; Android 10; CUBOT X30)' },
  ]) {
    const calls = (status: number): Traffic => ({ rate: 0, extra: () => [{ ...visit, status }] });
    assert.match(installedTwoMinutesAgo(calls(200)).play(90, calls(502))[0]?.reason ?? '', /502/);
  }
});

test('a reason names the path that fails, without its ids, and only if the counter may pass on text', () => {
  const items: Traffic = { change: ({ path }) => path.startsWith('/item/') && { status: 500 } };
  const reasonOf = (during: Traffic, withText: boolean) =>
    installedTwoMinutesAgo({}, { withText }).play(120, during)[0]?.reason;
  assert.equal(reasonOf(items, true), 'fail with 500, mostly at /item/*');
  assert.equal(reasonOf(items, false), 'fail with 500');
  assert.equal(reasonOf(DOWN, true), 'fail with 502');
  const invented: Traffic = { change: (_, chance) => chance < 0.3 && { path: '/call-me', status: 500 } };
  assert.equal(reasonOf(invented, true), 'fail with 500');
});

test('a reason has only the first word of a path, and no path that just two clients use', () => {
  function reasonAt(path: string, clients: number) {
    const visits = (status: number): Traffic => ({ extra: (at) => [{ path, client: 100 + (at % clients), status }] });
    return installedTwoMinutesAgo(visits(200), { withText: true }).play(120, visits(502))[0]?.reason;
  }
  assert.equal(reasonAt('/users/alice/invoices', 5), 'fail with 502, mostly at /users/*');
  assert.equal(reasonAt('/api/v1/Orders?key=abc', 5), 'fail with 502, mostly at /api/v1/Orders');
  assert.equal(reasonAt('/qwkzmxhdbrtplvne', 5), 'fail with 502');
  assert.equal(reasonAt('/share', 2), 'fail with 502');
});

test('a status that a server has invented is not mistaken for the size after it', () => {
  for (const status of [555, 999])
    assert.equal(
      parseAccessLine(`10.0.0.1 - - [01/Jan/2027:10:00:00 +0000] "GET / HTTP/1.1" ${status} 200`)?.status,
      status,
    );
});

test('a front page that has always been missing for some clients is no outage', () => {
  const site = createSiteTraffic(1);
  const atDefaultServer: Traffic = {
    rate: 0.005,
    change: (_, chance) => ({ path: '/', status: chance < 0.75 ? 404 : 200 }),
  };
  assert.deepEqual(site.play(100_000, atDefaultServer), []);
});

test('a path that fails for its only user is a warning, although the log has busy sites that work', () => {
  const withCalendar = (status: number): Traffic => ({
    clients: 3,
    rate: 5,
    extra: (at) =>
      (at % 5 === 0 ? [401, status] : []).map((one) => ({ method: 'PUT', path: '/me/a.ics', status: one })),
  });
  const site = installedTwoMinutesAgo(withCalendar(204));
  const told = site.play(200, withCalendar(500));
  assert.deepEqual(
    told.map(({ problem, reason }) => `${problem} ${reason}`),
    ['refused fail with 500'],
  );
  site.play(200, withCalendar(204));
  assert.equal(site.trouble(), undefined);
});

/** Every 70 s, the next of these clients opens a page with 80 files, and submits its form. */
const withForm = (clients: readonly number[], form: Partial<Visit>): Traffic => ({
  rate: 0,
  extra(at) {
    const feed = at % 10 === 0 ? [{ client: 1, path: '/feed' }] : [];
    const files = Array.from({ length: 80 }, (_, n) => ({ path: `/assets/${n}.js`, status: 304 }));
    const visit = at % 70 === 0 ? [{ path: '/new' }, ...files, { method: 'POST', path: '/issues/1', ...form }] : [];
    return [...feed, ...visit.map((one) => ({ ...one, client: clients[(at / 70) % clients.length] ?? 0 }))];
  },
});

function siteWithForm() {
  const site = createSiteTraffic(1);
  assert.deepEqual(site.play(420, withForm([10, 11], { status: 302 })), []);
  return site;
}

test('a form that fails for all its users is a warning, although its page loads many files', () => {
  const site = siteWithForm();
  const broken = withForm([10, 11], { status: 500 });
  const told = site.play(420, broken);
  assert.deepEqual(
    told.map(({ problem, reason }) => `${problem} ${reason}`),
    ['refused fail with 500'],
  );
  assert.equal(site.parts('refused').length, 1);
  site.restart();
  assert.deepEqual(site.play(420, broken), []);
  assert.ok(site.trouble());
  site.play(840, withForm([10, 11], { status: 302 }));
  assert.equal(site.trouble(), undefined);
});

for (const [name, traffic] of Object.entries({
  'one client provokes errors with a form': withForm([10], { status: 500 }),
  'a form has never worked for one item': withForm([10, 11], { path: '/issues/13', status: 500 }),
  'crawlers provoke errors with a form': withForm([10, 11], { agent: 'Somebot', status: 500 }),
}))
  test(`nobody is told: ${name}`, () => assert.deepEqual(siteWithForm().play(700, traffic), []));

test('the warning about a form ends after a restart, although a scanner gets 500 elsewhere', () => {
  const site = siteWithForm();
  assert.equal(site.play(420, withForm([10, 11], { status: 500 })).length, 1);
  site.restart();
  const { extra } = withForm([10, 11], { status: 302 });
  const scan = (at: number) => (at % 60 === 0 ? [{ client: 66, path: '/old.php', status: 500 }] : []);
  site.play(840, { rate: 0, extra: (at, chance) => [...(extra?.(at, chance) ?? []), ...scan(at)] });
  assert.equal(site.trouble(), undefined);
});

test('no warning follows an outage, although nobody has tried the form again', () => {
  const site = siteWithForm();
  const down = { ...withForm([10, 11], { status: 502 }), rate: 3, change: () => ({ path: '/feed', status: 502 }) };
  assert.equal(site.play(420, down).length, 1);
  assert.deepEqual(site.play(300, { rate: 3, change: () => ({ path: '/feed', ms: 5 }) }), []);
  assert.equal(site.trouble(), undefined);
});

test('an API that refuses its only client is a warning, unless that may be a tab', () => {
  const toldOf = (agent: string) => {
    const withShop = (status: number): Traffic => ({
      rate: 0,
      extra: (at) => [
        ...(at % 10 === 0 ? [{ client: 1, agent, method: 'PUT', path: '/products', status }] : []),
        ...(at % 30 === 0 ? [{ client: 2, agent: 'vedette', path: '/' }] : []),
      ],
    });
    const site = installedTwoMinutesAgo(withShop(202));
    site.play(300, withShop(202));
    return site.play(240, withShop(403)).map(({ problem, reason }) => `${problem} ${reason}`);
  };
  assert.deepEqual(toldOf('curl/8.5.0'), ['refused fail with 403']);
  assert.deepEqual([...toldOf('Mozilla/5.0'), ...toldOf('-')], []);
});

test('refusals end when they stop, although nobody is served', () => {
  const site = installedTwoMinutesAgo();
  assert.equal(site.play(100, { change: () => ({ status: 403 }) }).length, 1);
  site.play(130, { rate: 0 });
  assert.equal(site.trouble(), undefined);
});

test('a missing icon is a warning of its own, and each further path is a further part', () => {
  const missing = (...paths: string[]): Traffic => ({
    rate: 2,
    change: ({ path }) => (path === '/app.js' || path === '/about') && paths.includes(path) && { status: 404 },
  });
  const site = installedTwoMinutesAgo(missing());
  assert.equal(site.play(300, missing('/app.js'))[0]?.problem, 'refused');
  const [icon, ...others] = site.parts('refused');
  assert.deepEqual(others, []);
  site.play(15, DOWN);
  site.play(300, missing('/app.js'));
  assert.deepEqual([site.parts('refused'), site.parts('failing')], [[icon], []]);
  site.play(300, missing('/app.js', '/about'));
  assert.equal(site.parts('refused').length, 2);
  site.play(300, missing('/app.js'));
  site.restart();
  site.play(60, missing('/app.js'));
  assert.deepEqual(site.parts('refused'), [icon]);
  assert.equal(site.play(40, DOWN)[0]?.problem, 'failing');
  assert.ok(site.parts('failing').includes('other'));
});

for (const [problem, harm] of [
  ['failing', { status: 500 }],
  ['refused', { status: 404 }],
  ['slow', { ms: 8_000 }],
] as const)
  test(`after a restart, a path that is no longer ${problem} leaves the alert, and the others stay`, () => {
    const broken = (...paths: string[]): Traffic => ({ rate: 3, change: ({ path }) => paths.includes(path) && harm });
    const site = installedTwoMinutesAgo(broken());
    const parts = () => [...new Set(site.parts(problem))];
    site.play(300, broken('/cart'));
    const cart = parts();
    site.restart();
    site.play(130, broken('/cart'));
    site.play(200, broken('/cart', '/about'));
    assert.equal(parts().length, 2);
    site.play(300, broken('/cart'));
    assert.deepEqual(parts(), cart);
    const share = site.series().find(({ metric, value }) => metric === 'site.problem' && value > 0)?.value ?? 0;
    assert.ok(share > 0.04 && share < 0.16, `one request in ten is bad, not ${share}`);

    site.play(300, broken('/cart', '/about'));
    site.restart();
    site.play(600, broken('/cart', '/about'));
    assert.equal(parts().length, 2);
    site.play(300, broken('/cart'));
    assert.deepEqual(parts(), cart);
  });

test('a log that has only errors is judged by their rate, and gives no share', () => {
  const usual: Traffic = { rate: 5, change: (_, chance) => chance < 0.02 && { status: 500 } };
  const site = installedTwoMinutesAgo(usual, { keeps: (status) => status >= 400 });
  assert.deepEqual(site.play(600, usual), []);
  assert.equal(site.play(100, { ...DOWN, rate: 5 }).length, 1);
  assert.ok(site.series().some(({ labels }) => labels['value'] === 'unknown'));
  site.play(120, { rate: 5 });
  assert.equal(site.trouble(), undefined);
});

test('a log that had no line for minutes, and has only errors, tells its first outage', () => {
  const site = installedTwoMinutesAgo({}, { keeps: (status) => status >= 400 });
  assert.equal(site.play(60, { change: () => ({ status: 500 }) }).length, 1);
});

test('a buffered log is judged by the times of its lines', () => {
  const site = installedTwoMinutesAgo({}, { flushSeconds: 300 });
  const [told] = site.play(180, DOWN);
  assert.match(told?.reason ?? '', /502.*buffers/);
  site.play(580);
  assert.equal(site.trouble(), undefined);
  // A deploy that two flushes bring in halves is still a short one.
  assert.deepEqual([...site.play(12), ...site.play(15, DOWN), ...site.play(600)], []);
});

test('a sampled line counts with its weight, and a series says so', () => {
  const site = createSiteTraffic(1);
  site.play(5, { rate: 0 });
  site.log({ ms: 200 }, 50);
  site.play(11, { rate: 0 });
  assert.deepEqual(
    site.series().map(({ metric, value }) => `${metric} ${value}`),
    ['site.requests 50', 'site.errors 0', 'site.duration 0.2', 'site.sampled 1'],
  );
});

test('a check is not slow because its agent is busy, and stays slow over a restart', async () => {
  let saved = '';
  let blockedMs = 0;
  const file = { load: () => saved, save: (_: string, text: string) => void (saved = text) };
  const clock = Object.assign(createVirtualClock(), { monotonic: () => blockedMs });
  const shop = { name: 'shop', version: 1 };
  async function textAfter(runs: number, durationMs: number, busyMs = 0): Promise<string> {
    const slowness = createSlowness(clock, file);
    for (let run = 0; run < runs; run++)
      await slowness.measure(shop, 30_000, async () => {
        blockedMs += busyMs;
        return { up: true, reason: '', durationMs, phases: {}, certificateEndMs: null, renewalEndMs: null };
      });
    slowness.save();
    return slowness.textOf(shop, 30_000);
  }
  assert.equal(await textAfter(3, 200), '');
  assert.equal(await textAfter(10, 2_400, 1_500), '');
  assert.equal(await textAfter(3_000, 2_400), '2.4 s instead of 200 ms');
  assert.equal(await textAfter(1, 200), '2.4 s instead of 200 ms');
  assert.equal(await textAfter(2, 200), '');
});

const slugOf = (chance: number) => `/p/${chance.toString(36).replace(/[\d.]/g, '')}`;
const half = (visit: (chance: number) => Partial<Visit>): Traffic => ({
  change: (_, chance) => chance < 0.5 && visit(2 * chance),
});

for (const [name, usual, broken] of [
  ['pages that rarely repeat fail', (chance: number) => ({ path: slugOf(chance) }), { status: 502 }],
  ['a page with the name of a stream hangs', () => ({ path: '/events/12', ms: 50 }), { status: 499, ms: 9_000 }],
  ['a page with the name of a stream is slow', () => ({ path: '/events/12', ms: 50 }), { ms: 8_000 }],
  [
    'a login that refused many refuses all',
    (chance: number) => ({ path: '/login', status: chance < 0.45 ? 401 : 200 }),
    { status: 401 },
  ],
] as const)
  test(`it is told: ${name}`, () => {
    const site = createSiteTraffic(2);
    const outage = half((chance) => ({ ...usual(chance), ...broken }));
    assert.deepEqual(site.play(300, half(usual)), []);
    assert.equal(site.play(300, outage).length, 1);
  });

test('a new agent reports the end of an outage that was just repaired', () => {
  const site = installedTwoMinutesAgo();
  site.play(120, DOWN);
  site.play(40);
  site.restart();
  site.play(5);
  assert.equal(site.series().find(({ metric }) => metric === 'site.problem')?.value, 0);
});

test('an outage does not end because nobody has read the log for a day', () => {
  const site = installedTwoMinutesAgo();
  site.play(120, DOWN);
  site.stopCounter();
  site.play(90_000, { rate: 0 });
  assert.equal(site.trouble(), 'fail with 502');
});

test('steady errors raise no alert on a new site whose first minute was lucky', () => {
  const site = createSiteTraffic(1);
  const oneIn15 = (at: number) => [{ status: at > 70 && at % 15 === 0 ? 500 : 200 }];
  assert.deepEqual(site.play(900, { rate: 0, extra: oneIn15 }), []);
  assert.equal(site.play(90, DOWN).length, 1);
});

test('the status and the share are those of the newest requests, and not of the restart before them', () => {
  const site = installedTwoMinutesAgo({ rate: 10 });
  site.play(15, { ...DOWN, rate: 10 });
  let count = 0;
  const [told] = site.play(30, { rate: 10, change: () => (count++ % 3 === 0 ? { status: 500 } : {}) });
  assert.equal(told?.reason, 'fail with 500');
  const share = site.series().find(({ metric }) => metric === 'site.problem')?.value ?? 0;
  assert.equal(share.toFixed(1), '0.3');
});

test('one failure in six is told within 70 s on a new site, and ends within 100 s of its repair', () => {
  const site = createSiteTraffic(1);
  const healthy = { rate: 0, extra: () => [{}] };
  const broken = { rate: 0, extra: (at: number) => [{ status: at % 6 === 0 ? 503 : 200 }] };
  site.play(120, healthy);
  assert.equal(site.play(70, broken).length, 1);
  assert.deepEqual(site.play(300, broken), []);
  site.play(100, healthy);
  assert.equal(site.trouble(), undefined);
});

test.run();
