// The flags of `vedette agent`, and the checks of those that have no file of their own.
import { readdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { checkHostRoot } from '../../../actors/agent/watch/host/host-root.ts';
import { listSockets } from '../../../actors/transports/host/list-sockets.ts';
import { systemctl } from '../../../actors/transports/host/systemd.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import { splitSelectors } from '../../../core/data/model/names.ts';
import { parseDuration } from '../../../core/base/text/units.ts';
import { hasUnescapedLogin } from '../../../core/base/net/url-login.ts';
import { containersFlag } from './containers.ts';
import { type Command, type Flag, isOn, type Values } from '../../common/flags.ts';
import { scrapeHttpFlags } from '../../common/http-flags.ts';
import { annotateFlag } from './host-changes.ts';
import { hostLabels } from './host-labels.ts';
import { kubernetesNodeFlag } from './kubernetes-node.ts';
import { logFlags } from './logs.ts';
import { nodeMetricsFlags } from './node-metrics.ts';
import { ownPagesFlags } from './own-pages.ts';
import { scrapeConfigFlags } from './scrape-config.ts';
import { serviceFlags } from './services.ts';
import { reporterFlags } from './reporter.ts';
import { watchFlag } from './watch.ts';
import { checkLinux, platform } from '../../../actors/base/stores/platform.ts';

export const scrapeFlag: Flag = {
  value: 'NAME=URL',
  repeats: true,
  help: 'add the Prometheus metrics of a service on this host, such as db=http://127.0.0.1:9187/metrics',
};

export const programsFlag: Flag = {
  value: 'on|off',
  default: 'on',
  help: 'report the busiest programs by name, and the disk I/O of units and containers',
};

export const connectionsFlag: Flag = {
  takesOff: true,
  help: 'report which programs talk to which addresses, and which of them wait; alerts then name the likely cause; also takes "off"',
};

export const journalFlag: Flag = {
  help: 'add the last log lines to the alerts about units, containers and OOM kills, and count the errors of units; only admins and operators see the lines. Alerts about sites name the first word of a failing path',
};

export const agentFlags: Command['flags'] = {
  ...reporterFlags,
  'host-id': {
    value: 'ID',
    default: hostname() || 'localhost',
    defaultText: 'the output of `hostname`',
    help: "this host's name",
  },
  label: {
    value: 'NAME=VALUE',
    repeats: true,
    help: 'host label for grouping and filtering, such as region=eu; can be repeated',
  },
  interval: { value: 'DURATION', default: '1s', help: 'sampling interval' },
  watch: watchFlag,
  programs: programsFlag,
  containers: containersFlag,
  annotate: annotateFlag,
  connections: connectionsFlag,
  certificates: { takesOff: true, help: 'tell when a certificate that this host serves expires; also takes "off"' },
  'count-logs': {
    takesOff: true,
    help: 'tell when the logs show failing or slow requests, or a new kind of failure; sends only counts; also takes "off"',
  },
  'host-root': { value: 'DIR', help: 'in a container: measure the host, whose / is mounted at this directory' },
  'kubernetes-node': kubernetesNodeFlag,
  ...serviceFlags,
  journal: journalFlag,
  ...logFlags,
  scrape: scrapeFlag,
  ...scrapeHttpFlags,
  ...scrapeConfigFlags,
  textfile: { value: 'DIR', help: "add the metrics in the directory's *.prom files, as node_exporter does" },
  ...ownPagesFlags,
  ...nodeMetricsFlags,
  'scrape-interval': {
    value: 'DURATION',
    default: '15s',
    help: 'interval at which these services and files are read',
  },
  'run-checks': { help: "run the cluster's checks of services; then its admins can reach what this host can reach" },
  data: { value: 'DIR', default: './.vedette/agent', help: 'data directory; keeps rows until they are acknowledged' },
};

export const TEXTFILE_JOB = 'textfile';
const LINUX_SWITCHES = ['connections', 'certificates', 'count-logs', 'journal', 'node-metrics'];

/** @throws VedetteError INVALID_ARGUMENT */
export function labelsOf(values: Values): Readonly<Record<string, string>> {
  const labels = hostLabels(values.optional('label') ?? '');
  checkHostLabels(labels, '--label');
  return { 'host.name': hostname(), 'os.type': platform.id, 'host.arch': process.arch, ...labels };
}

/** @throws VedetteError INVALID_ARGUMENT */
export function intervalOf(values: Values): number {
  const intervalMs = parseDuration(values.text('interval'), 'interval');
  if (intervalMs >= 100 && intervalMs <= 60_000) return intervalMs;
  throw invalidArgument('interval', `--interval must be between 100ms and 60s, not ${values.text('interval')}`);
}

/** @throws VedetteError INVALID_ARGUMENT */
export function scrapeIntervalOf(values: Values): number {
  const scrapeMs = parseDuration(values.text('scrape-interval'), 'scrape-interval');
  if (scrapeMs >= 1_000) return scrapeMs;
  throw invalidArgument('scrape-interval', '--scrape-interval must be at least 1s');
}

/** From a container, systemctl would not reach the host's systemd. @throws VedetteError INVALID_ARGUMENT */
export function hostPorts(values: Values) {
  for (const flag of LINUX_SWITCHES) if (values.switch(flag)) checkLinux(`--${flag}`);
  const directory = values.optional('host-root');
  const sockets = values.switch('connections') ? listSockets : undefined;
  if (directory === undefined) return { listSockets: sockets, systemctl };
  checkLinux('--host-root');
  return { listSockets: sockets, root: checkHostRoot(directory), isHostRoot: true };
}

/** Returns the directory that the agent reports itself. @throws VedetteError INVALID_ARGUMENT */
export function textfileOf(values: Values, targets: readonly { readonly job: string }[]): string | undefined {
  const textfile = values.optional('textfile');
  if (textfile !== undefined && targets.some(({ job }) => job === TEXTFILE_JOB))
    throw invalidArgument(
      'scrape',
      `--textfile uses the name ${TEXTFILE_JOB}; give the service of --scrape another one`,
    );
  // A running agent waits for the directory, because a script may create it later.
  if (textfile !== undefined && values.switch('check')) checkTextfiles(textfile);
  // As with node_exporter, the page of --node-metrics-listen has the files.
  return values.optional('node-metrics-listen') === undefined ? textfile : undefined;
}

function checkTextfiles(directory: string): void {
  try {
    readdirSync(directory);
  } catch (error) {
    throw invalidArgument('textfile', `--textfile: ${describeError(error)}. Name a directory for *.prom files`);
  }
}

/** @throws VedetteError INVALID_ARGUMENT */
export const reportsPrograms = (values: Values): boolean => isOn(values, 'programs');

/** @throws VedetteError INVALID_ARGUMENT */
export function scrapeTargets(values: Values) {
  const targets = splitSelectors(values.optional('scrape') ?? '').map(scrapeTarget);
  const repeated = targets.find(({ job }, at) => targets.findIndex((other) => other.job === job) < at);
  if (repeated !== undefined)
    throw invalidArgument('scrape', `--scrape has the name ${repeated.job} twice; give each service its own`);
  return targets;
}

function scrapeTarget(text: string): { readonly job: string; readonly url: string } {
  const [, job = '', url = ''] = /^([\w.-]+)=(.*)$/.exec(text) ?? [];
  if (URL.canParse(url) && /^https?:$/.test(new URL(url).protocol) && !hasUnescapedLogin(url)) return { job, url };
  // The text may be a piece of a password, so the message does not quote it.
  const hint =
    job === '' || /^https?:/.test(url)
      ? 'Write a comma in a URL as %2C, / ? # in a password as %2F %3F %23, and @ after the host as %40'
      : 'The URL must begin with http:// or https://';
  throw invalidArgument(
    'scrape',
    `--scrape${job === '' ? '' : ` ${job}`} should be NAME=URL, such as db=http://127.0.0.1:9187/metrics. ${hint}`,
  );
}
