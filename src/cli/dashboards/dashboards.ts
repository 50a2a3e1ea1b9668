// `vedette dashboards`: lists, exports, applies and deletes saved dashboards. The server of the pages is `vedette dashboard`.
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import type { Json } from '../../actors/api/table/json.ts';
import { checkDashboardName, type Dashboard } from '../../core/dashboards/dashboard.ts';
import { invalidArgument, unavailable } from '../../core/errors.ts';
import { print } from '../alerts/output.ts';
import { brokersFlag } from '../cluster/ask-cluster.ts';
import { runAction } from '../common/actions.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { applyEntries, validEntries } from '../common/named-entries.ts';
import { jsonLine, printable } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import { cell, table } from '../common/table.ts';
import { dashboardFormat } from './dashboard-files.ts';

const OTHER_COMMAND = 'the server of the web pages is "vedette dashboard", without an s';

export const dashboardsCommand: Command = {
  name: 'dashboards',
  summary: 'list, export, apply and delete saved dashboards',
  words: 'list | export [NAME…] | check FILE… | apply FILE… | delete NAME',
  details: 'A dashboard is a saved list of charts, numbers and tables. To serve the web pages, use vedette dashboard.',
  confusion: { words: ['--listen', '--quic', '--public-host', '--base-path', '--insecure'], hint: OTHER_COMMAND },
  flags: { brokers: brokersFlag, ...credentialFlags, json: { help: 'print JSON' } },
  run: runAction('dashboards', { list, export: exportFile, check, apply, delete: remove }),
};

async function list(values: Values, [extra]: readonly string[]): Promise<number> {
  if (extra !== undefined)
    throw invalidArgument('words', 'vedette dashboards list takes no name; "export NAME" prints one dashboard');
  const answer = await (await findBrokers(values))('GET /api/v1/dashboards');
  const rows = answer.dashboards.map(({ name, panelCount, hosts, description }) => [
    ...[cell(name), cell(panelCount), cell(hosts.join(', ') || 'all')],
    cell(description.replaceAll(/\s+/g, ' '), 'dim'),
  ]);
  if (values.switch('json')) print(jsonLine(answer));
  else if (rows.length > 0) print(table(['name', 'panels', 'hosts', 'description'], rows));
  else {
    print('There are no saved dashboards.\n');
    hint(`Save one on the page Explore, or with vedette dashboards apply FILE. Note that ${OTHER_COMMAND}.`);
  }
  if (!answer.complete) hint(`warning: ${answer.incompleteReason}`);
  return 0;
}

const fetchOne = (ask: AskBrokers, name: string): Promise<Json<'Dashboard'>> =>
  ask('GET /api/v1/dashboards/{name}', { params: { name: checkDashboardName(name) } });

const contentOf = ({ name: _, version: __, ...dashboard }: Json<'Dashboard'>): Dashboard => dashboard;

async function exportFile(values: Values, words: readonly string[]): Promise<number> {
  const ask = await findBrokers(values);
  const all = await ask('GET /api/v1/dashboards');
  // The file may be kept as the only copy.
  if (!all.complete) throw unavailable(`nothing is exported: ${all.incompleteReason}`);
  const entries: [string, Dashboard][] = [];
  for (const name of words.length > 0 ? words : all.dashboards.map((one) => one.name))
    entries.push([name, contentOf(await fetchOne(ask, name))]);
  const file = { dashboards: Object.fromEntries(entries) };
  print(values.switch('json') ? jsonLine(file, 2) : stringify(file, { lineWidth: 0 }));
  return 0;
}

async function check(values: Values, words: readonly string[]): Promise<number> {
  const dashboards = validEntries(dashboardFormat, 'check', words);
  return dashboards === null ? 1 : applyEntries(dashboardFormat, values, dashboards, async () => 'valid');
}

async function apply(values: Values, words: readonly string[]): Promise<number> {
  const dashboards = validEntries(dashboardFormat, 'apply', words);
  if (dashboards === null) return 1;
  const ask = await findBrokers(values);
  const names = new Set((await ask('GET /api/v1/dashboards')).dashboards.map(({ name }) => name));
  return applyEntries(dashboardFormat, values, dashboards, async (name, dashboard) => {
    const before = names.has(name) ? await fetchOne(ask, name) : null;
    if (before !== null && isDeepStrictEqual(contentOf(before), dashboard)) return 'stored already';
    await ask('PUT /api/v1/dashboards/{name}', { params: { name }, body: dashboard });
    return 'stored';
  });
}

async function remove(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined)
    throw invalidArgument('words', 'vedette dashboards delete takes one name; put a name with spaces in quotes');
  const params = { name: checkDashboardName(name) };
  const answer = await (await findBrokers(values))('DELETE /api/v1/dashboards/{name}', { params });
  print(values.switch('json') ? jsonLine(answer) : `${printable(name)} is deleted\n`);
  return 0;
}
