// Watches the containers of Docker and Podman. Little else is loaded until the host has an engine.
import { type Container, type Runtime, RUNTIMES } from '../../../core/containers/container.ts';
import { describeError, unavailable } from '../../../core/errors.ts';
import { limits } from '../../../core/limits.ts';
import type { Clock } from '../../../streams/clock.ts';
import { repeat } from '../../../streams/repeat.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { createProblemLog, LASTING_MS } from '../problem-log.ts';
import type { Watcher } from '../watcher.ts';
import { type ContainerLog, type Engine, type EngineStart, FILE_FORMAT } from './engine.ts';
import { lateEngine } from './late-engine.ts';
import type { EngineWatcher } from './watch-engine.ts';

export interface ContainerPorts {
  /** Resolves to null if the host has no such engine. Rejects if the agent may not ask it. */
  readonly findEngine: (runtime: Runtime) => Promise<Engine | null>;
  readonly startOf: (runtime: Runtime) => EngineStart;
  readonly fileOf: (runtime: Runtime) => CounterFile;
  /** The id of this boot of the host. */
  readonly boot: string;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export interface ContainerWatcher extends Required<Watcher> {
  readonly listContainers: () => Promise<readonly Container[]>;
  /** Rejects if the agent may ask none of the engines that the host has. */
  readonly logs: () => Promise<readonly ContainerLog[]>;
}

export function watchEngines(ports: ContainerPorts): ContainerWatcher {
  const watchers: EngineWatcher[] = [];
  // The relay of an installed agent starts a moment after its engine.
  const missing = new Map(RUNTIMES.map((one) => [one, createProblemLog(`looking for ${one}`, ports, LASTING_MS)]));
  const known = RUNTIMES.filter((runtime) => ports.fileOf(runtime).load(FILE_FORMAT) !== '');
  let isStopped = false;
  let refusal = '';

  async function lookForEngines(): Promise<void> {
    refusal = '';
    for (const [runtime, report] of missing) {
      try {
        const find = () => ports.findEngine(runtime);
        const engine = known.includes(runtime) ? lateEngine(find) : await find();
        report('');
        if (engine === null) continue;
        const { watchEngine } = await import('./watch-engine.ts');
        if (!isStopped) watchers.push(watchEngine({ ...ports, runtime, engine, file: ports.fileOf(runtime) }));
        missing.delete(runtime);
      } catch (error) {
        refusal = describeError(error);
        report(refusal);
      }
    }
  }

  let looking = lookForEngines();
  const timer = repeat(ports.clock, limits.containers.askEveryMs, () => {
    looking = looking.then(lookForEngines);
  });
  return {
    addTo: (builder, now) => watchers.forEach((watcher) => watcher.addTo(builder, now)),
    failingThings: () => watchers.flatMap((watcher) => watcher.failingThings()),
    async listContainers() {
      await looking;
      return (await Promise.all(watchers.map((watcher) => watcher.containers()))).flat();
    },
    async logs() {
      await looking;
      if (watchers.length === 0 && refusal !== '') throw unavailable(refusal);
      return (
        await Promise.all(watchers.map(async (watcher) => (await watcher.containers()).map(watcher.logOf)))
      ).flat();
    },
    stop() {
      isStopped = true;
      timer.cancel();
      for (const watcher of watchers) watcher.stop();
    },
  };
}
