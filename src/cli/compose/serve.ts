// `vedette prometheus serve`: a whole server in one container, in the place of Prometheus.
//
//   browsers ── HTTPS, login ──▶ dashboard ──┐
//   Grafana ── prometheus-port.ts ───────────┼─▶ broker, on loopback
//   targets ◀── agent ───────────────────────┤
//   files ◀── follow.ts ─────────────────────┘
//
// The log never has a token, because many stacks send their logs to a place that everybody reads.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { firstValueFrom, Subject } from 'rxjs';
import { idIn } from '../../actors/access/tokens.ts';
import { type ChildSpec, createSupervisor, type Supervisor } from '../../actors/processes/supervisor.ts';
import { openCertificates } from '../../actors/transports/certificates.ts';
import { createChildProcesses } from '../../actors/transports/child-processes.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { DAY_MS, parseAddress } from '../../core/units.ts';
import { parseUrl } from '../../core/url.ts';
import { createInspector } from '../../streams/inspector.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/real-clock.ts';
import { createCertificates, isCertificateName } from '../access/certs.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { checkFree } from '../common/check-free.ts';
import type { Command, Values } from '../common/flags.ts';
import { logFormatFlag, say, warn } from '../common/log.ts';
import { mountFlag, mountsOf } from '../common/mounts.ts';
import { randomName, reloadOnHangUp, stopSignal } from '../common/process.ts';
import { protectData } from '../common/protect-data.ts';
import { configFileOf, prometheusVersionFlag } from '../common/scrape-config.ts';
import { createToken, needsCertificates } from '../install/set-up-server.ts';
import { ownProgram, refusal } from '../up/children.ts';
import { alertParts } from './follow-alerts.ts';
import { dashboardsPart } from './follow-dashboards.ts';
import { follow, openApplied } from './follow.ts';
import { DASHBOARD_PORT, DATA } from './places.ts';
import { openPrometheusPort } from './prometheus-port.ts';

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
const RETRY_MS = 200;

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
    alertmanager: { path: values.optional('alertmanager-config'), mounts: mountsOf(values, 'alertmanager-mount') },
    grafana: { path: values.optional('grafana-provisioning'), mounts: mountsOf(values, 'grafana-mount') },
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

/** Keeps a token in a file, and makes another if that one was revoked. */
async function tokenFor(ask: AskBrokers, role: 'agent' | 'viewer', file: string): Promise<string> {
  const kept = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const { tokens } = await ask('GET /api/v1/tokens');
  if (tokens.some(({ id }) => id === idIn(kept))) return kept;
  const token = await createToken(ask, role, role === 'agent' ? "the server's own agent" : "Prometheus's port");
  writeFileSync(file, token);
  return token;
}

/** Waits until the broker can make changes. After a crash, it first reads its log. */
async function reachBroker(values: Values, { certs, data }: Settings) {
  const certificates = openCertificates({ directory: certs, role: 'broker', say() {}, warn() {} });
  for (; ; await sleep(RETRY_MS))
    try {
      const ask = await findBrokers({ ...values, text: () => GRPC }, { token: null, certificates });
      await ask('GET /api/v1/cluster/config');
      const agent = await tokenFor(ask, 'agent', join(data, 'agent.token'));
      return { ask, agent, viewer: await tokenFor(ask, 'viewer', join(data, 'viewer.token')) };
    } catch (error) {
      if (process.uptime() > 30) warn(`waiting for the broker: ${describeError(error)}`);
    }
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
      `--brokers=${GRPC} --run-checks --scrape-config-may-fail --prometheus-version=${config.version}`,
      `--data=${join(data, 'agent')}`,
      `--token-file=${join(data, 'agent.token')}`,
    ),
    dashboard: child('dashboard', `--brokers=${GRPC} --quic=off --listen=${dashboard}`),
  };
}

async function runServe(values: Values): Promise<number> {
  const settings = await settingsOf(values);
  const { data, url } = settings;
  protectData(data);
  mkdirSync(data, { recursive: true });
  await renewCertificates(settings);
  setInterval(() => void renewCertificates(settings).catch((error: unknown) => warn(describeError(error))), DAY_MS);
  // People send this signal after an edit. The files are read every few seconds anyway.
  reloadOnHangUp(() => {});
  const endings = new Subject<{ reason: string; code: number }>();
  const ended = firstValueFrom(endings);
  const end = endings.next.bind(endings);
  void stopSignal().then((signal) => end({ reason: `stopping: ${signal}`, code: 0 }));
  const children = childrenOf(values, settings);
  const clock = createRealClock();
  const supervisors: Supervisor[] = [];
  let isStopping = false;

  function start(...specs: ChildSpec[]): Supervisor {
    const supervisor = createSupervisor({
      specs,
      hasLeft: () => false,
      processes: createChildProcesses(ownProgram(), null, () => null),
      clock,
      random: createRandom(randomName()),
      inspector: createInspector({ clock }),
    });
    supervisor.messages.subscribe(warn);
    void refusal(supervisor).then(end);
    supervisors.push(supervisor);
    return supervisor;
  }

  async function serve(): Promise<void> {
    start(children.broker);
    const { ask, ...tokens } = await reachBroker(values, settings);
    if (isStopping) return;
    const others = start(children.agent, children.dashboard);
    let alerts = { isLoaded: () => true };
    await openPrometheusPort({
      ...settings,
      broker: HTTP,
      viewerToken: tokens.viewer,
      agentToken: settings.acceptsWrites ? tokens.agent : null,
      isLoaded: () => alerts.isLoaded(),
    });
    while (!others.allReady) await sleep(limits.scrape.settleMs);
    const applied = openApplied(join(data, 'applied.json'));
    alerts = follow(alertParts(ask, applied, settings));
    follow([dashboardsPart(ask, applied, settings.grafana)]);
    const command = `docker compose exec ${values.text('compose-service')} vedette tokens create --role admin`;
    say(`vedette is ready at ${url}/. To log in, make a token: ${command}`);
  }

  serve().catch((error: unknown) => end({ reason: describeError(error), code: 1 }));
  const { reason, code } = await ended;
  isStopping = true;
  (code === 0 ? say : warn)(reason);
  // The agent hands its last samples to the broker, so that one stops last.
  for (const supervisor of supervisors.toReversed()) await new Promise<void>((done) => supervisor.stop(done));
  return code;
}
