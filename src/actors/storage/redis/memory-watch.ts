// Asks Redis from time to time how much of its memory is in use. Without `maxmemory`, the memory of its host is the limit. In a Cluster, the
// fullest node counts.
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { redisCommand } from './link.ts';
import type { RedisPool } from './pool.ts';

const EVERY_MS: Millis = 10_000;
/** In a Cluster, a key chooses the node. With this many keys, a node is rarely left out. Each round uses other keys. */
const KEYS = 32;

/** The user lacks the right, or the command was renamed. */
const REFUSED = /^NOPERM |^ERR unknown command/;

export interface MemoryWatch {
  /** The fraction of the memory that is in use; NaN if it is not known. */
  readonly share: number;
  stop(): void;
}

export function watchMemory(
  primary: Pick<RedisPool, 'send'>,
  isCluster: boolean,
  clock: Clock,
  warn: (message: string) => void,
): MemoryWatch {
  let share = Number.NaN;
  let nextKey = 0;
  let hasWarned = false;

  function ask(): void {
    const shares: number[] = [];
    const keys = isCluster ? Array.from({ length: KEYS }, () => `memory-${nextKey++}`) : [''];
    let waiting = keys.length;
    for (const key of keys) {
      const info = { ...redisCommand('INFO', '', 'memory'), isOptional: true };
      // INFO has no keys, so it is labelled as a GET. That makes the link send it to the node that has the key.
      primary.send(key === '' ? info : { ...info, name: 'get', key }, (error, reply) => {
        if (error === null && typeof reply === 'string') shares.push(shareIn(reply));
        if (error !== null && !hasWarned && REFUSED.test(error.message)) {
          hasWarned = true;
          warn(
            `Redis refuses INFO, so the alert redis-full cannot fire. Give its user the right +info. (${error.message})`,
          );
        }
        if (--waiting === 0) share = shares.length === 0 ? Number.NaN : Math.max(...shares);
      });
    }
  }

  const timer = repeat(clock, EVERY_MS, ask);
  return {
    get share() {
      return share;
    },
    stop: () => timer.cancel(),
  };
}

function shareIn(info: string): number {
  const of = (name: string) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1] ?? Number.NaN);
  return of('used_memory') / (of('maxmemory') || of('total_system_memory'));
}
