// Calls the routes and commands that release 0.4.0 added, as routes.ts does.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kumaMonitors } from '../../support/kuma-monitors.ts';
import { json } from '../program.ts';
import { type Call, HOST } from './routes.ts';
import type { Commands } from './survey.ts';

const SIDES = { source: ['alertname="Down"'], target: ['team="none"'], equal: ['site'] };
/** No alert of the survey reaches a receiver of this tree. */
const TREE = {
  route: { receiver: 'nobody', routes: [{ matchers: ['team="none"'], receiver: 'hook' }] },
  time_intervals: [{ name: 'sundays', time_intervals: [{ weekdays: ['sunday'] }] }],
};

export async function surveyOnCall(call: Call, own: string, webhook: string): Promise<void> {
  const receiver = `/api/v1/alerts/receivers/{name=${own}}`;
  const match = { severity: ['never'] };
  const zone = 'Europe/Berlin';
  await call(`POST ${receiver}/try`, { url: `${webhook}/test` });
  const mail = { server: 'mail.invalid', port: 465, security: 'tls', user: 'a', password: 'b' };
  await call(`PUT ${receiver}#mail`, { mail: { ...mail, from: 'a@a.invalid', to: ['b@a.invalid'] }, match });
  await call(`DELETE ${receiver}`);
  const during = [{ days: ['mon-sun'], zone }];
  await call(`PUT ${receiver}#hours`, { url: `${webhook}/test`, match, during, groupBy: ['team'] });
  const pager = `/api/v1/alerts/receivers/{name=${own}-pager}`;
  const overrides = [{ receiver: own, from: Date.now(), until: Date.now() + 3_600_000 }];
  const rotation = { receivers: [own], start: '2026-01-05T09:00', shift: '7d', zone, overrides };
  await call(`PUT ${pager}#rotation`, { rotation, match });
  await call(`GET ${receiver}#member`);
  await call('POST /api/v1/alerts/drill', { host: HOST, rule: 'disk-full', labels: { team: 'a' }, at: '+2h', zone });
  await call(`DELETE ${pager}`);
  await call(`DELETE ${receiver}`);

  for (const [kind, body] of Object.entries({ inhibitions: SIDES, routes: TREE })) {
    const path = `/api/v1/alerts/${kind}/{name=${kind === 'routes' ? 'alertmanager' : own}}`;
    await call(`PUT ${path}`, { ...body, version: 0 });
    await call(`GET ${path}`);
    await call(`GET /api/v1/alerts/${kind}`);
    await call(`DELETE ${path}`);
  }
  const rule = '/api/v1/alerts/rules/{name=disk-full}';
  await call(`PUT ${rule}#built-in`, { threshold: '99 %' });
  await call(`DELETE ${rule}`);
  const { id } = await call('POST /api/v1/tokens#rules', { role: 'rules' });
  await call(`DELETE /api/v1/tokens/{id=${id}}`);
}

/** Leaves the alert acknowledged. */
export async function surveyAcknowledgement(call: Call, id: string): Promise<void> {
  await call('POST /api/v1/alerts/acknowledge', { id, by: 'ops' });
  await call('POST /api/v1/alerts/unacknowledge', { id, by: 'ops' });
  await call('POST /api/v1/alerts/acknowledge#note', { id, by: 'ops', note: 'a note' });
}

export async function surveyCheckHistory(call: Call, own: string): Promise<void> {
  const check = `/api/v1/checks/{name=${own}}`;
  const relations = { title: 'Inbox', retries: 2, host: HOST, dependsOn: ['site'] };
  await call(`PUT ${check}#related`, { url: 'pop3s://mail.invalid', from: { region: 'none' }, ...relations });
  await call(`POST ${check}/pause`, {});
  await call(`POST ${check}/resume`, {});
  await call(`DELETE ${check}`);
  await call(`PUT ${check}#job`, { heartbeat: '1h' });
  await call(`GET ${check}/ping?status=up&msg=done#status`);
  await call(`GET ${check}/history`);
  await call(`DELETE ${check}`);
}

export async function surveyUpkeep(call: Call, own: string): Promise<void> {
  const certificate = { name: 'a.invalid', expiresMs: Date.now() + 5e9, problem: '' };
  await call(`PUT /api/v1/upkeep/dashboards/{name=${own}}`, { version: '1.2.3', certificate });
  await call('PUT /api/v1/upkeep/backups/{id=broker-1}', { event: 'ended', directory: '/backups', problem: '' });
  await call('GET /api/v1/upkeep');
  await call('DELETE /api/v1/upkeep/backups/{id=broker-1}');
  await call('DELETE /api/v1/upkeep/dashboards');
  await call('DELETE /api/v1/upkeep/message-hold');
}

export async function surveyLogs(call: Call): Promise<void> {
  const query = `host=${HOST}&unit=app*&container=shop&text=fail&priority=err`;
  await call(`GET /api/v1/logs?${query}&from=-5m&to=-0s&limit=10`);
  await call(`GET /api/v1/logs?${query}&follow=start#follow`);
}

/** Returns the variables with which the agent searches a journal with one line, and not that of this machine. */
export function journalIn(work: string): Record<string, string> {
  const bin = join(work, 'bin');
  const fields = '"_SYSTEMD_UNIT":"app.service","PRIORITY":"3","MESSAGE":"it fails"';
  const names = 'case "$*" in *--field=*) echo app.service; exit;; esac';
  const script = `#!/bin/sh\n${names}\necho '{${fields},"__REALTIME_TIMESTAMP":"'$(($(date +%s) - 10))'000000"}'\n`;
  mkdirSync(bin);
  writeFileSync(join(bin, 'journalctl'), script, { mode: 0o755 });
  return { VEDETTE_LOGS: '*', PATH: `${bin}:${process.env['PATH']}` };
}

export async function onCallCommands(work: string, broker: string, webhook: string, id: string): Promise<Commands> {
  const alertmanager = join(work, 'alertmanager.yml');
  const receivers = [{ name: 'nobody' }, { name: 'hook', webhook_configs: [{ url: `${webhook}/test` }] }];
  const inhibit_rules = [{ source_matchers: SIDES.source, target_matchers: SIDES.target }];
  writeFileSync(alertmanager, JSON.stringify({ ...TREE, receivers, inhibit_rules }));
  const kuma = join(work, 'kuma.json');
  writeFileSync(kuma, JSON.stringify({ monitorList: kumaMonitors({ url: webhook }, { name: 'B', type: 'steam' }) }));
  await json(`${broker}/api/v1/checks/titled`, 'PUT', { heartbeat: '1h' });
  await json(`${broker}/api/v1/checks/titled/ping`, 'POST', {});
  return {
    'alerts unacknowledge': [id],
    'alerts acknowledge #note': [id, '--note', 'a note'],
    'alerts apply': [alertmanager, '--dashboard-url', webhook],
    'alerts receivers': [],
    'alerts drill': [HOST, '--rule', 'disk-full', '--label', 'team=none', '--at', '+2h', '--zone', 'UTC'],
    'alerts inhibitions': [],
    'alerts uninhibit': ['alertmanager-1'],
    'checks title': ['titled', 'A job'],
    'checks history': ['titled'],
    'checks import': [kuma],
    logs: [HOST, '--unit', 'app.service', '--text', 'fail', '--priority', 'err', '--since', '5m'],
    export: [join(work, 'export'), '--data', join(work, 'data/broker-1')],
    'backup #nightly': ['--to', join(work, 'backups'), '--keep', '1', '--data', join(work, 'data/broker-1')],
  };
}
