// Stands in for an engine that an earlier run of the agent has watched, and that may have no socket now.
import { unavailable } from '../../../../core/base/errors.ts';
import type { Engine } from './engine.ts';

/** @param find is asked until it has the engine. If it rejects, the engine fails. */
export function lateEngine(find: () => Promise<Engine | null>): Engine {
  let engine: Engine | null = null;
  function found(): Engine {
    if (engine === null) throw unavailable('the engine does not run');
    return engine;
  }
  return {
    status: async (signal) => (engine ??= await find())?.status(signal) ?? 'stopped',
    list: async (signal) => found().list(signal),
    inspect: async (id, signal) => found().inspect(id, signal),
    swarm: async (signal) => found().swarm(signal),
    lastLines: async (id, signal) => found().lastLines(id, signal),
    openLog: async (id, part, signal) => found().openLog(id, part, signal),
    follow: async (sinceMs, hear, signal) => found().follow(sinceMs, hear, signal),
  };
}
