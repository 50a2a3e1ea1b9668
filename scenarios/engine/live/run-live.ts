// Runs a scenario on real processes: in a cluster that is started for the run (its "own"), or in one that is already running (`--attach`).
import type { NodeStatus } from '../../../src/actors/base/api/admin-service.ts';
import type { Recording } from '../../../src/actors/base/inspector/recording.ts';
import { describeError, invalidArgument, VedetteError } from '../../../src/core/base/errors.ts';
import { countText } from '../../../src/core/base/text/units.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { machinesOf, numberOf, type Scenario } from '../format/scenario.ts';
import { type Step, targetsOf } from '../format/steps.ts';
import { targetText } from '../format/targets.ts';
import { simulation } from '../format/workload.ts';
import type { Report } from '../run/report.ts';
import { type RunOptions, runScenario } from '../run/run-scenario.ts';
import { ATTACHED_KINDS, attachRedis } from './attached-redis.ts';
import { askWithRetries, isRefused } from './http.ts';
import { startLiveRecording } from './live-recording.ts';
import { createLiveStage } from './live-stage.ts';
import { type OwnCluster, startOwnCluster } from './own-cluster.ts';
import { checkRedisInstalled, type OwnRedis, startOwnRedis } from './own-redis.ts';
import { untilCalm, watchSlowness } from './slow-brokers.ts';
import { whyNoFreeze } from '../../../src/actors/base/stores/platform.ts';

/** These kinds of disk faults destroy data, so they are allowed only in a cluster that the run itself has started. */
const DESTROYS: readonly string[] = ['corrupt', 'torn-write'];

const PROCESS_FAULTS: readonly string[] = ['crash', 'stop', 'restart', 'pause'];
const FREEZING: readonly string[] = ['pause', 'starve', 'power-off'];

/** The agents and the receiver of a run are not processes. */
function freezesProcess(step: Step): boolean {
  if (step.fault === 'redis') return step.kind === 'pause' || step.kind === 'slow';
  const hitsProcess = targetsOf(step).some(({ type }) => type !== 'agent' && type !== 'receiver');
  return hitsProcess && FREEZING.includes(step.fault);
}

function redisKindOf(step: Step): string | null {
  if (step.fault === 'redis') return step.kind;
  if (!targetsOf(step).some(({ type }) => type === 'redis')) return null;
  return step.fault === 'pause' ? 'pause' : 'down';
}

/** Returns the reason why a step cannot run with real processes, or null. */
function whyNot(step: Step, isOwn: boolean): string | null {
  if (step.fault === 'suspend') return 'only simulated time can be skipped';
  if (whyNoFreeze !== null && freezesProcess(step)) return `${whyNoFreeze}, so this works only in simulated time`;
  if (targetsOf(step).some(({ type }) => type === 'dashboard')) {
    if (!isOwn) return 'the dashboard of this cluster carries out the faults, so it must keep running';
    if (!PROCESS_FAULTS.includes(step.fault))
      return "the dashboard's connections can be disturbed only in simulated time";
  }
  if (!isOwn && redisKindOf(step) !== null && !ATTACHED_KINDS.includes(redisKindOf(step) ?? ''))
    return `this Redis was not started for the run, so it can only be paused, slowed or failed over (${ATTACHED_KINDS.join(', ')})`;
  if (step.fault === 'membership' && step.kind !== 'transfer' && !isOwn)
    return 'it changes the members for good, and this cluster was not started for the run';
  const destroys = ['wipe', 'old-copy'].includes(step.fault) || (step.fault === 'disk' && DESTROYS.includes(step.kind));
  return destroys && !isOwn ? 'it destroys data, and this cluster was not started for the run' : null;
}

/** @throws VedetteError INVALID_ARGUMENT that names the step or field, if the scenario cannot run on real processes. */
export function checkLive(scenario: Scenario, file: string, isOwn: boolean): void {
  const { cluster, steps } = scenario;
  const machine = machinesOf(scenario).find((id) => id.startsWith('dashboard'));
  if (machine !== undefined)
    throw invalidArgument('machine', `${file}: the machine ${machine} can be watched only in simulated time`);
  const [setting] = Object.keys(simulation.write(scenario.simulation) as object);
  if (setting !== undefined)
    throw invalidArgument('simulation', `${file}: simulation.${setting} works only in simulated time`);
  if (scenario.apply.length > 0 && !isOwn)
    throw invalidArgument(
      'apply',
      `${file}: apply cannot be used with --attach; the real receivers of that cluster would be told`,
    );
  if (Object.keys(cluster.config).length > 0 && !isOwn)
    throw invalidArgument('cluster.config', `${file}: cluster.config cannot be used with --attach; it would stay`);
  if (cluster.storage === 'redis' && isOwn) checkRedisInstalled(file);
  steps.forEach((step, at) => {
    const reason = whyNot(step, isOwn);
    if (reason !== null) throw invalidArgument(`steps[${at}]`, `${file}: steps[${at}] (${step.text}): ${reason}`);
  });
}

const NEED_ALLOW_FAULTS: readonly string[] = ['partition', 'isolate', 'network', 'disk', 'clock', 'memory'];

const notAttached = (address: string, message: string) => invalidArgument('attach', `--attach ${address}: ${message}`);

/** The first of these addresses at which a dashboard answers. @throws VedetteError INVALID_ARGUMENT */
export async function findDashboard(addresses: readonly string[]): Promise<string> {
  let reason = '';
  for (const address of addresses) {
    try {
      if ('brokers' in (await askWithRetries<object>(address, '/api/v1/faults'))) return address;
      reason ||= 'this is a broker';
    } catch (error) {
      reason ||= isRefused(error) ? 'connection refused' : describeError(error);
    }
  }
  throw notAttached(addresses.join(), `no dashboard answers there (${reason})`);
}

/**
 * Checks that the cluster of this dashboard has the scenario's brokers, zones and Redis, and allows its faults.
 * @returns the scenario with the brokers and zones of that cluster. @throws VedetteError INVALID_ARGUMENT
 */
export async function checkAttached(dashboard: string, scenario: Scenario): Promise<Scenario> {
  const { steps, cluster } = scenario;
  const failed = (message: string) => notAttached(dashboard, message);
  const { brokers } = await askWithRetries<{ brokers: readonly object[] }>(dashboard, '/api/v1/faults');
  if (brokers.length === 0) throw failed('this dashboard was not started by `vedette up`, so it cannot stop brokers');
  const { nodes } = await askWithRetries<{ nodes: readonly NodeStatus[] }>(dashboard, '/api/v1/cluster/nodes');
  const count = Math.max(...nodes.map(({ id }) => numberOf(id)));
  const zones = Array.from({ length: count }, (_, at) => nodes.find(({ id }) => numberOf(id) === at + 1)?.zone ?? '');
  const hasZones = nodes.every(({ zone }) => zone !== '');
  const attached = { ...scenario, cluster: { ...cluster, brokers: count, zones: hasZones ? zones : [] } };
  for (const named of steps.flatMap(targetsOf)) {
    const isMissing =
      (named.type === 'broker' && !nodes.some(({ id }) => id === named.id)) ||
      (named.type === 'zone' && !attached.cluster.zones.includes(named.zone));
    if (isMissing) throw failed(`there is no ${targetText(named)} in this cluster`);
    if (targetText(named) === 'each:zone' && !hasZones)
      throw failed('each:zone needs a cluster in which all brokers have a zone');
  }
  if (cluster.storage === 'redis') await (await attachRedis(dashboard, scenario)).stop();
  const step = steps.find(({ fault }) => NEED_ALLOW_FAULTS.includes(fault));
  if (step === undefined) return attached;
  for (const { id, http } of nodes)
    await askWithRetries(http, '/api/v1/faults').catch((error: unknown) => {
      const hasAnswered = error instanceof VedetteError;
      throw failed(`${step.text}: ${id} ${hasAnswered ? 'was started without --allow-faults' : 'does not answer'}`);
    });
  return attached;
}

export interface LiveOptions extends RunOptions {
  /** Gets a recording of the run. */
  readonly recorded?: ((recording: Recording) => void) | undefined;
}

/** A cluster that was started for scenarios, with its Redis. */
export interface OwnServers {
  readonly cluster: OwnCluster;
  readonly redis: OwnRedis | null;
  stop(): Promise<void>;
}

export async function startServers(
  scenario: Scenario,
  { tell = () => {}, interrupted }: Pick<RunOptions, 'tell' | 'interrupted'> = {},
): Promise<OwnServers> {
  let redis: OwnRedis | null = null;
  if (scenario.cluster.storage === 'redis') {
    tell('starting Redis …');
    redis = await startOwnRedis(scenario);
  }
  tell(`starting ${countText(scenario.cluster.brokers, 'broker')} …`);
  try {
    const cluster = await startOwnCluster(scenario, redis?.url ?? '', interrupted);
    tell(`the dashboard is at http://${cluster.dashboard}/, the data in ${cluster.directory}`);
    return {
      cluster,
      redis,
      async stop() {
        await cluster.stop();
        await redis?.stop();
      },
    };
  } catch (error) {
    await redis?.stop();
    throw error;
  }
}

/** @param on the dashboard of a running cluster, or servers that were started for scenarios. */
export async function runOn(
  on: string | OwnServers,
  scenario: Scenario,
  { recorded, ...options }: LiveOptions = {},
): Promise<Report> {
  const attached =
    typeof on === 'string' && scenario.cluster.storage === 'redis' ? await attachRedis(on, scenario) : null;
  const { cluster, redis } = typeof on === 'string' ? { cluster: null, redis: attached } : on;
  const dashboard = typeof on === 'string' ? on : on.cluster.dashboard;
  const recording = recorded === undefined ? undefined : startLiveRecording(dashboard, createRealClock());
  try {
    const stage = await createLiveStage(dashboard, cluster, redis, scenario.seed);
    try {
      const withSlowness = watchSlowness(stage);
      const report = withSlowness(await runScenario(scenario, stage, { ...options, recorder: recording }));
      if (recording !== undefined) recorded?.(await recording.finish(scenario.name));
      return report;
    } finally {
      stage.stop();
    }
  } finally {
    recording?.stop();
    await attached?.stop();
  }
}

/** @param attach the dashboard of a running cluster; null to start one for the run. */
export async function runLive(scenario: Scenario, attach: string | null, options: LiveOptions): Promise<Report> {
  const on = attach ?? (await startServers(scenario, options));
  try {
    await untilCalm(typeof on === 'string' ? on : on.cluster.dashboard, options);
    return await runOn(on, scenario, options);
  } finally {
    if (typeof on !== 'string') await on.stop();
  }
}
