// The machines of the benchmark: vedette's server, and the hosts with their agents. vedette is installed as docs/install.md says.
import { chownSync } from 'node:fs';
import { join } from 'node:path';
import { type Commands, quoted } from '../machines/commands.ts';
import { debianRoot } from '../machines/debian-root.ts';
import { startDocker } from '../machines/docker.ts';
import { createNetwork } from '../machines/network.ts';
import { unpackProgram } from '../machines/program-files.ts';
import { bootSystemd, type SystemdMachine, type SystemdOptions } from '../machines/systemd.ts';
import type { Host } from './case.ts';
import { background } from './scripts.ts';

export interface RunningHost extends Host {
  readonly machine: SystemdMachine;
  /** Runs the scripts of its cases. */
  readonly shell: Commands;
}

export interface Lab {
  readonly server: SystemdMachine;
  readonly hosts: readonly RunningHost[];
  stop(): Promise<void>;
}

/** All machines share one copy of the program, at the place to which `install` would copy it. */
export const PROGRAM = '/opt/vedette';
export const VEDETTE = `${PROGRAM}/bin/vedette`;
const SERVER = 'monitor';
const PACKAGES = ['postgresql', 'mariadb-server', 'redis-server', 'nginx', 'procps', 'iproute2'];
/** The packages enable a server each. */
const MASKED = ['postgresql', 'postgresql@15-main', 'mariadb', 'redis-server', 'nginx'].map(
  (name) => `${name}.service`,
);
const DOCKER_GROUP = 990;
const FLAGS = '--services auto --journal';
/** More at a time would only wait for the processor, and run into the timeouts of systemd. */
const HOSTS_AT_A_TIME = 3;
const CASES_AT_A_TIME = 3;

const runScript = (shell: Commands, script: string): Promise<string> => shell.run(`cd /tmp; sh -ec ${quoted(script)}`);

async function inTurns<T>(items: readonly T[], atATime: number, act: (item: T) => Promise<void>): Promise<void> {
  const waiting = [...items];
  const work = async () => {
    for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) await act(item);
  };
  await Promise.all(Array.from({ length: atATime }, work));
}

async function setUpCases({ prepare = ':', cases, shell }: RunningHost): Promise<void> {
  await runScript(shell, prepare);
  await inTurns(cases, CASES_AT_A_TIME, async ({ setUp }) => void (await runScript(shell, setUp)));
}

async function startClients({ cases, shell }: RunningHost): Promise<void> {
  const loops = cases.flatMap(({ client }, index) =>
    client === undefined ? [] : background(`sleep ${(index * 0.7) % 5}; while :; do (${client}); sleep 5; done`),
  );
  await runScript(shell, loops.join('\n'));
}

/** Resolves to a function that installs an agent of this server. */
async function installServer(server: SystemdMachine): Promise<(machine: SystemdMachine) => Promise<void>> {
  await server.run(`${VEDETTE} install server --address ${SERVER} ${FLAGS}`);
  const authority = await server.run('cat /etc/vedette/certs/ca.crt');
  const [token = ''] = /vedette_\S+/.exec(await server.run(`${VEDETTE} tokens create --role agent`)) ?? [];
  const flags = `--brokers ${SERVER}:7411 --certs /root/certs --token-file /root/token ${FLAGS}`;
  return async (machine) => {
    await machine.write('/root/certs/ca.crt', authority);
    await machine.write('/root/token', token);
    await machine.run(`${VEDETTE} install agent ${flags}`);
  };
}

/** Resolves when all cases are set up, and every host has its agent. */
export async function openLab(
  planned: readonly Host[],
  directory: string,
  progress: (text: string) => void,
): Promise<Lab> {
  progress('preparing the files of Debian; the first run downloads them');
  const program = join(directory, 'program');
  await Promise.all([debianRoot(PACKAGES), unpackProgram(program)]);
  const network = await createNetwork();
  const started: { stop(): Promise<void> }[] = [network];
  const stop = async () => void (await Promise.all(started.map((one) => one.stop())));
  const addresses: string[] = [];

  async function boot(hostname: string, options: SystemdOptions = {}): Promise<SystemdMachine> {
    const shared = { ...options.shared, [PROGRAM]: program };
    const machine = await bootSystemd({ ...options, shared, hostname, packages: PACKAGES, masked: MASKED });
    started.push(machine);
    addresses.push(`${await network.connect(machine)} ${hostname}`);
    return machine;
  }

  async function bootHost(host: Host): Promise<RunningHost> {
    if (!host.hasDocker) {
      const machine = await boot(host.name);
      return { ...host, machine, shell: machine };
    }
    const engine = await startDocker();
    started.push(engine);
    chownSync(engine.socket, 0, DOCKER_GROUP);
    const machine = await boot(host.name, { shared: { '/run/docker.sock': engine.socket }, networkOf: engine });
    await machine.run(`groupadd --gid ${DOCKER_GROUP} docker`);
    return { ...host, machine, shell: engine };
  }

  try {
    progress(`booting ${planned.length + 1} machines, and starting their servers`);
    const server = await boot(SERVER);
    const hosts: RunningHost[] = [];
    // The name of the server must not lead to its loopback, which the agents cannot reach.
    const nameHosts = (machine: SystemdMachine) =>
      machine.write('/etc/hosts', ['127.0.0.1 localhost', ...addresses, ''].join('\n'));
    await nameHosts(server);
    const [installAgent] = await Promise.all([
      installServer(server),
      inTurns(planned, HOSTS_AT_A_TIME, async (host) => {
        const running = await bootHost(host);
        hosts.push(running);
        await setUpCases(running);
      }),
    ]);
    progress('installing the agents');
    await Promise.all([server, ...hosts.map(({ machine }) => machine)].map(nameHosts));
    await inTurns(hosts, HOSTS_AT_A_TIME, ({ machine }) => installAgent(machine));
    await Promise.all(hosts.map(startClients));
    return { server, hosts, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
