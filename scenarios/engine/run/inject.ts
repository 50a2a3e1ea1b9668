// Begins the faults of a scenario. Words such as `leader` are resolved at that moment.
import { describeError } from '../../../src/core/base/errors.ts';
import type { HostId, Millis } from '../../../src/core/base/ids.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import { type Step, type StepOf, targetsOf, valueAfter } from '../format/steps.ts';
import { type LinkTarget, type Target } from '../format/targets.ts';
import type { ScenarioHost } from './agents.ts';
import { acknowledge, type AlertReceivers } from './alerts.ts';
import { disturbClocks } from './clocks.ts';
import { type ChoicePorts, chooseBrokers } from './choose-brokers.ts';
import type { Observed } from './facts.ts';
import { startQueries, startRows } from './load.ts';
import type { OneAtATime } from './one-at-a-time.ts';
import {
  askStatus,
  type Effect,
  NO_EFFECT,
  type ProcessFault,
  type ResolvedFault,
  type Stage,
  together,
} from './stage.ts';
import type { Services } from './services.ts';
import { starve } from './starve.ts';
import { failUpkeep } from './upkeep.ts';
import { startViewers } from './viewers.ts';

export interface Begun extends Observed {
  readonly effect: Effect;
  /** The targets as text: `broker-2`. */
  readonly victims: readonly string[];
}

export interface InflictPorts extends ChoicePorts {
  readonly hosts: readonly ScenarioHost[];
  /** Creates another agent that reports as this host. */
  readonly clone: (host: ScenarioHost) => ScenarioHost;
  readonly alerts: AlertReceivers | null;
  readonly services: Services;
  readonly oneAtATime: OneAtATime;
}

/** These last for BRIEF_MS, unless the step has a duration. */
const BRIEF: readonly string[] = ['restart', 'wipe', 'old-copy', 'snapshot', 'suspend'];
const BRIEF_KINDS: readonly string[] = ['corrupt', 'torn-write', 'empty', 'failover'];
const BRIEF_MS = 1_000;

/** Returns the duration of a step, or null if it lasts until the end of the scenario. */
export function lastsFor(step: Step): Millis | null {
  if (step.forMs !== null) return step.forMs;
  return BRIEF.includes(step.fault) || ('kind' in step && BRIEF_KINDS.includes(step.kind)) ? BRIEF_MS : null;
}

/** Crashes or pauses an agent. Agents run in this process on either stage. */
function applyToHost(host: ScenarioHost, how: 'crash' | 'pause'): Effect {
  if (how === 'pause') host.clock?.pause();
  else host.crash();
  return { touched: () => 1, heal: () => (how === 'pause' ? host.clock?.resume() : host.start()) };
}

/** Copies disks. At the end, each broker is killed and starts from its copy. If another fault keeps it down, it starts when that one ends. */
async function oldCopies(stage: Stage, brokers: readonly string[], oneAtATime: OneAtATime) {
  async function begin(broker: string): Promise<Effect> {
    const copy = await stage.applyFault({ type: 'copy', broker });
    async function heal(): Promise<void> {
      const down = await oneAtATime(broker, 'crash', () => stage.applyFault({ type: 'crash', brokers: [broker] }));
      await copy.heal();
      await down.heal();
    }
    return { ...copy, heal };
  }
  return { victims: brokers, effect: together(await Promise.all(brokers.map(begin))) };
}

/** The operations that a fault affects, in the singular. */
export function operationOf(step: Step): string {
  switch (step.fault) {
    case 'partition':
    case 'isolate':
    case 'network':
    case 'subscriber':
    case 'refuse':
      return 'message';
    case 'disk':
      return step.kind === 'corrupt' ? 'log' : 'disk operation';
    case 'old-copy':
      return 'disk';
    case 'clock':
      return 'clock';
    case 'starve':
      return 'time slice';
    case 'memory':
      return 'memory check';
    case 'redis':
      return 'operation';
    case 'acknowledge':
      return 'alert';
    case 'service':
    case 'job':
      return 'run';
    case 'series':
    case 'metric':
      return 'sample';
    case 'load':
      return step.kind === 'queries' ? 'query' : 'sample';
    case 'membership':
      return 'broker';
    case 'upkeep':
      return 'report';
    case 'snapshot':
      return 'group';
    default:
      return targetsOf(step).some(({ type }) => type === 'redis') ? 'operation' : 'process';
  }
}

export function between(one: readonly string[], other: readonly string[], direction: 'both' | 'in' | 'out') {
  const out = one.flatMap((a) => other.map((b) => [a, b] as const));
  const back = out.map(([a, b]) => [b, a] as const);
  return direction === 'both' ? [...out, ...back] : direction === 'out' ? out : back;
}

export const cut = (links: readonly (readonly [string, string])[]): ResolvedFault => ({
  type: 'links',
  links,
  fault: { cut: true },
  reset: false,
});

/** Leaves the fault of a step out. It still draws its targets, so that `random` means the same brokers in later steps. */
export async function skip(step: Step, ports: InflictPorts): Promise<Begun> {
  chooseBrokers(targetsOf(step), ports);
  return { victims: [], effect: NO_EFFECT };
}

/** Begins the fault of a step. */
export async function inject(step: Step, ports: InflictPorts): Promise<Begun> {
  const { stage, random, hosts, clone, alerts, services, oneAtATime } = ports;
  const brokersOf = chooseBrokers(targetsOf(step), ports);
  const hostsOf = (targets: readonly Target[]): ScenarioHost[] =>
    targets.flatMap((target) => (target.type === 'agent' ? hosts.filter(({ name }) => name === target.host) : []));

  /** The names that link faults use for this target. */
  function endsOf(target: Target): string[] {
    if (target.type === 'agent') return [`agent:${target.host}`];
    if (target.type === 'dashboard') return ['dashboard'];
    return brokersOf([target]).map((id) => stage.brokers.find((broker) => broker.id === id)?.grpc ?? id);
  }

  function partition({ groups, direction }: StepOf<'partition'>): ResolvedFault {
    const sides = groups.map((group) => group.flatMap(endsOf));
    return cut(sides.flatMap((side, at) => sides.slice(at + 1).flatMap((other) => between(side, other, direction))));
  }

  function network(step: StepOf<'network'>): ResolvedFault {
    const { from, to, both }: LinkTarget = step.link;
    const { loss, duplicate, reorder, delayMs, jitterMs, bandwidth, reset } = step;
    return {
      type: 'links',
      links: between(endsOf(from), endsOf(to), both ? 'both' : 'out'),
      fault: { loss, duplicate, reorder, delayMs, jitterMs, bandwidth },
      reset,
    };
  }

  const applyToBrokers = (brokers: readonly string[], type: ProcessFault) =>
    Promise.all(brokers.map((id) => oneAtATime(id, type, () => stage.applyFault({ type, brokers: [id] }))));

  function applyToRedis(kind: StepOf<'redis'>['kind']): Promise<Effect> {
    const isOfProcess = kind === 'down' || kind === 'pause';
    return oneAtATime(isOfProcess ? 'redis' : `redis ${kind}`, kind, () => stage.applyFault({ type: 'redis', kind }));
  }

  async function applyToProcesses(step: StepOf<Exclude<ProcessFault, 'corrupt'> | 'restart'>): Promise<Begun> {
    const { targets, fault } = step;
    const brokers = brokersOf(targets);
    const found = hostsOf(targets);
    const how = fault === 'pause' ? 'pause' : 'crash';
    const effects = await applyToBrokers(brokers, fault === 'restart' ? 'stop' : fault);
    for (const host of found) effects.push(await oneAtATime(host.name, how, () => applyToHost(host, how)));
    const hasRedis = targets.some(({ type }) => type === 'redis');
    if (hasRedis) effects.push(await applyToRedis(how === 'pause' ? 'pause' : 'down'));
    const hasDashboard = targets.some(({ type }) => type === 'dashboard');
    if (hasDashboard)
      effects.push(await oneAtATime('dashboard', how, () => stage.applyFault({ type: 'dashboard', how })));
    const hasReceiver = targets.some(({ type }) => type === 'receiver');
    if (hasReceiver && alerts !== null) effects.push(alerts.crash());
    return {
      victims: [
        ...brokers,
        ...found.map(({ name }) => `agent:${name}`),
        ...(hasDashboard ? ['dashboard'] : []),
        ...(hasRedis ? ['redis'] : []),
        ...(hasReceiver ? ['receiver'] : []),
      ],
      effect: together(effects),
    };
  }

  function changeMetric(step: StepOf<'metric'>): Begun {
    const { metric, targets } = step;
    const from = stage.clock.monotonic();
    const valueAt = (now: Millis) => valueAfter(step, now - from);
    const found = hostsOf(targets);
    return {
      victims: found.map(({ name }) => `agent:${name}`),
      effect: together(found.map((host) => host.report(metric, valueAt))),
    };
  }

  async function changeMembers({ kind, targets }: StepOf<'membership'>): Promise<Begun> {
    const brokers = brokersOf(targets);
    let done = 0;
    for (const id of brokers) {
      if (kind === 'add') await stage.addBroker(id);
      else if (kind === 'remove') await ask(`remove ${id}`, `nodes/${id}`, { method: 'DELETE', body: undefined }, id);
      else await ask(`transfer ${id}`, 'transfer', { method: 'POST', body: { group: 'control', to: id } });
      done++;
    }
    return { victims: brokers, effect: { touched: () => done, heal() {} } };
  }

  async function takeSnapshots(): Promise<Begun> {
    const groups = ['control', ...(await askStatus(stage)).shards.map(({ id }) => `shard-${id}`)];
    await Promise.all(
      groups.map((group) => ask(`snapshot of ${group}`, 'snapshot', { method: 'POST', body: { group } })),
    );
    return { victims: [], effect: { touched: () => groups.length, heal() {} } };
  }

  /** Any broker but `except` can handle the request. */
  async function ask(
    what: string,
    path: string,
    change: Parameters<Stage['fetchJson']>[2],
    except = '',
  ): Promise<void> {
    let reason = 'no broker answers';
    for (const { http, id: brokerId } of stage.brokers) {
      if (brokerId === except) continue;
      try {
        const { status, body } = await stage.fetchJson(http, `/api/v1/cluster/${path}`, change);
        if (status < 300) return;
        reason = JSON.stringify(body);
      } catch (error) {
        // The next one may answer.
        reason = describeError(error);
      }
    }
    throw new Error(`${what}: ${reason}`);
  }

  /**
   * Returns a test for hosts whose rows go to a target: to a shard that the broker leads, or to the shard of the agent's host. Without
   * targets, all hosts pass.
   */
  async function isForTarget(targets: readonly Target[]): Promise<(host: string) => boolean> {
    if (targets.length === 0) return () => true;
    const { shards } = await askStatus(stage);
    const brokers = brokersOf(targets);
    const led = shards.filter(({ leader }) => leader !== null && brokers.includes(leader)).map(({ id }) => id);
    const inShard = (host: string) => shardOf(host as HostId, shards.length);
    const targetShards = new Set([
      ...led,
      ...targets.flatMap((target) => (target.type === 'agent' ? [inShard(target.host)] : [])),
    ]);
    return (host) => targetShards.has(inShard(host));
  }

  async function load({ kind, rate, metrics, rangeMs, forMs, targets }: StepOf<'load'>): Promise<Begun> {
    const own = random.fork(`load/${stage.clock.monotonic()}`);
    const victims = brokersOf(targets);
    if (kind === 'queries') {
      const queried = stage.brokers.filter(({ id }) => victims.length === 0 || victims.includes(id));
      return { victims, ...startQueries(stage, queried, { rate, rangeMs }, own) };
    }
    if (kind !== 'cloned-host')
      return { victims, effect: startRows(stage, { kind, rate, metrics, forMs }, await isForTarget(targets), own) };
    const [original] = targets.length === 0 ? hosts : hostsOf(targets);
    if (original === undefined) throw new Error('there is no such host to clone');
    const copy = clone(original);
    copy.start();
    const touched = () => copy.rows.filter(({ ackedAt }) => ackedAt !== null).length;
    return { victims: [original.name], clones: [original, copy], effect: { touched, heal: () => copy.crash() } };
  }

  const applied = async (resolved: ResolvedFault, victims: readonly string[]): Promise<Begun> => ({
    victims,
    effect: await stage.applyFault(resolved),
  });
  switch (step.fault) {
    case 'crash':
    case 'power-off':
    case 'stop':
    case 'restart':
    case 'pause':
    case 'wipe':
      return applyToProcesses(step);
    case 'old-copy':
      return oldCopies(stage, brokersOf(step.targets), oneAtATime);
    case 'starve': {
      const brokers = brokersOf(step.targets);
      const randomOf = (id: string) => random.fork(`starve/${id}/${stage.clock.monotonic()}`);
      const begin = (id: string) => oneAtATime(id, 'pause', (isOwn) => starve(stage, id, step, randomOf(id), isOwn));
      return { victims: brokers, effect: together(await Promise.all(brokers.map(begin))) };
    }
    case 'partition': {
      const quorum = Math.floor(stage.brokers.length / 2) + 1;
      const sides = step.groups.map((group) => brokersOf(group));
      // The victims are the brokers on a side without a majority.
      return applied(partition(step), sides.filter((side) => side.length < quorum).flat());
    }
    case 'isolate':
      return applied(cut(between(step.targets.flatMap(endsOf), ['*'], step.direction)), brokersOf(step.targets));
    case 'network':
      return applied(network(step), []);
    case 'disk': {
      const brokers = brokersOf(step.targets);
      const { kind, delayMs } = step;
      if (kind === 'corrupt') return { victims: brokers, effect: together(await applyToBrokers(brokers, kind)) };
      const fault = kind === 'slow' ? { kind, delayMs } : { kind };
      return applied({ type: 'disk', brokers, fault }, brokers);
    }
    case 'clock': {
      const brokers = brokersOf(step.targets);
      const { skewMs, jumpMs, drift } = step;
      const found = hostsOf(step.targets);
      const clocks = found.flatMap(({ clock }) => (clock === null ? [] : [clock]));
      const effects = [disturbClocks(clocks, { skewMs, jumpMs, drift })];
      if (brokers.length > 0) effects.push(await stage.applyFault({ type: 'clock', brokers, skewMs, jumpMs, drift }));
      return { victims: [...brokers, ...found.map(({ name }) => `agent:${name}`)], effect: together(effects) };
    }
    case 'metric':
      return changeMetric(step);
    case 'series':
    case 'job':
      return { victims: [], effect: await services.report(step) };
    case 'acknowledge':
    case 'service': {
      const names = hostsOf(step.targets).map(({ name }) => name);
      const victims = names.map((name) => `agent:${name}`);
      if (step.fault === 'service') return { victims, effect: services.disturb(step.check, step.kind, names) };
      return { victims, effect: await acknowledge(stage, step.rule, names) };
    }
    case 'refuse':
      return { victims: [], effect: alerts?.refuse(step.receiver, step.times) ?? NO_EFFECT };
    case 'memory': {
      const brokers = brokersOf(step.targets);
      return applied({ type: 'memory', brokers, bytes: step.bytes }, brokers);
    }
    case 'redis':
      return { victims: ['redis'], effect: await applyToRedis(step.kind) };
    case 'load':
      return load(step);
    case 'subscriber':
      return { victims: [], ...startViewers(stage, step) };
    case 'membership':
      return changeMembers(step);
    case 'upkeep':
      return { victims: [], effect: await failUpkeep(stage, step.kind) };
    case 'snapshot':
      return takeSnapshots();
    case 'suspend':
      for (const { clock } of hosts) clock?.leap(step.byMs);
      return applied({ type: 'suspend', byMs: step.byMs }, []);
  }
}
