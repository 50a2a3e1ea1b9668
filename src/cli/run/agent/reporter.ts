import { agentMetrics, type ReporterStatus } from '../../../actors/agent/agent-metrics.ts';
import type { ReporterPorts } from '../../../actors/agent/link/broker-link.ts';
import { metricsText } from '../../../actors/base/api/metrics-text.ts';
import type { MonitorClient } from '../../../actors/base/api/monitor-client.ts';
import { agentChannelOptions, createMonitorClients } from '../../../actors/transports/grpc/grpc-client.ts';
import type { HttpServer } from '../../../actors/transports/http/http-server.ts';
import { describeError, failedPrecondition, invalidArgument } from '../../../core/base/errors.ts';
import type { AgentId } from '../../../core/base/ids.ts';
import { parseAddress, parseAddresses, splitAddress } from '../../../core/base/text/units.ts';
import { createInspector } from '../../../streams/charts/inspector.ts';
import { createRandom } from '../../../streams/random.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import { isInstalledAs } from '../../install/paths.ts';
import { isLocal, insecureFlag } from '../../common/process/check-exposure.ts';
import { credentialFlags, credentialsOf } from '../../common/connect.ts';
import { checkFlag, type Flags, seedBrokersFlag, type Values } from '../../common/flags.ts';
import { logFormatFlag, say, warn } from '../../common/process/log.ts';
import { announce, processFigures, programVersion, randomName, stopSignal } from '../../common/process/process.ts';
import { feedWatchdog } from '../../common/process/watchdog.ts';

/** Flags of an agent and of a fleet. */
export const reporterFlags: Flags = {
  brokers: seedBrokersFlag,
  ...credentialFlags,
  http: { value: 'ADDR', help: 'HTTP address for /metrics and /healthz (default: none)' },
  insecure: insecureFlag,
  check: checkFlag,
  'log-format': logFormatFlag,
};

interface Reporter {
  readonly status: ReporterStatus;
  /** Called just before `stop`. The process waits for it. */
  leave?(): Promise<void>;
  stop(): void;
}

/** Runs an agent or a fleet until the process is told to stop. Returns the exit code. */
export async function runReporter(
  name: string,
  values: Values,
  start: (ports: Omit<ReporterPorts, 'clients'> & { readonly clients: (address: string) => MonitorClient }) => Reporter,
): Promise<number> {
  const brokers = parseAddresses(values.text('brokers'), 'brokers');
  const address = values.optional('http');
  if (address !== undefined) checkAddress(values, 'http', parseAddress(address, 'http'));
  const credentials = credentialsOf(values);
  if (credentials.certificates !== null && credentials.token === null)
    throw invalidArgument(
      'token',
      'with --certs, a token is needed, too. Make one with: vedette tokens create --role agent --hosts NAME',
    );
  if (values.switch('check')) return 0;
  const clock = createRealClock();
  const clients = createMonitorClients(credentials, agentChannelOptions);
  const reporter = start({
    agentId: randomName() as AgentId,
    version: programVersion(),
    brokers,
    clients: clients.get,
    clock,
    random: createRandom(randomName()),
    inspector: createInspector({ clock }),
    say,
    warn,
  });
  const http = address === undefined ? null : await serveMetrics(address, reporter);
  if (isInstalledAs('agent', values)) feedWatchdog();
  announce(`${name} ready`);
  say(`${name} is stopping: ${await stopSignal()}`);
  const left = reporter.leave?.();
  reporter.stop();
  await left;
  await new Promise<void>((done) => (http === null ? done() : http.stop(done)));
  clients.close();
  return 0;
}

/** An agent has no certificate, so by default only its own host may read its metrics. */
export function checkAddress(values: Values, flag: string, address: string): void {
  if (values.switch('insecure') || isLocal(splitAddress(address).host)) return;
  throw failedPrecondition(
    flag,
    `--${flag} ${address} can be reached from other hosts: use 127.0.0.1, or add --insecure, if everybody may read the metrics of this agent`,
  );
}

/** Returns null if the server cannot start, because a port that is in use must not keep an agent from sampling. */
async function serveMetrics(address: string, reporter: Reporter): Promise<HttpServer | null> {
  // Loaded on demand: most agents serve nothing, and save 10 MB.
  const { startHttpServer } = await import('../../../actors/transports/http/http-server.ts');
  const { commonRoutes } = await import('../../../actors/base/api/common-routes.ts');
  const routes = commonRoutes(() => metricsText(agentMetrics(reporter.status, processFigures())));
  return startHttpServer({ address, routes }).catch((error: unknown) => {
    warn(`there is no /metrics: ${describeError(error)}`);
    return null;
  });
}
