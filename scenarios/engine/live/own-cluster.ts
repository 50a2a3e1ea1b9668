// A cluster that is started for one run: `vedette up` in a directory that is deleted afterwards.
import { fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import type { Scenario } from '../format/scenario.ts';
import { targetsOf } from '../format/steps.ts';
import type { StageBroker } from '../run/stage.ts';
import { createOwnProcesses, type OwnProcesses } from './own-processes.ts';
import { freePortBase } from './ports.ts';
import { terminate } from '../../../src/actors/transports/host/child-processes.ts';

export interface OwnCluster {
  /** The address of its dashboard. */
  readonly dashboard: string;
  readonly directory: string;
  /** The address of the dashboard that viewers use. If the scenario has faults of the dashboard, this is a second one. */
  readonly viewed: string;
  /** Additional processes of the run, such as brokers that join. */
  readonly processes: OwnProcesses;
  /** Starts a broker that joins the cluster. @param via brokers of the cluster. */
  addBroker(id: string, via: readonly StageBroker[]): Promise<StageBroker>;
  stop(): Promise<void>;
}

// Offsets from the base port. The gRPC ports of the brokers are 1 to 13.
const HTTP_OFFSET = 14;
const DASHBOARD_OFFSET = 29;
const VIEWED_OFFSET = 30;
const BROKERS_MAX = HTTP_OFFSET - 1;
const OUTPUT_KEPT = 4_000;
/** With these variables, brokers would send the rows of a scenario to the user's real systems. */
const OTHER_SYSTEMS = /^VEDETTE_(?:STORAGE|REMOTE_WRITE)(?:_|$)/;

/**
 * @param storage a Redis that the brokers also write to; '' without one.
 * @param interrupted resolves if the user does not want to wait for the cluster any longer.
 * @throws VedetteError UNAVAILABLE with the cluster's output if it does not start; ABORTED if the start was interrupted.
 */
export async function startOwnCluster(
  { cluster, steps }: Scenario,
  storage: string,
  interrupted: Promise<void> = new Promise(() => {}),
): Promise<OwnCluster> {
  // Brokers that join later inherit the environment, too.
  for (const name of Object.keys(process.env)) if (OTHER_SYSTEMS.test(name)) delete process.env[name];
  // The agent of a scenario must leave the servers of this machine alone.
  process.env['VEDETTE_WATCH'] = 'basic';
  const directory = mkdtempSync(join(tmpdir(), 'vedette-scenario-'));
  const base = await freePortBase(VIEWED_OFFSET);
  const dashboard = `127.0.0.1:${base + DASHBOARD_OFFSET}`;
  const program = fileURLToPath(
    new URL(import.meta.url.endsWith('.ts') ? '../../../src/cli/main.ts' : '../../../bundle/main.cjs', import.meta.url),
  );
  const flags = {
    brokers: cluster.brokers,
    shards: cluster.shards,
    replicas: cluster.replicas,
    data: directory,
    dashboard,
    'grpc-base': base,
    'http-base': base + HTTP_OFFSET,
    ...(storage === '' ? {} : { storage }),
    ...(cluster.zones.length === 0 ? {} : { zones: cluster.zones.slice(0, cluster.brokers).join() }),
  };
  const args = ['up', '--allow-faults', ...argsOf(flags)];
  // As a supervised process, it ends when this one is gone, even if this one is killed.
  const child = fork(program, args, {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    env: { ...process.env, VEDETTE_SUPERVISED: '1' },
  });
  let output = '';
  const listen = (chunk: Buffer) => {
    output = (output + chunk.toString('utf8')).slice(-OUTPUT_KEPT);
  };
  child.stdout?.on('data', listen);
  child.stderr?.on('data', listen);
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  const clock = createRealClock();
  const processes = createOwnProcesses(program, directory, clock);
  const stop = async (): Promise<void> => {
    await processes.stop();
    clock.stop();
    if (child.exitCode === null) terminate(child);
    await ended;
    rmSync(directory, { recursive: true, force: true });
  };

  async function addBroker(id: string, via: readonly StageBroker[]): Promise<StageBroker> {
    const number = Number(id.slice('broker-'.length));
    if (number > BROKERS_MAX) throw new RangeError(`there are ports for ${BROKERS_MAX} brokers`);
    const broker = { id, grpc: `127.0.0.1:${base + number}`, http: `127.0.0.1:${base + HTTP_OFFSET + number}` };
    const { zones } = cluster;
    const flags = {
      id,
      grpc: broker.grpc,
      http: broker.http,
      data: join(directory, id),
      join: via.map(({ grpc }) => grpc).join(),
      ...(zones.length === 0 ? {} : { zone: zones[number - 1] }),
      ...(storage === '' ? {} : { storage }),
    };
    await processes.start(id, ['broker', '--allow-faults', ...argsOf(flags)]);
    return broker;
  }

  try {
    const ready = new Promise<'ready'>((resolve) => child.on('message', () => resolve('ready')));
    const outcome = await Promise.race([ready, ended, interrupted.then(() => 'interrupted')]);
    if (outcome === 'interrupted')
      throw new VedetteError('ABORTED', 'interrupted while the cluster was starting; everything is stopped');
    if (outcome !== 'ready') throw new VedetteError('UNAVAILABLE', `the cluster did not start:\n${output.trimEnd()}`);
    let viewed = dashboard;
    if (steps.flatMap(targetsOf).some(({ type }) => type === 'dashboard')) {
      viewed = `127.0.0.1:${base + VIEWED_OFFSET}`;
      const brokers = Array.from({ length: cluster.brokers }, (_, at) => `127.0.0.1:${base + at + 1}`).join();
      await processes.start('dashboard', ['dashboard', ...argsOf({ brokers, listen: viewed })]);
    }
    return { dashboard, directory, viewed, processes, addBroker, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

const argsOf = (flags: Readonly<Record<string, unknown>>): string[] =>
  Object.entries(flags).map(([name, value]) => `--${name}=${String(value)}`);
