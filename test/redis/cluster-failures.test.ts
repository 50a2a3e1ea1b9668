// retry: never
// level: slow
// needs: redis-server
// watchdog: 900s
// The failures of a Redis Cluster. failures.ts says what must hold.
import { startCluster } from '../support/redis-cluster.ts';
import {
  anotherType,
  flushed,
  frozenAndReplaced,
  full,
  nothing,
  onAll,
  pause,
  testFailures,
  type World,
} from './failures.ts';

async function cluster(): Promise<World> {
  const deployment = await startCluster();
  const { servers, primary, failOver, moveSlot } = deployment;
  const slot = Number(await servers[0]?.cli('cluster', 'keyslot', '{host-1}'));
  return {
    deployment,
    failures: {
      'a slot moves': {
        said: null,
        async begin() {
          const from = await primary(slot);
          const to = servers.slice(0, 3).find((server) => server !== from);
          if (to !== undefined) await moveSlot(slot, to, () => pause(2_000));
          return nothing;
        },
      },
      full: full(servers),
      flushed: flushed(servers),
      'another password': {
        said: /NOAUTH/,
        async begin() {
          const auth = ['-a', 'other', '--no-auth-warning'];
          await onAll(servers, 'config', 'set', 'requirepass', 'other');
          await onAll(servers, ...auth, 'client', 'kill', 'type', 'normal');
          return () => onAll(servers, ...auth, 'config', 'set', 'requirepass', '');
        },
      },
      'another type under keys': anotherType(servers, (host) => `{${host}}`),
      'a primary is frozen, replaced, and back': frozenAndReplaced(
        () => primary(slot),
        (ms) => onAll(servers, 'config', 'set', 'cluster-node-timeout', ms),
      ),
      'all primaries are killed, and return empty': {
        said: /ECONNREFUSED/,
        async begin() {
          const primaries = await Promise.all([0, 6_000, 12_000].map(primary));
          await Promise.all(primaries.map((server) => server.kill()));
          return () => Promise.all(primaries.map((server) => server.restart()));
        },
      },
      'a primary is killed': {
        said: null,
        async begin() {
          const victim = await primary(slot);
          await failOver(slot);
          return () => victim.restart();
        },
      },
    },
  };
}

testFailures('a Cluster', cluster);
