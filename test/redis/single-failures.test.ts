// retry: never
// level: slow
// needs: redis-server
// watchdog: 900s
// The failures of one Redis. failures.ts says what must hold.
import { startRedis } from '../../scenarios/engine/live/redis-server.ts';
import { anotherType, flushed, full, nothing, testFailures, type World } from './failures.ts';

async function single(): Promise<World> {
  const deployment = await startRedis();
  const { server, servers } = deployment;
  return {
    deployment,
    failures: {
      killed: {
        said: /ECONNREFUSED/,
        async begin() {
          await server.kill();
          return () => server.restart();
        },
      },
      frozen: {
        said: /does not answer/,
        async begin() {
          server.freeze();
          return async () => server.thaw();
        },
      },
      full: full(servers),
      'read-only': {
        said: /READONLY|read-only/,
        async begin() {
          await server.cli('replicaof', '127.0.0.1', 1);
          return () => server.cli('replicaof', 'no', 'one');
        },
      },
      'restarted empty': {
        said: null,
        async begin() {
          await server.restart();
          return nothing;
        },
      },
      flushed: flushed(servers),
      'another password': {
        said: /NOAUTH/,
        async begin() {
          await server.cli('config', 'set', 'requirepass', 'other');
          await server.cli('-a', 'other', '--no-auth-warning', 'client', 'kill', 'type', 'normal');
          return () => server.cli('-a', 'other', '--no-auth-warning', 'config', 'set', 'requirepass', '');
        },
      },
      'another type under keys': anotherType(servers, (host) => host),
    },
  };
}

testFailures('one Redis', single, 2);
