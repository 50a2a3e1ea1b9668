// Finds the interfaces of a checkout by using it: starts `vedette up`, and asks it what a program would ask.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { startRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';
import { tempDirectory } from '../../support/temp.ts';
import { json, openShell, type Program, type Server, type Shell, start } from '../program.ts';
import { report } from '../report.ts';
import { keepFailing, surveyAcceptances } from './acceptance-routes.ts';
import { surveyClient } from './client.ts';
import {
  surveyCommands,
  surveyDeclaredMetrics,
  surveyOpenApi,
  surveyProtos,
  surveyScenarioFields,
} from './declared.ts';
import { withPrometheus } from './moving.ts';
import { fieldsOf, Names } from './names.ts';
import * as onCall from './on-call-routes.ts';
import * as routes from './routes.ts';
import * as services from './service-routes.ts';
import * as team from './team-routes.ts';
import { surveyWebSocket } from './websocket.ts';

const { FIRING, HOST, METRIC } = routes;
/** Every Linux host has these metrics. */
const EVERYWHERE = 'system.cpu.*,system.memory.*,system.process.*,system.uptime';

const CHANGES = [
  routes.surveyChanges,
  routes.surveyDocuments,
  team.surveyRouting,
  team.surveyJobs,
  team.surveyStatusPages,
  team.surveyPeople,
  onCall.surveyOnCall,
  onCall.surveyCheckHistory,
  onCall.surveyUpkeep,
  onCall.surveyLogs,
  services.surveyMeaning,
];

/** Stands for a receiver of alerts, for the target of remote write, and for an exporter. */
async function startReceiver(port: number, names: Names) {
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      if (request.url === '/alerts') names.add('webhook', fieldsOf(JSON.parse(body)));
      if (request.url === '/metrics') response.setHeader('content-type', 'text/plain').end('orders_total 1\n');
      else response.end('{}');
    });
  }).listen(port, '127.0.0.1');
  await once(receiver, 'listening');
  return receiver;
}

export async function survey(checkout: string): Promise<Names> {
  const names = new Names();
  const program: Program = { checkout };
  const work = tempDirectory('survey');
  const base = await freePortBase(24);
  const address = (offset: number) => `127.0.0.1:${base + offset}`;
  const [agent = '', broker = '', dashboard = '', webhook = ''] = [8, 9, 20, 21].map((at) => `http://${address(at)}`);

  const receiver = await startReceiver(base + 21, names);
  const redis = await startRedis();
  const scrape = { VEDETTE_SCRAPE: `app=${webhook}/metrics`, VEDETTE_SCRAPE_INTERVAL: '1s' };
  const host = { VEDETTE_HOST_ID: HOST, VEDETTE_LABEL: 'region=eu', VEDETTE_CONTAINERS: 'off' };
  // With `all`, the agent would connect to the servers of this machine.
  const watch = { VEDETTE_WATCH: 'basic' };
  const up = start(
    { checkout, env: { ...host, ...watch, ...scrape, ...onCall.journalIn(work) } },
    ...['up', '--brokers', '2', '--replicas', '2', '--shards', '1', '--zones', 'a,b', '--data', join(work, 'data')],
    ...['--grpc-base', `${base}`, '--http-base', `${base + 8}`, '--dashboard', address(20), '--quic', `${base + 22}`],
    ...['--storage', redis.url, '--remote-write', `${webhook}/write`, '--allow-faults'],
  );
  const calls = {
    broker: routes.caller('broker', broker, names),
    dashboard: routes.caller('dashboard', dashboard, names),
  };
  const client = openShell({ checkout, env: { VEDETTE_BROKERS: address(1) } });
  let failing: NodeJS.Timeout | undefined;
  try {
    await surveyCommands(client, names);
    surveyProtos(program, names);
    surveyScenarioFields(program, names);
    await surveyDeclaredMetrics(program, names);

    await up.until('it is ready', (output) => output.includes('vedette ready'));
    await up.until('the agent reports', async () => (await routes.seriesNames(broker, HOST, METRIC)).length > 0);
    await up.until('the host has its job', () => hasJob(broker));
    failing = keepFailing(up, address(1), broker);
    const webSocket = await surveyWebSocket(dashboard, names);
    await json(`${broker}/api/v1/alerts/receivers/ops`, 'PUT', { url: `${webhook}/alerts`, dashboard });
    for (const name of ['stays', 'ends']) await json(`${broker}/api/v1/alerts/rules/${name}`, 'PUT', FIRING);
    await json(`${broker}/api/v1/checks/site`, 'PUT', { url: `${webhook}/site`, every: '1s' });
    // These hosts send no heartbeat, so they can be deleted.
    const row = { timestampsMs: [Date.now()], columns: [{ metric: 'jobs', values: [1] }] };
    await report(
      address(1),
      ['old-broker', 'old-dashboard', 'old'].map((hostId) => ({ hostId, ...row })),
    );
    for (const [server, call] of Object.entries(calls))
      for (const surveySome of CHANGES) await surveySome(call, server, webhook);
    const alertId = await awaitResults(up, broker);
    for (const call of Object.values(calls)) await onCall.surveyAcknowledgement(call, alertId);
    for (const call of Object.values(calls)) await services.surveyFate(call, alertId);

    // This request starts the recording of messages, and the change after it causes some.
    await json(`${dashboard}/api/v1/messages`);
    await json(`${broker}/api/v1/recording-rules/total`, 'PUT', { promql: 'sum(up)' });
    for (const call of Object.values(calls)) await routes.surveyQueries(call);
    for (const call of Object.values(calls)) await services.surveyMap(call);
    for (const url of [broker, dashboard]) await surveyOpenApi(url, names);
    await surveyClient(checkout, dashboard, names);
    await routes.surveyPages(calls.dashboard);
    await team.surveyMcp(calls.dashboard, dashboard, names);
    for (const path of ['/metrics', '/healthz']) await routes.caller('agent', agent, names)(`GET ${path}`);
    names.add('series of an agent', await routes.seriesNames(broker, HOST, EVERYWHERE));
    await up.until('the broker reports itself', async () => {
      names.add('series of a broker', await routes.seriesNames(broker, 'vedette/broker-1', '*'));
      return true;
    });
    await surveyJsonOutput(client, names, await documentCommands(broker, alertId));
    await surveyJsonOutput(client, names, await teamCommands(work, broker, webhook));
    await withPrometheus(work, address(23), address(21), (commands) => surveyJsonOutput(client, names, commands));
    for (const call of Object.values(calls)) await call('POST /api/v1/alerts/end', { id: await firedId(up, broker) });
    await surveyJsonOutput(client, names, { 'alerts end': [await firedId(up, broker)] });
    await surveyJsonOutput(client, names, await onCall.onCallCommands(work, broker, webhook, alertId));
    await surveyJsonOutput(client, names, await clientCommands(work, broker));
    await surveyJsonOutput(client, names, await services.bucketCommands(work));
    await up.until('the WebSocket shows the end of the alert', () => webSocket.hasSeenEnd(alertId));
    webSocket.end();
    await services.withStoppedService(up, address(1), broker, async () => {
      for (const call of Object.values(calls)) await services.surveyServices(call);
      await surveyJsonOutput(client, names, services.SERVICE_COMMANDS);
    });

    await surveyAcceptances(up, address(1), broker, calls, (commands) => surveyJsonOutput(client, names, commands));
    clearInterval(failing);
    await surveyAdministration(calls, address);
    await surveyJsonOutput(client, names, memberCommands(address(5)));
    await calls.dashboard('POST /login', new URLSearchParams({ token: '' }));
    await up.stop();
    await surveyJsonOutput(client, names, { 'cluster recover': ['--data', join(work, 'backup'), '--id', 'broker-1'] });
  } finally {
    clearInterval(failing);
    client.close();
    await up.stop();
    await redis.stop();
    receiver.close();
    receiver.closeAllConnections();
  }
  return names;
}

const memberCommands = (grpc: string): Commands => ({
  'cluster add': ['new-2', '--grpc', grpc, '--zone', 'a'],
  'cluster remove': ['new-2', '--no-wait'],
});

/** The first scrape adds the label `job` to the host, and so to many answers. */
async function hasJob(broker: string): Promise<boolean> {
  const { jobs = [] } = await json<{ jobs?: unknown[] }>(`${broker}/api/v1/hosts/${HOST}`);
  return jobs.length > 0;
}

/** These calls add faults, tokens and members, so they come last. */
async function surveyAdministration(
  calls: Record<'broker' | 'dashboard', routes.Call>,
  address: (offset: number) => string,
): Promise<void> {
  await calls.broker('PUT /api/v1/faults/{name=skew}', { clock: { skewMs: 1, jumpMs: 0, drift: 0 }, forMs: 60_000 });
  await calls.broker('DELETE /api/v1/faults/{name=skew}');
  await calls.dashboard('PUT /api/v1/faults/{id=broker-2}', { fault: 'heal' });
  for (const [server, call] of Object.entries(calls)) await call(`DELETE /api/v1/hosts/{id=old-${server}}`);
  for (const [at, call] of Object.values(calls).entries()) {
    await routes.surveyTokens(call);
    await routes.surveyMembers(call, `new-${at}`, address(3 + at), address(11 + at));
  }
}

/** Waits until alerts have fired and ended, a check has run, and programs are measured. Returns the id of an alert that fires. */
async function awaitResults(up: Server, broker: string): Promise<string> {
  type Alert = { id: string; rule: string; notified: string[]; notifiedOfEnd: string[] };
  const alerts = () => json<{ alerts: Alert[]; past: Alert[] }>(`${broker}/api/v1/alerts`);
  await up.until('two alerts are sent', async () => {
    const sent = (await alerts()).alerts.filter(({ notified }) => notified.length > 0);
    return ['stays', 'ends'].every((name) => sent.some(({ rule }) => rule === name));
  });
  await json(`${broker}/api/v1/alerts/rules/ends`, 'DELETE');
  await up.until('the end of an alert is sent', async () =>
    (await alerts()).past.some(({ notifiedOfEnd }) => notifiedOfEnd.length > 0),
  );
  await up.until(
    'the check is up',
    async () => (await json<{ state: string }>(`${broker}/api/v1/checks/site`)).state === 'up',
  );
  await up.until(
    'the agent has measured its programs',
    async () => (await json<{ programs: unknown[] }>(`${broker}/api/v1/programs?start=-5m`)).programs.length > 0,
  );
  return (await alerts()).alerts.find(({ rule }) => rule === 'stays')?.id ?? '';
}

/** The arguments of each command. `#` adds a word that tells two uses of one command apart. */
export type Commands = Record<string, string[]>;

async function documentCommands(broker: string, alertId: string): Promise<Commands> {
  await json(`${broker}/api/v1/dashboards/filed`, 'PUT', routes.DASHBOARD);
  const annotation = await json<{ id: string }>(`${broker}/api/v1/annotations`, 'POST', { text: 'deployed' });
  return {
    'alerts acknowledge': [alertId],
    'alerts explain': [alertId],
    'checks add': ['job', '--heartbeat', '1h'],
    'checks list': [],
    'checks delete': ['job'],
    'dashboards list': [],
    'dashboards export': [],
    'dashboards delete': ['filed'],
    annotate: ['restarted', '--hosts', HOST, '--at', '-1m'],
    'annotations list': [],
    'annotations delete': [annotation.id],
    why: [HOST],
    'top #programs': ['memory', '--programs'],
    'query #promql': ['system_memory_utilization_ratio'],
    'query #range': ['system_memory_utilization_ratio', '--since', '1m', '--step', '1s'],
  };
}

/** Adds a rule of its own for an alert, because the caller ends that one. */
async function firedId(up: Server, broker: string): Promise<string> {
  const name = `ended-${Date.now()}`;
  await json(`${broker}/api/v1/alerts/rules/${name}`, 'PUT', FIRING);
  let id: string | undefined;
  await up.until(`${name} fires`, async () => {
    const { alerts } = await json<{ alerts: { id: string; rule: string; state: string }[] }>(`${broker}/api/v1/alerts`);
    id = alerts.find(({ rule, state }) => rule === name && state === 'firing')?.id;
    return id !== undefined;
  });
  return id ?? '';
}

async function teamCommands(work: string, broker: string, webhook: string): Promise<Commands> {
  const grafana = join(work, 'grafana.json');
  const secret = join(work, 'secret');
  writeFileSync(secret, 'not-a-secret');
  writeFileSync(grafana, JSON.stringify(GRAFANA_DASHBOARD));
  await json(`${broker}/api/v1/status-pages/filed`, 'PUT', { checks: { Site: 'site' } });
  const note = await json<{ id: string }>(`${broker}/api/v1/status-pages/filed/notes`, 'POST', { text: 'slow' });
  return {
    'checks add #cron': ['nightly', '--cron', '@daily'],
    'checks pause': ['nightly'],
    'checks resume': ['nightly'],
    'checks url': ['nightly'],
    'checks replace-url': ['nightly'],
    'checks export': [],
    'alerts export': [],
    'dashboards check': [grafana],
    'status-pages add': ['shop', 'Site=site', '--title', 'Shop'],
    'status-pages note': ['shop', 'new disks', '--maintenance'],
    'status-pages end-note': ['filed', note.id],
    'status-pages list': [],
    'status-pages export': [],
    'status-pages delete-note': ['filed', note.id],
    'status-pages delete': ['filed'],
    'sign-on provider': [
      '--issuer',
      webhook,
      '--client-id',
      'vedette',
      '--client-secret-file',
      secret,
      '--group',
      'ops=operator',
    ],
    'sign-on proxy': ['--group', 'ops=operator'],
    'sign-on list': [],
    'sign-on delete': ['provider'],
    'tokens create #expires': ['--role', 'operator', '--expires', '1d'],
    'cluster accept-loss': ['broker-1'],
  };
}

async function clientCommands(work: string, broker: string): Promise<Commands> {
  writeFileSync(join(work, 'rules.yaml'), JSON.stringify({ rules: { filed: FIRING } }));
  const silence = await json<{ id: string }>(`${broker}/api/v1/silences`, 'POST', { hosts: ['db-1'], for: '1h' });
  const token = await json<{ id: string }>(`${broker}/api/v1/tokens`, 'POST', { role: 'viewer' });
  const rules = join(work, 'rules.yaml');
  return {
    'cluster status': [],
    'cluster nodes': [],
    'cluster config get': [],
    'cluster config set': ['frames.pastMaxMs=90000000'],
    'cluster transfer': ['shard-0', 'broker-1'],
    'cluster snapshot': ['control'],
    hosts: [],
    'hosts delete': ['old'],
    query: [HOST, METRIC, '--since', '1m'],
    top: [METRIC],
    machines: [],
    statechart: [],
    'machines broker-1/broker': [],
    'alerts list': [],
    'alerts rules': [],
    'alerts test': [rules, '--since', '1m'],
    'alerts delete': ['stays'],
    'alerts silence': ['db-2', 'cpu-high', '--why', 'new disks'],
    'alerts silences': [],
    'alerts unsilence': [silence.id],
    'tokens create': ['--role', 'agent', '--name', 'web', '--hosts', 'web-*'],
    'tokens list': [],
    'tokens revoke': [token.id],
    audit: [],
    'storage verify': [],
    'storage repair': [],
    doctor: ['--data', work],
    backup: [join(work, 'backup'), '--data', join(work, 'data/broker-1')],
  };
}

async function surveyJsonOutput(shell: Shell, names: Names, commands: Commands): Promise<void> {
  const outcomes = await shell.runAll(
    Object.entries(commands).map(([command, args]) => [...command.replace(/ #.*/, '').split(' '), ...args, '--json']),
  );
  Object.keys(commands).forEach((command, at) => {
    const { stdout = '', stderr = '' } = outcomes[at] ?? {};
    const subject = `vedette ${command} --json`;
    try {
      names.add(subject, fieldsOf(JSON.parse(stdout)));
    } catch {
      names.fail(subject, stdout + stderr);
    }
  });
}
