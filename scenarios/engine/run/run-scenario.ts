// Runs a scenario on a stage.
//
//   cluster ready ─▶ hosts report ─▶ steps begin and end ─▶ everything is healed ─▶ all is acknowledged ─▶ expectations are judged
import { createHash } from 'node:crypto';
import { merge, Subject } from 'rxjs';
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import { describeError, VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { compileGlob } from '../../../src/core/data/model/names.ts';
import { createRandom, type Random } from '../../../src/streams/random.ts';
import { startProbes } from '../availability/probes.ts';
import type { ExpectationName } from '../format/expectations.ts';
import type { Scenario } from '../format/scenario.ts';
import type { Step } from '../format/steps.ts';
import { startExaminer } from '../model/examiner.ts';
import { startLastingProblem } from '../model/lasting-problem.ts';
import { createModel } from '../model/model.ts';
import { startNamesakes } from '../model/namesakes.ts';
import { tapStage } from '../model/tap.ts';
import { createHost, type ScenarioHost } from './agents.ts';
import { receiveAlerts, usesAlerts } from './alerts.ts';
import { startExporters } from './exporters.ts';
import type { Facts, Mark } from './facts.ts';
import { startRowWatcher } from './row-watcher.ts';
import { type Begun, inject, lastsFor, operationOf, skip } from './inject.ts';
import { judge } from './judge.ts';
import { type Gap, watchMajority } from './majority.ts';
import { createOneAtATime } from './one-at-a-time.ts';
import { createServices, saveChecks } from './services.ts';
import { startReader } from './reader.ts';
import { watchCluster } from './cluster-watch.ts';
import { type ExpectationReport, type FaultReport, type Report, verdictOf } from './report.ts';
import { askStatus, type Effect, type MachineChange, type Stage } from './stage.ts';
import { surprisesOf } from './surprises.ts';
import { createTimeline, isIn } from './timeline.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { eventually } from './waiting.ts';

const READY_MS = 120_000;
const SETTLE_MS = 60_000;
const HARMLESS: readonly Step['fault'][] = [
  'load',
  'subscriber',
  'metric',
  'series',
  'job',
  'acknowledge',
  'refuse',
  'service',
  'snapshot',
];
const NEED_CLUSTER_WATCH: readonly ExpectationName[] = [
  'replicas-restored-within',
  'replicas-spread-within',
  'balanced-within',
  'agents-spread-within',
  'memory-freed-within',
];

interface Occurrence {
  readonly step: Step;
  readonly at: Millis;
  /** Null until the fault has begun. */
  begun: Begun | null;
  /** The operations that the fault affected until it was healed. */
  touched: number;
  endedAt: Millis | null;
  error: string | null;
  /** Ends the step now, if it has not ended. */
  heal: () => Promise<void>;
}

export interface RunOptions {
  /** Called with progress messages for the user. */
  readonly tell?: (line: string) => void;
  /** Resolves if the run must end early. All faults are healed first. */
  readonly interrupted?: Promise<void>;
  /** Records the faults, and the statecharts of the agents. */
  readonly recorder?: (Pick<Recorder, 'fault'> & Partial<Pick<Recorder, 'watch' | 'died'>>) | undefined;
  /** The indexes of steps that keep their time and name, but do nothing. */
  readonly without?: readonly number[] | undefined;
}

/** @throws VedetteError when the cluster does not become ready, or the run was interrupted. */
export async function runScenario(scenario: Scenario, stage: Stage, options: RunOptions = {}): Promise<Report> {
  const running: Running = { stops: [], heal: async () => [] };
  const interruption = options.interrupted?.then(async () => {
    const problems = await running.heal();
    throw new VedetteError('ABORTED', `interrupted; ${problems.join('; ') || 'everything is healed'}`);
  });
  const run = play(scenario, stage, options, running);
  try {
    return await (interruption === undefined ? run : Promise.race([run, interruption]));
  } finally {
    for (const stop of running.stops) stop();
  }
}

interface Running {
  /** Functions that stop the hosts, readers and viewers of the run, which would keep the process open. */
  readonly stops: (() => void)[];
  /** Ends all faults, and begins no others. @returns what could not be healed. */
  heal: () => Promise<readonly string[]>;
}

const isExpected = (scenario: Scenario, name: ExpectationName): boolean =>
  scenario.expect.some(({ expect }) => expect === name);

/** Starts what the expectations need to watch the run. */
async function startObservers(
  stage: Stage,
  scenario: Scenario,
  hosts: readonly ScenarioHost[],
  random: Random,
  { stops }: Running,
) {
  const expects = (name: ExpectationName) => isExpected(scenario, name);
  const problem = expects('alerts-match-model')
    ? await startLastingProblem(stage, scenario, random.fork('problem'))
    : null;
  const reader = expects('linearizable') ? startReader(stage, hosts, random.fork('reader')) : null;
  const rowWatcher = expects('no-gap') ? startRowWatcher(stage, 'every') : null;
  const cluster = NEED_CLUSTER_WATCH.some(expects) ? watchCluster(stage, scenario.cluster.replicas) : null;
  const alerts = usesAlerts(scenario) ? await receiveAlerts(stage, scenario) : null;
  const namesakes = expects('names-match-model') ? startNamesakes(stage, random.fork('namesakes')) : null;
  const observers = { problem, namesakes, reader, rowWatcher, cluster, alerts };
  for (const observer of Object.values(observers)) if (observer !== null) stops.push(() => observer.stop());
  return observers;
}

async function play(scenario: Scenario, given: Stage, options: RunOptions, running: Running): Promise<Report> {
  const { clock } = given;
  const model = isExpected(scenario, 'matches-model') ? createModel(clock) : null;
  const majority = watchMajority(model === null ? given : tapStage(given, model));
  const { stage } = majority;
  running.stops.push(majority.stop);
  const { tell = () => {} } = options;
  const random = createRandom(`${scenario.seed}/scenario`);
  const timeline = createTimeline();
  const agentChanges = new Subject<MachineChange>();
  const changes = merge(stage.changes, agentChanges);
  const following = changes.subscribe((change) => timeline.note(change));
  running.stops.push(() => following.unsubscribe());

  await stage.start();
  const isServing = ({ id }: { readonly id: string }) => timeline.states.get(`${id}/broker`)?.state === 'serving';
  if (!(await eventually(clock, READY_MS, () => stage.brokers.every(isServing))))
    throw new VedetteError('UNAVAILABLE', `the cluster did not become ready\n${stage.warnings.slice(-5).join('\n')}`);

  await setConfig(stage, scenario.cluster.config);
  if (scenario.cluster.zones.length > 0) await untilPlaced(stage);
  const shards = await majority.begin();
  const { workload } = scenario;
  const examiner = model === null ? null : startExaminer(stage, model, random.fork('examiner'));
  running.stops.push(() => examiner?.stop());
  const exporters = await startExporters(stage, scenario, model, random);
  running.stops.push(() => exporters.forEach((exporter) => exporter.stop()));
  const services = createServices(stage, scenario);
  const watcher = { changed: (change: MachineChange) => agentChanges.next(change), recorder: options.recorder };
  const hosts = Array.from({ length: workload.hosts }, (_, number) =>
    createHost(stage, number, workload, random, watcher, services.probeOf),
  );
  running.stops.push(() => hosts.forEach((host) => host.crash()));
  for (const host of hosts) host.start();
  const probes = isExpected(scenario, 'available') ? startProbes(stage, scenario, hosts, shards, random) : [];
  running.stops.push(() => probes.forEach((probe) => probe.stop()));
  const hasReported = () => [...hosts, ...probes].every(({ rows }) => rows.some(({ ackedAt }) => ackedAt !== null));
  if (!(await eventually(clock, READY_MS, hasReported)))
    throw new VedetteError('UNAVAILABLE', 'the hosts could not report before the first fault');
  const observers = await startObservers(stage, scenario, hosts, random, running);
  const { reader, cluster, alerts, problem } = observers;
  await saveChecks(stage, scenario, (stop) => running.stops.push(stop));

  // ---------------------------------------------------------------- steps

  const from = clock.monotonic();
  for (const asker of [examiner, problem, observers.namesakes]) asker?.begin(scenario.forMs);
  const occurrences: Occurrence[] = [];
  const clone = (host: { readonly name: string }) =>
    createHost(
      stage,
      hosts.findIndex(({ name }) => name === host.name),
      { ...workload, pastMs: 0, scraped: 0 },
      random.fork('clone'),
    );
  const ports = {
    scenario,
    stage,
    random: random.fork('faults'),
    timeline,
    hosts,
    clone,
    alerts,
    services,
    oneAtATime: createOneAtATime(),
  };
  const viewers = () => occurrences.flatMap(({ begun }) => begun?.viewers ?? []);
  running.stops.push(() => viewers().forEach((viewer) => viewer.stop()));
  const beginnings: Promise<void>[] = [];
  let isOver = false;

  function begin(step: Step): void {
    if (!isOver) beginnings.push(carryOut(step));
  }

  async function carryOut(step: Step): Promise<void> {
    const occurrence: Occurrence = {
      step,
      at: clock.monotonic(),
      begun: null,
      touched: 0,
      endedAt: null,
      error: null,
      heal: async () => {},
    };
    occurrences.push(occurrence);
    try {
      occurrence.begun = await (options.without?.includes(scenario.steps.indexOf(step)) ? skip : inject)(step, ports);
      const { effect, victims } = occurrence.begun;
      tell(`${step.text}${victims.length === 0 ? '' : ` → ${victims.join(' ')}`}`);
      let healing: Promise<void> | null = null;
      occurrence.heal = () => (healing ??= end(occurrence, effect));
      const forMs = lastsFor(step);
      if (forMs === null) return;
      clock.after(Math.max(0, forMs - (clock.monotonic() - occurrence.at)), () => void occurrence.heal());
    } catch (error) {
      occurrence.error = describeError(error);
      tell(`${step.text}: ${occurrence.error}`);
    }
  }

  async function end(occurrence: Occurrence, effect: Effect): Promise<void> {
    try {
      await effect.heal();
      occurrence.touched = effect.touched();
    } catch (error) {
      occurrence.error = `the fault could not be healed: ${describeError(error)}`;
    }
    occurrence.endedAt = clock.monotonic();
  }

  for (const step of scenario.steps) if (step.atMs !== null) clock.after(step.atMs, () => begin(step));
  const left = new Map(scenario.steps.flatMap((step) => (step.when === null ? [] : [[step, step.repeat] as const])));
  const waiting = changes.subscribe(({ id, state }) => {
    for (const [step, times] of left) {
      if (step.when === null || !compileGlob(step.when.machine)(id) || !isIn(state, step.when.state)) continue;
      if (times === 1) left.delete(step);
      else left.set(step, times - 1);
      clock.defer(() => begin(step));
    }
  });

  running.heal = async () => {
    isOver = true;
    waiting.unsubscribe();
    // A step that is just beginning cannot be healed before it has begun.
    await Promise.all(beginnings);
    await Promise.all(occurrences.map((occurrence) => occurrence.heal()));
    return occurrences.flatMap(({ step, begun, error }) =>
      begun === null || error === null ? [] : [`${step.text}: ${error}`],
    );
  };
  await sleep(clock, scenario.forMs);
  const to = clock.monotonic();
  await running.heal();

  // ---------------------------------------------------------------- judgement

  tell('waiting until all samples are acknowledged');
  const senders = [...hosts, ...exporters, ...probes];
  for (const sender of senders) sender.finish();
  const isSettled = await eventually(clock, SETTLE_MS, () => senders.every((sender) => sender.isSettled));
  await eventually(clock, SETTLE_MS, () => stage.brokers.every(isServing));
  reader?.stop();
  const all = occurrences.map(
    ({ step, at, endedAt, begun }): Mark => ({ step, victims: [], ...begun, from: at, to: endedAt ?? to }),
  );
  const faults = [
    ...occurrences.map(({ step, at, endedAt, begun, touched, error }): FaultReport => {
      const lastedMs = endedAt === null ? null : endedAt - at;
      const victims = begun?.victims ?? [];
      const operation = begun?.effect.operation ?? operationOf(step);
      return { ...textOf(step), atMs: at - from, lastedMs, victims, touched, operation, error, state: 'done' };
    }),
    ...[...left.keys()].filter((step) => occurrences.every((occurrence) => occurrence.step !== step)).map(notTriggered),
  ];
  const facts: Facts = {
    scenario,
    stage,
    hosts,
    probes,
    shards,
    gaps: majority.gaps(),
    timeline,
    from,
    to,
    occurrences: all,
    marks: firstOfEachName(all),
    faults,
    disruptions: all.filter(({ step }) => !HARMLESS.includes(step.fault)),
    ...observers,
    examiner,
    isSettled,
    viewers: viewers(),
    cluster: cluster?.samples ?? [],
  };
  const epoch = clock.now() - clock.monotonic();
  for (const mark of all)
    options.recorder?.fault({ kind: mark.step.fault, on: mark.victims, from: epoch + mark.from, to: epoch + mark.to });
  return reportOf(facts, epoch + from);
}

/** Each of these only watches the cluster for most of a minute, so they can share that time. */
const SIDE_BY_SIDE: readonly ExpectationName[] = ['alerts-match-model', 'alerts-told'];

async function judgeAll(facts: Facts): Promise<ExpectationReport[]> {
  const { expect } = facts.scenario;
  const reports: Promise<ExpectationReport>[] = [];
  for (const [at, expectation] of expect.entries()) {
    reports.push(judge(facts, expectation));
    const isShared = [expectation, expect[at + 1]].every((one) => one && SIDE_BY_SIDE.includes(one.expect));
    if (!isShared) await Promise.all(reports);
  }
  return Promise.all(reports);
}

async function reportOf(facts: Facts, startedAt: Millis): Promise<Report> {
  const { scenario, stage, hosts, timeline, occurrences, faults, gaps, from, to } = facts;
  const expectations = await judgeAll(facts);
  for (const step of scenario.steps)
    if (step.when !== null && step.isRequired && occurrences.every((occurrence) => occurrence.step !== step))
      expectations.push({ expectation: `${step.text} begins`, isMet: false, evidence: 'its condition was never true' });
  const rows = hosts.flatMap((host) => host.rows);
  const acknowledged = rows.filter(({ ackedAt }) => ackedAt !== null).length;
  const machines: Record<string, { atMs: Millis; state: string | null }[]> = {};
  for (const { id, at, state } of timeline.changes) (machines[id] ??= []).push({ atMs: at - from, state });
  const trace = createHash('sha256').update(JSON.stringify([machines, rows, expectations, faults]));
  const timeOf = (gap: Gap) => ({ atMs: gap.from - from, lastedMs: (gap.to ?? to) - gap.from });
  return {
    name: scenario.name,
    mode: stage.mode,
    seed: scenario.seed,
    ...(scenario.chosen && { case: scenario.chosen.name }),
    verdict: verdictOf(faults, expectations),
    expectations,
    faults,
    noMajority: gaps.filter(({ group }) => group === 'control').map(timeOf),
    stoppedShards: gaps.filter(({ group }) => group !== 'control').map((gap) => ({ shard: gap.group, ...timeOf(gap) })),
    warnings: surprisesOf(facts),
    startedAt,
    samples: { sampled: rows.length, acknowledged },
    lastedMs: stage.clock.monotonic() - from,
    machines,
    traceHash: trace.digest('hex').slice(0, 16),
  };
}

/** A new cluster places its shards before it knows the zones, and then moves them. A fault during these moves would test another layout. */
async function untilPlaced(stage: Stage): Promise<void> {
  await eventually(stage.clock, READY_MS, async () => {
    const status = await askStatus(stage).catch(() => null);
    return (
      status !== null && status.brokers.every(({ zone }) => zone !== '') && status.shards.every(({ moving }) => !moving)
    );
  });
}

/** @throws VedetteError if the cluster does not accept the settings. */
async function setConfig({ brokers, fetchJson }: Stage, config: Readonly<Record<string, number>>): Promise<void> {
  const [broker] = brokers;
  if (broker === undefined || Object.keys(config).length === 0) return;
  const path = '/api/v1/cluster/config';
  const { body: current } = await fetchJson(broker.http, path);
  const { version } = current as { readonly version: number };
  const { status, body } = await fetchJson(broker.http, path, { method: 'PUT', body: { version, config } });
  if (status >= 300)
    throw new VedetteError('FAILED_PRECONDITION', `the configuration is refused: ${JSON.stringify(body)}`);
}

function firstOfEachName(all: readonly Mark[]): Map<string, Mark> {
  const marks = new Map<string, Mark>();
  for (const mark of all) if (mark.step.as !== '' && !marks.has(mark.step.as)) marks.set(mark.step.as, mark);
  return marks;
}

const textOf = ({ text, as }: Step) => ({ fault: text, as });

const notTriggered = (step: Step): FaultReport => ({
  ...textOf(step),
  atMs: null,
  lastedMs: null,
  victims: [],
  touched: 0,
  operation: operationOf(step),
  error: null,
  state: 'not-triggered',
});
