// The documents in the fixtures. The recorder stores them twice, under two names: once before a snapshot, and once after it.
import { json } from '../program.ts';
import { type Broker, CHECK, NOW, DAY, RECEIVER } from './stage.ts';

async function putAlerting({ api }: Broker, name: string): Promise<void> {
  await json(`${api}/alerts/receivers/${name}`, 'PUT', { url: RECEIVER, dashboard: 'http://dashboard.invalid' });
  // No alert has this severity, so nothing is sent here.
  await json(`${api}/alerts/receivers/${name}-pager`, 'PUT', {
    ...{ url: RECEIVER, kind: 'ntfy', secret: 'not-a-secret', proxy: 'http://user:word@receiver.invalid:3128' },
    ...{ match: { severity: ['never'], hosts: ['db-*'], labels: { region: 'e*' } }, after: '15m', repeat: '4h' },
  });
  await json(`${api}/alerts/rules/own-${name}`, 'PUT', {
    ...{ metric: 'odd.labels{zone=z}', hosts: ['db-*'], labels: { region: 'eu' }, fn: 'max', window: '5m' },
    ...{ threshold: '4 GiB', recover: '3 GiB', for: '10m', message: '{host} has "{value}" and {related.jobs}' },
    ...{ why: 'a reason', to: [name], severity: 'critical', each: 'series', related: { jobs: 'queue.length' } },
  });
  await json(`${api}/alerts/rules/own-${name}-promql`, 'PUT', { promql: 'odd_labels{path="a,b"} < 0', for: '5m' });
  const group = { file: 'rules.yml', group: name, interval: '1m' };
  await json(`${api}/alerts/rules/own-${name}-prometheus`, 'PUT', {
    ...{ promql: 'unknown > 1', for: '5m' },
    prometheus: {
      ...{ ...group, name: 'TooMany', place: 0, keepFiringFor: '2m', labels: { team: name } },
      annotations: { summary: '{{ $labels.instance }} has {{ $value }}' },
    },
  });
  await json(`${api}/recording-rules/${name}:absent`, 'PUT', {
    ...{ promql: 'sum(unknown)', every: '1h', labels: { team: name } },
  });
  await json(`${api}/silences`, 'POST', { hosts: [`${name}-*`], rules: ['cpu-high'], for: '7d', why: 'new disks' });
  await json(`${api}/silences`, 'POST', {
    ...{ labels: { team: name }, from: NOW + DAY, why: 'backups' },
    weekly: { days: ['sat', 'sun'], from: '23:00', to: '02:00', zone: 'Europe/Berlin' },
  });
}

async function putChecks({ api }: Broker, name: string): Promise<void> {
  await json(`${api}/checks/${name}-site`, 'PUT', {
    ...{ url: `${CHECK}?of=${name}`, every: '1s', timeout: '5s', from: { runs: 'check*' }, insecure: true },
    ...{ expect: { status: [200, 204], text: 'größe' }, headers: { 'X-Key': `key of ${name}` } },
  });
  await json(`${api}/checks/${name}-job`, 'PUT', { heartbeat: '25h' });
  await json(`${api}/checks/${name}-job/ping`, 'POST', {});
}

async function putDashboard({ api }: Broker, name: string): Promise<void> {
  const promql = 'odd_labels{instance=~"$hosts",path!="\\""}';
  await json(`${api}/dashboards/${encodeURIComponent(`${name} 温度`)}`, 'PUT', {
    ...{ description: 'Say "hi" <b>', hosts: ['db-*', 'region=eu'], window: '6h' },
    panels: [
      { title: 'Sum', kind: 'number', unit: 'By', query: `sum(${promql})` },
      { title: 'Each', kind: 'stack', queries: [{ promql, name: '{{instance}}' }, 'up'] },
    ],
  });
  await json(`${api}/annotations`, 'POST', { text: `${name} deployed "1.4" 温度`, hosts: ['db-*'] });
  await json(`${api}/annotations`, 'POST', { text: `${name} moved`, atMs: NOW - DAY });
}

/** @returns the token of an admin. */
export async function putDocuments(broker: Broker, name: string): Promise<string> {
  await putAlerting(broker, name);
  await putChecks(broker, name);
  await putDashboard(broker, name);
  await json(`${broker.api}/tokens`, 'POST', { role: 'agent', name, hosts: ['web-*'] });
  return (await json<{ token: string }>(`${broker.api}/tokens`, 'POST', { role: 'admin', name })).token;
}

/** Adds a rule whose alert fires at once, and waits until it is sent. */
export async function fire(broker: Broker, name: string): Promise<string> {
  const rule = { metric: 'queue.length', hosts: ['db-1'], threshold: 1, window: '1h', to: ['ops'] };
  await json(`${broker.api}/alerts/rules/${name}`, 'PUT', rule);
  let id: string | undefined;
  await broker.until(`${name} is sent`, async () => (id = await toldIn(broker, 'alerts', name)) !== undefined);
  return id ?? '';
}

/** The id of the alert of this rule, once a receiver has it. */
export async function toldIn({ api }: Broker, list: 'alerts' | 'past', rule: string): Promise<string | undefined> {
  const lists = await json<Record<typeof list, { id: string; rule: string; notified: string[] }[]>>(`${api}/alerts`);
  return lists[list].find((alert) => alert.rule === rule && alert.notified.length > 0)?.id;
}
