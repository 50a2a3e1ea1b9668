// Tells from /proc which known services listen on this host. It connects to nothing.
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { cached } from '../../../core/cached.ts';
import { limits } from '../../../core/limits.ts';
import type { RunsIn } from '../../../core/services/host-service.ts';
import { type Listener, parseListeners, type ServiceProcess } from '../../../core/services/listeners.ts';
import { each } from '../../../core/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { ListContainers } from '../host/container-names.ts';
import { namesIn, readText, readWord, targetOf } from '../host/files.ts';
import { readListenerLines } from '../host/tcp-table.ts';
import type { Found, KnownService, Reader } from './reader.ts';
import { withRunsIn } from './runs-in.ts';

export interface FoundService extends Found {
  readonly known: KnownService;
  readonly runsIn: RunsIn;
}

/** The kernel cuts the name of a process to this length. */
const NAME_LENGTH = 15;
/** Units of work (core/work.ts) to look at a process. */
const PROCESS_UNITS = 2_000;
const { processesMax, descriptorsMax } = limits.services;

const readers = new Map<KnownService, Promise<Reader>>();

export const readerOf = (known: KnownService): Promise<Reader> =>
  cached(readers, known, known.load ?? (async () => (await import('./readers/own-page.ts')).ownPage));

export const readListeners = (root: string): Listener[] => parseListeners(readListenerLines(root));

/** Each network namespace has its own inode for this file. Unlike /proc/PID/ns, it is open to all. */
function networkOf(root: string, pid: string): number {
  try {
    return statSync(`${root}/proc/${pid}/net/tcp`).ino;
  } catch {
    return 0;
  }
}

function processOf(root: string, pid: string): ServiceProcess {
  const place = `${root}/proc/${pid}`;
  const descriptors = namesIn(`${place}/fd`);
  const links = descriptors.length > descriptorsMax ? [] : descriptors.map((name) => targetOf(`${place}/fd/${name}`));
  const inodes = links.flatMap((link) => /^socket:\[(\d+)/.exec(link)?.[1] ?? []);
  return {
    pid: Number(pid),
    uid: Number(/^Uid:\s+\d+\s+(\d+)/m.exec(readText(`${place}/status`))?.[1]),
    title: readText(`${place}/cmdline`).slice(0, 4096).replaceAll('\0', ' ').trim(),
    sockets: links.some((link) => link !== '') ? new Set(inodes.map(Number)) : null,
  };
}

/** Returns `#UID`, which sudo understands, for a user without a name. */
export function userName(root: string, uid: number): string {
  const users = readText(`${root}/etc/passwd`).matchAll(/^([^:\n]+):[^:\n]*:(\d+):/gm);
  return [...users].find(([, , id]) => Number(id) === uid)?.[1] ?? `#${uid}`;
}

/** Leaves out the processes of containers that have their own network: their ports are not this host's. */
export async function scanHost(
  root: string,
  services: readonly KnownService[],
  listeners: readonly Listener[],
  pace: Pace,
  listContainers: ListContainers = async () => [],
): Promise<FoundService[]> {
  const names = new Set(services.flatMap(({ programs }) => programs.map((name) => name.slice(0, NAME_LENGTH))));
  const running = new Map<KnownService, ServiceProcess[]>();
  const network = networkOf(root, 'self');

  function look(pid: string): void {
    const name = /^\d+$/.test(pid) ? readWord(`${root}/proc/${pid}/comm`) : '';
    if (!names.has(name) || networkOf(root, pid) !== network) return;
    const process = processOf(root, pid);
    const program = name.length < NAME_LENGTH ? name : basename(process.title.split(' ')[0] ?? '');
    const known = services.find(({ programs }) => programs.includes(program));
    const same = known === undefined ? [] : cached(running, known, () => []);
    if (same.length < processesMax) same.push(process);
  }

  await runPaced(each(namesIn(`${root}/proc`), PROCESS_UNITS, look), pace);
  const users = new Map<number, string>();
  const host = { root, listeners, userName: (uid: number) => cached(users, uid, () => userName(root, uid)) };
  const found: FoundService[] = [];
  for (const [known, processes] of running) {
    const reader = await readerOf(known);
    const find = (some: readonly ServiceProcess[]) => reader.find(some, host, known);
    for (const one of await withRunsIn(root, processes, find, listContainers)) found.push({ ...one, known });
  }
  return found;
}
