// Reports the containers of one engine as series, and saves what it knows for the next run of the agent.
//
// Invariant: while the engine does not answer, the states of its containers are unknown and have no series. Their problems stay, so that no
// alert ends for lack of news. They end only with an engine that is stopped, and disabled or removed.
import { filterValues } from '../../../../core/base/collections.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import {
  type Container,
  lastingName,
  type Runtime,
  SWARM_SERVICE,
} from '../../../../core/host/containers/container.ts';
import type { LackingService } from '../../../../core/host/containers/swarm.ts';
import { createTracker, type Judged } from '../../../../core/host/containers/tracker.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { OF_CONTAINER } from '../../../../core/host/log-lines/lines.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { createProblemLog, LASTING_MS } from '../../../../streams/problem-log.ts';
import { migrateContainers } from '../../migrations/containers.ts';
import type { SampleBuilder } from '../../sample-builder.ts';
import type { FailingThing, Watcher } from '../watcher.ts';
import { type ContainerLog, type Engine, type EngineStart, FILE_FORMAT } from './engine.ts';
import { followEngine } from './follow-engine.ts';
import type { JournalLog } from './journal-log.ts';
import type { EngineView } from './unwatched.ts';

export interface EnginePorts {
  readonly runtime: Runtime;
  readonly engine: Engine;
  /** Given with --journal. */
  readonly journalLog?: JournalLog | undefined;
  readonly startOf: (runtime: Runtime) => EngineStart;
  readonly runsUnit: (unit: string) => boolean;
  readonly file: CounterFile;
  /** The id of this boot of the host. */
  readonly boot: string;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

export interface EngineWatcher extends Required<Watcher> {
  containers(): Promise<readonly Container[]>;
  logOf(container: Container): ContainerLog;
  view(): EngineView;
}

type Series = Parameters<SampleBuilder['add']>;

/** After a reboot, an engine may wait this long for the network and the disks. */
const BOOT_MS: Millis = 2 * 60_000;
/** A problem that is over is reported as 0 for this time, so that its alert ends with a value. So long, a disabled engine may return. */
const OVER_MS: Millis = 5 * 60_000;
const SAVE_EVERY_MS: Millis = 60_000;
const { containersMax } = limits.agent;
const { problemsMax, swarmNodesMax } = limits.containers;

const withoutEmpty = (labels: Labels): Labels => sortedLabels(filterValues(labels, (value) => value !== ''));

function seriesOf({ name, image, project, state, health, restarts, exitCode }: Container): Series[] {
  const labels = { 'container.name': lastingName(name) };
  const more = {
    'container.image.name': image,
    'container.project': project,
    'container.state': state,
    'container.health': health,
  };
  const series: Series[] = [
    ['container.info', withoutEmpty({ ...labels, ...more }), 1],
    ['container.restarts', labels, restarts],
  ];
  if (state === 'exited' || state === 'restarting') series.push(['container.exit_code', labels, exitCode]);
  return series;
}

const problemLabels = ({ container, problem, unit = '' }: Judged): Labels =>
  withoutEmpty({
    'container.name': lastingName(container.name),
    'container.project': container.project,
    'container.ports': container.ports,
    'container.problem': problem?.kind ?? '',
    'container.swarm.node': container.swarm?.node ?? '',
    [SWARM_SERVICE]: container.swarm?.service ?? '',
    reason: problem?.reason ?? '',
    'systemd.unit.name': unit,
  });

const lackLabels = ({ id, name, project, reason }: LackingService): Labels =>
  withoutEmpty({
    'container.name': name,
    'container.project': project,
    'container.problem': 'lacking',
    [SWARM_SERVICE]: id,
    reason,
  });

/** A start or an end must reach the disk, and so must a later save. Otherwise a loss of power would seem to have stopped the container. */
const isCalm = ({ createdMs, startedMs, finishedMs }: Container, nowMs: Millis): boolean =>
  nowMs - Math.max(createdMs, startedMs, finishedMs) > 3 * SAVE_EVERY_MS;

async function readLastLines({ engine, journalLog }: EnginePorts, container: Container, signal: AbortSignal) {
  const ofEngine = await engine.lastLines(container.id, signal);
  if (!container.logsToJournal || container.cannotStart || journalLog === undefined) return ofEngine;
  const { chooseLastLines } = await import('../../../../core/host/containers/last-lines.ts');
  return chooseLastLines(container, await journalLog(container, signal), ofEngine);
}

export function watchEngine(ports: EnginePorts): EngineWatcher {
  const { runtime, engine, file, clock, inspector } = ports;
  const tracker = createTracker(migrateContainers(file.load(FILE_FORMAT)), ports.boot, ports.runsUnit);
  const report = createProblemLog(`watching the containers of ${runtime}`, ports);
  const made = new WeakMap<Container, Series[]>();
  /** By their labels. */
  const problems = new Map<string, { readonly labels: Labels; readonly at: Millis }>();
  const begunAt = clock.monotonic();
  let activeAt = begunAt;
  let saved = { problems: '', at: Number.NEGATIVE_INFINITY };
  let series: Series[] = [];
  let things: FailingThing[] = [];
  let view: EngineView;

  function problemSeries(all: readonly Labels[], now: Millis): Series[] {
    const current = new Map(all.map((labels) => [JSON.stringify(labels), labels]));
    for (const [key, labels] of current) problems.set(key, { labels, at: now });
    for (const [key, { at }] of problems)
      if (!current.has(key) && (now - at > OVER_MS || problems.size > 2 * problemsMax)) problems.delete(key);
    return Array.from(problems, ([key, { labels }]) => ['container.problem', labels, Number(current.has(key)), true]);
  }

  function update({ status, problem }: Pick<EngineView, 'status' | 'problem'>): void {
    view = { runtime, status, problem, ids: status === 'running' ? tracker.containers().map(({ id }) => id) : [] };
    const now = clock.monotonic();
    const start = status === 'stopped' ? ports.startOf(runtime) : null;
    if (start !== 'never') activeAt = now;
    const isGone = now - activeAt > OVER_MS;
    const judged = isGone ? [] : tracker.judge(status === 'running' ? clock.now() : tracker.heardMs());
    const troubled = judged.filter((one) => one.problem !== null);
    const lacks = tracker.swarm.lacks().filter(({ isTold }) => isTold && !isGone);
    const all = [...troubled.map(problemLabels), ...lacks.map(lackLabels)];
    const shown = status === 'running' ? judged.slice(0, containersMax).map(({ container }) => container) : [];
    for (const container of shown) if (!made.has(container)) made.set(container, seriesOf(container));
    // The order stays, so that a change of one container moves few series.
    shown.sort((a, b) => a.createdMs - b.createdMs);
    series = [...problemSeries(all.slice(0, problemsMax), now), ...shown.flatMap((one) => made.get(one) ?? [])];
    for (const node of status === 'running' ? tracker.swarm.watchedNodes().slice(0, swarmNodesMax) : [])
      series.push(['container.swarm.watched', { 'container.swarm.node': node }, 1]);
    const isLate = start === 'at boot' && tracker.heardMs() === 0;
    const isOk = status !== 'failing' && !isLate;
    // A socket that has never answered is a leftover.
    if (status !== 'unknown' && tracker.hasAnswered() && (!isLate || now - begunAt >= BOOT_MS))
      series.push(['container.engine.ok', { 'container.runtime': runtime }, Number(isOk), true]);
    things = troubled.map(({ container, problem: own }) => ({
      name: OF_CONTAINER + lastingName(container.name),
      failure: JSON.stringify(own),
      isNew: status !== 'unknown',
      readLines: (signal) => readLastLines(ports, container, signal),
    }));
    const surplus = `${all.length} have a problem, but only ${problemsMax} raise alerts`;
    const late = isLate && now - begunAt >= BOOT_MS ? 'it is enabled, but has not answered since the boot' : '';
    report(problem || late || (all.length > problemsMax ? surplus : ''));
    const summary = JSON.stringify([shown.length, all]);
    if (status === 'running' && (summary !== saved.problems || now - saved.at >= SAVE_EVERY_MS)) {
      const isRoutine = summary === saved.problems && shown.every((one) => isCalm(one, clock.now()));
      saved = { problems: summary, at: now };
      file.save(FILE_FORMAT, tracker.save(clock.now()), isRoutine);
    }
  }

  update({ status: 'unknown', problem: '' });
  const reportSwarm = createProblemLog('watching the services of Swarm', ports, LASTING_MS);
  const following = followEngine({ id: `containers/${runtime}`, engine, tracker, clock, inspector, reportSwarm });
  consume(following.answers, update);
  return {
    addTo(builder) {
      for (const one of series) builder.add(...one);
    },
    failingThings: () => things,
    view: () => view,
    containers: () => following.settled().then(tracker.containers),
    logOf: (container) => ({ container, open: (part, signal) => engine.openLog(container.id, part, signal) }),
    stop() {
      following.stop();
      file.save(FILE_FORMAT, tracker.save(clock.now()));
    },
  };
}
