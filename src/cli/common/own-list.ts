// An installed agent keeps the list of its services in a file, for the commands of its host. Its token may not ask the brokers for that list.
import { closeSync, constants, openSync, readSync, renameSync, writeFileSync } from 'node:fs';
import type { AgentServices } from '../../actors/agent/agent.ts';
import { limits } from '../../core/limits.ts';
import { type HostService, servicesFromProto } from '../../core/services/host-service.ts';
import type { Clock } from '../../streams/clock.ts';
import { repeat } from '../../streams/repeat.ts';

const EVERY_MS = 2_000;
const BYTES_MAX = 8 * limits.services.listBytesMax;

const fileIn = (directory: string): string => `${directory}/services.json`;

/** Writes the list after each change, until the process ends. @param directory the agent's data directory. */
export function keepOwnList(directory: string, clock: Clock, services: Pick<AgentServices, 'list'> | undefined): void {
  const file = fileIn(directory);
  let saved = '';
  function save(): void {
    const text = JSON.stringify(services === undefined ? [] : services.list());
    if (text === saved) return;
    try {
      writeFileSync(`${file}.new`, text);
      renameSync(`${file}.new`, file);
      saved = text;
    } catch {
      // The queue is on the same disk, and reports its problems.
    }
  }
  save();
  repeat(clock, EVERY_MS, save);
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
