// Starts a whole cluster on this host: brokers, an agent and the dashboard, each in its own process.
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { answerOverChannel, isMachineQuestion } from '../../../actors/base/inspector/machine-channel.ts';
import { createSupervisor, refusal, type Supervisor } from '../../../actors/base/processes/supervisor.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { createWaitingDisk } from '../../../actors/base/stores/disk/waiting-disk.ts';
import { whyNoFreeze } from '../../../actors/base/stores/platform.ts';
import { createBreaker } from '../../../actors/dashboard/faults.ts';
import { createChildProcesses } from '../../../actors/transports/host/child-processes.ts';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { createInspector } from '../../../streams/charts/inspector.ts';
import { createRandom } from '../../../streams/random.ts';
import { poll } from '../../../streams/time/poll.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import {
  allowOriginFlag,
  basePathFlag,
  type Command,
  publicHostFlag,
  quicFlag,
  storageFlag,
  type Values,
} from '../../common/flags.ts';
import { scrapeHttpFlags } from '../../common/http-flags.ts';
import { insecureFlag } from '../../common/process/check-exposure.ts';
import { checkFree } from '../../common/process/check-free.ts';
import { allowUserFlag } from '../../common/process/local-users.ts';
import { logFormatFlag } from '../../common/process/log.ts';
import { announce, fail, hint, randomName, stopSignal } from '../../common/process/process.ts';
import { protectData } from '../../common/process/protect-data.ts';
import { SUMMARIES } from '../../summaries.ts';
import { connectionsFlag, journalFlag, programsFlag, scrapeFlag } from '../agent/flags.ts';
import { annotateFlag } from '../agent/host-changes.ts';
import { logsFlag } from '../agent/logs.ts';
import { passScrapeConfig, scrapeConfigFlags } from '../agent/scrape-config.ts';
import { serviceFlags } from '../agent/services.ts';
import { watchFlag } from '../agent/watch.ts';
import { passRemoteWrite, remoteWriteFlags } from '../broker/remote-write.ts';
import { ownProgram } from './children.ts';
import { ask, watchTrouble } from './up-figures.ts';
import { departedFounders } from './up-members.ts';
import { checkDistinct, type Plan, planOf } from './up-plan.ts';
import { openScreen } from './up-screen.ts';
import { watchStart } from './up-waits.ts';

export const upCommand: Command = {
  name: 'up',
  summary: SUMMARIES.up,
  removedFlags: ['parquet'],
  flags: {
    // This flag has its own variable, because other commands read addresses from VEDETTE_BROKERS.
    brokers: {
      value: 'N',
      default: '3',
      variable: 'VEDETTE_BROKER_COUNT',
      help: 'number of brokers',
    },
    shards: { value: 'N', default: '16', help: 'number of shards, a power of two' },
    replicas: { value: 'N', default: '3', help: 'replicas per shard' },
    zones: { value: 'NAME,…', help: 'zone of each broker, in order; replicas are spread over the zones' },
    data: { value: 'DIR', default: './.vedette', help: 'data directory' },
    storage: storageFlag,
    redis: { help: 'start the installed redis-server or valkey-server, and copy the rows to it' },
    ...remoteWriteFlags,
    watch: watchFlag,
    ...serviceFlags,
    scrape: scrapeFlag,
    ...scrapeHttpFlags,
    ...scrapeConfigFlags,
    programs: programsFlag,
    journal: journalFlag,
    logs: logsFlag,
    annotate: annotateFlag,
    connections: connectionsFlag,
    dashboard: { value: 'ADDR', default: '127.0.0.1:8080', help: 'address of the dashboard' },
    'public-host': publicHostFlag,
    'allow-origin': allowOriginFlag,
    'base-path': basePathFlag,
    insecure: insecureFlag,
    'allow-user': allowUserFlag,
    quic: quicFlag,
    'grpc-base': { value: 'PORT', default: '7410', help: 'broker i listens for gRPC on 127.0.0.1:PORT+i' },
    'http-base': {
      value: 'PORT',
      default: '7510',
      help: 'broker i listens for HTTP on 127.0.0.1:PORT+i, and the agent on PORT',
    },
    'log-format': logFormatFlag,
    hosts: { value: 'N', default: '0', help: 'number of additional synthetic hosts' },
    'allow-faults': {
      help: 'let scenarios and the map break the links, disks, clocks and memory of the brokers; only for tests',
    },
  },
  run: runUp,
};

async function checkPorts({ addresses }: Plan): Promise<void> {
  for (const { address, flag } of addresses) await checkFree(address, flag);
}

const BROKER_LOCKS = ['log/lock', 'own-rows/lock'];
const AGENT_LOCKS = ['queue/lock', 'checks/lock'];

const locksOf = ({ brokerHttp }: Plan, data: string): string[] => [
  ...[...brokerHttp.keys()].flatMap((id) => BROKER_LOCKS.map((lock) => join(data, id, lock))),
  ...AGENT_LOCKS.map((lock) => join(data, 'agent', lock)),
];

async function runUp(values: Values): Promise<number> {
  const data = resolve(values.text('data'));
  const disk = createNodeDisk();
  const redis = values.switch('redis') ? await (await import('./up-redis.ts')).planRedis(values, data) : null;
  const plan = planOf(values, data, disk, redis);
  await passScrapeConfig(values);
  await passRemoteWrite(values);
  checkDistinct(plan);
  // A new data directory is created only if the ports are free. In an existing one, the lock is checked first: if another `vedette up` is
  // running, that is the better error.
  const isNew = !disk.exists(data);
  if (isNew) await checkPorts(plan);
  protectData(data);
  disk.makeDirectory(data);
  const waiting = createWaitingDisk({ disk, clock: createRealClock(), warn: hint, failed: fail });
  // A run that was killed has left its lock, and its processes stop only when they notice.
  const patienceMs = disk.exists(join(data, 'lock')) ? limits.commands.answerMs : EARLIER_RUN_MS;
  const lock = await afterEarlierRun(EARLIER_RUN_MS, () => waiting.lock(join(data, 'lock')));
  try {
    await afterEarlierRun(isNew ? 0 : patienceMs, async () => {
      // The locks come first: another port does not help while an earlier process has the directory.
      for (const path of locksOf(plan, data)) if (disk.exists(path)) waiting.lock(path).release();
      await checkPorts(plan);
    });
    return await supervise(plan, (id) => departedFounders(disk, data, [id]).has(id));
  } finally {
    lock.release();
  }
}

/** Tries again for a while: the processes of an earlier run may still be stopping. */
async function afterEarlierRun<T>(patienceMs: number, attempt: () => T | Promise<T>): Promise<T> {
  const until = performance.now() + patienceMs;
  for (let hintAt = 0; ; await sleep(READY_CHECK_MS)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > until) throw error;
      if (performance.now() < hintAt) continue;
      hint(`waiting for an earlier run to stop … (${describeError(error)})`);
      hintAt = performance.now() + limits.commands.sayAgainMs;
    }
  }
}

const EARLIER_RUN_MS = 3_000;

async function supervise(plan: Plan, hasLeft: (id: string) => boolean): Promise<number> {
  // This comes before the first child is started. Otherwise a signal could end this process without stopping its children.
  const stopping = stopSignal();
  const clock = createRealClock();
  const inspector = createInspector({ clock });
  const own = createChildProcesses(ownProgram(), plan.logs, (name, question) => {
    if (name !== 'dashboard') return null;
    return isMachineQuestion(question) ? answerOverChannel(inspector, clock, question) : breaker.answer(question);
  });
  const supervisor: Supervisor = createSupervisor({
    specs: plan.specs,
    hasLeft,
    processes: { spawn: (spec, on) => (spec === plan.redis?.spec ? plan.redis : own).spawn(spec, on) },
    clock,
    random: createRandom(randomName()),
    inspector,
  });
  const screen = openScreen({ ...plan, children: () => supervisor.children });
  const breaker = createBreaker({
    supervisor,
    brokers: [...plan.brokerHttp.keys()],
    allowsFaults: plan.allowsFaults,
    whyNoFreeze,
    async begin(fault, id) {
      if (fault === 'empty') return void (await plan.redis?.empty());
      return (await import('../../../../scenarios/engine/live/single-fault.ts')).beginFault(plan.dashboard, fault, id);
    },
    clock,
    say: screen.say,
  });
  if (plan.redis !== null) screen.say(`Redis gets a copy of the rows at redis://${plan.redis.address}`);
  for (const id of plan.gone) screen.say(`not starting ${id}, because it has left the cluster`);
  supervisor.messages.subscribe((line) => screen.say(line));
  supervisor.finished.subscribe((name) => screen.say(`${name} has left the cluster, and is not restarted`));
  let isReady = false;
  const stopWatching = watchTrouble(
    () => [...plan.brokerHttp.values()],
    () => isReady,
    screen,
  );
  const starting = watchStart({
    clock,
    children: () => supervisor.children,
    brokerHttp: plan.brokerHttp,
    figuresAt: (address) => ask(address, '/api/v1/cluster/metrics', LOOK_TIMEOUT_MS),
    filesToConvert: plan.filesToConvert,
    isReady: () => isReady,
    show: (line) => screen.waiting(line),
  });
  const readiness = poll(clock, { everyMs: READY_CHECK_MS }, async (signal) => {
    if (!supervisor.allReady) return;
    // The dashboard is ready as soon as one broker is.
    isReady = (await ask(plan.dashboard, '/readyz', READY_TIMEOUT_MS)) !== null;
    if (!isReady || signal.aborted) return;
    readiness.stop();
    screen.ready();
    announce(`vedette ready: http://${plan.dashboard}/`);
  });
  const { reason, code } = await Promise.race([
    stopping.then((signal) => ({ reason: `stopping: ${signal}`, code: 0 })),
    refusal(supervisor),
  ]);
  readiness.stop();
  starting.stop();
  stopWatching();
  screen.say(reason);
  await Promise.race([breaker.endFlood(), sleep(END_FLOOD_MS, null, { ref: false })]);
  await new Promise<void>((done) => supervisor.stop(done));
  screen.close();
  return code;
}

/** Deleting the hosts of a flood takes a few seconds, unless the brokers are down. */
const END_FLOOD_MS = 10_000;
const READY_CHECK_MS = 50;
const READY_TIMEOUT_MS = limits.commands.answerMs;
/** A broker that has not answered by then is asked again, so that the line about the wait is not late. */
const LOOK_TIMEOUT_MS = 2_000;
