// `vedette dashboards`: lists, exports, applies and deletes saved dashboards. The server of the pages is `vedette dashboard`.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { print } from '../../common/print/output.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { runAction } from '../../common/actions.ts';
import { credentialFlags } from '../../common/connect.ts';
import { documentActions } from '../../common/document-actions.ts';
import type { Command } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { apply, check } from './apply-dashboards.ts';
import { dashboardFormat } from './dashboard-files.ts';
import { SUMMARIES } from '../../summaries.ts';

const OTHER_COMMAND = 'the server of the web pages is "vedette dashboard", without an s';

export const dashboardsCommand: Command = {
  name: 'dashboards',
  summary: SUMMARIES.dashboards,
  words: 'list | export [NAME…] | check FILE… | apply FILE… | delete NAME',
  details:
    'A dashboard is a saved list of charts, numbers and tables. check and apply also take the JSON files of Grafana. To serve the web pages, use vedette dashboard.',
  confusion: { words: ['--listen', '--quic', '--public-host', '--base-path', '--insecure'], hint: OTHER_COMMAND },
  flags: { brokers: brokersFlag, ...credentialFlags, json: { help: 'print JSON' } },
  run: runAction('dashboards', { ...documentActions(dashboardFormat, { show, isSummary: true }), check, apply }),
};

function show(dashboards: Json<'DashboardList'>['dashboards']): void {
  const rows = dashboards.map(({ name, panelCount, hosts, description }) => [
    ...[cell(name), cell(panelCount), cell(hosts.join(', ') || 'all')],
    cell(description.replaceAll(/\s+/g, ' '), 'dim'),
  ]);
  if (rows.length > 0) return void print(table(['name', 'panels', 'hosts', 'description'], rows));
  print('There are no saved dashboards.\n');
  hint(`Save one on the page Explore, or with vedette dashboards apply FILE. Note that ${OTHER_COMMAND}.`);
}
