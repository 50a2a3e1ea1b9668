// Watches the containers of Docker and Podman. Little else is loaded until the host has an engine.
import { type Container, type Runtime, RUNTIMES } from '../../../../core/host/containers/container.ts';
import { describeError, unavailable } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import { poll } from '../../../../streams/time/poll.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { createProblemLog, LASTING_MS } from '../../../../streams/problem-log.ts';
import type { Watcher } from '../watcher.ts';
import { type ContainerLog, type Engine, type EngineStart, FILE_FORMAT } from './engine.ts';
import type { JournalLog } from './journal-log.ts';
import { lateEngine } from './late-engine.ts';
import { countUnwatched, type EngineView, type UnwatchedContainers } from './unwatched.ts';
import type { EngineWatcher } from './watch-engine.ts';

export interface ContainerPorts {
  /** Resolves to null if the host has no such engine. Rejects if the agent may not ask it. */
  readonly findEngine: (runtime: Runtime) => Promise<Engine | null>;
  readonly startOf: (runtime: Runtime) => EngineStart;
  /** True if this unit runs now, and the agent watches it. */
  readonly runsUnit: (unit: string) => boolean;
  /** Given with --journal. */
  readonly journalLog?: JournalLog | undefined;
  readonly fileOf: (runtime: Runtime) => CounterFile;
  /** The id of this boot of the host. */
  readonly boot: string;
  /** The directory with /sys. */
  readonly root: string;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

export interface ContainerWatcher extends Required<Watcher> {
  readonly listContainers: () => Promise<readonly Container[]>;
  /** Rejects if the agent may ask none of the engines that the host has. */
  readonly logs: () => Promise<readonly ContainerLog[]>;
  readonly unwatched: () => readonly UnwatchedContainers[];
}

export function watchEngines(ports: ContainerPorts): ContainerWatcher {
  const watchers: EngineWatcher[] = [];
  // The relay of an installed agent starts a moment after its engine.
  const missing = new Map(RUNTIMES.map((one) => [one, createProblemLog(`looking for ${one}`, ports, LASTING_MS)]));
  const known = RUNTIMES.filter((runtime) => ports.fileOf(runtime).load(FILE_FORMAT) !== '');
  /** The result of the last look for each engine that is missing: its error, or ''. */
  const refusals = new Map<Runtime, string>();
  const count = countUnwatched(ports.root, ports.clock);

  function viewOfMissing(runtime: Runtime): EngineView {
    const problem = refusals.get(runtime);
    return { runtime, status: problem === undefined ? 'unknown' : 'stopped', problem: problem ?? '', ids: [] };
  }

  async function lookForEngines(signal: AbortSignal): Promise<void> {
    for (const [runtime, report] of missing) {
      try {
        const find = () => ports.findEngine(runtime);
        const engine = known.includes(runtime) ? lateEngine(find) : await find();
        report('');
        if (engine === null) {
          refusals.set(runtime, '');
          continue;
        }
        const { watchEngine } = await import('./watch-engine.ts');
        if (!signal.aborted) watchers.push(watchEngine({ ...ports, runtime, engine, file: ports.fileOf(runtime) }));
        missing.delete(runtime);
      } catch (error) {
        refusals.set(runtime, describeError(error));
        report(describeError(error));
      }
    }
  }

  let looking: Promise<void>;
  const everyMs = limits.containers.askEveryMs;
  const polling = poll(ports.clock, { everyMs, first: 'now' }, (signal) => (looking = lookForEngines(signal)));
  return {
    addTo: (builder, now) => watchers.forEach((watcher) => watcher.addTo(builder, now)),
    failingThings: () => watchers.flatMap((watcher) => watcher.failingThings()),
    unwatched: () =>
      count([...watchers.map((watcher) => watcher.view()), ...Array.from(missing.keys(), viewOfMissing)]),
    async listContainers() {
      await looking;
      return (await Promise.all(watchers.map((watcher) => watcher.containers()))).flat();
    },
    async logs() {
      await looking;
      const refusal = [...refusals.values()].findLast((problem) => problem !== '');
      if (watchers.length === 0 && refusal !== undefined) throw unavailable(refusal);
      return (
        await Promise.all(watchers.map(async (watcher) => (await watcher.containers()).map(watcher.logOf)))
      ).flat();
    },
    stop() {
      polling.stop();
      for (const watcher of watchers) watcher.stop();
    },
  };
}
