// Applies the faults of a scenario to the Redis in memory.
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import type { Effect } from '../run/stage.ts';
import type { StepOf } from '../format/steps.ts';
import type { MemoryRowStore } from './memory-row-store.ts';

const SLOW_MS = 500;
/** A replica that takes over is this far behind the primary. */
const REPLICA_LAG_MS = 2_000;
const FAILOVER_MS = 1_000;

const ERRORS = {
  down: 'the connection is refused',
  pause: 'no answer in time',
  full: "OOM command not allowed when used memory > 'maxmemory'",
  'read-only': "READONLY You can't write against a read only replica.",
} as const;

export function applyToRedis(store: MemoryRowStore, clock: VirtualClock, kind: StepOf<'redis'>['kind']): Effect {
  const before = store.calls;
  const touched = () => store.calls - before;
  switch (kind) {
    case 'slow':
      store.delayMs = SLOW_MS;
      return { touched, heal: () => void (store.delayMs = 0) };
    case 'empty': {
      const hosts = store.content.size;
      store.content.clear();
      return { touched: () => hosts, operation: 'host', heal() {} };
    }
    case 'failover': {
      const lost = store.loseSince(clock.now() - REPLICA_LAG_MS);
      store.failure = new Error(ERRORS.down);
      clock.after(FAILOVER_MS, () => void (store.failure = null));
      return { touched: () => lost, operation: 'host', heal: () => void (store.failure = null) };
    }
    default:
      store.failure = new Error(ERRORS[kind]);
      store.isFull = kind === 'full';
      return { touched, heal: () => void Object.assign(store, { failure: null, isFull: false }) };
  }
}
