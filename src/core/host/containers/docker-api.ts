// Parses the answers of Docker's HTTP API, which Podman offers, too. A field that is missing or has another type counts as empty.
import { unavailable } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { fieldOf, numberOf } from '../../base/text/loose-json.ts';
import { type Container, type ContainerEvent, isContainerId, type Listed, type State } from './container.ts';

const TEXT_LENGTH_MAX = 200;
const PORTS_MAX = 10;

export const textOf = (value: unknown): string => (typeof value === 'string' ? value.slice(0, TEXT_LENGTH_MAX) : '');
/** The engines write the year 1 for never. */
export const timeOf = (value: unknown): Millis => Math.max(0, Date.parse(textOf(value)) || 0);

/** @throws VedetteError UNAVAILABLE, without the text: it may have secrets. */
export function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw unavailable('the answer is no JSON');
  }
}

const STATES: ReadonlyMap<string, State> = new Map([
  ['created', 'created'],
  ['configured', 'created'],
  ['initialized', 'created'],
  ['running', 'running'],
  ['stopping', 'running'],
  ['paused', 'paused'],
  ['restarting', 'restarting'],
]);
const stateOf = (value: unknown): State => STATES.get(textOf(value)) ?? 'exited';

/** @throws VedetteError UNAVAILABLE */
export function parseList(json: unknown): Listed[] {
  if (!Array.isArray(json)) throw unavailable('the answer is no list of containers');
  return json.flatMap((entry) => {
    const id = textOf(fieldOf(entry, 'Id'));
    const exitCode = Number(/\((-?\d+)\)/.exec(textOf(fieldOf(entry, 'Status')))?.[1] ?? 0);
    return isContainerId(id) ? { id, state: stateOf(fieldOf(entry, 'State')), exitCode } : [];
  });
}

function healthOf(health: unknown): Container['health'] {
  const status = textOf(fieldOf(health, 'Status'));
  // After a pause, Docker says `unhealthy` until the next check.
  if (status === 'unhealthy') return numberOf(fieldOf(health, 'FailingStreak')) > 0 ? status : 'starting';
  return status === 'healthy' || status === 'starting' ? status : '';
}

function useOf(json: unknown): Container['use'] {
  const label = (name: string) => textOf(fieldOf(json, 'Config', 'Labels', name));
  if (label('io.kubernetes.pod.name') !== '') return 'pod';
  if (label('com.docker.swarm.task.id') !== '') return 'task';
  if (/^true$/i.test(label('com.docker.compose.oneoff'))) return 'job';
  const policy = textOf(fieldOf(json, 'HostConfig', 'RestartPolicy', 'Name'));
  if (label('com.docker.compose.service') !== '' || (policy !== '' && policy !== 'no')) return 'service';
  if (fieldOf(json, 'Config', 'AttachStdin') === true) return 'job';
  const ports = fieldOf(json, 'HostConfig', 'PortBindings');
  if (isObject(ports) && Object.keys(ports).length > 0) return 'service';
  return fieldOf(json, 'Config', 'AttachStdout') === true ? 'attached' : 'unknown';
}

/** The settings have them also while the container does not run. A port that the engine chooses is left out. */
function portsOf(json: unknown): string {
  const bindings = fieldOf(json, 'HostConfig', 'PortBindings');
  const ofTcp = Object.entries(isObject(bindings) ? bindings : {}).flatMap(([port, to]) =>
    port.endsWith('/tcp') ? to : [],
  );
  const ports = ofTcp
    .map((binding) => textOf(fieldOf(binding, 'HostPort')))
    .filter((port) => /^[1-9]\d{0,4}$/.test(port));
  return [...new Set(ports)]
    .sort((a, b) => Number(a) - Number(b))
    .slice(0, PORTS_MAX)
    .join();
}

/** @throws VedetteError UNAVAILABLE */
export function parseContainer(json: unknown, isOfPodman: boolean): Container {
  const id = textOf(fieldOf(json, 'Id'));
  if (!isContainerId(id)) throw unavailable('the answer describes no container');
  const ofState = (name: string) => fieldOf(json, 'State', name);
  const label = (name: string) => textOf(fieldOf(json, 'Config', 'Labels', name));
  const state = stateOf(ofState('Status'));
  const error = textOf(ofState('Error'));
  // Podman also keeps the error of a needless `podman stop` there.
  const hasStartError = error !== '' && !(isOfPodman && /stop|improper/.test(error));
  const swarm = { service: label('com.docker.swarm.service.id'), node: label('com.docker.swarm.node.id') };
  return {
    id,
    name: textOf(fieldOf(json, 'Name')).replace(/^\//, ''),
    ports: portsOf(json),
    image: textOf(fieldOf(json, 'Config', 'Image')).replace(/(?<=.)@sha256:.*/, ''),
    imageId: /[0-9a-f]{12}/.exec(textOf(fieldOf(json, 'Image')))?.[0] ?? '',
    project: label('com.docker.compose.project') || label('com.docker.stack.namespace'),
    state,
    health: state === 'running' ? healthOf(ofState('Health') ?? ofState('Healthcheck')) : '',
    exitCode: numberOf(ofState('ExitCode')),
    restarts: numberOf(fieldOf(json, 'RestartCount')),
    createdMs: timeOf(fieldOf(json, 'Created')),
    startedMs: timeOf(ofState('StartedAt')),
    finishedMs: timeOf(ofState('FinishedAt')),
    cannotStart: hasStartError && (state === 'created' || state === 'exited'),
    isOomKilled: ofState('OOMKilled') === true,
    isAutoRemoved: fieldOf(json, 'HostConfig', 'AutoRemove') === true,
    use: useOf(json),
    unit: label('PODMAN_SYSTEMD_UNIT'),
    ...(swarm.service !== '' && { swarm }),
    isOfPodman,
    ...(fieldOf(json, 'HostConfig', 'LogConfig', 'Type') === 'journald' && { logsToJournal: true }),
  };
}

/** By the engines' names. Health checks cause most events, and these are not among them. */
const KINDS: ReadonlyMap<string, ContainerEvent['kind']> = new Map([
  ['attach', 'attached'],
  ['start', 'started'],
  ['kill', 'stopAsked'],
  ['stop', 'stopAsked'],
  ['oom', 'outOfMemory'],
  ['die', 'died'],
  ['died', 'died'],
  ['cleanup', 'cleaned'],
  ...['create', 'destroy', 'remove', 'rename', 'pause', 'unpause', 'health_status'].map(
    (name) => [name, 'changed'] as const,
  ),
]);
export const EVENT_FILTERS = JSON.stringify({ type: ['container'], event: [...KINDS.keys()] });

/** INT, QUIT, KILL and TERM. Others ask for a reload; if one is the container's stop signal, `stop` follows. Podman names no signal. */
const STOP_SIGNALS = ['2', '3', '9', '15', ''];

/** Null for an event that is of no interest. */
export function parseEvent(json: unknown): ContainerEvent | null {
  const attribute = (name: string) => textOf(fieldOf(json, 'Actor', 'Attributes', name));
  const id = textOf(fieldOf(json, 'Actor', 'ID'));
  const [action = ''] = textOf(fieldOf(json, 'Action')).split(':');
  const kind = KINDS.get(action);
  if (kind === undefined || !isContainerId(id)) return null;
  if (action === 'kill' && !STOP_SIGNALS.includes(attribute('signal'))) return null;
  const exitCode = kind === 'died' ? numberOf(Number(attribute('exitCode') || attribute('containerExitCode'))) : 0;
  return { id, kind, atMs: numberOf(fieldOf(json, 'timeNano')) / 1e6, exitCode };
}
