// The relay stands between an installed agent and the socket of an engine, which gives root to whoever can use it.
//
//   agent ── seven questions ──▶ relay ── GET ──▶ Docker or Podman
//
// Invariants
//   1. No text of a request reaches the engine, but numbers, and the id of a container that the engine has named to the relay.
//   2. An answer has only the fields of core/host/containers/container.ts and swarm.ts. It has log lines only if the relay's own flags allow them.
import { rmSync, statSync } from 'node:fs';
import type { Server, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import {
  type Container,
  type ContainerEvent,
  lastingName,
  type Listed,
} from '../../../core/host/containers/container.ts';
import type { SwarmState } from '../../../core/host/containers/swarm.ts';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Line } from '../../../core/host/log-lines/lines.ts';
import { matchesAny } from '../../../core/host/log-search/scope.ts';
import type { Engine } from '../../agent/watch/containers/engine.ts';
import { http } from '../http/node-http.ts';
import { jsonOf, socketHttp } from './socket-http.ts';
import { serveRequests } from '../http/http-boundary.ts';

const QUESTION =
  /^\/(?:status|list|swarm|(?:inspect|lines)\/[0-9a-f]{64}|log\/[0-9a-f]{64}(?:\/\d{1,15}){3}|events\/\d{1,15})$/;
const CONNECTIONS_MAX = 32;
/** An agent that does not read its events is cut off. */
const UNSENT_BYTES_MAX = limits.containers.eventBytesMax;
const FAILED = 502;

/** @param logs globs for the containers whose whole logs it passes on. */
export async function serveRelay(
  engine: Engine,
  socket: string,
  hasLines: boolean,
  logs: readonly string[] = [],
): Promise<Server> {
  const isAllowed = matchesAny(logs);
  let listed = new Set<string>();
  /** The containers of the last events, oldest first. */
  const heard = new BoundedMap<string, true>(limits.containers.followedMax);

  function passOn(event: ContainerEvent, response: ServerResponse): void {
    heard.set(event.id, true);
    if (response.writableLength > UNSENT_BYTES_MAX) response.destroy();
    else response.write(`${JSON.stringify(event)}\n`);
  }

  async function passOnLog(id: string, numbers: readonly string[], response: ServerResponse, signal: AbortSignal) {
    const container = await engine.inspect(id, signal);
    if (container === null) return;
    if (!isAllowed(lastingName(container.name))) throw unavailable('the --logs of its relay does not allow it');
    const [fromMs = 0, toMs = 0, tail = 0] = numbers.map(Number);
    await pipeline(await engine.openLog(id, { fromMs, toMs, tail }, signal), response);
  }

  async function answer(path: string, response: ServerResponse, signal: AbortSignal): Promise<unknown> {
    const [, question, word = '', ...numbers] = path.split('/');
    if (question === 'status') return engine.status(signal);
    if (question === 'swarm') return engine.swarm(signal);
    if (question === 'events') return engine.follow(Number(word), (event) => passOn(event, response), signal);
    if (question === 'list') {
      const list = await engine.list(signal);
      listed = new Set(list.map(({ id }) => id));
      return list;
    }
    // After a restart of the relay, the agent must not take its containers for removed.
    if (listed.size === 0) await answer('/list', response, signal);
    const isKnown = listed.has(word) || heard.has(word);
    if (question === 'inspect') return isKnown ? engine.inspect(word, signal) : null;
    if (question === 'log') return isKnown ? passOnLog(word, numbers, response, signal) : undefined;
    return isKnown && hasLines ? engine.lastLines(word, signal) : [];
  }

  const server = serveRequests(http.createServer({ keepAliveTimeout: 0 }), ({ method, url = '' }, response) => {
    if (method !== 'GET' || !QUESTION.test(url)) return void response.writeHead(404).end();
    const leaving = new AbortController();
    response.on('close', () => response.writableEnded || leaving.abort());
    return answer(url, response, leaving.signal).then(
      (json) => response.writableEnded || response.end(JSON.stringify(json)),
      (error: unknown) =>
        url.startsWith('/events') || response.headersSent
          ? response.end()
          : response.writeHead(FAILED).end(describeError(error)),
    );
  });
  server.maxConnections = CONNECTIONS_MAX;
  rmSync(socket, { force: true });
  // The listener stays, because a connection that cannot be accepted is an error, too.
  await new Promise<void>((resolve, reject) => server.on('error', reject).listen(socket, resolve));
  return server;
}

/** Only root may look into Podman's directory. A relay outlives its engine, so in doubt the engine is there. */
function mayExist(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}

export function askRelay(socket: string, engineSocket: string): Engine {
  const { get, open, follow } = socketHttp(socket);

  async function ask<T>(path: string, signal: AbortSignal): Promise<T> {
    const answer = await get(path, signal);
    if (answer.status === FAILED) throw unavailable(answer.body.toString());
    return jsonOf(answer) as T;
  }

  return {
    async status(signal) {
      if (mayExist(socket)) return ask('/status', signal);
      // systemd removes the socket when the relay ends.
      if (mayExist(engineSocket)) throw unavailable(`its relay does not run: ${socket} is missing`);
      return 'stopped';
    },
    list: (signal) => ask<Listed[]>('/list', signal),
    inspect: (id, signal) => ask<Container | null>(`/inspect/${id}`, signal),
    swarm: (signal) => ask<SwarmState | null>('/swarm', signal),
    lastLines: (id, signal) => ask<Line[]>(`/lines/${id}`, signal),
    async openLog(id, { fromMs, toMs, tail }, signal) {
      const answer = await open(`/log/${id}/${Math.floor(fromMs)}/${Math.floor(toMs)}/${tail}`, signal);
      if (answer.statusCode === 200) return answer;
      throw unavailable((await text(answer)) || `its relay answers with status ${answer.statusCode}`);
    },
    follow: (sinceMs, hear, signal) =>
      follow(`/events/${Math.floor(sinceMs)}`, (json) => hear(json as ContainerEvent), signal),
  };
}
