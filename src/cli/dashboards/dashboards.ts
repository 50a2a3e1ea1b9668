// `vedette dashboards`: lists, exports, applies and deletes saved dashboards. The server of the pages is `vedette dashboard`.
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import type { Json } from '../../actors/api/table/json.ts';
import { checkDashboardName, type Dashboard } from '../../core/dashboards/dashboard.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { invalidArgument, unavailable, VedetteError } from '../../core/errors.ts';
import { print } from '../alerts/output.ts';
import { brokersFlag } from '../cluster/ask-cluster.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { jsonLine, printable } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import { cell, table } from '../common/table.ts';
import { readDashboardFiles } from './dashboard-files.ts';

type Action = (values: Values, words: readonly string[]) => Promise<number>;

const ACTIONS: Readonly<Record<string, Action>> = { list, export: exportFile, check, apply, delete: remove };
const OTHER_COMMAND = 'the server of the web pages is "vedette dashboard", without an s';

export const dashboardsCommand: Command = {
  name: 'dashboards',
  summary: 'list, export, apply and delete saved dashboards',
  words: 'list | export [NAME…] | check FILE… | apply FILE… | delete NAME',
  details: 'A dashboard is a saved list of charts, numbers and tables. To serve the web pages, use vedette dashboard.',
  confusion: { words: ['--listen', '--quic', '--public-host', '--base-path', '--insecure'], hint: OTHER_COMMAND },
  flags: { brokers: brokersFlag, ...credentialFlags, json: { help: 'print JSON' } },
  run(values) {
    const [name = 'list', ...words] = values.words;
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action !== undefined) return action(values, words);
    throw invalidArgument(
      'words',
      `vedette dashboards has no action ${JSON.stringify(name)}${didYouMean(name, Object.keys(ACTIONS))}`,
    );
  },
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

/** Prints the problems of the files. Returns null if there are any. */
function dashboardsIn(words: readonly string[], action: string): ReadonlyMap<string, Dashboard> | null {
  if (words.length === 0)
    throw invalidArgument('words', `vedette dashboards ${action} takes files or folders with dashboards`);
  const { dashboards, problems } = readDashboardFiles(words, (message) => hint(`${message} (warning)`));
  for (const problem of problems) hint(problem);
  if (problems.length === 0 && dashboards.size === 0) hint(`${words.join(', ')}: there is no dashboard (warning)`);
  return problems.length === 0 ? dashboards : null;
}

type Outcome = 'valid' | 'stored' | 'stored already';

/** Prints each outcome as soon as it is known, or all of them as JSON at the end. */
async function forEach(
  values: Values,
  dashboards: ReadonlyMap<string, Dashboard>,
  act: (name: string, dashboard: Dashboard) => Promise<Outcome>,
): Promise<number> {
  const outcomes: { name: string; outcome: Outcome }[] = [];
  for (const [name, dashboard] of dashboards) {
    const outcome = await act(name, dashboard);
    outcomes.push({ name, outcome });
    if (!values.switch('json')) print(`${printable(name)} is ${outcome}\n`);
  }
  if (values.switch('json')) print(jsonLine({ dashboards: outcomes }));
  return 0;
}

async function check(values: Values, words: readonly string[]): Promise<number> {
  const dashboards = dashboardsIn(words, 'check');
  return dashboards === null ? 1 : forEach(values, dashboards, async () => 'valid');
}

async function apply(values: Values, words: readonly string[]): Promise<number> {
  const dashboards = dashboardsIn(words, 'apply');
  if (dashboards === null) return 1;
  const ask = await findBrokers(values);
  const names = new Set((await ask('GET /api/v1/dashboards')).dashboards.map(({ name }) => name));
  return forEach(values, dashboards, async (name, dashboard) => {
    try {
      const before = names.has(name) ? await fetchOne(ask, name) : null;
      if (before !== null && isDeepStrictEqual(contentOf(before), dashboard)) return 'stored already';
      await ask('PUT /api/v1/dashboards/{name}', { params: { name }, body: dashboard });
      return 'stored';
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      throw new VedetteError(error.code, `${name} is not stored: ${error.message}`, { cause: error });
    }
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
