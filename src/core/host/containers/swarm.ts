// Finds the services of a Swarm that run fewer tasks than they should. A slot is one replica, or one node of a global service.
//
// Invariant: a reason has only our own words. Swarm's errors name mounts and commands, which must not pass the relay.
import { cached } from '../../base/cached.ts';
import { unavailable } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { fieldOf, numberOf } from '../../base/text/loose-json.ts';
import { textOf, timeOf } from './docker-api.ts';

export interface LackingService {
  readonly id: string;
  readonly name: string;
  /** Its stack, or ''. */
  readonly project: string;
  readonly reason: string;
}

export interface SwarmState {
  /** The ids of the nodes that take tasks. */
  readonly nodes: readonly string[];
  readonly lacking: readonly LackingService[];
}

const { loopCrashes, loopWithinMs, plannedRunMs, stableMs, taskStartMs, lastTaskStartMs } = limits.containers;
const STARTING = ['new', 'allocated', 'pending', 'assigned', 'accepted', 'preparing', 'ready', 'starting'];
const REASONS: readonly (readonly [error: RegExp, reason: string])[] = [
  [/^no suitable node/, 'no node is suitable'],
  [/invalid mount config/, 'a mount is missing or invalid'],
  [/^No such image/, 'its image is missing'],
  [/^starting container failed/, 'its container cannot start'],
  [/unhealthy container/, 'it fails its health check'],
];

const parseTask = (json: unknown) => ({
  service: textOf(fieldOf(json, 'ServiceID')),
  slot: String(numberOf(fieldOf(json, 'Slot')) || textOf(fieldOf(json, 'NodeID'))),
  isWanted: ['ready', 'running'].includes(textOf(fieldOf(json, 'DesiredState'))),
  state: textOf(fieldOf(json, 'Status', 'State')),
  error: textOf(fieldOf(json, 'Status', 'Err')),
  createdMs: timeOf(fieldOf(json, 'CreatedAt')),
  changedMs: timeOf(fieldOf(json, 'Status', 'Timestamp')),
});
type Task = ReturnType<typeof parseTask>;
/** Its tasks, newest first. */
type Slot = readonly Task[];

const runs = ({ isWanted, state }: Task): boolean => isWanted && state === 'running';
const hasFailed = ({ state }: Task): boolean => state === 'failed' || state === 'rejected';
const lifeOf = ({ createdMs, changedMs }: Task): Millis => changedMs - createdMs;

function reasonOf(slot: Slot): string {
  const task = slot.slice(0, 2).find(({ error, state }) => error !== '' || state === 'complete');
  if (task === undefined) return 'a task has not started';
  const code = task.state === 'complete' ? '0' : /non-zero exit \((\d+)\)/.exec(task.error)?.[1];
  const known = REASONS.find(([error]) => error.test(task.error))?.[1];
  return known ?? (code === undefined ? 'a task has failed' : `exit code ${code}`);
}

/** @param mayEnd true if Swarm does not replace a task that ends with 0. @param isServed true if some task of the service runs. */
function isFilled(slot: Slot, mayEnd: boolean, isServed: boolean, nowMs: Millis): boolean {
  const hasQuit = (task: Task) => !mayEnd && task.state === 'complete' && lifeOf(task) < plannedRunMs;
  const crashes = slot.filter((task) => (hasFailed(task) || hasQuit(task)) && nowMs - task.changedMs < loopWithinMs);
  const running = slot.find(runs);
  const neededMs = Math.max(stableMs, ...crashes.slice(0, 2).map((task) => 2 * lifeOf(task)));
  if (running !== undefined) return crashes.length < loopCrashes || nowMs - running.changedMs > neededMs;
  const [newest] = slot;
  if (newest?.state === 'complete') return mayEnd;
  if (!newest?.isWanted || newest.error !== '' || !STARTING.includes(newest.state)) return false;
  // Swarm repeats a job that ends with 0 after its restart delay, which may be hours.
  if (newest.state === 'ready' && slot[1]?.state === 'complete' && nowMs - newest.createdMs > lastTaskStartMs)
    return true;
  const allowedMs = isServed || slot.length === 1 ? taskStartMs : lastTaskStartMs;
  return crashes.length <= Number(isServed) && nowMs - newest.createdMs < allowedMs;
}

function entriesOf(json: unknown): readonly unknown[] {
  if (!Array.isArray(json)) throw unavailable('the answer is no list');
  return json;
}

/** To a new leader, every node is `unknown` until it reports. */
const takesTasks = (node: unknown): boolean =>
  fieldOf(node, 'Status', 'State') !== 'down' && fieldOf(node, 'Spec', 'Availability') === 'active';

/** Takes the three lists of a manager. @throws VedetteError UNAVAILABLE */
export function findLacking(nodes: unknown, services: unknown, tasks: unknown, nowMs: Millis): SwarmState {
  const active = entriesOf(nodes).flatMap((node) => (takesTasks(node) ? textOf(fieldOf(node, 'ID')) : []));
  const byService = new Map<string, Map<string, Task[]>>();
  const parsed = entriesOf(tasks).map(parseTask);
  for (const task of parsed.sort((a, b) => b.createdMs - a.createdMs)) {
    const slots = cached(byService, task.service, () => new Map<string, Task[]>());
    cached(slots, task.slot, () => []).push(task);
  }
  // Swarm itself chooses the nodes of a global service. It leaves a failed task there when it gives up.
  const isChosen = ([task]: Slot) => task && active.includes(task.slot) && (task.isWanted || hasFailed(task));
  const lacking = entriesOf(services).flatMap((service) => {
    const id = textOf(fieldOf(service, 'ID'));
    const spec = (...path: string[]) => fieldOf(service, 'Spec', ...path);
    const all = [...(byService.get(id)?.values() ?? [])];
    const isGlobal = spec('Mode', 'Global') !== undefined;
    const slots = isGlobal ? all.filter(isChosen) : all;
    // A job has neither mode, so it needs no task.
    const needed = isGlobal ? slots.length : numberOf(spec('Mode', 'Replicated', 'Replicas'));
    const mayEnd = ['none', 'on-failure'].includes(textOf(spec('TaskTemplate', 'RestartPolicy', 'Condition')));
    const isServed = slots.some((slot) => slot.some(runs));
    const empty = slots.filter((slot) => !isFilled(slot, mayEnd, isServed, nowMs));
    if (slots.length - empty.length >= needed) return [];
    const project = textOf(spec('Labels', 'com.docker.stack.namespace'));
    return { id, name: textOf(spec('Name')), project, reason: reasonOf(empty[0] ?? []) };
  });
  return { nodes: active, lacking };
}
