// The documents in the fixtures since release 0.4.0: changed built-in rules, inhibitions, an alertmanager.yml, hours, upkeep and changes of
// hosts. Like those of documents.ts, they are stored once before a snapshot, and once after it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirectory } from '../../support/temp.ts';
import { json, type Program, run } from '../program.ts';
import { callOnce, report } from '../report.ts';
import { fire } from './documents.ts';
import { type Broker, DAY, type Item, MINUTE, NOW, pick, RECEIVER } from './stage.ts';

const CHANGED_RULES: Record<string, Record<string, object>> = {
  ops: {
    'disk-full': { threshold: '90 %', recover: '85 %' },
    'memory-high': { off: true },
    'redis-saving-fails': { promql: 'redis_rdb_last_bgsave_status{instance!="lab"} == 0', for: '3m' },
    'unit-failed': { severity: 'critical', to: ['ops'], message: '{host} has a "failed" unit' },
  },
  dev: {
    'postgresql-connections-full': { threshold: 0.5 },
    'mysql-down': { off: true },
    'major-faults': { metric: 'odd.labels{zone=none}', threshold: 7, window: '10m' },
    'inodes-full': { for: '17m', hosts: ['db-*'], labels: { region: 'eu' } },
  },
};

/** No alert of the fixtures takes a route that sends. */
const alertmanagerFile = (name: string) => ({
  templates: ['*.tmpl'],
  route: {
    receiver: 'nobody',
    group_by: ['alertname'],
    routes: [
      { matchers: [`team="${name}"`], receiver: 'hook', group_wait: '1m', continue: true },
      { match_re: { team: 'a|b' }, receiver: 'chat', repeat_interval: '1h', mute_time_intervals: ['nights'] },
      { matchers: ['team="none"'], receiver: 'pager' },
    ],
  },
  time_intervals: [{ name: 'nights', time_intervals: [{ times: [{ start_time: '00:00', end_time: '06:00' }] }] }],
  inhibit_rules: [{ source_matchers: ['alertname="Down"'], target_matchers: [`team="${name}"`], equal: ['site'] }],
  receivers: [
    { name: 'nobody' },
    { name: 'hook', webhook_configs: [{ url: RECEIVER, send_resolved: false, max_alerts: 5 }] },
    { name: 'chat', slack_configs: [{ api_url: RECEIVER, channel: '#ops', title: '{{ template "own" . }}' }] },
    { name: 'pager', pagerduty_configs: [{ routing_key: 'a-key', url: RECEIVER, details: { own: { team: name } } }] },
  ],
});

async function putAlerting(program: Program, { api, grpc, origin }: Broker, name: string): Promise<void> {
  for (const [rule, change] of Object.entries(CHANGED_RULES[name] ?? {}))
    await json(`${api}/alerts/rules/${rule}`, 'PUT', change);
  const sides = { source: [`check="${name}-router"`], target: ['severity!="critical"'], equal: ['site'] };
  await json(`${api}/alerts/inhibitions/${name}`, 'PUT', sides);

  const match = { severity: ['never'] };
  const zone = 'Europe/Berlin';
  const during = [{ days: ['mon-fri'], from: '09:00', to: '17:00', zone }];
  await json(`${api}/alerts/receivers/${name}-office`, 'PUT', { url: RECEIVER, match, during, groupBy: ['team'] });
  const mail = { server: 'mail.invalid', user: name, password: 'word', from: 'a@a.invalid', to: ['b@a.invalid'] };
  await json(`${api}/alerts/receivers/${name}-mail`, 'PUT', { mail, match });
  const receivers = [`${name}-office`, `${name}-mail`];
  const overrides = [{ receiver: `${name}-mail`, from: NOW + DAY, until: NOW + 2 * DAY }];
  const rotation = { receivers, start: '2026-11-02T09:00', shift: '7d', zone, overrides };
  await json(`${api}/alerts/receivers/${name}-rotation`, 'PUT', { rotation, match });

  // There is only one such file, so the second version replaces the first.
  const folder = tempDirectory('alertmanager');
  writeFileSync(join(folder, 'own.tmpl'), '{{ define "own" }}{{ .Status }} größe{{ end }}');
  writeFileSync(join(folder, 'alertmanager.yml'), JSON.stringify(alertmanagerFile(name)));
  const env = { ...program.env, FIXTURE_HTTP: new URL(origin).port };
  await run({ ...program, env }, 'alerts', 'apply', join(folder, 'alertmanager.yml'), '--brokers', grpc);
}

async function putNotes(broker: Broker, name: string): Promise<void> {
  const noted = await fire(broker, `own-${name}-noted`);
  await json(`${broker.api}/alerts/acknowledge`, 'POST', { id: noted, by: name, note: 'a "note" 温度' });
  const undone = await fire(broker, `own-${name}-undone`);
  await json(`${broker.api}/alerts/acknowledge`, 'POST', { id: undone, by: name });
  await json(`${broker.api}/alerts/unacknowledge`, 'POST', { id: undone, by: name });
}

async function putChecks({ api }: Broker, name: string): Promise<void> {
  await json(`${api}/checks/${name}-inbox`, 'PUT', {
    url: 'imaps://mail.invalid',
    from: { runs: 'none' },
    title: `The inbox of "${name}"`,
    retries: 3,
    host: 'db-1',
    dependsOn: [`${name}-site`],
  });
  await json(`${api}/checks/${name}-runs`, 'PUT', { heartbeat: '25h' });
  for (const call of ['ping?status=down&msg=no+room', 'ping']) await json(`${api}/checks/${name}-runs/${call}`);
}

async function putHost(broker: Broker, name: string): Promise<void> {
  const hostId = `${name}-system`;
  const atMs = NOW - 6 * MINUTE;
  const frame = { hostId, timestampsMs: [atMs], columns: [{ metric: 'jobs', values: [1] }] };
  const place = { unit: 'nginx.service', container: 'front', mountpoint: '/srv', upstreams: [8000] };
  const services = [{ name: 'nginx', port: 80, state: 'found', ...place }];
  const system = { portUnits: { 80: 'nginx.service' }, addresses: ['192.0.2.1'], distribution: 'A Linux', kernel: '6' };
  // A heartbeat may be lost.
  await broker.until('the host has its system', async () => {
    await report(broker.grpc, [frame], { services, system });
    return (await json<Item>(`${broker.api}/hosts/${hostId}`))['kernel'] !== undefined;
  });
  const things = [{ name: 'nginx', verb: 'upgraded', detail: 'from 1 to 2', atMs }];
  await callOnce(broker.grpc, 'SendHostChange', { hostId, kind: 'packages', key: name, atMs, things, count: 1 });
}

export async function putOnCallDocuments(program: Program, broker: Broker, name: string): Promise<void> {
  const { api } = broker;
  await putAlerting(program, broker, name);
  await putNotes(broker, name);
  await putChecks(broker, name);
  await putHost(broker, name);
  await json(`${api}/tokens`, 'POST', { role: 'rules', name: `rules of ${name}` });
  const panel = { title: 'States', kind: 'states', query: 'up', window: '24h', shift: '1w' };
  await json(`${api}/dashboards/${name}-states`, 'PUT', { panels: [panel] });
  const certificate = { name: `${name}.invalid`, expiresMs: NOW + 60 * DAY, problem: '' };
  await json(`${api}/upkeep/dashboards/${name}`, 'PUT', { version: '1.2.3', certificate });
  await json(`${api}/upkeep/backups/b1`, 'PUT', { event: 'ended', directory: `/backups/${name}` });
}

/** What `documentsOf` and `teamDocumentsOf` leave out of them. */
export async function onCallDocumentsOf({ api }: Broker): Promise<Item> {
  const list = async (path: string, field: string) =>
    (await json<Record<string, Item[]>>(`${api}/${path}`))[field] ?? [];
  const rules = await list('alerts/rules', 'rules');
  // The other fields may follow a later version of the built-in rule.
  const changedRules = Object.values(CHANGED_RULES)
    .flatMap((changes) => Object.entries(changes))
    .map(([name, change]) => pick(rules.find((one) => one['name'] === name)?.['rule'], 'name', ...Object.keys(change)));
  const documents = {
    changedRules,
    inhibitions: (await list('alerts/inhibitions', 'inhibitions')).filter(({ builtIn }) => builtIn === false),
    routes: await list('alerts/routes', 'routes'),
    alerts: (await list('alerts', 'alerts'))
      .filter(({ rule }) => String(rule).startsWith('own-'))
      .map((alert) => pick(alert, 'id', 'deliveries', 'unacknowledged')),
    checks: (await list('checks', 'checks')).map((one) => pick(one, 'name', 'title', 'retries', 'host', 'dependsOn')),
    runs: [await list('checks/ops-runs/history', 'runs'), await list('checks/dev-runs/history', 'runs')],
    hosts: (await list('hosts', 'hosts'))
      .filter(({ hostId }) => String(hostId).endsWith('-system'))
      .map((host) => pick(host, 'hostId', 'portUnits', 'addresses', 'distribution', 'kernel')),
    changes: (await list('annotations', 'annotations'))
      .filter(({ change }) => change !== undefined)
      .map((change) => pick(change, 'id', 'atMs', 'hosts', 'change')),
    dashboards: (await list('upkeep', 'dashboards')).map((one) => ({ ...one, answers: undefined })),
    backups: await list('upkeep', 'backups'),
  };
  return JSON.parse(JSON.stringify(documents)) as Item;
}
