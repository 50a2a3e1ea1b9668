// What vedette says about a prometheus.yml, and where it differs between Prometheus 2 and 3.
import { strict as assert } from 'node:assert';
import { resolve } from 'node:path';
import { test } from 'uvu';
import { loadConfig, md5 } from '../../../src/actors/agent/watch/scrape/load-config.ts';
import { present } from '../../../src/core/base/assert.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { KnownSeries } from '../../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../../src/core/data/protocols/scrape/scrape.ts';
import { proxyFor } from '../../../src/core/host/scrape-targets/http-settings.ts';
import { targetOf } from '../../../src/core/host/scrape-targets/target.ts';
import { finish } from '../../../src/core/base/work.ts';
import { memoryConfigFiles } from '../../support/config-files.ts';

const load = (text: string, version: 2 | 3 = 2, others = {}) =>
  loadConfig({
    path: '/etc/p.yml',
    version,
    environment: { ZONE: 'eu' },
    files: memoryConfigFiles({ '/etc/p.yml': text, ...others }),
  });
const findingsOf = async (text: string) =>
  (await load(text)).findings.map(({ kind, line, message }) => `${kind} ${line} ${message}`);
const inJob = (lines: string) => `scrape_configs:\n- job_name: a\n  ${lines.replaceAll('\n', '\n  ')}\n`;
const jobOf = async (lines: string, version: 2 | 3 = 2) =>
  present((await load(inJob(lines), version)).config?.jobs[0], () => 'there is a job');

test('each mistake is named with its line, and no secret is quoted', async () => {
  const cases = {
    'scrape_interval: 15': /^error 3 scrape_interval is "15"; it must be a duration such as 30s/,
    'scrape_interval: 5s\nscrape_timeout: 6s': /^error 4 scrape_timeout must be at most the interval, 5s/,
    'honor_label: true': /^error 3 .*"honor_label".*did you mean honor_labels/,
    'static_configs:\n- targets: db:9100': /^error 4 targets must be a list/,
    'static_configs:\n- db:9100': /^error 4 each item of static_configs must be a map/,
    'relabel_configs:\n- action: keep\n  regex: "(?=a)"': /^error 5 regex: invalid regular expression/,
    'relabel_configs:\n- { action: hashmod, target_label: a }': /^error 4 hashmod needs a modulus/,
    'relabel_configs:\n- { source_labels: [a] }': /^error 4 target_label is missing/,
    'basic_auth: { username: a, password: [hunter2] }': /^error 3 password must be a text/,
    'basic_auth: { username: a }\nbearer_token: hunter2': /^error 4 give either basic_auth or bearer_token/,
    'bearer_token: "hunter2': /^error \d /,
    'proxy_url: socks5://me:hunter2@proxy:1080': /^unsupported 3 proxy_url is supported only as http/,
    'static_configs: []\nconsul_sd_configs:\n- token: hunter2': /^unsupported 4 consul_sd_configs is not supported/,
    'extra_scrape_metrics: true': /^unsupported 3 /,
    'native_histogram_min_bucket_factor: fine': /^error 3 .*must be a number such as 1.1/,
  };
  for (const [lines, expected] of Object.entries(cases)) {
    const findings = await findingsOf(inJob(lines));
    assert.equal(findings.length, 1, findings.join('\n'));
    assert.match(findings.join(), expected);
    assert.doesNotMatch(findings.join(), /hunter2/);
  }
});

test('a file is read as people write it', async () => {
  const text = `global:\nrule_files:\n  # - none.yml\nscrape_config_files: [jobs/*.yml]\nscrape_configs:
- &first
  job_name: 0042
  honor_labels: yes
  params: { version: [1.10, no] }
  static_configs:
  - targets: ['a:1',
  'b:1']
    labels: { port: 080, empty: }
- <<: *first
  job_name: second
  bearer_token_file: token\n`;
  const { config, findings } = await load(text, 2, {
    '/etc/jobs/more.yml': 'scrape_configs: [{ job_name: third, bearer_token_file: token }]',
  });
  assert.deepEqual(findings, []);
  assert.deepEqual(
    config?.jobs.map(({ name, rules, params, http }) => [
      name,
      rules.honorsLabels,
      params['version'],
      http.authorization?.credentials.file,
    ]),
    [
      ['0042', true, ['1.10', 'no'], undefined],
      ['second', true, ['1.10', 'no'], resolve('/etc/token')],
      ['third', false, undefined, resolve('/etc/jobs/token')],
    ],
  );
  assert.deepEqual(config?.jobs[0]?.sources, [
    { kind: 'static', group: { addresses: ['a:1', 'b:1'], labels: { port: '080', empty: '' } } },
  ]);
});

test('Prometheus 3 adds no port, writes bounds as floats, and fills variables into external labels', async () => {
  async function seen(version: 2 | 3) {
    const job = await jobOf('scheme: https', version);
    const target = targetOf(job, { __address__: 'shop' }, { version, md5 });
    const scrape = new Scrape({
      known: new KnownSeries({}),
      number: 1,
      at: 0,
      rules: job.rules,
      isBare: true,
      limits: limits.scrape,
    });
    const bounds = ['1', '0.5', '1e6', '0.00001', '+Inf'];
    finish(
      scrape.read(`# TYPE h histogram\n${bounds.map((le) => `h_bucket{le="${le}"} 1\n`).join('')}plain{le="2"} 1\n`),
    );
    let symbols: string[] = [];
    finish(scrape.finish(1, (request) => ({ symbols } = prometheus.v2.Request.decode(request))));
    const { config } = await load('global: { external_labels: { zone: "${ZONE}-$$" } }', version);
    return [
      typeof target === 'object' && 'url' in target && target.url,
      symbols.filter((text) => /^[\d+]/.test(text)).join(' '),
      config?.externalLabels['zone'],
    ];
  }
  assert.deepEqual(await seen(2), ['https://shop:443/metrics', '1 0.5 1e6 0.00001 +Inf 2', '${ZONE}-$$']);
  assert.deepEqual(await seen(3), ['https://shop/metrics', '1.0 0.5 1e+06 1e-05 +Inf 2', 'eu-$']);
});

test('a proxy is used for all but the listed hosts', async () => {
  const { http } = await jobOf('proxy_url: http://proxy:3128\nno_proxy: "corp.example, .lan, 10.0.0.0/8, db:9100"');
  const direct = ['corp.example', 'a.corp.example', 'a.lan', '10.2.3.4:1', 'db:9100', 'localhost:1'];
  const proxied = ['notcorp.example', 'lan', '11.2.3.4', 'db:9101'];
  assert.deepEqual(
    [...direct, ...proxied].filter((host) => proxyFor(http, `http://${host}/`, {}) !== ''),
    proxied,
  );
  const { http: fromEnvironment } = await jobOf('proxy_from_environment: true');
  assert.equal(
    proxyFor(fromEnvironment, 'https://a/', { https_proxy: 'proxy:1', HTTP_PROXY: 'other:1' }),
    'http://proxy:1',
  );
});

test('names are asked for and checked as the two schemes of Prometheus 3 say', async () => {
  const [LEGACY, UTF8] = ['legacy', 'utf8'].map((scheme) => `metric_name_validation_scheme: ${scheme}`);
  const DOTS = 'metric_name_escaping_scheme: dots';
  for (const [global, own, escaping, isStrict] of [
    ['', '', 'allow-utf-8', false],
    [LEGACY, '', 'underscores', true],
    ['', LEGACY, 'underscores', true],
    [DOTS, '', 'dots', false],
    [DOTS, LEGACY, 'underscores', true],
    [LEGACY, UTF8, 'allow-utf-8', false],
    [`${LEGACY}, scrape_protocols: [PrometheusText1.0.0]`, DOTS, 'dots', true],
  ] as const) {
    const job = (await load(`global: { ${global} }\n${inJob(own ?? '')}`, 3)).config?.jobs[0];
    assert.deepEqual([...new Set(job?.accept.match(/(?<=escaping=)[\w-]+/g))], [escaping], `${global}; ${own}`);
    assert.equal(job?.rules.relabel(new Map([['__name__', 'shop.queue.length']])) !== '', isStrict);
  }
  const [finding] = (await load(inJob(`${LEGACY}\nmetric_name_escaping_scheme: allow-utf-8`), 3)).findings;
  assert.match(`${finding?.line} ${finding?.message}`, /^4 .*allow-utf-8 needs .*utf8/);
});

test('with version 2, a note says that the default of match_first_network depends on the release', async () => {
  const docker = (more: string) => findingsOf(inJob(`docker_sd_configs: [{ host: "http://docker"${more} }]`));
  assert.match((await docker('')).join(), /^note 3 .*2\.54.*match_first_network: true/);
  assert.deepEqual(await docker(', match_first_network: true'), []);
});

test.run();
