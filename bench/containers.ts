// The cost of an agent beside a real Docker with 30 containers, with its children and its relay. With --other, the agents of another version
// run at the same time. Each agent has its own copy of Node.js, so that it shares that memory only with its relay.
//
//   sudo vedette bench containers [--other=DIR] [--seconds=240] [--json]
//
// The containers are idle, and have no memory controller. The kernel may drop unused pages of a copy of Node.js, so the memory varies.
import { chownSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { benchFlags } from './flags.ts';
import { IMAGE, startDocker } from './machines/docker.ts';
import { unpackProgram } from './machines/program-files.ts';
import { bootSystemd } from './machines/systemd.ts';
import { PROGRAM, VEDETTE } from './outages/install.ts';
import { background } from './outages/scripts.ts';
import { sleep } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { footprintOf, sumOf } from './support/process-usage.ts';
import { script } from './support/real-agent.ts';

const CONTAINERS = 30;
const LOOKS = 24;
const DOCKER_GROUP = 990;
/** All machines have the loopback of the engine. */
const BROKER = '127.0.0.1:7411';
const BROKERS = `--brokers ${BROKER}`;
const KINDS = [
  { name: 'with --watch basic', install: undefined },
  { name: 'installed', install: '' },
  { name: 'installed, all on', install: '--services auto --journal' },
];

const flags = benchFlags('containers', { seconds: 240, other: '' });
const report = createReport('containers', flags);
const engine = await startDocker();
chownSync(engine.socket, 0, DOCKER_GROUP);
const machines: { stop(): Promise<void> }[] = [engine];
const ids: string[] = [];
const startBesideEngine = (line: string, log: string) => engine.start(`${line} >${log}.log 2>&1`);

/** Returns the path of its Node.js. */
async function startAgent(hostname: string, install: string | undefined, root?: string): Promise<string> {
  const program = join(flags.directory, hostname);
  await unpackProgram(program, root);
  if (install === undefined)
    startBesideEngine(
      `${program}/bin/vedette agent --watch basic ${BROKERS} --host-id ${hostname} --data ${program}.data`,
      program,
    );
  else {
    const shared = { [PROGRAM]: program, '/run/docker.sock': engine.socket };
    const machine = await bootSystemd({ hostname, shared, networkOf: engine });
    machines.push(machine);
    // The machine cannot see the groups and processes of the engine. It gets a scope with a process for each container, as Docker would make it.
    for (const id of ids) await machine.run(background(`systemd-run --scope --unit=docker-${id} sleep 1d`));
    await machine.run(`groupadd --gid ${DOCKER_GROUP} docker && ${VEDETTE} install agent ${BROKERS} ${install}`);
  }
  return `${program}/node/node`;
}

function processesOf(node: string): string[] {
  const runsIt = (pid: string) => {
    try {
      return statSync(`/proc/${pid}/exe`).ino === statSync(node).ino;
    } catch {
      return false;
    }
  };
  const pids = readdirSync('/proc').filter(runsIt);
  if (pids.length === 0) throw new Error(`the agent of ${node} does not run`);
  return pids;
}

const data = join(flags.directory, 'broker');
const cluster = `--id b1 --grpc ${BROKER} --http 127.0.0.1:7412 --peers b1=${BROKER} --shards 1 --replicas 1`;
startBesideEngine(`${process.execPath} ${script}.mjs broker ${cluster} --data ${data}`, data);
for (let count = 1; count <= CONTAINERS; count++)
  ids.push(await engine.docker('run', '--detach', '--network=none', `--name=web-${count}`, IMAGE, 'httpd', '-f'));
const agents: { name: string; node: string }[] = [];
for (const [at, { name, install }] of KINDS.entries()) {
  agents.push({ name, node: await startAgent(`this-${at}`, install) });
  if (flags.other === '') continue;
  agents.push({ name: `${name}: the other`, node: await startAgent(`other-${at}`, install, flags.other) });
}

report.progress('warming up');
await sleep(500 * flags.seconds);
const beganMs = now();
const watched = agents.map(({ name, node }) => {
  const pids = processesOf(node);
  const look = () => sumOf(pids.map(footprintOf));
  return { name, processes: pids.length, look, first: look(), pssBytes: 0 };
});
for (let count = 0; count < LOOKS; count++) {
  await sleep((1000 * flags.seconds) / LOOKS);
  for (const agent of watched) agent.pssBytes += agent.look().pssBytes / LOOKS;
}
report.heading('', 'PSS, MB   % of a core');
for (const { name, processes, look, first, pssBytes } of watched) {
  const cores = (1000 * (look().cpuSeconds - first.cpuSeconds)) / (now() - beganMs);
  const columns = `${(pssBytes / 2 ** 20).toFixed(1).padStart(7)}${(100 * cores).toFixed(2).padStart(14)}`;
  report.row(`${name}${processes > 1 ? ', with its relay' : ''}`, columns, { pssBytes, cores });
}
report.end();
await Promise.all(machines.map((machine) => machine.stop()));
