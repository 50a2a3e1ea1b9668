// retry: never
// level: slow
// needs: redis-server
// watchdog: 900s
// The failures of a Redis with Sentinels. failures.ts says what must hold.
import { startSentinels } from '../../scenarios/engine/live/redis-sentinel.ts';
import { until } from '../support/until.ts';
import {
  anotherType,
  FAILING_MS,
  flushed,
  frozenAndReplaced,
  full,
  onAll,
  pause,
  testFailures,
  type World,
} from './failures.ts';

async function sentinel(): Promise<World> {
  const deployment = await startSentinels();
  const { servers, sentinels, primary, failOver, cutReplicas } = deployment;
  const whenReplicated = () =>
    until(
      'a primary with two replicas',
      async () => /connected_slaves:2/.test(await (await primary()).cli('info', 'replication')),
      60_000,
    );
  return {
    deployment,
    failures: {
      'the primary is killed': {
        said: null,
        async begin() {
          const victim = await primary();
          await failOver();
          return async () => {
            await victim.restart();
            await whenReplicated();
          };
        },
      },
      'the primary is frozen, replaced, and back': frozenAndReplaced(primary, (ms) =>
        onAll(sentinels, 'sentinel', 'set', 'vedette', 'down-after-milliseconds', ms),
      ),
      'failed over with the loss of confirmed writes': {
        said: null,
        async begin() {
          await whenReplicated();
          const victim = await primary();
          await cutReplicas();
          await pause(FAILING_MS);
          await failOver();
          return async () => {
            await victim.restart();
            await whenReplicated();
          };
        },
      },
      full: full(servers),
      flushed: flushed(servers),
      'another type under keys': anotherType(servers, (host) => host),
    },
  };
}

testFailures('Sentinels', sentinel);
