// `vedette broker`: gives a broker its real disk, clock and network, and runs it until a signal comes or it has left its cluster.
import { randomBytes } from 'node:crypto';
import { getHeapStatistics } from 'node:v8';
import { filter, firstValueFrom, type Observable, take } from 'rxjs';
import { openSchemaTable } from '../../../actors/agent/schema-table.ts';
import { brokerMetrics, prometheusText } from '../../../actors/broker/broker-metrics.ts';
import { createBroker } from '../../../actors/broker/create-broker.ts';
import { reportOwnRows } from '../../../actors/broker/own-rows.ts';
import { createThreadPool } from '../../../actors/query/pool/thread-pool.ts';
import { blockTools } from '../../../actors/storage/history/blocks/node-tools.ts';
import { createHistoryStore } from '../../../actors/storage/history/create-history-store.ts';
import { createEngineClient } from '../../../actors/storage/history/engine/engine-client.ts';
import { historyDirectories } from '../../../actors/storage/history/files/shard-files.ts';
import { openBrokerDirectory } from '../../../actors/base/stores/broker-directory.ts';
import { openNoteFile } from '../../../actors/base/stores/note-file.ts';
import { type Disk, isSystemError } from '../../../actors/base/stores/disk/disk.ts';
import { createFreeMemory } from '../../../actors/base/stores/free-memory.ts';
import type { Identity } from '../../../actors/base/stores/identity.ts';
import { crc32c, nativeReduce } from '../../../actors/base/stores/native-functions.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { platform } from '../../../actors/base/stores/platform.ts';
import { openQueue } from '../../../actors/base/stores/queue/queue.ts';
import { openSnapshots } from '../../../actors/base/stores/snapshots/snapshots.ts';
import { createWaitingDisk } from '../../../actors/base/stores/disk/waiting-disk.ts';
import { engineProcesses } from '../../../actors/transports/host/engine-processes.ts';
import { createMonitorClients } from '../../../actors/transports/grpc/grpc-client.ts';
import { createGrpcPeers } from '../../../actors/transports/grpc/grpc-peers.ts';
import { createGrpcSnapshots } from '../../../actors/transports/grpc/grpc-snapshots.ts';
import { sendPulses } from '../../../actors/transports/grpc/pulses.ts';
import { watchMainThread } from '../../../actors/transports/notifications/watch-main-thread.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import { reduce } from '../../../core/data/compute/reduce.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import type { ClusterId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isLoopback } from '../../../core/base/net/loopback.ts';
import { localAddress, splitAddress } from '../../../core/base/text/units.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createInspector, type Inspector } from '../../../streams/charts/inspector.ts';
import { createRandom, type Random } from '../../../streams/random.ts';
import { createRealClock, type RealClock } from '../../../streams/time/real-clock.ts';
import type { Wire } from '../../../streams/wire.ts';
import { brokerFlags, type Settings, settingsOf } from './broker-flags.ts';
import { startServers } from './broker-servers.ts';
import { checkFree } from '../../common/process/check-free.ts';
import { warnOfBrokenAddon } from '../../common/process/check-addon.ts';
import { warnOfMissingNames } from '../../common/process/check-names.ts';
import type { Command, Values } from '../../common/flags.ts';
import { compileOnlyWhileBusy } from '../../common/process/baseline-code.ts';
import { sizeHeapByLoad } from '../../common/process/heap-growth.ts';
import { limitInlining } from '../../common/process/inlining.ts';
import { compactHeapAfterStart } from '../../common/process/compact-heap.ts';
import { keepRetention } from './cluster-retention.ts';
import { convertHistory } from './convert-history.ts';
import { say, warn } from '../../common/process/log.ts';
import {
  announce,
  fail,
  processFigures,
  programVersion,
  randomName,
  stopSignal,
} from '../../common/process/process.ts';
import { protectData } from '../../common/process/protect-data.ts';
import { watchPauses } from './watch-pauses.ts';
import { feedWatchdog } from '../../common/process/watchdog.ts';
import { isInstalledAs } from '../../install/paths.ts';
import { SUMMARIES } from '../../summaries.ts';

export const brokerCommand: Command = {
  name: 'broker',
  summary: SUMMARIES.broker,
  flags: brokerFlags,
  removedFlags: ['parquet'],
  run(values) {
    warnOfBrokenAddon();
    return runBroker(values);
  },
};

async function runBroker(values: Values): Promise<number> {
  const realDisk = createNodeDisk();
  const settings = await settingsOf(values, realDisk);
  const { directory, self, grpcAddress, httpAddress, credentials, storage, raft } = settings;
  const { id } = self;
  const { certificates } = credentials;
  const certificateExpiresMs = () => certificates?.expiresMs() ?? null;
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
    ? (await import('../../../actors/base/faults/process-faults.ts')).createProcessFaults({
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
  const inspector = createInspector({ clock });
  const failureListeners: ((error: VedetteError) => void)[] = [];
  const failed = (error: VedetteError): void => failureListeners.forEach((listener) => listener(error));
  const waiting = { disk: faults?.disk ?? realDisk, clock, warn, failed };
  const disk = createWaitingDisk(waiting);
  const ports = { disk, directory, clock, random, crc32c, warn, failed };
  const start = await settings.chooseMode();
  const checkIdentity = ({ memberList, cluster: currentCluster }: Identity): void => {
    const registered = memberList.members[id];
    if (registered === undefined || !mayMove(registered, self.grpc)) {
      const flag = values.optional('advertise') === undefined ? 'grpc' : 'advertise';
      throw invalidArgument(flag, `--${flag} is ${self.grpc}, but the cluster knows ${id} at ${registered}`);
    }
    if (start.mode === 'restart' && currentCluster !== (settings.stored?.cluster ?? ''))
      throw new VedetteError(
        'FAILED_PRECONDITION',
        `${directory} has just changed to another cluster. Start the broker again`,
      );
  };
  const { identity, log, ...opened } = openBrokerDirectory(ports, id, start, () => randomName(16), checkIdentity);
  await convertHistory(directory);
  tuneV8(clock, () => Object.keys(identity.identity.memberList.members).length === 1);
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
      ? { redis: (await import('./redis.ts')).redisOf(storage, { id, clock, random, inspector }) }
      : {};
  const withFaults = <In, Out>(dial: (address: string) => Wire<In, Out>) => faults?.wrapDial(dial) ?? dial;
  const threads = createThreadPool({ id: `${id}/pool`, clock, inspector, reduce: nativeReduce ?? reduce });
  const mainThread = watchMainThread({ self: id, identity, log, clock, warn });
  const engine = openEngine(id, clock, inspector, random);
  const broker = createBroker({
    id,
    grpcAddress: self.grpc,
    httpAddress: self.http,
    clock,
    random,
    inspector,
    log,
    identity,
    noteFile: (name) => openNoteFile(disk, directory, name),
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
    memoryBytes: settings.memoryBytes,
    heapBytes: getHeapStatistics().heap_size_limit,
    holdsFormats: values.switch('hold-formats'),
    hostSleeps: !platform.isLinux,
    freeMemory: faults?.freeMemory ?? freeMemory,
    compute: threads,
    raft,
    ...mainThread.ports,
    say,
    warn,
    history: keepRetention(settings, identity, historyOpener(settings, disk, clock, engine)),
    ...settings.remoteWriteTarget,
    ...redis,
  });
  failureListeners.push((error) => broker.fail(error));
  broker.failed.subscribe((error) => fail(error));

  const { grpc, http } = await startServers(broker, settings, {
    clock,
    inspector,
    peers,
    snapshots: snapshotStreams,
    metrics: () => prometheusText(broker, figures()),
    faultRoutes: faults?.routes ?? [],
  });
  const figures = watchProcess(realClock, inspector, certificateExpiresMs, () => disk.free(directory), peers.pulses);
  const ownRows = reportOwnRows({
    self: id,
    broker,
    clock,
    inspector,
    random: random.fork('own rows'),
    version: programVersion(),
    metrics: () => brokerMetrics(broker, figures()),
    ...openOwnQueue(createWaitingDisk({ ...waiting, waitsFor: isSystemError }), `${directory}/own-rows`, clock),
  });
  // Injected faults of links cannot block pulses, so --allow-faults turns them off.
  const pulses = faults ? null : sendPulses({ identity, certificates, heartbeatMs: raft.heartbeatMs, clock, warn });
  mainThread.start(broker);
  if (isInstalledAs('broker', values)) feedWatchdog();
  broker.ready.subscribe((ready) => grpc.serving(ready));
  broker.ready.pipe(filter(Boolean), take(1)).subscribe(() => announce(`broker ${id} ready`));

  const left = firstValueFrom(broker.left).then(
    () => `it has left cluster ${identity.identity.cluster}. You can delete ${directory}`,
  );
  say(`${id} is stopping: ${await Promise.race([stopSignal(), left])}`);
  grpc.serving(false);
  ownRows.stop();
  await new Promise<void>((done) => broker.stop(done));
  await Promise.all([new Promise<void>((done) => grpc.stop(done)), new Promise<void>((done) => http.stop(done))]);
  pulses?.stop();
  clients.close();
  await threads.close();
  return 0;
}

const isLocal = (address: string): boolean => isLoopback(splitAddress(address).host);

/** A forgotten flag must not move a broker to an address that the others cannot reach. */
const mayMove = (from: string, to: string): boolean => isLocal(from) || !isLocal(to);

const historyOpener =
  (settings: Settings, disk: Disk, clock: Clock, engine: ReturnType<typeof openEngine>) => (retention: Retention) =>
    createHistoryStore({
      disk,
      ...historyDirectories(settings.directory),
      engine,
      tools: blockTools,
      clock,
      retention,
      warn,
    });

const openEngine = (id: string, clock: Clock, inspector: Inspector, random: Random) =>
  createEngineClient({
    id: `${id}/history`,
    processes: engineProcesses,
    clock,
    inspector,
    warn,
    random: random.fork('history-process'),
  });

const openOwnQueue = (disk: Disk, directory: string, clock: Clock) => ({
  queue: openQueue({ disk, directory, clock, crc32c, warn, limits: limits.agent }),
  schemas: openSchemaTable(disk, directory, warn),
});

/** Returns a function that reads the figures of this process. */
function watchProcess(
  clock: RealClock,
  inspector: Inspector,
  certificateExpiresMs: () => number | null,
  diskFreeBytes: () => number,
  received: Observable<unknown>,
) {
  const pauses = watchPauses(clock, say, (ms) => inspector.notePause(ms));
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

function tuneV8(clock: Clock, isAlone: () => boolean): void {
  sizeHeapByLoad(clock, isAlone);
  // A failover begins in idle brokers.
  compileOnlyWhileBusy(clock, () => !isAlone());
  limitInlining();
  compactHeapAfterStart(clock, isAlone);
}
