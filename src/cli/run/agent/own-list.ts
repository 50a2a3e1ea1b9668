// An installed agent keeps the list of its services in a file, for the commands of its host. Its token may not ask the brokers for that list.
import { closeSync, constants, existsSync, openSync, readSync } from 'node:fs';
import type { AgentServices } from '../../../actors/agent/agent.ts';
import { limits } from '../../../core/base/limits.ts';
import { type HostService, servicesFromProto } from '../../../core/data/model/host-service.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { COMMAND_LINK } from '../../install/paths.ts';
import { replaceNodeFile } from '../../../actors/base/stores/disk/replace-node-file.ts';

/** The services at which `vedette services connect` can act. */
export const CONNECTABLE = ['postgresql', 'mysql', 'redis', 'nginx'] as const;
const EVERY_MS = 2_000;
const BYTES_MAX = 8 * limits.services.listBytesMax;

const fileIn = (directory: string): string => `${directory}/services.json`;

/** Replaces a long command by the one that runs it, or else prints it. A checkout is not on the path, and keeps the long one. */
export function withShortStep(service: HostService): HostService {
  const { name, state, remedy = '' } = service;
  const isConnectable = state === 'refused' && CONNECTABLE.some((one) => one === name) && remedy.includes('sudo ');
  return isConnectable && existsSync(COMMAND_LINK) ? { ...service, remedy: 'sudo vedette services connect' } : service;
}

/**
 * Writes the list after each change, until the process ends.
 * @param directory the agent's data directory. @returns the services for the brokers, which have the short steps.
 */
export function keepOwnList(
  directory: string,
  clock: Clock,
  services: AgentServices | undefined,
): AgentServices | undefined {
  const file = fileIn(directory);
  let saved = '';
  function save(): void {
    const text = JSON.stringify(services === undefined ? [] : services.list());
    if (text === saved) return;
    try {
      replaceNodeFile(file, text, { isDurable: false });
      saved = text;
    } catch {
      // The queue is on the same disk, and reports its problems.
    }
  }
  save();
  repeat(clock, EVERY_MS, save);
  return services && { ...services, list: () => services.list()?.map(withShortStep) ?? null };
}

/** Null until the agent has looked at its host. Root calls this, and the agent's user could put a link or a named pipe there. */
export function readOwnList(directory: string): HostService[] | null {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(fileIn(directory), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const bytes = Buffer.alloc(BYTES_MAX);
    const list: unknown = JSON.parse(bytes.toString('utf8', 0, readSync(descriptor, bytes)));
    return Array.isArray(list) ? servicesFromProto(list) : null;
  } catch {
    return null;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
