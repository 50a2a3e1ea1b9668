// level: slow
// watchdog: 400s
// needs: dockerd busybox ip curl prometheus compose
// A stack moves from a real Prometheus to vedette under a real Docker Compose, by the commands of docs/compose.md.
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { quoted } from '../../bench/machines/commands.ts';
import { IMAGE, startDocker } from '../../bench/machines/docker.ts';
import { NODE_LIBRARIES } from '../../bench/machines/program-files.ts';
import { peerProgram } from '../support/peer-programs.ts';
import { until } from '../support/until.ts';

const test = suite('compose');
const WAIT_MS = 60_000;
const PROMETHEUS = peerProgram('prometheus');
const machine = await startDocker();
const stack = join(machine.directory, 'stack');
const PATH = [dirname(process.env['VEDETTE_COMPOSE'] ?? ''), dirname(process.execPath), resolve('bin')].join(':');
const run = (line: string, folder = stack) => machine.run(`cd ${quoted(folder)}; PATH=${quoted(PATH)}:$PATH; ${line}`);

/** Replaces each file by a rename, as editors and Git do. */
function write(files: Readonly<Record<string, string>>, folder = stack): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  }
}

const rules = (...alerts: readonly (readonly [name: string, expr: string])[]): string =>
  JSON.stringify({ groups: [{ name: 'shop', rules: alerts.map(([alert, expr]) => ({ alert, expr })) }] });
const dashboard = (title: string): string =>
  JSON.stringify({
    title,
    schemaVersion: 39,
    panels: [{ type: 'stat', title: 'Orders', targets: [{ expr: 'orders' }] }],
  });
const config = (...jobs: readonly string[]): string => `
global: { scrape_interval: 1s, evaluation_interval: 1s, external_labels: { site: berlin } }
rule_files: [main.yml, rules/*.yml]
alerting: { alertmanagers: [{ static_configs: [{ targets: ['alertmanager:9093'] }] }] }
scrape_configs:
  - { job_name: prometheus, static_configs: [{ targets: ['localhost:9090', 'metrics:9090'] }] }
${jobs.map((job) => `  - { job_name: ${job}, static_configs: [{ targets: ['shop:80'] }] }`).join('\n')}`;

// The images are nearly empty, and get their programs from this host.
write({
  '.env': 'PORT=9191\n',
  'base.yaml': `
services:
  base:
    image: prom/prometheus:\${TAG:-v3.5.3}
    user: '0'
    volumes: ['/usr:/usr:ro', '${resolve('.')}:/opt/vedette:ro', '${process.execPath}:/bin/node:ro', '${NODE_LIBRARIES}:/bin/lib:ro', '${PROMETHEUS}:/bin/prometheus:ro']`,
  'compose.yaml': `
x-idle: &idle { entrypoint: [sleep, '1000'], stop_signal: SIGKILL }
services:
  metrics:
    extends: { file: base.yaml, service: base }
    entrypoint: prometheus
    command: --config.file /etc/prometheus/prometheus.yml --storage.tsdb.path=/prometheus --web.enable-remote-write-receiver
    ports: ['127.0.0.1:\${PORT}:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - { type: bind, source: ./rules, target: /etc/prometheus/rules }
    configs: [{ source: main, target: /etc/prometheus/main.yml }]
    healthcheck: { test: 'wget -qO- localhost:9090/-/ready', interval: 1s }
  shop:
    extends: { file: base.yaml, service: base }
    image: ${IMAGE}-host
    stop_signal: SIGKILL
    environment: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://metrics:9090/api/v1/otlp' }
    command:
      - node
      - -e
      - http.createServer((q, a) => q.on('data', (b) => console.log(q.url, String(b))).on('end', () => a.setHeader('content-type', 'text/plain').end('orders 3\\n'))).listen(80)
  alertmanager:
    <<: *idle
    image: prom/alertmanager
    volumes: [./alertmanager.yml:/etc/alertmanager/alertmanager.yml]
    secrets: [hook]
  grafana:
    <<: *idle
    image: grafana/grafana
    volumes: [./grafana/providers.yml:/etc/grafana/provisioning/dashboards/all.yml, ./grafana/boards:/boards]
configs:
  main: { file: ./main.yml }
secrets:
  hook: { file: ./hook.url }`,
  'prometheus.yml': config('shop'),
  'main.yml': rules(['Gone', 'absent(up{job="prometheus"}) or up{job="prometheus"} == 0'], ['Orders', 'orders > 2']),
  'rules/a.yml': rules(['Many', 'orders > 100'], ['More', 'orders > 200']),
  'rules/b.yml': rules(['Few', 'orders < 1']),
  'rules/c.yml': rules(['None', 'orders == 0']),
  'hook.url': 'http://shop/hook',
  'alertmanager.yml': `
route: { receiver: nobody, group_wait: 0s, routes: [{ receiver: team, matchers: [alertname=Orders] }] }
receivers: [{ name: nobody }, { name: team, webhook_configs: [{ url_file: /run/secrets/hook }] }]`,
  'grafana/providers.yml': 'apiVersion: 1\nproviders: [{ name: all, options: { path: /boards } }]',
  'grafana/boards/shop.json': dashboard('Shop'),
  'grafana/boards/old/blog.json': dashboard('Blog'),
});
await run(`set -e; cd /run/image; mkdir -p var/lib; install -d -m 1777 var/lib/vedette
ln -s usr/lib lib; ln -s usr/lib64 lib64; ln -s /opt/vedette/bin/vedette bin/vedette
tar -c . | docker import --change 'ENV PATH=/bin:/usr/bin' - vedette
for name in prom/alertmanager grafana/grafana ${IMAGE}-host; do docker tag vedette $name; done
tar -c . | docker import --change 'ENV PATH=/bin:/usr/bin' --change 'VOLUME /prometheus' - prom/prometheus:v3.5.3`);

let token = '';
const log = (service = 'metrics') => run(`docker-compose logs ${service}`);
const fromGrafana = (path: string) =>
  run(`docker exec stack-grafana-1 wget -qO- ${quoted(`http://metrics:9090${path}`)}`);
const api = async <Answer>(path: string, flags = ''): Promise<Answer> =>
  JSON.parse(
    await run(`curl -sfk -H 'Authorization: Bearer ${token}' ${flags} https://127.0.0.1:9191${path}`),
  ) as Answer;

async function query(promql: string): Promise<string[]> {
  const answer = await fromGrafana(`/api/v1/query?query=${encodeURIComponent(promql)}`).catch(() => '{}');
  const { data } = JSON.parse(answer) as { data?: { result: { value: string[] }[] } };
  return data?.result.map(({ value }) => value[1] ?? '') ?? [];
}

/** The rules that came from files, and the dashboards. */
async function stored(): Promise<string> {
  const { rules: all } = await api<{ rules: { name: string; rule: { prometheus?: object } }[] }>(
    '/api/v1/alerts/rules',
  );
  const { dashboards } = await api<{ dashboards: { name: string }[] }>('/api/v1/dashboards');
  return [...all.filter(({ rule }) => rule.prometheus), ...dashboards]
    .map(({ name }) => name)
    .sort()
    .join(' ');
}

async function receivers(): Promise<string> {
  const answer = await api<{ receivers: { name: string }[] }>('/api/v1/alerts/receivers');
  return answer.receivers.map(({ name }) => name).join(' ');
}

/** Receivers, rules and dashboards are followed one after another, so one that is stored says nothing about the others. */
async function untilEqual(read: () => Promise<string>, wanted: string): Promise<void> {
  const has = async () => (await read().catch(() => '')) === wanted;
  await until(wanted, has, WAIT_MS).catch(async () => assert.is(await read(), wanted, await log()));
}

const untilStored = (wanted: string) => untilEqual(stored, wanted);

const untilAnswer = (promql: string, wanted: string) =>
  until(`${promql} is ${wanted}`, async () => (await query(promql)).join() === wanted, WAIT_MS);

const untilLogged = (line: RegExp) => until(`the log has ${line}`, async () => line.test(await log()), WAIT_MS);

test.after(() => machine.stop());

test("vedette takes the place of Prometheus, and Grafana's address still answers", async () => {
  await run('docker-compose up -d');
  await untilAnswer('orders', '3');
  const output = await run('vedette prometheus check compose.yaml');
  assert.match(output, /entrypoint:[^]*Everything in this file is supported/);
  assert.match(output, /read all series at metrics:9090 without a login.* for grafana.*VEDETTE_OPEN_QUERIES=false/);
  assert.match(output, /send samples to metrics:9090 without a login.* for shop.*VEDETTE_ACCEPT_WRITES=false/);
  assert.match(output, /can read all of \S+\/stack, .*prometheus.yml/);
  await run('vedette prometheus check --write compose.yaml && docker-compose up -d');
  const LOGIN = /To log in, make a token: docker compose (.*)/;
  await untilLogged(LOGIN);
  token = (await run(`docker-compose ${LOGIN.exec(await log())?.[1]}`)).trim();
  await untilAnswer('orders', '3');
  await untilStored('Blog Few Gone Many More None Orders Shop');
  assert.not.match(await log(), /vedette_\w{20}/);
});

test("the published port wants a login, and Prometheus's port changes nothing", async () => {
  const status = (words: string) => run(`curl -sk -o /dev/null -w '%{http_code}' ${words}`);
  const address = await machine.docker(
    'inspect',
    '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}',
    'stack-metrics-1',
  );
  assert.is(await status('https://127.0.0.1:9191/prometheus/api/v1/query?query=up'), '401');
  assert.is(await status(`-X DELETE http://${address}:9090/api/v1/alerts/rules/Many`), '404');
  const point = { asDouble: 7, timeUnixNano: `${Date.now()}000000` };
  const body = {
    resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'pushed', gauge: { dataPoints: [point] } }] }] }],
  };
  await status(`--json ${quoted(JSON.stringify(body))} http://${address}:9090/api/v1/otlp/v1/metrics`);
  await untilAnswer('pushed', '7');
  await run('docker-compose exec metrics vedette api /readyz');
});

test('an alert goes where alertmanager.yml says, and the job for Prometheus itself raises none', async () => {
  await until(
    'the message',
    async () => /\/hook .*"alertname":"Orders".*"site":"berlin"/.test(await log('shop')),
    WAIT_MS,
  );
  await untilAnswer('up{job="prometheus"}', '1,1');
  await untilAnswer('count(ALERTS{alertstate="firing", alertname=~"Gone|target-down"}) or vector(0)', '0');
});

test('edits are followed, and a broken one costs only its own file', async () => {
  const own = { panels: [{ title: 'Up', query: 'up' }] };
  await api('/api/v1/dashboards/Mine', `-X PUT --json ${quoted(JSON.stringify(own))}`);
  rmSync(join(stack, 'rules/b.yml'));
  renameSync(join(stack, 'rules/c.yml'), join(stack, 'rules/d.yml'));
  rmSync(join(stack, 'grafana/boards/old'), { recursive: true });
  write({
    'prometheus.yml': config('shop', 'again'),
    'main.yml': rules(['Orders', 'orders > 2'], ['Late', 'orders > 50']),
    'rules/a.yml': rules(['Many', 'orders >']),
    'alertmanager.yml': 'route: { receiver: missing }\nreceivers: []',
    'grafana/boards/shop.json': '{ "title": ',
    'grafana/boards/mine.json': dashboard('Mine'),
  });
  await untilStored('Late Many Mine Mine (mine) More None Orders Shop');
  await untilAnswer('count(orders)', '2');
  await untilAnswer('prometheus_config_last_reload_successful', '0,0');
  for (const name of ['rules/a.yml', 'alertmanager.yml', 'shop.json']) await untilLogged(new RegExp(`WARN .*${name}`));
  await api('/api/v1/alerts/receivers/team');
});

test('a new container keeps the data and the login, and notices what has changed without it', async () => {
  await run('docker-compose kill metrics');
  rmSync(join(stack, 'rules/d.yml'));
  write({
    'rules/a.yml': rules(['Many', 'orders > 100']),
    'grafana/boards/shop.json': dashboard('Shop'),
    // vedette cannot send to this service, so Alertmanager must stay.
    'alertmanager.yml':
      'route: { receiver: a }\nreceivers: [{ name: a, pushover_configs: [{ user_key: a, token: b }] }]',
  });
  assert.match(await run('vedette prometheus check --write compose.yaml'), /alertmanager: must stay/);
  await run('docker-compose up -d --force-recreate metrics');
  await untilStored('Late Many Mine Mine (mine) Orders Shop');
  await untilEqual(receivers, 'to-alertmanager');
  await untilAnswer('last_over_time(pushed[1h])', '7');
  await untilAnswer('count(up{job=""})', '2');
});

test("Prometheus's samples are still there for the import, although their volume has no name", async () => {
  await run('docker-compose up -d metrics-old');
  const old = 'docker-compose exec metrics wget -qO- http://127.0.0.1:9099/api/v1/label/job/values';
  await until(
    'the old samples',
    async () => (await run(old).catch(() => '')).includes('["prometheus","shop"]'),
    WAIT_MS,
  );
});

test('the port closes as check says, and the job for Prometheus itself stays up', async () => {
  write({
    'closed.yaml': 'services: { metrics: { environment: [VEDETTE_OPEN_QUERIES=false, VEDETTE_ACCEPT_WRITES=0] } }',
  });
  const output = await run('vedette prometheus check --write compose.yaml closed.yaml');
  assert.match(output, /metrics: answers no query without a login/);
  await run('docker-compose -f compose.yaml -f closed.yaml -f compose.vedette.yaml up -d metrics');
  const since = Date.now() / 1000;
  const up = quoted(`query=count(up{job="prometheus"} == 1 and timestamp(up) > ${since})`);
  const count = async () =>
    JSON.stringify(await api('/prometheus/api/v1/query', `--data-urlencode ${up}`).catch(() => ''));
  await until('both targets are up', async () => (await count()).includes('"2"]'), WAIT_MS);
  for (const path of ['/api/v1/query?query=up', '/federate', '/api/v1/status/config', '/api/v1/write'])
    assert.match(await fromGrafana(path).catch(String), '403');
  await untilLogged(/WARN .*refused a query.*VEDETTE_OPEN_QUERIES=true/);
});

/** The flags that check gives a Prometheus with these neighbours, other than those for files. */
async function flagsBeside(others: object, prometheus: object = {}): Promise<string> {
  const folder = join(machine.directory, 'beside');
  const source = (url: string) => JSON.stringify({ datasources: [{ name: 'a', type: 'prometheus', url }] });
  const volumes = ['./prometheus.yml:/etc/prometheus/prometheus.yml'];
  const command = ['--config.file=/etc/prometheus/prometheus.yml', '--web.enable-remote-write-receiver'];
  const services = { prometheus: { image: 'prom/prometheus', volumes, command, ...prometheus }, ...others };
  const files = {
    'compose.yaml': `services: ${JSON.stringify(services)}`,
    'prometheus.yml': '{}',
    'here/datasources/a.yml': source('prometheus:9090'),
    'elsewhere/datasources/a.yml': source('http://mimir:9009'),
    'tempo/tempo.yml': 'remote_write: [{ url: "http://prometheus:9090/api/v1/write" }]',
  };
  write(files, folder);
  const output = await run('vedette prometheus check compose.yaml || true', folder);
  assert.match(output, 'entrypoint:');
  return [...output.matchAll(/^ +- (--(?:open|accept|dashboard).*)/gm)].map(([, flag]) => flag).join(' ');
}

test('check opens the port only for a service that needs it', async () => {
  const grafana = (folder: string, more = {}) => ({
    grafana: { image: 'grafana/grafana', volumes: [`./${folder}:/etc/grafana/provisioning`], ...more },
  });
  assert.is(await flagsBeside({}), '');
  assert.is(await flagsBeside(grafana('here')), '--open-queries');
  assert.is(await flagsBeside(grafana('elsewhere')), '');
  assert.is(await flagsBeside(grafana('here', { scale: 0 })), '');
  assert.is(
    await flagsBeside(grafana('here'), {
      command: ['--web.config.file=/web.yml', '--config.file=/etc/prometheus/prometheus.yml'],
    }),
    '',
  );
  assert.is(await flagsBeside({ tempo: { image: 'tempo', volumes: ['./tempo:/etc/tempo'] } }), '--accept-writes');
  const linked = { image: 'app', links: ['prometheus:db'], command: ['--source=http://db:9090'] };
  assert.is(await flagsBeside({ linked }), '--open-queries');
});

test('a Prometheus that only its host could reach gets a dashboard that only its host can reach', async () => {
  const command = ['--config.file=/etc/prometheus/prometheus.yml', '--web.listen-address=127.0.0.1:9090'];
  const grafana = { image: 'grafana/grafana', network_mode: 'host' };
  const flags = await flagsBeside({ grafana }, { network_mode: 'host', command });
  assert.is(flags, '--open-queries --dashboard=127.0.0.1:9443');
});

test('check finds the files of a service that is built, on the network of its host, beside an override of its user', async () => {
  const folder = join(machine.directory, 'built');
  write(
    {
      'docker-compose.yml': 'include: [parts/prometheus.yml]',
      'docker-compose.override.yml':
        'services: { prometheus: { network_mode: host, mem_limit: 200m, environment: [VEDETTE_RETENTION=30d] } }',
      'parts/prometheus.yml': `
services:
  prometheus: { build: ../image, configs: [{ source: own, target: /etc/own.yml }] }
configs:
  own: { content: 'groups: [{ name: a, rules: [{ alert: A, expr: "up ==" }] }]' }`,
      'image/Dockerfile': 'FROM prom/prometheus:v2.50.0\nCOPY --chown=nobody *.yml /etc/prometheus/',
      'image/prometheus.yml': 'rule_files: [/etc/own.yml, /etc/missing.yml]',
    },
    folder,
  );
  const output = await run('vedette prometheus check --write docker-compose.yml || echo failed', folder);
  assert.match(output, /\n {2}\/etc\/own.yml:1: A: [^]*No mount has these files:\n {2}\/etc\/missing.yml\nfailed/);
  assert.match(readFileSync(join(folder, 'docker-compose.override.yml'), 'utf8'), /^services/);
  const [, files] = /docker compose (.*) up -d\n/.exec(output) ?? [];
  const merged = JSON.parse(await run(`docker-compose ${files} config --format json`, folder)) as {
    services: {
      prometheus: {
        build?: object;
        ports?: object;
        mem_limit: string;
        command: string[];
        environment: Record<string, string>;
      };
    };
  };
  const { build, ports, mem_limit: memory, command, environment } = merged.services.prometheus;
  assert.equal([build, ports, Number(memory)], [undefined, undefined, 2 ** 30]);
  assert.is(command[1], '--scrape-mount=/etc/prometheus/prometheus.yml=/stack/image/prometheus.yml');
  assert.is(environment['VEDETTE_PROMETHEUS_VERSION'], '2');
  assert.is(environment['VEDETTE_PROMETHEUS_LISTEN'], '127.0.0.1:9090');
  assert.is(environment['VEDETTE_RETENTION'], '30d');
});

test.run();
