// Tells from /proc which known services listen on this host. It connects to nothing.
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { cached } from '../../../../core/base/cached.ts';
import { limits } from '../../../../core/base/limits.ts';
import { parseOwnerCgroup } from '../../../../core/host/programs/process-files.ts';
import { systemUnitOf } from '../../../../core/host/programs/units.ts';
import type { PortUnits, RunsIn } from '../../../../core/data/model/host-service.ts';
import {
  type Listener,
  parseListeners,
  parseSocketPaths,
  type ServiceProcess,
} from '../../../../core/host/services/listeners.ts';
import { each } from '../../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../../streams/run-work.ts';
import type { ListContainers } from '../host/container-names.ts';
import { namesIn, readText, readWord, targetOf } from '../host/files.ts';
import { readListenerLines } from '../host/tcp-table.ts';
import type { Found, HostView, KnownService, Reader } from './reader.ts';
import { withRunsIn } from './runs-in.ts';

export interface FoundService extends Found {
  readonly known: KnownService;
  readonly runsIn: RunsIn;
}

/** The kernel cuts the name of a process to this length. */
const NAME_LENGTH = 15;
/** Java names its main class after all its options. */
const TITLE_LENGTH = 16_384;
/** Units of work (core/base/work.ts) to look at a process. */
const PROCESS_UNITS = 2_000;
const { processesMax, descriptorsMax } = limits.services;

const readers = new Map<KnownService, Promise<Reader>>();

export const readerOf = (known: KnownService): Promise<Reader> =>
  cached(readers, known, known.load ?? (async () => (await import('./readers/own-page.ts')).ownPage));

export const readListeners = (root: string): Listener[] => parseListeners(readListenerLines(root));

export const readSocketPaths = (root: string): string[] => parseSocketPaths(readText(`${root}/proc/net/unix`));

/** Each network namespace has its own inode for this file. Unlike /proc/PID/ns, it is open to all. */
export function networkOf(root: string, pid: string): number {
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
  const status = readText(`${place}/status`);
  return {
    pid: Number(pid),
    parent: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]),
    unit: systemUnitOf(parseOwnerCgroup(readText(`${place}/cgroup`))?.path ?? ''),
    uid: Number(/^Uid:\s+\d+\s+(\d+)/m.exec(status)?.[1]),
    title: readText(`${place}/cmdline`).slice(0, TITLE_LENGTH).replaceAll('\0', ' ').trim(),
    sockets: links.some((link) => link !== '') ? new Set(inodes.map(Number)) : null,
  };
}

/** Returns `#UID`, which sudo understands, for a user without a name. */
export function userName(root: string, uid: number): string {
  const users = readText(`${root}/etc/passwd`).matchAll(/^([^:\n]+):[^:\n]*:(\d+):/gm);
  return [...users].find(([, , id]) => Number(id) === uid)?.[1] ?? `#${uid}`;
}

const prefixesOf = ({ programs }: KnownService): string[] =>
  programs.flatMap((program) => (program.endsWith('*') ? program.slice(0, -1) : []));

function serviceOf(
  name: string,
  { title }: ServiceProcess,
  services: readonly KnownService[],
): KnownService | undefined {
  // The name of a script follows that of its interpreter.
  const names = name.length < NAME_LENGTH ? [name] : title.split(' ', 2).map((word) => basename(word));
  const fitting = services.filter(({ commandLine = '' }) => new RegExp(commandLine, 's').test(title));
  return (
    fitting.find(({ programs }) => programs.some((program) => names.includes(program))) ??
    fitting.find((known) => prefixesOf(known).some((prefix) => name.startsWith(prefix)))
  );
}

/** Leaves out the processes of containers that have their own network: their ports are not this host's. */
export async function scanHost(
  root: string,
  services: readonly KnownService[],
  listeners: readonly Listener[],
  pace: Pace,
  listContainers: ListContainers = async () => [],
  portUnits: PortUnits = {},
): Promise<FoundService[]> {
  const names = new Set(services.flatMap(({ programs }) => programs.map((name) => name.slice(0, NAME_LENGTH))));
  const prefixes = services.flatMap(prefixesOf);
  const running = new Map<KnownService, ServiceProcess[]>();
  const network = networkOf(root, 'self');

  function look(pid: string): void {
    const name = /^\d+$/.test(pid) ? readWord(`${root}/proc/${pid}/comm`) : '';
    const mayBeKnown = names.has(name) || prefixes.some((prefix) => name.startsWith(prefix));
    if (!mayBeKnown || networkOf(root, pid) !== network) return;
    const process = processOf(root, pid);
    const known = serviceOf(name, process, services);
    const same = known === undefined ? [] : cached(running, known, () => []);
    if (same.length < processesMax) same.push(process);
  }

  await runPaced(each(namesIn(`${root}/proc`), PROCESS_UNITS, look), pace);
  const users = new Map<number, string>();
  const taken = new Set<string>();
  const host: HostView = {
    root,
    listeners,
    socketPaths: readSocketPaths(root),
    portUnits,
    taken,
    userName: (uid) => cached(users, uid, () => userName(root, uid)),
  };
  const found: FoundService[] = [];
  // Readers and exporters know their ports, so they choose first. Those without a probe need theirs least.
  const guesses = ({ load, exports, probes = [] }: KnownService): number =>
    load || exports ? 0 : probes.length > 0 ? 1 : 2;
  for (const [known, processes] of [...running].sort(([a], [b]) => guesses(a) - guesses(b))) {
    const reader = await readerOf(known);
    const find = (some: readonly ServiceProcess[]) => reader.find(some, host, known);
    for (const one of await withRunsIn(root, processes, find, listContainers)) found.push({ ...one, known });
    for (const one of found) for (const address of one.endpoints ?? [one.address]) taken.add(address);
  }
  return found;
}
