// Finds the socket at which an agent can ask Docker or Podman: that of the engine, or that of its relay (relay.ts).
import { accessSync, constants, existsSync, realpathSync, statSync } from 'node:fs';
import type { Runtime } from '../../../core/host/containers/container.ts';
import { unavailable } from '../../../core/base/errors.ts';
import type { Engine, EngineStart } from '../../agent/watch/containers/engine.ts';
import { targetOf } from '../../agent/watch/host/files.ts';

export const ENGINE_SOCKETS: Readonly<Record<Runtime, string>> = {
  docker: '/run/docker.sock',
  podman: '/run/podman/podman.sock',
};
export const relaySocket = (runtime: Runtime): string => `/run/vedette-${runtime}/relay.sock`;
/** It passes on all logs. Its directory has the mode 0700, which keeps out the agent, but not `vedette count-logs`. */
export const LOGS_RELAY_SOCKET = '/run/vedette-docker/logs/relay.sock';

/** The engines' own clients read these. */
const VARIABLES: Readonly<Record<Runtime, string>> = { docker: 'DOCKER_HOST', podman: 'CONTAINER_HOST' };

const UNIT_DIRECTORIES = ['/etc/systemd/system', '/usr/lib/systemd/system', '/lib/systemd/system'];
/** The links that `systemctl enable` makes. Podman answers whenever its socket is enabled. */
const LINKS: Readonly<Record<Runtime, readonly [atBoot: string, onDemand: string]>> = {
  docker: ['multi-user.target.wants/docker.service', 'sockets.target.wants/docker.socket'],
  podman: ['sockets.target.wants/podman.socket', 'default.target.wants/podman.service'],
};

/** A package that was removed leaves its links behind. A masked unit is a link to /dev/null. */
function isEnabled(root: string, link: string): boolean {
  const file = UNIT_DIRECTORIES.map((directory) => `${root}${directory}/${link.split('/')[1]}`).find(existsSync);
  const isPlain = file !== undefined && statSync(file, { throwIfNoEntry: false })?.isFile() === true;
  return isPlain && targetOf(`${root}/etc/systemd/system/${link}`) !== '';
}

/** @param root the directory with /run and /etc. */
export function startOf(runtime: Runtime, root: string, env: NodeJS.ProcessEnv): EngineStart {
  if (env[VARIABLES[runtime]]?.startsWith('unix://')) return 'on demand';
  if (!existsSync(`${root}/run/systemd/system`))
    return ['/usr/bin', '/usr/local/bin'].some((bin) => existsSync(`${root}${bin}/${runtime}`)) ? 'on demand' : 'never';
  const [atBoot, onDemand] = LINKS[runtime];
  return isEnabled(root, atBoot) ? 'at boot' : isEnabled(root, onDemand) ? 'on demand' : 'never';
}

function mayUse(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** @param root the directory with /run. @throws VedetteError UNAVAILABLE if this user may not use the engine's socket. */
export async function findEngine(runtime: Runtime, root: string, env: NodeJS.ProcessEnv): Promise<Engine | null> {
  const named = (one: Runtime) => /^unix:\/\/(.+)/.exec(env[VARIABLES[one]] ?? '')?.[1];
  const socketOf = (one: Runtime) => named(one) ?? root + ENGINE_SOCKETS[one];
  const relay = root + relaySocket(runtime);
  if (named(runtime) === undefined && existsSync(relay) && mayUse(relay))
    return (await import('./relay.ts')).askRelay(relay, socketOf(runtime));
  const socket = socketOf(runtime);
  if (!existsSync(socket)) return null;
  // Podman can stand in for Docker, with a link to its own socket.
  const podman = socketOf('podman');
  if (runtime === 'docker' && existsSync(podman) && realpathSync(podman) === realpathSync(socket)) return null;
  if (mayUse(socket)) return (await import('./docker-engine.ts')).askEngine(socket, root);
  throw unavailable(
    `this user may not use ${socket}, so containers have no names and no alerts. Run "vedette install agent", or use --containers off`,
  );
}
