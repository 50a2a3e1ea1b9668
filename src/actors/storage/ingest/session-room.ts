// Counts the sessions of a broker. Tokens for the same hosts count as one. If one of them fills the room, the others still get spare places.
import { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';

export interface SessionRoom {
  /** @param hosts those that the caller's token is for. @returns a function that frees the place, or the error if there is none. */
  take(hosts: readonly string[] | undefined): (() => void) | VedetteError;
}

export function createSessionRoom(max: number): SessionRoom {
  const spare = Math.ceil(max * limits.ingest.spareSessionsShare);
  const byHosts = new Map<string, number>();
  let all = 0;

  function count(key: string, change: number): void {
    const held = (byHosts.get(key) ?? 0) + change;
    if (held === 0) byHosts.delete(key);
    else byHosts.set(key, held);
    all += change;
  }

  return {
    take(hosts = []) {
      const key = hosts.join();
      if (all >= (2 * (byHosts.get(key) ?? 0) < max ? max + spare : max))
        return new VedetteError('RESOURCE_EXHAUSTED', `this broker already has ${all} sessions; the limit is ${max}`, {
          retryAfterMs: limits.agent.backoffMaxMs,
        });
      count(key, 1);
      return () => count(key, -1);
    },
  };
}
