// `vedette prometheus serve`: a whole server in one container, in the place of Prometheus.
import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type ChildSpec, createSupervisor } from '../../actors/base/processes/supervisor.ts';
import { runServer } from '../../actors/features/provisioning/stack/server.ts';
import { openCertificates } from '../../actors/transports/certificates.ts';
import { createChildProcesses } from '../../actors/transports/host/child-processes.ts';
import { openPrometheusPort } from '../../actors/transports/http/prometheus-port.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { parseAddress } from '../../core/base/text/units.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import { createInspector } from '../../streams/charts/inspector.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { createCertificates, isCertificateName } from '../manage/access/certs.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { checkFree } from '../common/process/check-free.ts';
import type { Command, Values } from '../common/flags.ts';
import { logFormatFlag, say, warn } from '../common/process/log.ts';
import { mountFlag } from '../common/files/mounts.ts';
import { randomName, reloadOnHangUp, stopSignal } from '../common/process/process.ts';
import { protectData } from '../common/process/protect-data.ts';
import { configFileOf, prometheusVersionFlag } from '../run/agent/scrape-config.ts';
import { createToken } from '../install/create-token.ts';
import { needsCertificates } from '../install/set-up-server.ts';
import { ownProgram } from '../run/up/children.ts';
import { DASHBOARD_PORT, DATA } from './places.ts';
import { stackFilesOf } from './stack-files.ts';

export const serveCommand: Command = {
  name: 'prometheus serve',
  summary: 'take the place of Prometheus in a container: run a server, and follow the files of its stack',
  words: '',
  details:
    '"vedette prometheus check compose.yaml" finds the flags. The broker, the agent and the dashboard take further flags from the environment, such as VEDETTE_RETENTION.',
  flags: {
    'scrape-config': { value: 'FILE', required: true, help: 'the prometheus.yml with the targets and the rule files' },
    'scrape-mount': mountFlag('--scrape-config and the files that it names'),
    'prometheus-version': prometheusVersionFlag,
    'alertmanager-config': {
      value: 'FILE',
      help: 'notify as this alertmanager.yml says; by default, alerts go to the Alertmanagers of prometheus.yml',
    },
    'alertmanager-mount': mountFlag('--alertmanager-config and the files that it names'),
    'alertmanager-zone': { value: 'ZONE', help: 'the time zone that Local means in that file' },
    'grafana-provisioning': { value: 'DIR', help: "show the dashboards that this folder of Grafana's provides" },
    'grafana-mount': mountFlag('--grafana-provisioning and its dashboards'),
    'prometheus-listen': {
      value: 'ADDR',
      default: '127.0.0.1:9090',
      help: 'the address that Prometheus had; it answers health checks, and the job that scraped Prometheus',
    },
    'open-queries': {
      help: "answer Prometheus's queries at that address: whoever reaches it reads all series without a login",
    },
    'accept-writes': { help: 'take remote write and OTLP at that address, without a login' },
    dashboard: { value: 'ADDR', default: `0.0.0.0:${DASHBOARD_PORT}`, help: 'address of the dashboard' },
    'dashboard-url': {
      value: 'URL',
      default: `https://localhost:${DASHBOARD_PORT}`,
      help: 'how people reach the dashboard; for its certificate, and for the links in notifications',
    },
    'compose-service': {
      value: 'NAME',
      default: 'prometheus',
      help: 'the name of this service, for the commands in the log',
    },
    data: { value: 'DIR', default: DATA, help: 'data directory' },
    'log-format': logFormatFlag,
  },
  run: runServe,
};

/** Commands find the broker at this address by default. */
const GRPC = '127.0.0.1:7411';
const HTTP = '127.0.0.1:7511';

/** @throws VedetteError INVALID_ARGUMENT */
async function settingsOf(values: Values) {
  const [, extra] = values.words;
  if (extra !== undefined) throw invalidArgument('words', `vedette prometheus serve takes no ${JSON.stringify(extra)}`);
  const url = values.text('dashboard-url').replace(/\/$/, '');
  const host = parseUrl(url)?.hostname.replace(/^\[|\]$/g, '') ?? '';
  if (!isCertificateName(host))
    throw invalidArgument(
      'dashboard-url',
      `--dashboard-url ${JSON.stringify(url)} must be a URL such as https://HOST:9090`,
    );
  const data = resolve(values.text('data'));
  const settings = {
    url,
    host,
    data,
    certs: join(data, 'certs'),
    listen: parseAddress(values.text('prometheus-listen'), 'prometheus-listen'),
    opensQueries: values.switch('open-queries'),
    acceptsWrites: values.switch('accept-writes'),
    dashboard: parseAddress(values.text('dashboard'), 'dashboard'),
    config: await configFileOf(values.text('scrape-config'), values),
    files: stackFilesOf(values),
  };
  await checkFree(settings.listen, 'prometheus-listen');
  await checkFree(settings.dashboard, 'dashboard');
  return settings;
}

type Settings = Awaited<ReturnType<typeof settingsOf>>;

async function renewCertificates({ certs, host }: Settings): Promise<void> {
  if (needsCertificates({ certs, names: [host], isFirst: true, advertised: GRPC }))
    await createCertificates(certs, [host], !existsSync(join(certs, 'broker.crt')));
}

function childrenOf(values: Values, { certs, data, dashboard, config }: Settings) {
  process.env['VEDETTE_SCRAPE_CONFIG'] = config.path;
  process.env['VEDETTE_SCRAPE_MOUNT'] = values.optional('scrape-mount') ?? '';
  process.env['VEDETTE_LOG_FORMAT'] = values.text('log-format');
  // The name of a container changes when it is made anew, and the old one would count as a host that is offline.
  process.env['VEDETTE_HOST_ID'] ||= 'vedette';
  process.env['VEDETTE_SERVICES'] ||= 'off';
  // Docker asks the outside for the name of a stopped service, which can take seconds. Each such look-up holds a thread, and with the
  // usual number, the names of the other targets would wait.
  process.env['UV_THREADPOOL_SIZE'] ||= '128';
  const child = (name: string, flags: string, ...others: string[]): ChildSpec => ({
    name,
    args: [name, `--certs=${certs}`, ...flags.split(' '), ...others],
  });
  return {
    broker: child(
      'broker',
      `--id=broker-1 --grpc=${GRPC} --http=${HTTP} --peers=broker-1=${GRPC} --shards=4 --replicas=1`,
      `--data=${join(data, 'broker')}`,
    ),
    agent: child(
      'agent',
      `--brokers=${GRPC} --run-checks --prefer-exporter --scrape-config-may-fail --prometheus-version=${config.version}`,
      `--data=${join(data, 'agent')}`,
      `--token-file=${join(data, 'agent.token')}`,
    ),
    dashboard: child('dashboard', `--brokers=${GRPC} --quic=off --listen=${dashboard}`),
  };
}

async function runServe(values: Values): Promise<number> {
  const settings = await settingsOf(values);
  const { data, certs } = settings;
  protectData(data);
  mkdirSync(data, { recursive: true });
  await renewCertificates(settings);
  // The agent sees only this container, which has neither services nor logs.
  process.env['VEDETTE_WATCH'] ??= 'basic';
  // People send this signal after an edit. The files are read every few seconds anyway.
  reloadOnHangUp(() => {});
  const clock = createRealClock();
  const certificates = openCertificates({ directory: certs, role: 'broker', say() {}, warn() {} });
  return runServer({
    ...settings,
    service: values.text('compose-service'),
    children: childrenOf(values, settings),
    clock,
    say,
    warn,
    stopped: stopSignal(),
    supervise: (specs) =>
      createSupervisor({
        specs,
        hasLeft: () => false,
        processes: createChildProcesses(ownProgram(), null, () => null),
        clock,
        random: createRandom(randomName()),
        inspector: createInspector({ clock }),
      }),
    renewCertificates: () => renewCertificates(settings),
    findBroker: () => findBrokers({ ...values, text: () => GRPC }, { token: null, certificates }),
    // The agent scrapes the whole stack.
    createToken: (ask, role, name) =>
      createToken(ask, role, name, role === 'agent' ? { hosts: ['*'], runsChecks: true } : undefined),
    openPort: (access) => openPrometheusPort({ ...settings, ...access, broker: HTTP, warn }),
  });
}
