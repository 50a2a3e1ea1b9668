// The texts of `vedette checks` about jobs.
import { resolve } from 'node:path';
import { JOB_CURL } from '../../../core/features/checks/job-command.ts';
import type { Json } from '../../../actors/base/api/table/json.ts';
import { shellWord } from '../../../core/host/services/shell.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import type { Values } from '../../common/flags.ts';
import { installedDashboardUrl } from '../../install/dashboard-url.ts';

export const dueText = ({ heartbeat, cron, zone, grace }: Json<'Check'>): string =>
  cron === undefined ? `due every ${heartbeat}` : `due within ${grace} of "${cron}" (${zone})`;

/** A broker answers with its own address. On an installed server, jobs should call the dashboard. */
export function urlToCall(pingUrl: string, values: Values): string {
  const dashboard = installedDashboardUrl(values.text('brokers'), pingUrl);
  return dashboard === null ? pingUrl : dashboard.url + toUrl(pingUrl).pathname;
}

export function howToCall({ name, pingUrl }: Json<'Check'>, values: Values): string {
  const dashboard = pingUrl === undefined ? null : installedDashboardUrl(values.text('brokers'), pingUrl);
  const certs = dashboard?.needsAuthority === false ? undefined : values.optional('certs');
  const curl = certs === undefined ? JOB_CURL : `${JOB_CURL} --cacert ${shellWord(resolve(certs, 'ca.crt'))}`;
  const copy =
    certs === undefined ? '' : '\nOn another host, the job needs a copy of ca.crt. An installed agent has one.';
  if (pingUrl === undefined)
    return `Let the scheduled job run this when it has succeeded, with the address of your dashboard, and with an agent's token if the cluster has tokens:\n  ${curl} -X POST ${certs === undefined ? 'http' : 'https'}://DASHBOARD/api/v1/checks/${name}/ping${copy}`;
  const note = dashboard === null ? ' It names one broker; with the address of your dashboard, it reaches any:' : '';
  return `Run this right after the scheduled job. The URL is a secret.${note}\n  ${curl} -o /dev/null ${urlToCall(pingUrl, values)}/$?${copy}`;
}
