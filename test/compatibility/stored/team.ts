// The documents in the fixtures since release 0.3.0: people, jobs, status pages, Grafana's dashboards and log lines. Like those of documents.ts,
// they are stored once before a snapshot, and once after it.
import { GRAFANA_DASHBOARD } from '../../support/grafana-dashboards.ts';
import { json } from '../program.ts';
import { callOnce, report } from '../report.ts';
import { toldIn } from './documents.ts';
import { type Broker, CHECK, DAY, HOUR, type Item, MINUTE, NOW, pick, RECEIVER } from './stage.ts';

async function putAlerting({ api }: Broker, name: string): Promise<void> {
  const match = { severity: ['never'], matchers: [`team=~"${name}|a,b"`] };
  const pager = { url: RECEIVER, kind: 'pagerduty', match, logLines: true };
  // The receiver keeps its former key.
  for (const secret of ['former-key', 'present-key'])
    await json(`${api}/alerts/receivers/${name}-duty`, 'PUT', { ...pager, secret });
  await json(`${api}/alerts/receivers/${name}-rest`, 'PUT', { url: RECEIVER, fallback: true });
  await json(`${api}/silences`, 'POST', { matchers: [`team="${name}"`, 'job!~"a.*"'], for: '7d', why: 'a move' });
  await json(`${api}/alerts/rules/own-${name}-failing`, 'PUT', { metric: 'vedette.rule.failing', threshold: 9 });
}

async function putChecks({ api }: Broker, name: string): Promise<void> {
  await json(`${api}/checks/${name}-form`, 'PUT', {
    url: `${CHECK}?form=${name}`,
    every: '1s',
    from: { runs: 'check*' },
    method: 'PUT',
    body: `body of ${name}`,
    expect: { status: '200-399', absent: 'error' },
  });
  await json(`${api}/checks/${name}-mail`, 'PUT', { url: 'smtp://mail.invalid', from: { runs: 'none' }, paused: true });
  await json(`${api}/checks/${name}-cron`, 'PUT', { cron: '0 3 * * mon-fri', zone: 'Europe/Berlin', grace: '2h' });
  await json(`${api}/checks/${name}-cron/ping/3`, 'POST', {});
  // The other jobs share a key.
  await json(`${api}/checks/${name}-cron/ping-url`, 'POST', {});

  const page = `${api}/status-pages/${name}`;
  await json(page, 'PUT', {
    title: `Shop "${name}" 温度`,
    checks: { 'The site': `${name}-site`, Backups: `${name}-cron` },
  });
  await json(`${page}/notes`, 'POST', { text: 'new <disks>', kind: 'maintenance', start: NOW + HOUR, end: NOW + DAY });
  const { id } = await json<{ id: string }>(`${page}/notes`, 'POST', { text: `${name} is slow`, start: NOW - DAY });
  await json(`${page}/notes/${id}/end`, 'POST', {});
}

async function putPeople(broker: Broker, name: string): Promise<void> {
  const { api } = broker;
  // There is only one of each, so the second version replaces the first.
  await json(`${api}/login/provider`, 'PUT', {
    issuer: 'http://127.0.0.1:1/realm',
    clientId: 'vedette',
    // The second version keeps the secret of the first.
    ...(name === 'ops' && { clientSecret: 'not-a-secret' }),
    roles: { [name]: 'admin', 'domain:example.test': 'viewer' },
    groupsClaim: 'realm.roles',
    scopes: ['email'],
    clientAuth: 'post',
    expires: '12h',
  });
  await json(`${api}/login/proxy`, 'PUT', { roles: { [name]: 'admin', '*': 'operator' }, maxRole: 'operator' });

  await json(`${api}/tokens`, 'POST', { role: 'agent', name: `${name} in eu`, labels: { region: 'eu' } });
  const used = await json<{ id: string }>(`${api}/tokens`, 'POST', { role: 'operator', name, expires: '30d' });
  await json(`${api}/tokens/used`, 'POST', { ids: [used.id] });
  await broker.until('the use is stored', async () => {
    const { tokens } = await json<{ tokens: Item[] }>(`${api}/tokens`);
    return tokens.some(({ id, lastUsedMs }) => id === used.id && lastUsedMs !== undefined);
  });

  const link = (role: string) => json<{ path: string }>(`${api}/logins/links`, 'POST', { role, name, expires: '30d' });
  await link('viewer');
  const code = (await link('operator')).path.split('#')[1];
  await json(`${api}/logins/redeem`, 'POST', { code });
}

async function putGrafanaDashboard({ api }: Broker, name: string): Promise<void> {
  const grafana = GRAFANA_DASHBOARD;
  const { dashboard } = await json<{ dashboard: object }>(`${api}/dashboards/translate`, 'POST', { grafana });
  await json(`${api}/dashboards/${name}-grafana`, 'PUT', dashboard);
}

export async function putTeamDocuments(broker: Broker, name: string): Promise<void> {
  await putAlerting(broker, name);
  await putChecks(broker, name);
  await putGrafanaDashboard(broker, name);
  await putPeople(broker, name);
}

/** Lets a unit of a host with services fail, and gives its alert the lines of the journal. */
export async function failUnit(broker: Broker, name: string): Promise<void> {
  const hostId = `${name}-units`;
  const unit = `${name}.service`;
  const atMs = NOW - 6 * MINUTE;
  const columns = [{ metric: 'unit.failed', labels: { 'systemd.unit.name': unit }, values: [1] }];
  const services = [
    { name: 'redis', port: 6379, state: 'refused', reason: 'a reason', remedy: 'a remedy', down: true },
  ];
  // A heartbeat may be lost.
  await broker.until('the host has its services', async () => {
    await report(broker.grpc, [{ hostId, timestampsMs: [atMs], columns }], { services });
    return (await json<{ services?: unknown[] }>(`${broker.api}/hosts/${hostId}`)).services?.length === 1;
  });
  const rule = { metric: 'unit.failed', hosts: [hostId], each: 'series', threshold: 0.5, window: '1h', to: ['ops'] };
  await json(`${broker.api}/alerts/rules/own-${hostId}`, 'PUT', rule);
  await broker.until('it is sent', async () => (await toldIn(broker, 'alerts', `own-${hostId}`)) !== undefined);
  const lines = [{ atMs, text: `${name}: "größe" is wrong` }];
  await callOnce(broker.grpc, 'SendLogLines', { hostId, excerpts: [{ unit, lines }] });
}

const CHECK_FIELDS = ['name', 'method', 'body', 'cron', 'zone', 'grace', 'paused'];

/** What `documentsOf` leaves out of them. */
export async function teamDocumentsOf({ api }: Broker): Promise<Item> {
  const list = async (path: string, field: string) =>
    (await json<Record<string, Item[]>>(`${api}/${path}`))[field] ?? [];
  const checkOf = (check: Item): Item => ({
    ...pick(check, ...CHECK_FIELDS),
    ...(check['cron'] !== undefined && pick(check, 'state', 'dueMs')),
    pingPath: typeof check['pingUrl'] === 'string' ? new URL(check['pingUrl']).pathname : undefined,
  });
  const hosts = await list('hosts', 'hosts');
  const metrics = await (await fetch(new URL('/metrics', api))).text();
  const documents = {
    provider: await json(`${api}/login/provider`),
    proxy: await json(`${api}/login/proxy`),
    hashes: Object.fromEntries((await list('tokens/known', 'tokens')).map(({ id, hash }) => [id, hash])),
    checks: (await list('checks', 'checks')).map(checkOf),
    statusPages: (await list('status-pages', 'status-pages')).map((page) =>
      pick(page, 'name', 'version', 'title', 'checks', 'notes'),
    ),
    logLines: (await list('alerts?logLines=true', 'alerts'))
      .filter(({ rule }) => String(rule).endsWith('-units'))
      .map((alert) => pick(alert, 'id', 'logLines')),
    hosts: Object.fromEntries(
      hosts.map((host) => [
        host['hostId'],
        { ...pick(host, 'kind', 'services'), jobs: (host['jobs'] as Item[] | undefined)?.map(({ labels }) => labels) },
      ]),
    ),
    acceptedFiles: /^vedette_history_accepted_files (.*)$/m.exec(metrics)?.[1],
  };
  return JSON.parse(JSON.stringify(documents)) as Item;
}
