// Starts a primary with two replicas and three Sentinels. Their configuration files already list each other, so the test does not wait for their
// discovery.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { present } from '../../../src/core/base/assert.ts';
import { freePortBase } from './ports.ts';
import { DATA_SERVER_OPTIONS, nodeId, type RedisDeployment, type RedisServer, startServer } from './redis-server.ts';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';

export interface SentinelDeployment extends RedisDeployment {
  readonly sentinels: readonly RedisServer[];
  primary(): Promise<RedisServer>;
  /** Disconnects the replicas. Writes from now on are lost by the next `failOver`, although the primary confirms them. */
  cutReplicas(): Promise<void>;
  /** Kills the primary. Resolves with the new one when it accepts writes. */
  failOver(): Promise<RedisServer>;
}

const NAME = 'vedette';
/** A split vote delays a failover by 6 s. A Sentinel that was stalled for 2 s does nothing for 30 s (its TILT mode). */
const FAILOVER_MS = 60_000;

/** The password of the servers, and the password of the Sentinels. */
export interface SentinelPasswords {
  readonly servers: string;
  readonly sentinels: string;
}

/** @param args options for the servers and the Sentinels. */
export async function startSentinels(
  args: readonly string[] = [],
  passwords?: SentinelPasswords,
): Promise<SentinelDeployment> {
  const login = passwords === undefined ? [] : ['--requirepass', passwords.servers, '--masterauth', passwords.servers];
  const base = await freePortBase(6);
  const [first = 0, ...replicas] = [1, 2, 3].map((at) => base + at);
  const sentinelPorts = [4, 5, 6].map((at) => base + at);
  const servers = await Promise.all([
    startServer(first, [...DATA_SERVER_OPTIONS, ...login, ...args]),
    ...replicas.map((port) =>
      startServer(port, [...DATA_SERVER_OPTIONS, '--replicaof', `127.0.0.1 ${first}`, ...login, ...args]),
    ),
  ]);
  // A replica may report that it is connected a second before it receives writes.
  await servers[0]?.cli('set', 'started', 1);
  await until('replicas that follow', async () => {
    const seen = await Promise.all(servers.map((server) => server.cli('get', 'started')));
    return seen.every((text) => text === '1');
  });
  await servers[0]?.cli('del', 'started');

  const directory = tempDirectory('sentinels');
  const sentinels = await Promise.all(
    sentinelPorts.map((port) => {
      const file = join(directory, `${port}.conf`);
      const lines = [
        `sentinel myid ${nodeId(port)}`,
        `sentinel monitor ${NAME} 127.0.0.1 ${first} 2`,
        `sentinel down-after-milliseconds ${NAME} 500`,
        `sentinel failover-timeout ${NAME} 3000`,
        ...replicas.map((replica) => `sentinel known-replica ${NAME} 127.0.0.1 ${replica}`),
        ...sentinelPorts
          .filter((other) => other !== port)
          .map((other) => `sentinel known-sentinel ${NAME} 127.0.0.1 ${other} ${nodeId(other)}`),
      ];
      if (passwords !== undefined)
        lines.push(`sentinel auth-pass ${NAME} ${passwords.servers}`, `sentinel sentinel-pass ${passwords.sentinels}`);
      writeFileSync(file, `${lines.join('\n')}\n`);
      const ownLogin = passwords === undefined ? [] : ['--requirepass', passwords.sentinels];
      return startServer(port, [file, '--sentinel', ...ownLogin, ...args]);
    }),
  );
  await until('Sentinels that agree', async () => {
    const views = await Promise.all(
      sentinels.map((sentinel) => sentinel.cli('sentinel', 'ckquorum', NAME).catch(() => '')),
    );
    return views.every((text) => text.startsWith('OK 3'));
  });

  /** Undefined while the Sentinels disagree. */
  async function agreedPrimary(): Promise<RedisServer | undefined> {
    const ports = new Set<number>();
    for (const sentinel of sentinels) {
      const answer = await sentinel.cli('sentinel', 'get-master-addr-by-name', NAME).catch(() => '');
      if (answer !== '') ports.add(Number(answer.split('\n')[1]));
    }
    return ports.size === 1 ? servers.find(({ port }) => ports.has(port)) : undefined;
  }

  /** On a busy machine, the Sentinels may begin a failover that nobody has asked for. */
  async function primary(): Promise<RedisServer> {
    let server: RedisServer | undefined;
    await until('Sentinels that name one primary', async () => (server = await agreedPrimary()) !== undefined, 30_000);
    return present(server, 'the primary');
  }

  return {
    servers,
    sentinels,
    url: `redis+sentinel://${sentinelPorts.map((port) => `127.0.0.1:${port}`).join(',')}/${NAME}`,
    primary,
    async cutReplicas() {
      const before = await primary();
      for (const server of servers) if (server !== before) server.freeze();
      await before.cli('client', 'kill', 'type', 'replica');
    },
    async failOver() {
      const before = await primary();
      await before.kill();
      for (const server of servers) server.thaw();
      let after = before;
      await until(
        'another primary',
        async () => {
          after = (await agreedPrimary()) ?? before;
          return after !== before && (await after.cli('role')).startsWith('master');
        },
        FAILOVER_MS,
      );
      return after;
    },
    stop: async () => void (await Promise.all([...sentinels, ...servers].map((server) => server.kill()))),
  };
}
