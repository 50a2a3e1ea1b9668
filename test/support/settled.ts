import type { VedetteError } from '../../src/core/base/errors.ts';
import type { World } from '../../scenarios/engine/world/world.ts';

/** Advances the time of a simulated world until the promise settles. */
export async function settled<T>(cluster: Pick<World, 'until'>, promise: Promise<T>): Promise<T> {
  let isPending = true;
  const done = promise.finally(() => {
    isPending = false;
  });
  done.catch(() => {});
  await cluster.until('the call is answered', () => !isPending);
  return done;
}

/** Like `settled`, but returns the error if the promise rejects. */
export const outcomeOf = <T>(cluster: Pick<World, 'until'>, promise: Promise<T>): Promise<T | VedetteError> =>
  settled(cluster, promise).catch((error: VedetteError) => error);
