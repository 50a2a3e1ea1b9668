import { randomBytes } from 'node:crypto';
import { getHeapStatistics } from 'node:v8';
import { firstValueFrom, type Observable } from 'rxjs';
import { createBroker } from '../actors/broker/create-broker.ts';
import { createThreadPool } from '../actors/compute/thread-pool.ts';
import { brokerMetrics, prometheusText } from '../actors/broker/broker-metrics.ts';
import { reportOwnRows } from '../actors/broker/own-rows.ts';
import { checkHold } from '../actors/control/feature-switch.ts';
import { openSchemaTable } from '../actors/agent/schema-table.ts';
import { openQueue } from '../actors/stores/queue.ts';
import type { Route } from '../actors/api/http-route.ts';
import { signOnRoutes } from '../actors/sign-on/sign-on-routes.ts';
import { brokerRoutes } from '../actors/broker/broker-routes.ts';
import { crc32c, nativeReduce } from '../actors/stores/native-functions.ts';
import { checkRaftOptions } from '../actors/raft/options.ts';
import { createEngineClient } from '../actors/history/engine-client.ts';
import { blockTools } from '../actors/history/blocks/node-tools.ts';
import { createHistoryStore } from '../actors/history/create-history-store.ts';
import { historyDirectories } from '../actors/history/shard-files.ts';
import { openBrokerDirectory } from '../actors/stores/broker-directory.ts';
import { holdsIdentity, type Identity, readIdentity } from '../actors/stores/identity.ts';
import { openSnapshots } from '../actors/stores/snapshots.ts';
import { createFreeMemory } from '../actors/stores/free-memory.ts';
import { createNodeDisk } from '../actors/stores/node-disk.ts';
import { type Disk, isSystemError } from '../actors/stores/disk.ts';
import { createWaitingDisk } from '../actors/stores/waiting-disk.ts';
import { openClockFile } from '../actors/stores/clock-file.ts';
import { engineProcesses } from '../actors/transports/engine-processes.ts';
import { type Audit, createGate } from '../actors/transports/access.ts';
import { createMonitorClients } from '../actors/transports/grpc/grpc-client.ts';
import { createGrpcPeers } from '../actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../actors/transports/grpc/grpc-server.ts';
import { createGrpcSnapshots } from '../actors/transports/grpc/grpc-snapshots.ts';
import { sendPulses } from '../actors/transports/grpc/pulses.ts';
import { sendMessage } from '../actors/transports/notifications/send-message.ts';
import { startHttpServer } from '../actors/transports/http-server.ts';
import { reduce } from '../core/compute/reduce.ts';
import { invalidArgument, VedetteError } from '../core/errors.ts';
import type { BrokerId, ClusterId } from '../core/ids.ts';
import { limits } from '../core/limits.ts';
import { parseStorageUrl } from '../core/storage-url.ts';
import { localAddress, parseAddress, parseDuration, parseHostNames, splitAddress } from '../core/units.ts';
import { createInspector } from '../streams/inspector.ts';
import { createRandom } from '../streams/random.ts';
import type { Wire } from '../streams/wire.ts';
import type { Clock } from '../streams/clock.ts';
import { createRealClock, type RealClock } from '../streams/real-clock.ts';
import { brokerIdOf, chooseStartMode } from './broker-start.ts';
import { chooseParquet, parquetFlag } from './common/parquet-flag.ts';
import { memoryBytesOf } from './common/memory-flag.ts';
import { retentionOf } from './common/retention.ts';
import { noteRetention } from './common/last-retention.ts';
import { feedWatchdog } from './common/watchdog.ts';
import { isInstalledAs } from './install/paths.ts';
import { certsFlag, credentialsOf } from './common/connect.ts';
import { checkExposure, insecureFlag } from './common/check-exposure.ts';
import { checkFree } from './common/check-free.ts';
import { checkFlag, type Command, publicHostFlag, storageFlag, type Values } from './common/flags.ts';
import { watchPauses } from './common/watch-pauses.ts';
import { sizeHeapByLoad } from './common/heap-growth.ts';
import { limitInlining } from './common/inlining.ts';
import { logFormatFlag, say, warn } from './common/log.ts';
import { announce, fail, processFigures, programVersion, randomName, stopSignal } from './common/process.ts';
import { remoteWriteFlags, remoteWriteOf } from './common/remote-write.ts';
import { checkNames, warnOfMissingNames } from './common/check-names.ts';
import { protectData } from './common/protect-data.ts';
import { route } from '../actors/api/route.ts';
import { withOpenApi } from '../actors/api/served-routes.ts';
import { SUMMARIES } from './summaries.ts';

export const brokerCommand: Command = {
  name: 'broker',
  summary: SUMMARIES.broker,
  flags: {
    id: { value: 'ID', required: true, help: 'broker id' },
    grpc: { value: 'ADDR', required: true, help: 'gRPC address for agents, dashboards and other brokers' },
    http: { value: 'ADDR', required: true, help: 'HTTP address' },
    advertise: { value: 'ADDR', help: 'gRPC address that others use, if it is not the one of --grpc' },
    'advertise-http': { value: 'ADDR', help: 'HTTP address that others use, if it is not the one of --http' },
    certs: certsFlag,
    insecure: insecureFlag,
    'public-host': publicHostFlag,
    data: { value: 'DIR', required: true, help: 'data directory; created if it does not exist' },
    peers: {
      value: 'id=ADDR,…',
      insteadOf: 'join',
      help: 'create a cluster with these brokers, including this one',
    },
    join: { value: 'ADDR,…', insteadOf: 'peers', help: 'join the cluster of these brokers' },
    shards: {
      value: 'N',
      default: '16',
      help: 'with --peers: number of shards, a power of two; the same on all brokers',
    },
    replicas: { value: 'N', default: '3', help: 'with --peers: replicas per shard; the same on all brokers' },
    zone: { value: 'NAME', help: "the broker's rack or data centre; replicas are spread over the zones" },
    memory: { value: 'SIZE', default: '512M', help: 'the most memory for rows and series' },
    heartbeat: { value: 'DURATION', default: '50ms', help: 'heartbeat interval between brokers' },
    'election-min': {
      value: 'DURATION',
      default: '250ms',
      help: 'minimum election timeout',
    },
    'election-max': { value: 'DURATION', default: '500ms', help: 'maximum election timeout' },
    retention: {
      value: 'DURATION',
      default: '7d',
      help: 'time for which the samples of agents, and others that are less than 5 s apart, are kept',
    },
    'retention-rollups': {
      value: 'DURATION',
      default: '400d',
      help: 'time for which their summaries of each minute, and the samples of exporters, are kept',
    },
    'retention-bytes': {
      value: 'SIZE',
      help: 'disk space for both, such as 20G, or 50% of the disk; the oldest samples go first',
    },
    parquet: parquetFlag,
    'hold-formats': {
      help: 'keep the cluster from turning on new formats, so that you can return to the older version',
    },
    storage: storageFlag,
    ...remoteWriteFlags,
    'log-format': logFormatFlag,
    check: checkFlag,
    'allow-faults': { help: 'let scenarios break its links, disk, clock and memory; only for tests' },
  },
  run: runBroker,
};

/** The hold is checked this early, so that `vedette install` refuses the flag before it replaces the older version. */
function storedIdentity(values: Values, disk: Disk, directory: string): Identity | null {
  const stored = readIdentity(disk, directory);
  if (values.switch('hold-formats')) checkHold(directory, stored);
  return stored;
}

function raftOptionsOf(values: Values) {
  const raft = {
    heartbeatMs: parseDuration(values.text('heartbeat'), 'heartbeat'),
    electionMinMs: parseDuration(values.text('election-min'), 'election-min'),
    electionMaxMs: parseDuration(values.text('election-max'), 'election-max'),
    closedConnectionHint: true,
  };
  checkRaftOptions(raft);
  return raft;
}

function addressesOf(values: Values, id: BrokerId) {
  const grpcAddress = parseAddress(values.text('grpc'), 'grpc');
  const httpAddress = parseAddress(values.text('http'), 'http');
  // Behind NAT and in containers, others reach this broker at other addresses than it listens on.
  const advertised = {
    grpc: parseAddress(values.optional('advertise') ?? grpcAddress, 'advertise'),
    http: parseAddress(values.optional('advertise-http') ?? httpAddress, 'advertise-http'),
  };
  const publicHosts = [
    splitAddress(advertised.http).host,
    ...parseHostNames(values.optional('public-host') ?? '', 'public-host'),
  ];
  const self = { id, ...advertised, zone: values.optional('zone') ?? '' };
  if (grpcAddress === httpAddress)
    throw invalidArgument('http', `--grpc and --http both use ${grpcAddress}; change one of them`);
  checkExposure(values, { grpc: grpcAddress, http: httpAddress });
  return { grpcAddress, httpAddress, publicHosts, self };
}

async function runBroker(values: Values): Promise<number> {
  const directory = values.text('data');
  const realDisk = createNodeDisk();
  const stored = storedIdentity(values, realDisk, directory);
  const id = brokerIdOf(values, stored);
  const { grpcAddress, httpAddress, publicHosts, self } = addressesOf(values, id);
  const isKnown = holdsIdentity(realDisk, directory);
  const cluster = stored?.cluster ?? '';
  const credentials = credentialsOf(values, 'broker');
  const { certificates } = credentials;
  const certificateExpiresMs = () => certificates?.expiresMs() ?? null;
  const chooseMode = chooseStartMode(values, credentials, self, isKnown ? { directory, identity: stored } : null);
  // Check the certificate before joining. Otherwise the cluster could add a member that it cannot reach.
  if (certificates !== null && !isKnown && values.optional('join') !== undefined) checkNames(certificates, [self.grpc]);
  const storage = parseStorageUrl(values.text('storage'));
  const remoteWriteTarget = await remoteWriteOf(values);

  const memoryBytes = memoryBytesOf(values);
  const retention = retentionOf(values, historyDirectories(directory).directory);
  const keepsParquet = chooseParquet(values, realDisk, directory);
  const raft = raftOptionsOf(values);
  // `--check` ends here. The next checks depend on this computer. Nothing has been written yet.
  if (values.switch('check')) return 0;
  await checkFree(grpcAddress, 'grpc');
  await checkFree(httpAddress, 'http');
  protectData(directory);
  if (certificates !== null) warnOfMissingNames(certificates, [grpcAddress, httpAddress, self.grpc, self.http]);

  const random = createRandom(randomName());
  const freeMemory = createFreeMemory();
  const realClock = createRealClock();
  // Loaded on demand, so that brokers without faults start sooner.
  const faults = values.switch('allow-faults')
    ? (await import('../actors/faults/process-faults.ts')).createProcessFaults({
        address: self.grpc,
        clock: realClock,
        random,
        disk: realDisk,
        freeMemory,
        die: () => process.kill(process.pid, 'SIGKILL'),
        say,
      })
    : null;
  const clock = faults?.clock ?? realClock;
  sizeHeapByLoad(clock);
  limitInlining();
  const inspector = createInspector({ clock });
  const failureListeners: ((error: VedetteError) => void)[] = [];
  const failed = (error: VedetteError): void => failureListeners.forEach((listener) => listener(error));
  const waiting = { disk: faults?.disk ?? realDisk, clock, warn, failed };
  const disk = createWaitingDisk(waiting);
  const ports = { disk, directory, clock, random, crc32c, warn, failed };
  const start = await chooseMode();
  const checkIdentity = ({ memberList, cluster: currentCluster }: Identity): void => {
    const registered = memberList.members[id];
    if (registered !== self.grpc) {
      const flag = values.optional('advertise') === undefined ? 'grpc' : 'advertise';
      throw invalidArgument(flag, `--${flag} is ${self.grpc}, but the cluster knows ${id} at ${registered}`);
    }
    if (start.mode === 'restart' && currentCluster !== cluster)
      throw new VedetteError(
        'FAILED_PRECONDITION',
        `${directory} has just changed to another cluster. Start the broker again`,
      );
  };
  const { identity, log, ...opened } = openBrokerDirectory(ports, id, start, () => randomName(16), checkIdentity);
  noteRetention(directory, values, warn);
  const snapshots = openSnapshots({
    disk: opened.disk,
    directory: `${directory}/snapshots`,
    clock,
    crc32c,
    cluster: identity.identity.cluster,
    formerly: identity.identity.formerly,
    warn,
    failed,
  });
  const snapshotStreams = createGrpcSnapshots(credentials);
  const clients = createMonitorClients(credentials);
  // The advertised address of this broker may not be reachable from here.
  const reach = (address: string) => clients.get(address === self.grpc ? localAddress(grpcAddress) : address);
  const peers = createGrpcPeers(id, credentials);
  // Loaded on demand, so that brokers without Redis start sooner.
  const redis =
    storage.kind === 'redis'
      ? { redis: (await import('./common/redis.ts')).redisOf(storage, { id, clock, random, inspector }) }
      : {};
  const withFaults = <In, Out>(dial: (address: string) => Wire<In, Out>) => faults?.wrapDial(dial) ?? dial;
  const threads = createThreadPool({ clock, reduce: nativeReduce ?? reduce });
  const broker = createBroker({
    id,
    grpcAddress: self.grpc,
    httpAddress: self.http,
    clock,
    random,
    inspector,
    log,
    identity,
    clockFile: openClockFile(disk, directory),
    peers: { accepted: peers.accepted, pulses: peers.pulses, dial: withFaults(peers.dial) },
    snapshots: {
      store: snapshots,
      transport: { accepted: snapshotStreams.accepted, dial: withFaults(snapshotStreams.dial) },
      crc32c,
    },
    clients: faults?.wrapClients(reach) ?? reach,
    zone: self.zone,
    newSecret: () => randomBytes(32).toString('base64url'),
    certificateExpiresMs,
    newClusterId: () => randomName(8) as ClusterId,
    memoryBytes,
    heapBytes: getHeapStatistics().heap_size_limit,
    holdsFormats: values.switch('hold-formats'),
    freeMemory: faults?.freeMemory ?? freeMemory,
    compute: threads,
    raft,
    sendMessage,
    say,
    warn,
    history: createHistoryStore({
      disk,
      ...historyDirectories(directory),
      engine: createEngineClient({
        id: `${id}/history`,
        processes: engineProcesses,
        clock,
        inspector,
        warn,
        random: random.fork('history-process'),
      }),
      tools: blockTools,
      clock,
      retention,
      usesBlocks: () => identity.identity.features.includes('blocks'),
      keepsParquet: keepsParquet(),
      warn,
    }),
    ...remoteWriteTarget,
    ...redis,
  });
  failureListeners.push((error) => broker.fail(error));
  broker.failed.subscribe((error) => fail(error));

  const { tokens } = broker.access;
  const gate = createGate({ tokens, noteUse: tokens.noteUse, clock, needsTokens: certificates !== null, warn });
  const audit: Audit = ({ name }, what) => broker.access.record(name, what);
  const grpc = await startGrpcServer({
    address: grpcAddress,
    service: broker.service,
    admin: broker.admin,
    peers,
    snapshots: snapshotStreams,
    certificates,
    gate,
    audit,
  });
  const figures = watchProcess(realClock, certificateExpiresMs, () => disk.free(directory), peers.pulses);
  const metrics = () => prometheusText(broker, figures());
  const routes = withOpenApi('broker', programVersion(), [
    ...brokerRoutes(broker, clock, inspector, metrics),
    ...signOnRoutes({
      documents: broker.documents,
      access: broker.access,
      loadOpenId,
      hasCertificates: certificates !== null,
    }),
    ...(faults?.routes ?? []),
    versionRoute(clock),
  ]);
  const http = await startHttpServer({ address: httpAddress, routes, publicHosts, certificates, gate, audit });
  const ownDisk = createWaitingDisk({ ...waiting, waitsFor: isSystemError });
  const ownRows = reportOwnRows({
    self: id,
    broker,
    clock,
    inspector,
    random: random.fork('own rows'),
    version: programVersion(),
    metrics: () => brokerMetrics(broker, figures()),
    ...openOwnQueue(ownDisk, `${directory}/own-rows`, clock),
  });
  // Injected faults of links cannot block pulses, so --allow-faults turns them off.
  const members = () => (faults === null ? identity.identity.memberList.members : {});
  const pulses = sendPulses({ self: id, members, certificates, everyMs: 2 * raft.heartbeatMs, clock, warn });
  if (isInstalledAs('broker', values)) feedWatchdog();
  let announced = false;
  broker.ready.subscribe((ready) => {
    grpc.serving(ready);
    if (ready && !announced) announce(`broker ${id} ready`);
    announced ||= ready;
  });

  const left = firstValueFrom(broker.left).then(
    () => `it has left cluster ${identity.identity.cluster}. You can delete ${directory}`,
  );
  say(`${id} is stopping: ${await Promise.race([stopSignal(), left])}`);
  grpc.serving(false);
  ownRows.stop();
  await new Promise<void>((done) => broker.stop(done));
  await Promise.all([new Promise<void>((done) => grpc.stop(done)), new Promise<void>((done) => http.stop(done))]);
  pulses.stop();
  clients.close();
  await threads.close();
  return 0;
}

const openOwnQueue = (disk: Disk, directory: string, clock: Clock) => ({
  queue: openQueue({ disk, directory, clock, crc32c, warn, limits: limits.agent }),
  schemas: openSchemaTable(disk, directory, warn),
});

/** Returns a function that reads the figures of this process. */
function watchProcess(
  clock: RealClock,
  certificateExpiresMs: () => number | null,
  diskFreeBytes: () => number,
  received: Observable<unknown>,
) {
  const pauses = watchPauses(clock, say);
  let pulses = 0;
  received.subscribe(() => pulses++);
  const version = programVersion();
  return () => ({
    ...processFigures(),
    certificateExpiresMs: certificateExpiresMs(),
    diskFreeBytes: diskFreeBytes(),
    pauses,
    pulses,
    version,
  });
}

/** The route from which `vedette doctor` reads the version and the clock of this broker. */
const versionRoute = (clock: Clock): Route =>
  route('GET /api/v1/version', () => ({ version: programVersion(), nowMs: clock.now() }));

const loadOpenId = async () => (await import('../actors/transports/sign-on/openid.ts')).openId;
