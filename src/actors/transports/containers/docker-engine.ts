// Asks Docker or Podman at its socket. All requests are GETs.
//
// Invariant: the agent does not start a Docker that somebody has stopped. systemd would do that for any new connection, also for one that is
// made while Docker shuts down. So the questions share one connection, and no new one is made while Docker is leaving or gone.
import { existsSync, lstatSync, statSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { fieldOf } from '../../../core/base/text/loose-json.ts';
import type { Container } from '../../../core/host/containers/container.ts';
import { EVENT_FILTERS, parseContainer, parseEvent, parseList } from '../../../core/host/containers/docker-api.ts';
import { findLacking, type SwarmState } from '../../../core/host/containers/swarm.ts';
import { systemCode, unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Engine, type LogPart, NO_LOG } from '../../agent/watch/containers/engine.ts';
import { readWord } from '../../agent/watch/host/files.ts';
import { ENGINE_SOCKETS } from './find-engine.ts';
import { jsonOf, socketHttp } from './socket-http.ts';

const { answerMs, changeMs, logLines } = limits.containers;

/** True if systemd waits for a connection to start Docker. */
const isOnDemand = (root: string): boolean =>
  existsSync(`${root}/run/systemd/system`) &&
  existsSync(`${root}/lib/systemd/system/docker.socket`) &&
  lstatSync(`${root}/run/systemd/units/invocation:docker.service`, { throwIfNoEntry: false }) === undefined;

const NOT_IMPLEMENTED = 501;

function logPath(id: string, { fromMs, toMs, tail }: LogPart): string {
  const until = toMs === 0 ? '' : `&until=${Math.floor(toMs / 1000) + 1}`;
  return `/containers/${id}/logs?stdout=1&stderr=1&timestamps=1&since=${Math.floor(fromMs / 1000)}${until}&tail=${tail || 'all'}`;
}

async function bodyOfLog(answer: IncomingMessage): Promise<AsyncIterable<Uint8Array>> {
  if (answer.statusCode === 200) return answer;
  answer.destroy();
  // The container has been removed, with its log.
  if (answer.statusCode === 404) return Readable.from([]);
  if (answer.statusCode === NOT_IMPLEMENTED) throw unavailable(NO_LOG);
  throw unavailable(`the answer has the status ${answer.statusCode}`);
}

/** Asks in the version of the API that the last ping has named. Each engine refuses those that are too old or too new for it. */
function engineApi(socket: string, hungUp: () => void) {
  const http = socketHttp(socket, hungUp);
  let headers: IncomingMessage['headers'] | null = null;
  const versionIn = (name: string) => /^\d+(?:\.\d+)+/.exec(String(headers?.[name]))?.[0];
  const isPodman = () => (headers === null ? socket.endsWith('/podman.sock') : 'libpod-api-version' in headers);
  const versioned = (path: string, version = versionIn('api-version')) => (version ? `/v${version}${path}` : path);
  // Podman closes an idle connection after ten seconds, just when the next question comes.
  const get = (path: string, signal: AbortSignal, version?: string) =>
    http.get(versioned(path, version), signal, isPodman());
  return {
    isPodman,
    get,
    open: (path: string, signal: AbortSignal) => http.open(versioned(path), signal),
    follow: (path: string, hear: (json: unknown) => void, signal: AbortSignal) =>
      http.follow(versioned(path), hear, signal),
    /** Docker names its role since version 23. */
    mayManageSwarm: () => !isPodman() && !['inactive', 'active/worker'].includes(String(headers?.['swarm'])),
    async ping(signal: AbortSignal): Promise<void> {
      const answer = await get('/_ping', signal, '');
      if (answer.status !== 200) throw unavailable(`the answer has the status ${answer.status}`);
      headers = answer.headers;
    },
    /** Only Podman's own route has the mark. It leaves out a false one, and early versions of Podman 4 have none. */
    async withStopMark(container: Container, signal: AbortSignal): Promise<Container | null> {
      const version = versionIn('libpod-api-version');
      if (version === undefined || container.state !== 'exited') return container;
      const answer = await get(`/libpod/containers/${container.id}/json`, signal, version);
      if (answer.status === 404) return null;
      const isStoppedByUser = fieldOf(jsonOf(answer), 'State', 'StoppedByUser') === true;
      return isStoppedByUser || Number.parseInt(version, 10) >= 5 ? { ...container, isStoppedByUser } : container;
    },
  };
}

/** Docker logs an error for each question about Swarm unless it is a manager, so /info comes first. */
async function askSwarm(read: (path: string) => Promise<unknown>): Promise<SwarmState | null> {
  const swarm = fieldOf(await read('/info'), 'Swarm');
  if (fieldOf(swarm, 'Error') || fieldOf(swarm, 'LocalNodeState') === 'pending')
    throw unavailable('this node is not ready. "docker info" shows why');
  if (fieldOf(swarm, 'ControlAvailable') !== true) return null;
  return findLacking(await read('/nodes'), await read('/services'), await read('/tasks'), Date.now());
}

/** @param root the directory with /run and /proc. */
export function askEngine(socket: string, root: string): Engine {
  // Docker removes this file when it ends in good order.
  const pidFile = `${socket.replace(/\.sock$/, '')}.pid`;
  const lives = (pid: string) => pid !== '' && existsSync(`${root}/proc/${pid}`);
  const runOf = (id: string, pid: string, beganMs: number) => ({
    id,
    pid,
    beganMs,
    // The option hidepid hides it.
    isVisible: lives(pid),
    hasAnswered: false,
    hungUpAt: Number.NEGATIVE_INFINITY,
  });
  /** The present run of the engine. */
  let run = runOf('', '', 0);
  const { get, open, follow, ping, isPodman, mayManageSwarm, withStopMark } = engineApi(socket, () => {
    run.hungUpAt = performance.now();
  });

  /** Null if only the engine itself can tell. */
  function statusByFiles(): 'stopped' | 'crashed' | null {
    const file = statSync(socket, { throwIfNoEntry: false });
    if (file === undefined) return 'stopped';
    const pid = existsSync(pidFile) ? readWord(pidFile) : '';
    if (pid === '' && (run.pid !== '' || (socket === root + ENGINE_SOCKETS.docker && isOnDemand(root))))
      return 'stopped';
    const id = `${pid} ${file.ctimeMs}`;
    if (id !== run.id)
      run = runOf(id, pid, Math.max(file.ctimeMs, statSync(pidFile, { throwIfNoEntry: false })?.ctimeMs ?? 0));
    if (!run.isVisible) return null;
    if (!lives(pid)) return existsSync(pidFile) ? 'crashed' : 'stopped';
    return performance.now() - run.hungUpAt < changeMs ? 'stopped' : null;
  }

  const isStarting = () => !run.hasAnswered && Math.abs(Date.now() - run.beganMs) < changeMs;

  async function describe(id: string, signal: AbortSignal): Promise<unknown> {
    const answer = await get(`/containers/${id}/json`, signal);
    return answer.status === 404 ? null : jsonOf(answer);
  }

  return {
    async status(signal) {
      const known = statusByFiles();
      if (known !== null) return known;
      try {
        // An engine that is starting takes connections long before it answers. The caller's timeout would be a failure.
        await ping(isStarting() ? AbortSignal.timeout(answerMs / 2) : signal);
        run.hasAnswered = true;
        return 'running';
      } catch (error) {
        // systemd leaves Podman's socket behind, and its containers do not need its service.
        const isLeft = isPodman() && systemCode(error) === 'ECONNREFUSED';
        return statusByFiles() ?? (isLeft || isStarting() ? 'stopped' : Promise.reject(error));
      }
    },
    list: async (signal) => parseList(jsonOf(await get('/containers/json?all=1', signal))),
    async inspect(id, signal) {
      const json = await describe(id, signal);
      return json === null ? null : withStopMark(parseContainer(json, isPodman()), signal);
    },
    async swarm(signal) {
      if (!mayManageSwarm()) return null;
      return askSwarm(async (path) => {
        if (statusByFiles() !== null) throw unavailable('its engine does not run');
        return jsonOf(await get(path, signal));
      });
    },
    async lastLines(id, signal) {
      const json = await describe(id, signal);
      if (json === null) return [];
      const log = await get(`/containers/${id}/logs?stdout=1&stderr=1&timestamps=1&tail=${logLines}`, signal);
      const { lastLinesOf } = await import('../../../core/host/containers/last-lines.ts');
      // Some drivers keep no log that can be read.
      return lastLinesOf(json, log.status === 200 ? log.body : new Uint8Array());
    },
    async openLog(id, part, signal) {
      if (statusByFiles() !== null) throw unavailable('its engine does not run');
      return bodyOfLog(await open(logPath(id, part), signal));
    },
    follow: (sinceMs, hear, signal) =>
      follow(
        `/events?since=${Math.floor(sinceMs / 1000)}&filters=${encodeURIComponent(EVENT_FILTERS)}`,
        (json) => {
          const event = parseEvent(json);
          if (event !== null) hear(event);
        },
        signal,
      ),
  };
}
