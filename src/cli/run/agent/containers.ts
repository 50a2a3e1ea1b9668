// Connects an agent to the container engines of its host.
import type { AgentServices } from '../../../actors/agent/agent.ts';
import {
  type ContainerPorts,
  type ContainerWatcher,
  watchEngines,
} from '../../../actors/agent/watch/containers/containers.ts';
import { withUnwatched } from '../../../actors/agent/watch/containers/unwatched-services.ts';
import { countUnwatched } from '../../../actors/agent/watch/containers/unwatched.ts';
import type { CounterFile } from '../../../actors/agent/watch/host/counter-file.ts';
import { readWord } from '../../../actors/agent/watch/host/files.ts';
import { runOf } from '../../../actors/agent/watch/units/runs.ts';
import { findEngine, startOf } from '../../../actors/transports/containers/find-engine.ts';
import { isInstalledAs } from '../../install/paths.ts';
import type { Flag, Values } from '../../common/flags.ts';

export const containersFlag: Flag = {
  value: 'on|off',
  default: 'on',
  help: 'ask Docker and Podman for the names, states and crashes of their containers',
};

interface Ports extends Pick<ContainerPorts, 'clock' | 'inspector' | 'warn' | 'journalLog'> {
  /** The directory with /proc and /run. */
  readonly root?: string | undefined;
  readonly fileOf: (name: string) => CounterFile;
}

export const startContainers = ({ clock, inspector, warn, root = '', fileOf, journalLog }: Ports): ContainerWatcher =>
  watchEngines({
    root,
    clock,
    inspector,
    warn,
    journalLog,
    boot: readWord(`${root}/proc/sys/kernel/random/boot_id`),
    findEngine: (runtime) => findEngine(runtime, root, process.env),
    startOf: (runtime) => startOf(runtime, root, process.env),
    // With --host-root, the agent watches no units.
    runsUnit: (unit) => root === '' && runOf(root, unit) !== '',
    fileOf: (runtime) => fileOf(`containers-${runtime}`),
  });

/** @param containers null with --containers off. */
export function withContainers<Services extends AgentServices>(
  services: Services,
  containers: ContainerWatcher | null,
  { clock, root = '', values }: Pick<Ports, 'clock' | 'root'> & { readonly values: Values },
): Services {
  if (containers !== null) return withUnwatched(services, () => containers.unwatched(), null);
  const count = countUnwatched(root, clock);
  const command = isInstalledAs('agent', values) ? 'sudo vedette install agent ' : '';
  return withUnwatched(services, () => count([]), `${command}--containers on`);
}
