// Adds the containers that nobody watches to the agent's list of services, so that they are shown and dismissed in the same way.
import type { HostService } from '../../../../core/data/model/host-service.ts';
import type { AgentServices } from '../../agent.ts';
import type { UnwatchedContainers } from './unwatched.ts';

const STARTS = { docker: 'sudo systemctl start docker', podman: 'sudo systemctl enable --now podman.socket' } as const;

/** The texts have no count, so that the entries of many hosts are equal. */
function serviceOf({ runtime, isRootless, problem }: UnwatchedContainers, turnOn: string | null): HostService {
  const found = { name: isRootless ? `${runtime}-rootless` : runtime, port: 0, state: 'found' } as const;
  if (isRootless) {
    const variable = runtime === 'docker' ? 'DOCKER_HOST' : 'CONTAINER_HOST';
    return {
      ...found,
      reason: `A user's own engine runs containers. Give the agent access to its socket, and name that in ${variable}.`,
    };
  }
  if (turnOn !== null)
    return { ...found, reason: 'Containers run, but the agent has --containers off.', remedy: turnOn };
  if (problem !== '') return { ...found, reason: `Containers run, but the agent cannot ask their engine: ${problem}.` };
  return {
    ...found,
    reason: 'Containers run, but their engine does not answer, so no crash is told.',
    remedy: STARTS[runtime],
  };
}

/** @param turnOn the step that turns --containers on; null if it is on. */
export const withUnwatched = <Services extends AgentServices>(
  services: Services,
  unwatched: () => readonly UnwatchedContainers[],
  turnOn: string | null,
): Services => ({
  ...services,
  list: () => services.list()?.concat(unwatched().map((one) => serviceOf(one, turnOn))) ?? null,
});
