// What an agent makes of the pages of a service.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { limits } from '../../../src/core/base/limits.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { KnownSeries } from '../../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../../src/core/data/protocols/scrape/scrape.ts';
import type { ScrapeOptions } from '../../../src/core/data/protocols/scrape/scrape-options.ts';
import { finish } from '../../../src/core/base/work.ts';

const NOW = 1_800_000_000_000;
const STALE_MARKER = Buffer.from('020000000000f07f', 'hex');

/** Returns a function that scrapes a page, given in pieces. A sample is like `name,label=value 7`, without the labels that all have. */
function service(bounds: Partial<ScrapeOptions['limits']> = {}) {
  const known = new KnownSeries({ instance: 'web-1', job: 'shop' });
  let number = 0;
  return (...pieces: (string | Error)[]) => {
    const at = NOW + 15_000 * number++;
    const scrape = new Scrape({ known, number, at, limits: { ...limits.scrape, ...bounds } });
    for (const piece of pieces) piece instanceof Error ? scrape.fail(piece.message) : finish(scrape.read(piece));
    const all: string[] = [];
    let bytesSent = 0;
    const types: Record<string, string | undefined> = {};
    finish(
      scrape.finish(250, (request) => {
        bytesSent += request.length;
        // JavaScript cannot tell one NaN from another, so a marker becomes a number first.
        const bytes = Buffer.from(request);
        while (bytes.includes(STALE_MARKER)) bytes.writeDoubleLE(-0.125, bytes.indexOf(STALE_MARKER));
        const { symbols, timeseries } = prometheus.v2.Request.decode(bytes);
        for (const { labelsRefs, samples, metadata } of timeseries) {
          const texts = (labelsRefs ?? []).map((ref) => symbols[ref]);
          const labels = texts.flatMap((name, n) => (n % 2 === 0 ? [`${name}=${texts[n + 1]}`] : []));
          const own = labels.filter((label) => label !== 'instance=web-1' && label !== 'job=shop');
          assert.equal(own.length, labels.length - 2);
          const series = own.join().replace('__name__=', '');
          const { value, timestamp } = samples?.[0] ?? {};
          const time = timestamp === at ? '' : ` @${(timestamp ?? 0) - NOW}`;
          all.push(`${series} ${value === -0.125 ? 'stale' : value}${time}`);
          types[series] = prometheus.v2.MetricType[metadata?.type ?? 0];
        }
      }),
    );
    return { own: all.slice(0, 3), samples: all.slice(3), types, bytesSent, problems: scrape.problems };
  };
}

test('a page is read as Prometheus reads it', () => {
  const lines = {
    '\ufeffrequests_total{path="/a\\"b}",code="200",} 3': 'requests_total,code=200,path=/a"b} 3',
    ' \tqueue { name = "x # y" } 7 # {trace="1"} 1': 'queue,name=x # y 7',
    '{"http.server.requests", "http.method"="GET"} 3': 'http.server.requests,http.method=GET 3',
    '{a="1","温度"}-1.5e3': '温度,a=1 -1500',
    'file{path="C:\\temp\\\\new\\nline",empty=""} .5': 'file,path=C:\\temp\\new\nline 0.5',
    'free{ } +Inf': 'free Infinity',
    'low -infinity': 'low -Infinity',
    'idle NaN': 'idle NaN',
    'pool{instance="db",job="a",exported_job="b"} 1':
      'pool,exported_exported_job=a,exported_instance=db,exported_job=b 1',
    [`long{a="${'é'.repeat(9_000)}"} 1`]: `long,a=${'é'.repeat(9_000)} 1`,
  };
  const page = Object.keys(lines).join('\r\n');
  const { own, samples, problems } = service()(...(page.match(/[^]{1,37}/g) ?? []));
  assert.deepEqual(own, ['up 1', 'scrape_duration_seconds 0.25', 'scrape_samples_scraped 10']);
  assert.deepEqual(samples, Object.values(lines));
  assert.deepEqual(problems, []);
});

test('a wrong line costs only itself, and the warning shows it', () => {
  const wrong = [
    'a',
    'a1',
    'a.5 1',
    'a 0x10',
    'a 1e999',
    'a 1 now',
    'a 1 2 3',
    'a{b="c} 1',
    'a{b=c} 1',
    'a{b.c="d"} 1',
  ];
  wrong.push('{b="c"} 1', 'a{"b"} 1', 'a{__name__="b"} 1', 'a{b="1",b="2"} 1', 'a{""="b"} 1', 'a'.repeat(200) + ' 1');
  for (const line of wrong) {
    const { samples, problems } = service({ lineSizeMax: 150 })('before 1\n', line, '\nafter 2\n');
    assert.deepEqual(samples, ['before 1', 'after 2'], line);
    assert.ok(problems.join().startsWith(`1 line cannot be read: ${JSON.stringify(line.slice(0, 100))}: `), line);
  }
});

test('series have the types that the page declares, also in OpenMetrics', () => {
  const { types } = service()(
    '# TYPE q_total gauge\nq_total 1\n# TYPE jobs counter\njobs_total 1\njobs_created 1\n# TYPE g gauge\ng_total 1\n',
    '# TYPE "a.b" histogram\n{"a.b_sum"} 1\n# TYPE h gaugehistogram\nh_bucket 1\n# EOF\n',
  );
  assert.deepEqual(Object.entries(types).slice(3), [
    ['q_total', 'GAUGE'],
    ['jobs_total', 'COUNTER'],
    ['jobs_created', 'UNSPECIFIED'],
    ['g_total', 'UNSPECIFIED'],
    ['a.b_sum', 'HISTOGRAM'],
    ['h_bucket', 'GAUGE'],
  ]);
});

test('the first of repeated series counts, and the page cannot set `up`', () => {
  const { own, samples, problems } = service()('a{x="1",y="2"} 1\na{y="2",x="1",z=""} 2\nup 0\n');
  assert.deepEqual([own[0], samples], ['up 1', ['a,x=1,y=2 1']]);
  assert.match(problems.join(), /^1 line left out, because an earlier one has the same series/);
});

test('a sample keeps its timestamp, and is sent once; a timestamp that brokers refuse is replaced', () => {
  const scrape = service();
  const page = `ms 1 ${NOW - 2_000}\nseconds 2 ${NOW / 1000 - 1.5}\nseconds 3 ${NOW / 1000 - 1}\nold 4 1395066363000\n`;
  const first = scrape(page);
  assert.deepEqual(first.samples, ['ms 1 @-2000', 'seconds 2 @-1500', 'seconds 3 @-1000', 'old 4']);
  assert.match(first.problems.join(), /^1 line stored with the time of the scrape.*"old 4 1395066363000"$/);
  assert.deepEqual(scrape(`ms 1 ${NOW - 2_000}\n`).samples, ['old stale']);
});

test('a series gets one stale marker when it disappears, or when a scrape fails', () => {
  const scrape = service();
  scrape('a{x="1",y="2"} 1\nb 2\n');
  assert.deepEqual(scrape('a{y="2",x="1"} 3\n').samples, ['a,x=1,y=2 3', 'b stale']);
  const failed = scrape('a{x="1",y="2"} 4\nc 5\n', new Error('connection reset'));
  assert.deepEqual([failed.own[0], failed.own[2]], ['up 0', 'scrape_samples_scraped 0']);
  assert.deepEqual([failed.samples, failed.problems], [['a,x=1,y=2 stale'], ['connection reset']]);
  assert.deepEqual(scrape(new Error('refused')).samples, []);
  assert.deepEqual(scrape('b 6\n').samples, ['b 6']);
});

test('a service with an empty page is up, but not one that serves HTML', () => {
  const empty = service()('');
  assert.deepEqual([empty.own[0], empty.problems], ['up 1', ['it has no samples']]);
  assert.equal(service()('<html>\n<body>').own[0], 'up 0');
});

test('beyond a limit, only the surplus is left out', () => {
  const page = 'a 1\nb 2\nc 345\n';
  const many = service({ samplesMax: 2 })(page);
  assert.deepEqual([many.own[0], many.own[2], many.samples], ['up 1', 'scrape_samples_scraped 3', ['a 1', 'b 2']]);
  assert.deepEqual(many.problems, ['it has 3 samples; all after the first 2 are left out']);
  const large = service({ pageSizeMax: 11 })(page);
  assert.deepEqual([large.own[0], large.samples], ['up 1', ['a 1', 'b 2']]);
  assert.match(large.problems.join(), /^it is larger than .*; the rest is left out$/);
});

test('the long labels of a container are sent once, although its series are all over the page', () => {
  const line = (n: number) => `m${Math.floor(n / 500)}{id="${String(n % 500).padStart(400, 'c')}"} ${n}\n`;
  const { samples, bytesSent } = service()(Array.from({ length: 3_000 }, (_, n) => line(n)).join(''));
  assert.equal(new Set(samples).size, 3_000);
  assert.ok(bytesSent < 500 * 420 + 3_000 * 40, `${bytesSent} bytes`);
});

test('a page of endless lines without samples fails early', () => {
  for (const line of ['\n', '#\n']) {
    const scrape = new Scrape({ known: new KnownSeries({}), number: 1, at: NOW, limits: limits.scrape });
    let pieces = 0;
    for (; !scrape.isCut && pieces < 100; pieces++) finish(scrape.read(line.repeat(100_000)));
    finish(scrape.finish(1, () => {}));
    assert.deepEqual([pieces, scrape.isUp, scrape.problems], [21, false, ['it has more than 2000000 lines']]);
  }
});

test('a long label of a target is not multiplied by all series of its page', () => {
  const known = new KnownSeries({ note: 'x'.repeat(2 ** 20) });
  const scrape = new Scrape({ known, number: 1, at: NOW, limits: limits.scrape });
  finish(scrape.read(Array.from({ length: 1_000 }, (_, n) => `a${n} 1\n`).join('')));
  assert.match(scrape.problems.join(), /^744 lines cannot be read.*more than 256 MiB/);
});

test.run();
