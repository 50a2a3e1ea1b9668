// level: slow
// needs: compose
// What `vedette prometheus check` says about a stack, and what a real Docker Compose makes of the printed commands. No engine runs.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { stringify } from 'yaml';
import { tempDirectory } from '../support/temp.ts';

const COMPOSE = process.env['VEDETTE_COMPOSE'] ?? 'docker-compose';
const env = { ...process.env, PATH: `${dirname(COMPOSE)}:${process.env['PATH']}` };
const prometheus = { image: 'prom/prometheus', volumes: ['./conf:/etc/prometheus'] };
const alertmanager = { image: 'prom/alertmanager', volumes: ['./alerts:/etc/alertmanager'] };
const FILES = {
  'conf/prometheus.yml': { global: { external_labels: { env: 'prod' } } },
  'alerts/alertmanager.yml': {
    templates: ['/etc/alertmanager/none/*.tmpl'],
    route: { receiver: 'null', routes: [{ match: { env: 'prod', severity: 'critical' }, receiver: 'ops' }] },
    receivers: [{ name: 'null' }, { name: 'ops', webhook_configs: [{ url: 'http://hook/' }] }],
  },
};

/** Returns what `check` prints, and the service that its first command would start. */
function move(files: Readonly<Record<string, object | string>>, named = 'compose.yaml') {
  const cwd = tempDirectory('compose-check');
  for (const [name, content] of Object.entries({ ...FILES, ...files })) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : stringify(content));
  }
  const options = { cwd, env, encoding: 'utf8' } as const;
  const { stdout: output, stderr } = spawnSync(
    resolve('bin/vedette'),
    ['prometheus', 'check', '--write', named],
    options,
  );
  assert.is(stderr, '');
  const flags = /docker compose(.*) up -d\n/.exec(output)?.[1]?.split(' ').slice(1) ?? [];
  const { services } = JSON.parse(execFileSync(COMPOSE, [...flags, 'config', '--format=json'], options)) as {
    services: { prometheus: object };
  };
  return { output, service: JSON.stringify(services.prometheus) };
}

test('the commands move a stack whose files are in COMPOSE_FILE', () => {
  const files = { 'compose.yaml': { services: { prometheus } }, 'more.yaml': { services: { alertmanager } } };
  const first = move({ ...files, '.env': 'COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE="compose.yaml,more.yaml"' });
  assert.match(first.service, /--alertmanager-config.*"image":"vedette"/);
  assert.match(first.output, 'COMPOSE_FILE=compose.yaml,more.yaml,compose.vedette.yaml');
  const advised = move({ ...files, '.env': 'COMPOSE_FILE=compose.yaml:more.yaml:compose.vedette.yaml' });
  assert.match(advised.output, 'docker compose up -d');
  assert.match(advised.service, '"image":"vedette"');
  const below = { services: { prometheus: { ...prometheus, volumes: ['${CONF}:/etc/prometheus'] } } };
  const above = move(
    { 'a/compose.yaml': below, '.env': 'COMPOSE_FILE=a/compose.yaml\nCONF=../conf' },
    'a/compose.yaml',
  );
  assert.match(above.service, '"image":"vedette"');
});

test("the override keeps the retention, Alertmanager's zone and the labels for SELinux", () => {
  const own = { ...alertmanager, environment: ['TZ=Asia/Shanghai'], volumes: ['./alerts:/etc/alertmanager:Z'] };
  const { output, service } = move({
    'compose.yaml': { services: { prometheus, alertmanager: own } },
    'conf/prometheus.yml': {
      ...FILES['conf/prometheus.yml'],
      storage: { tsdb: { retention: { time: '2y', size: '20GB' } } },
    },
  });
  assert.match(service, /zone=Asia\/Shanghai.*RETENTION":"80\dd".*BYTES":"20G".*\/stack\/alerts.*"selinux":"z"/);
  assert.match(output, /cpu-high, reach nobody.*Change that mount to :z.*Everything in this file is supported/s);
  assert.not.match(output, /must stay|host-offline/);
});

test('check names each service and rule that will stop working, and nothing else', () => {
  const rules = Object.entries({
    Gone: 'absent(prometheus_build_info)',
    Restarts: 'changes(process_start_time_seconds{job="prometheus"}[1h]) > 2',
    Fine: 'up{job="prometheus"} == 0 or prometheus_config_last_reload_successful{a="prometheus_b"} == 0',
  }).map(([alert, expr]) => ({ alert, expr }));
  const labels = ['traefik.http.services.prom.loadbalancer.server.port=9090'];
  const services = {
    prometheus: { ...prometheus, labels, ports: ['9091:9090'], volumes: [...prometheus.volumes, './data:/prometheus'] },
    alertmanager,
    loki: { image: 'grafana/loki', volumes: ['./loki.yml:/etc/loki.yml'] },
    vmalert: { image: 'vmalert', command: ['-notifier.url=http://alertmanager:9093'] },
    caddy: { image: 'caddy', volumes: ['./Caddyfile:/etc/caddy/Caddyfile'] },
    thanos: { image: 'thanos', volumes: ['./data:/data'] },
    app: { image: 'app', environment: ['SOURCE=http://host.docker.internal:9091'] },
    scraper: { image: 'vmagent', volumes: ['./scrape.yml:/scrape.yml'] },
  };
  const { output } = move({
    'compose.yaml': { services },
    'conf/prometheus.yml': { rule_files: ['rules.yml'] },
    'conf/rules.yml': { groups: [{ name: 'a', rules }] },
    'loki.yml': { ruler: { alertmanager_url: 'http://alertmanager:9093' } },
    'scrape.yml': { targets: ['alertmanager:9093', 'prometheus:9090'] },
    Caddyfile: 'reverse_proxy prometheus:9090\nreverse_proxy /alerts http://alertmanager:9093',
  });
  assert.match(output, /rule Gone.*rule Restarts.*services.prom.loadbalancer.server.port=9443/s);
  assert.match(output, /app: uses the published.*caddy: leads.*thanos: mounts.*6 parts will not work/s);
  assert.match(output, 'must stay, for loki, vmalert.');
});

test.run();
