// The built-in rules about programs, and about the limits of the kernel that stop them.
import { type Entries, type Entry, HIGH_USE, IS_SET } from './entry.ts';

const LABELS = '{labels.process.executable.name} in {labels.systemd.unit.name} in {labels.container.name}';
const PROGRAM = `Program ${LABELS} on {host}`;
const LIMIT = '{labels.system.limit.name}';

/** Selects the series of a metric that have one of these values. */
const oneOf = (metric: string, label: string, ...values: readonly string[]): string =>
  values.map((value) => `${metric}{${label}=${value}}`).join();
const ofProgram = (...names: string[]) => oneOf('process.limit.utilization', 'process.limit.name', ...names);
const ofKernel = (...names: string[]) => oneOf('system.limit.utilization', 'system.limit.name', ...names);
const inState = (state: string) => oneOf('process.stuck', 'process.state', state);

/** Counts of files, tasks and ports waver just below their limits. */
const NEAR_LIMIT: Entry = {
  threshold: 0.9,
  recover: 0.8,
  ...HIGH_USE,
  means: 'full',
  usedUpAt: 0.97,
  resolved: `{host} is back at {value} of ${LIMIT}`,
};
const STUCK: Entry = { ...IS_SET, means: 'stuck', about: 'program', resolved: `${PROGRAM} no longer hangs` };

export const OF_PROGRAMS: Entries = {
  'program-files-full': {
    ...NEAR_LIMIT,
    metric: ofProgram('RLIMIT_NOFILE'),
    about: 'program',
    resolved: `${PROGRAM} is back at {value} of its limit on files`,
    words: 'A program uses more than {share} of its limit on open files',
    message: `${PROGRAM} has no room for more files or connections: {value} of its limit`,
    why: 'At its limit it fails with "Too many open files". Look for a leak, or raise LimitNOFILE or `ulimit -n`.',
  },
  'program-tasks-full': {
    ...NEAR_LIMIT,
    metric: ofProgram('RLIMIT_NPROC', 'pids.max'),
    words: 'A program uses more than {share} of its limit on processes and threads',
    message: `${PROGRAM} has no room for more processes or threads: {value} of {labels.process.limit.name}`,
    resolved: `${PROGRAM} is back at {value} of {labels.process.limit.name}`,
    why: 'At its limit, every fork and every new thread fails. Look for a leak, or raise TasksMax (pids.max) or LimitNPROC.',
  },
  'program-stopped': {
    ...STUCK,
    metric: inState('stopped'),
    for: '15s',
    words: 'A signal has stopped a program that has no terminal',
    message: `${PROGRAM} is stopped by a signal, and does no work`,
    why: 'It looks alive, but its clients wait. `kill -CONT` lets it go on.',
  },
  'program-hangs': {
    ...STUCK,
    metric: inState('blocked'),
    for: '30s',
    words: 'A program waits in the kernel, and makes no progress',
    message: `${PROGRAM} hangs in the kernel, and does no work`,
    why: 'It is in state D, and most likely waits for a disk, a network mount or a frozen file system. /proc/PID/stack shows for what.',
  },
  'port-not-accepting': {
    metric: 'system.network.listen.wait',
    threshold: 15,
    recover: 10,
    for: '5s',
    severity: 'critical',
    means: 'stuck',
    stopsWork: true,
    about: 'port',
    words: 'A connection has waited more than {n} s for a program to accept it',
    message: `Port {labels.port} on {host} accepts no connections: ${LABELS}`,
    resolved: `Clients no longer wait at port {labels.port} on {host}: ${LABELS}`,
    why: 'Its program listens, but hangs, or has no free worker or file. Clients wait until they give up. `ss -ltnp` names the program.',
  },
  'host-tasks-full': {
    ...NEAR_LIMIT,
    metric: ofKernel('kernel.pid_max', 'kernel.threads-max'),
    severity: 'critical',
    words: "More than {share} of the kernel's processes and threads are in use",
    message: `{host} has no room for more processes or threads: {value} of ${LIMIT}`,
    why: 'At the limit no program can start, not even a login. `ps -eo nlwp,comm --sort=-nlwp` shows which has the most.',
  },
  'local-ports-full': {
    ...NEAR_LIMIT,
    metric: ofKernel('net.ipv4.ip_local_port_range'),
    words: 'The connections to one address use more than {share} of the local ports',
    message: '{host} has no ports for more connections to one address: {value} are in use',
    why: 'Programs fail with "Cannot assign requested address". `ss -tan` shows the address. Reuse connections, or widen net.ipv4.ip_local_port_range.',
  },
  'kernel-table-full': {
    ...NEAR_LIMIT,
    metric: ofKernel('net.ipv4.tcp_*', 'kernel.pty.max', 'kernel.sem', 'fs.aio-max-nr'),
    words:
      "More than {share} of the kernel's TCP memory, orphaned sockets, terminals, semaphores or AIO requests are in use",
    message: `{host} uses {value} of the kernel's limit ${LIMIT}`,
    why: 'At the limit, the kernel drops connections or refuses what programs ask for. Find the program that leaks, or raise the limit with `sysctl`.',
  },
};
