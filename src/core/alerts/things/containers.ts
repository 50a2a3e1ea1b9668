// The built-in rules about containers. The agent tells a crash from a deliberate stop, and gives a container one problem at a time
// (core/containers/problem.ts).
import { type Entries, hasProblem, MEMORY_FULL } from './entry.ts';

const CONTAINER = 'Container {labels.container.name} on {host}';

export const OF_CONTAINERS: Entries = {
  'container-failed': {
    ...hasProblem('container', 'failed'),
    for: '10s',
    severity: 'critical',
    means: 'down',
    words: 'A container has crashed or cannot start',
    message: `${CONTAINER} is down: {labels.reason}`,
    why: 'Nobody has stopped it, and it is not started again. `docker logs` shows its last output. The alert ends when it runs or is removed.',
  },
  'container-restarting': {
    ...hasProblem('container', 'restarting'),
    for: '5s',
    severity: 'critical',
    means: 'restarts',
    stopsWork: true,
    words: 'A container ends and is restarted again and again',
    message: `${CONTAINER} keeps restarting: {labels.reason}`,
    why: 'It does no work between its runs, and drops what it has begun. `docker logs` shows why it ends.',
  },
  'container-unhealthy': {
    ...hasProblem('container', 'unhealthy'),
    for: '15s',
    severity: 'critical',
    means: 'stuck',
    stopsWork: true,
    words: 'A container fails its health check',
    message: `${CONTAINER} runs, but fails its health check`,
    why: 'By its own check, it does not do its work. `docker inspect` shows the output of the check.',
  },
  'container-paused': {
    ...hasProblem('container', 'paused'),
    for: '2m',
    means: 'stuck',
    stopsWork: true,
    words: 'A container is paused',
    message: `${CONTAINER} is paused, and answers nobody`,
    why: 'Its clients wait. A backup may have left it so. `docker unpause` lets it go on.',
  },
  'container-pids-full': {
    metric: 'container.pids.utilization',
    threshold: 0.95,
    recover: 0.8,
    for: '20s',
    words: 'A container uses more than {share} of its limit on processes and threads',
    message: `${CONTAINER} has no room for more processes or threads`,
    why: 'At its limit, every fork and every new thread fails. Look for a leak, or raise --pids-limit.',
  },
  'container-memory-full': {
    metric: 'container.memory.utilization',
    ...MEMORY_FULL,
    words: 'A container uses more than {share} of its memory limit',
    message: `${CONTAINER} is about to run out of memory: {value} of its limit`,
    why: 'At its limit it swaps, or the kernel kills one of its processes. Look for a leak, or raise --memory.',
  },
  'container-engine-down': {
    metric: 'container.engine.ok',
    when: 'below',
    threshold: 0.5,
    recover: 0.5,
    for: '30s',
    severity: 'critical',
    means: 'down',
    about: 'engine',
    words: 'Docker or Podman has crashed or hangs',
    message: 'The container engine {labels.container.runtime} on {host} does not answer',
    why: "Containers cannot be started or stopped, and their crashes go unnoticed. The agent's log has the error.",
  },
};
