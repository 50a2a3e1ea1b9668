// HTTP on a local socket.
import type { Agent, IncomingMessage } from 'node:http';
import { parseAnswer } from '../../../core/host/containers/docker-api.ts';
import { unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { http } from '../http/node-http.ts';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

export interface SocketHttp {
  /** @param isAlone true for a connection of its own. */
  get(path: string, signal: AbortSignal, isAlone?: boolean): Promise<Answer>;
  /** Resolves when the answer begins, on a connection of its own. */
  open(path: string, signal: AbortSignal): Promise<IncomingMessage>;
  /** Passes on each line of JSON, on a connection of its own. Settles when that ends. */
  follow(path: string, hear: (json: unknown) => void, signal: AbortSignal): Promise<void>;
}

const { answerBytesMax, eventBytesMax } = limits.containers;

/** The error has no part of the answer, which may have secrets. @throws VedetteError UNAVAILABLE */
export function jsonOf({ status, body }: Answer): unknown {
  if (status !== 200) throw unavailable(`the answer has the status ${status}`);
  return parseAnswer(body.toString());
}

/** Questions share one connection. @param hungUp called when the server closes that. */
export function socketHttp(socketPath: string, hungUp: () => void = () => {}): SocketHttp {
  const shared = new http.Agent({ keepAlive: true, maxSockets: 1 });

  const request = (path: string, agent: Agent | false, signal: AbortSignal, take: (chunk: Buffer) => void) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const call = http.get({ socketPath, path, agent, signal }, (response) => {
        response.on('data', (chunk: Buffer) => {
          try {
            take(chunk);
          } catch (error) {
            call.destroy(error as Error);
          }
        });
        response.on('error', reject);
        response.on('end', () => resolve(response));
      });
      call.on('socket', (socket) => {
        if (agent === shared && !socket.listeners('end').includes(hungUp)) socket.on('end', hungUp);
      });
      call.on('error', (error: NodeJS.ErrnoException) => {
        if (call.reusedSocket && (error.code === 'EPIPE' || error.code === 'ECONNRESET')) hungUp();
        reject(error);
      });
    });

  return {
    async get(path, signal, isAlone = false) {
      const chunks: Buffer[] = [];
      let bytes = 0;
      const { statusCode = 0, headers } = await request(path, isAlone ? false : shared, signal, (chunk) => {
        bytes += chunk.length;
        if (bytes > answerBytesMax) throw unavailable(`the answer has more than ${answerBytesMax} bytes`);
        chunks.push(chunk);
      });
      return { status: statusCode, headers, body: Buffer.concat(chunks) };
    },
    open: (path, signal) =>
      new Promise((resolve, reject) =>
        http.get({ socketPath, path, agent: false, signal }, resolve).on('error', reject),
      ),
    async follow(path, hear, signal) {
      let rest = '';
      await request(path, false, signal, (chunk) => {
        // The fields that are used are ASCII, so a character may be cut here.
        const lines = (rest + chunk.toString()).split('\n');
        rest = lines.pop() ?? '';
        if (rest.length > eventBytesMax) throw unavailable(`an event has more than ${eventBytesMax} bytes`);
        for (const line of lines) if (line !== '') hear(parseAnswer(line));
      });
    },
  };
}
