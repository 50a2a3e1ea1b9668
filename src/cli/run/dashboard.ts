import { hostname } from 'node:os';
import { fileURLToPath } from 'node:url';
import { merge, Subject } from 'rxjs';
import { createDashboard } from '../../actors/dashboard/dashboard.ts';
import { createBrokerLogins } from '../../actors/dashboard/brokers/broker-logins.ts';
import { type AskBrokers, createAskBrokers } from '../../actors/dashboard/cluster-routes.ts';
import { createKnownTokens } from '../../actors/dashboard/known-tokens.ts';
import { loginRoutes } from '../../actors/dashboard/login-routes.ts';
import { createFaults } from '../../actors/dashboard/faults.ts';
import { objectOf } from '../../core/base/text/loose-json.ts';
import { reportPresence } from '../../actors/dashboard/presence.ts';
import { installRoutes } from '../../actors/dashboard/install-routes.ts';
import { drawInThread } from '../../actors/base/inspector/draw-in-thread.ts';
import { askOverChannel } from '../../actors/base/inspector/machine-channel.ts';
import { mcpRoute } from '../../actors/features/mcp/mcp-route.ts';
import { protocolRoutes } from '../../actors/storage/protocols/protocol-routes.ts';
import { createSampleForwarder } from '../../actors/dashboard/sample-forwarder.ts';
import { createPublicPages } from '../../actors/features/status-pages/public-routes.ts';
import { browserRoutes } from '../../actors/dashboard/sign-on/browser-routes.ts';
import { createSignOnClient } from '../../actors/dashboard/sign-on/sign-on-client.ts';
import { createProxyGate } from '../../actors/transports/sign-on/proxy-gate.ts';
import { openProgramArchives } from '../../actors/base/stores/program-archive.ts';
import { packageRoot } from '../../actors/base/stores/package-root.ts';
import { createGate } from '../../actors/transports/access.ts';
import { parseBasePath } from '../../actors/transports/http/base-path.ts';
import { type Certificates, certificateReport } from '../../actors/transports/certificates.ts';
import type { Credentials } from '../../actors/transports/credentials.ts';
import { webTransportRoute } from '../../actors/transports/http/webtransport-route.ts';
import { createMonitorClients } from '../../actors/transports/grpc/grpc-client.ts';
import { parseOrigins } from '../../actors/transports/http/cross-origin.ts';
import { startHttpServer } from '../../actors/transports/http/http-server.ts';
import { openStaticFiles } from '../../actors/transports/http/static-files.ts';
import type { BrowserConnection } from '../../actors/dashboard/live/browser-connection.ts';
import { startWebTransport } from '../../actors/transports/quic/webtransport-server.ts';
import { startWsServer } from '../../actors/transports/http/ws-server.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { parseAddress, parseAddresses, parseHostNames, splitAddress } from '../../core/base/text/units.ts';
import type { DashboardReport } from '../../core/features/upkeep/reports.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { consume } from '../../streams/channel.ts';
import { createInspector } from '../../streams/charts/inspector.ts';
import { createRandom } from '../../streams/random.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { type Domain, domainFlags, domainSettingsOf, startDomain } from '../manage/access/domain.ts';
import { loginProxyFlags, loginProxyOf } from '../manage/access/login-proxy.ts';
import { checkExposure, insecureFlag, isLocal } from '../common/process/check-exposure.ts';
import { isFromOtherAuthority, warnOfMissingNames } from '../common/process/check-names.ts';
import { checkFree } from '../common/process/check-free.ts';
import { credentialFlags, credentialsOf } from '../common/connect.ts';
import { createFetchJson } from '../common/fetch-json.ts';
import {
  allowOriginFlag,
  basePathFlag,
  checkFlag,
  type Command,
  parseQuicPort,
  publicHostFlag,
  quicFlag,
  seedBrokersFlag,
  type Values,
} from '../common/flags.ts';
import { compileOnlyWhileBusy } from '../common/process/baseline-code.ts';
import { sizeHeapByLoad } from '../common/process/heap-growth.ts';
import { allowUserFlag, localUsersOf } from '../common/process/local-users.ts';
import { logFormatFlag, say, warn } from '../common/process/log.ts';
import {
  announce,
  processFigures,
  programVersion,
  randomName,
  stopSignal,
  supervisorChannel,
} from '../common/process/process.ts';
import { withOpenApi } from '../../actors/base/api/served-routes.ts';
import { routeKeys, splitKey } from '../../actors/base/api/table/routes.ts';
import { feedWatchdog } from '../common/process/watchdog.ts';
import { isInstalledAs } from '../install/paths.ts';
import { SUMMARIES } from '../summaries.ts';

export const dashboardCommand: Command = {
  name: 'dashboard',
  summary: SUMMARIES.dashboard,
  confusion: {
    words: ['list', 'export', 'check', 'apply', 'delete'],
    hint: 'saved dashboards are managed by "vedette dashboards", with an s',
  },
  flags: {
    brokers: seedBrokersFlag,
    ...credentialFlags,
    insecure: insecureFlag,
    'allow-user': allowUserFlag,
    listen: { value: 'ADDR', default: '127.0.0.1:8080', help: 'address for browsers' },
    'public-host': publicHostFlag,
    'allow-origin': allowOriginFlag,
    ...domainFlags,
    'base-path': basePathFlag,
    ...loginProxyFlags,
    quic: quicFlag,
    check: checkFlag,
    'log-format': logFormatFlag,
  },
  run: runDashboard,
};

const PAGES = [
  /^\/$/,
  /^\/hosts$/,
  /^\/hosts\/[^/]+$/,
  /^\/compare$/,
  /^\/top$/,
  /^\/map$/,
  /^\/explore$/,
  /^\/logs$/,
  /^\/alerts(?:\/[^/]+)?$/,
  /^\/checks$/,
  /^\/targets$/,
  /^\/dashboards(?:\/[^/]+)?$/,
  /^\/upkeep$/,
  /^\/cluster$/,
  /^\/inspector$/,
  /^\/settings$/,
  /^\/manual(?:\/.*)?$/,
];
/** Connections for live data, over WebSocket and WebTransport. */
const STREAM_PATH = '/api/v1/stream';

/** A release accepted these as a base path, before the dashboard had them. They are then missing only behind a proxy that removes the path. */
const NEWER_PATHS = new Set(['targets', 'ping', 'status', 'settings', 'mcp', 'manual', 'upkeep', 'map']);

const isOwnSegment = (segment: string): boolean =>
  segment === 'assets' ||
  (!NEWER_PATHS.has(segment) &&
    (PAGES.some((page) => page.test(`/${segment}`)) ||
      routeKeys.some((key) => splitKey(key)[1].split('/')[1] === segment)));

/** @throws VedetteError if a flag is wrong, or a file that it names. */
function settingsOf(values: Values) {
  const seeds = parseAddresses(values.text('brokers'), 'brokers');
  const address = parseAddress(values.text('listen'), 'listen');
  const publicHosts = parseHostNames(values.optional('public-host') ?? '', 'public-host');
  const accepted = { publicHosts, allowedOrigins: parseOrigins(values.each('allow-origin')) };
  const basePath = parseBasePath(values.optional('base-path') ?? '', isOwnSegment);
  checkExposure(values, { listen: address });
  const quicPort = parseQuicPort(values.text('quic'));
  const credentials = credentialsOf(values, 'dashboard');
  checkIdentity(credentials);
  const loginProxy = loginProxyOf(values, credentials.certificates !== null);
  // A public name says that a proxy serves this dashboard, and proxies run as users of their own.
  const localUsers = localUsersOf(values, publicHosts.length > 0);
  const access = { needsTokens: credentials.certificates !== null, localUsers };
  const acme = domainSettingsOf(values);
  return { seeds, address, accepted, basePath, quicPort, credentials, loginProxy, access, acme };
}

/** An installed dashboard is watched: by systemd for a hang, and by the brokers for its death and its certificates. */
function beWatched(ask: AskBrokers, certificates: Certificates | null, domain: Domain | null, clock: Clock) {
  const version = programVersion();
  function report(): DashboardReport {
    const all = [domain?.report(), certificates && certificateReport(certificates, clock.now())];
    const certificate = all.find((one) => one?.problem) ?? all.find(Boolean);
    return { version, ...(certificate && { certificate }) };
  }
  feedWatchdog();
  return reportPresence({ name: hostname(), report, ask, clock });
}

/** Brokers that do not answer must not keep a certificate from being renewed. */
const isClusterHeld = (ask: AskBrokers): Promise<boolean> =>
  ask('GET /api/v1/upkeep', '/api/v1/upkeep', { method: 'GET', body: undefined }).then(
    ({ body }) => objectOf(body)['holdsMessages'] === true,
    () => false,
  );

async function runDashboard(values: Values): Promise<number> {
  const { seeds, address, accepted, basePath, quicPort, credentials, loginProxy, access, acme } = settingsOf(values);
  const { certificates } = credentials;
  if (values.switch('check')) return 0;
  if (acme !== null && certificates === null)
    throw invalidArgument('certs', '--domain needs --certs: a public dashboard must ask for a login');
  await checkFree(address, 'listen');
  const clock = createRealClock();
  sizeHeapByLoad(clock);
  compileOnlyWhileBusy(clock);
  if (certificates !== null) warnOfMissingNames(certificates, [address]);
  const clients = createMonitorClients(credentials);
  const fetchJson = createFetchJson(credentials);
  const connections = new Subject<BrowserConnection>();
  const supervisor = supervisorChannel();
  const inspector = createInspector({ clock });
  const samples = createSampleForwarder({
    brokers: seeds,
    members: () => dashboard.pool.brokers.map(({ grpcAddress }) => grpcAddress),
    clients: clients.get,
    clock,
    random: createRandom(randomName()),
  });
  const dashboard = createDashboard({
    seeds,
    clients: clients.get,
    fetchJson,
    connections,
    processFigures: () => ({ ...processFigures(), certificateExpiresMs: certificates?.expiresMs() ?? null }),
    askSupervisor: supervisor === null ? null : askOverChannel(supervisor),
    drawChart: drawInThread,
    keepsLanes: true,
    clock,
    random: createRandom(randomName()),
    inspector,
    say,
    warn,
  });
  const files = openStaticFiles(fileURLToPath(new URL('dist/web', packageRoot)), PAGES, basePath);
  const faults = createFaults(supervisor);
  const isBrokerLocal = seeds.every((seed) => isLocal(splitAddress(seed).host));
  const tokens = createKnownTokens({ pool: dashboard.pool, fetchJson, isBrokerLocal, clock, warn });
  const askBrokers = createAskBrokers(dashboard.pool, clock, fetchJson);
  const logins = createBrokerLogins(askBrokers, tokens, clock);
  const brokers = createSignOnClient({ pool: dashboard.pool, fetchJson, tokens, clock, warn });
  const gate = createGate({ tokens, noteUse: logins.noteUse, clock, ...access, warn });
  const login = loginRoutes({ check: gate.check, logins, isEncrypted: certificates !== null, basePath });
  const sessions = startWebTransport({
    host: splitAddress(address).host,
    port: quicPort,
    path: STREAM_PATH,
    gate,
    clock,
    warn,
  });
  const status = createPublicPages({ ask: askBrokers, pool: dashboard.pool, clock, warn });
  const routes = [
    ...dashboard.routes.map(status.watch),
    ...status.routes,
    ...faults.routes,
    ...protocolRoutes(samples),
    ...installRoutes({ pool: dashboard.pool, archives: openProgramArchives(), certificates }),
    mcpRoute({ routes: dashboard.routes, version: programVersion(), clock }),
    webTransportRoute(sessions),
    ...login,
    ...browserRoutes({ brokers, isEncrypted: certificates !== null, basePath, clock, warn }),
  ];
  const domain = acme && (await startDomain(acme, address, clock, () => isClusterHeld(askBrokers)));
  const http = await startHttpServer({
    address,
    routes: withOpenApi('dashboard', programVersion(), routes, basePath),
    basePath,
    files,
    ...accepted,
    certificates,
    contextFor: domain?.contextFor,
    gate: loginProxy === null ? gate : createProxyGate(loginProxy, { gate, tokens, brokers, clock, warn }),
  });
  const sockets = startWsServer(http, STREAM_PATH, gate);
  const subscription = consume(merge(sockets.connections, sessions.connections), (one) => connections.next(one));
  const presence = isInstalledAs('dashboard', values) ? beWatched(askBrokers, certificates, domain, clock) : null;
  announce(`dashboard ready at ${certificates === null ? 'http' : 'https'}://${address}${basePath}/`);

  say(`the dashboard is stopping: ${await stopSignal()}`);
  // Processes that were paused from the Cluster page would not notice that their supervisor is gone.
  for (const pid of faults.frozen()) resume(pid);
  subscription.unsubscribe();
  for (const part of [presence, domain, status, tokens, logins, dashboard, sockets, sessions]) part?.stop();
  await new Promise<void>((done) => http.stop(done));
  clients.close();
  return 0;
}

function resume(pid: number): void {
  try {
    process.kill(pid, 'SIGCONT');
  } catch {
    // The process has already exited.
  }
}

function checkIdentity({ certificates, token }: Credentials): void {
  if (certificates !== null && isFromOtherAuthority(certificates) && token === null)
    throw invalidArgument(
      'token',
      'dashboard.crt was not signed by ca.crt, so the brokers do not know it. Set VEDETTE_TOKEN to a token with the role dashboard',
    );
}
