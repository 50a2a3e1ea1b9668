// Lets a release run into an outage (stored/outage.ts), and saves the files of its broker for outage.test.ts:
//
//   node --import tsx test/compatibility/record-outage.ts CHECKOUT
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { allReady } from '../support/scenes.ts';
import { releaseIn } from './program.ts';
import { filesOn, importFrom, START_MS } from './stored/firing-hosts.ts';
import { alertsIn, ask, noteIn, type Outage, SITES, startScraping } from './stored/outage.ts';

const { checkout, folder } = releaseIn(process.argv[2]);
type Worlds = typeof import('../../scenarios/engine/world/create-world.ts');
type RuleFiles = typeof import('../../src/cli/manage/alerts/rule-file.ts');
const { createWorld } = await importFrom<Worlds>(checkout, 'scenarios/engine/world/create-world.ts');
const { parseRuleFile } = await importFrom<RuleFiles>(checkout, 'src/cli/manage/alerts/rule-file.ts');

const RULES = {
  'redis-connections-full': { threshold: 0.5, for: '2m' },
  'redis-saving-fails': { promql: 'own_saving_works == 0', for: '30s', severity: 'critical' },
  'nginx-down': { off: true },
  // It makes the same comparison on the same metric as postgresql-down, and is as urgent.
  'own-postgresql': { promql: 'pg_up == 0', for: '20s', severity: 'critical' },
  'own-uplink': { promql: 'own_uplink_up == 0', severity: 'critical' },
  'own-power': { promql: 'own_power_on == 0', severity: 'critical' },
  'own-latency': { promql: 'own_latency_seconds > 1', for: '30s' },
  'own-orders': { promql: 'own_orders_waiting > 100', for: '30s' },
};
const INHIBITION = { source: ['alertname="own-uplink"'], target: ['alertname="own-latency"'], equal: ['site'] };
const hook = (name: string) => ({ name, webhook_configs: [{ url: `https://receiver.invalid/${name}` }] });
const ALERTMANAGER = {
  route: {
    receiver: 'team',
    group_by: ['site'],
    group_wait: '20s',
    group_interval: '1m',
    repeat_interval: '4h',
    routes: [{ matchers: ['alertname=~"redis-.*"'], receiver: 'storage', group_by: ['alertname'] }],
  },
  inhibit_rules: [
    { source_matchers: ['alertname="own-power"'], target_matchers: ['alertname="own-orders"'], equal: ['site'] },
  ],
  receivers: [hook('team'), hook('storage')],
};

const told: string[] = [];
const world = createWorld({
  brokers: 1,
  shards: 1,
  replicas: 1,
  seed: 1,
  heartbeatMs: 500,
  startMs: START_MS,
  sendMessage: noteIn(told),
});
const id = world.ids[0] as BrokerId;
world.start(id);
await world.until('the broker is ready', allReady(world));
await world.advance(3_000);
const put = (path: string, body: object) => ask(world, 'PUT', path, body);
await put('alerts/receivers/ops', { url: 'https://receiver.invalid/ops' });
for (const [name, rule] of Object.entries(RULES)) await put(`alerts/rules/${name}`, rule);
await put('alerts/inhibitions/uplink', INHIBITION);
const file = parseRuleFile(JSON.stringify(ALERTMANAGER), 'alertmanager.yml');
for (const { receiver, body } of file.alertmanager?.integrations ?? [])
  await put(`alerts/receivers/${receiver}`, { ...body });
for (const [name, body] of file.inhibitions) await put(`alerts/inhibitions/${name}`, body);
for (const [name, body] of file.routes) await put(`alerts/routes/${name}`, body);

const failing = new Set<string>();
startScraping(world, failing);
await world.advance(3 * 60_000);
for (const site of SITES) {
  await ask(world, 'POST', 'cluster/snapshot', { group: 'control' });
  // This job misses its call just after its host has gone, so a built-in inhibition holds its alert.
  await put(`checks/job-${site}`, { heartbeat: '1m', host: `worker-${site}` });
  failing.add(site);
  await world.advance(6 * 60_000);
}

const listed = await alertsIn(world);
world.crash(id);
const outage: Outage = { nowMs: world.clock.now(), ...listed, files: filesOn(world.disk(id)) };
writeFileSync(join(folder, 'outage.json.gz'), gzipSync(JSON.stringify(outage)));
for (const line of [...listed.alerts.map((alert) => JSON.stringify(alert)), ...told]) process.stdout.write(`${line}\n`);
