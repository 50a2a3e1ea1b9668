// `vedette checks pause`, `resume`, `url` and `replace-url`, and the texts about jobs.
import { resolve } from 'node:path';
import { JOB_CURL } from '../../core/checks/job-command.ts';
import type { Json } from '../../actors/api/table/json.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { shellWord } from '../../core/services/shell.ts';
import { toUrl } from '../../core/url.ts';
import { print } from '../alerts/output.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import type { Values } from '../common/flags.ts';
import { jsonLine, printable } from '../common/printable.ts';
import { installedDashboardUrl } from '../install/dashboard-url.ts';

export const dueText = ({ heartbeat, cron, zone, grace }: Json<'Check'>): string =>
  cron === undefined ? `due every ${heartbeat}` : `due within ${grace} of "${cron}" (${zone})`;

export function howToCall({ name, pingUrl }: Json<'Check'>, values: Values): string {
  const dashboard = pingUrl === undefined ? null : installedDashboardUrl(values.text('brokers'), pingUrl);
  const certs = dashboard?.needsAuthority === false ? undefined : values.optional('certs');
  const curl = certs === undefined ? JOB_CURL : `${JOB_CURL} --cacert ${shellWord(resolve(certs, 'ca.crt'))}`;
  const copy =
    certs === undefined ? '' : '\nOn another host, the job needs a copy of ca.crt. An installed agent has one.';
  if (pingUrl === undefined)
    return `Let the job run this when it has succeeded, with the address of your dashboard, and with an agent's token if the cluster has tokens:\n  ${curl} -X POST ${certs === undefined ? 'http' : 'https'}://DASHBOARD/api/v1/checks/${name}/ping${copy}`;
  const url = dashboard === null ? pingUrl : dashboard.url + toUrl(pingUrl).pathname;
  const note = dashboard === null ? ' It names one broker; with the address of your dashboard, it reaches any:' : '';
  return `Run this right after the job. The URL is a secret.${note}\n  ${curl} -o /dev/null ${url}/$?${copy}`;
}

/** Returns the answer for --json, and the line for people. */
type Act = (ask: AskBrokers, check: Json<'Check'>) => Promise<readonly [object, string]>;

const withCheck =
  (act: Act) =>
  async (values: Values, [name, extra]: readonly string[]): Promise<number> => {
    // The error must not repeat a URL, which may have a password.
    if (name === undefined || extra !== undefined || !/^\w[\w.-]*$/.test(name))
      throw invalidArgument('words', `vedette checks ${values.words[0]} takes the name of one check`);
    const ask = await findBrokers(values);
    const [answer, line] = await act(ask, await ask('GET /api/v1/checks/{name}', { params: { name } }));
    print(values.switch('json') ? jsonLine(answer) : `${printable(line)}\n`);
    return 0;
  };

const setPaused = (paused: boolean) =>
  withCheck(async (ask, { name }) => [
    await ask('PUT /api/v1/checks/{name}', { params: { name }, body: { paused } }),
    `${name} is ${paused ? 'paused' : 'resumed'}`,
  ]);

export const jobActions = {
  pause: setPaused(true),
  resume: setPaused(false),
  url: withCheck(async (_, { name, url, pingUrl }) => {
    if (pingUrl !== undefined) return [{ name, pingUrl }, pingUrl];
    const why = url === '' ? 'only admins see it, and it needs the format "cron"' : 'it is no job';
    throw new VedetteError('FAILED_PRECONDITION', `${name} shows no secret URL: ${why}`);
  }),
  'replace-url': withCheck(async (ask, { name }) => {
    const answer = await ask('POST /api/v1/checks/{name}/ping-url', { params: { name } });
    return [answer, answer.pingUrl];
  }),
};
