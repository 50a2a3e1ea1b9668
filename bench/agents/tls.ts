// The certificates of `bench agents`, and requests to its stores.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type Agent, request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';

/** The launcher that users run. It chooses the flags of Node.js. */
export const launcher = fileURLToPath(new URL('bin/vedette', packageRoot));

export interface Tls {
  readonly directory: string;
  /** Asks a server on loopback with the brokers' certificate. Rejects unless the answer is a success. @param posted is sent as JSON, unless it is a Buffer. */
  ask(port: number, path: string, posted?: object): Promise<string>;
}

export function createTls(directory: string): Tls {
  execFileSync(launcher, ['certs', 'init', '--dir', directory, '--hosts', '127.0.0.1']);
  return openTls(directory);
}

/** Uses the certificates that are in the directory. @param agent false opens a connection for each request. */
export function openTls(directory: string, agent: Agent | false = false): Tls {
  const [ca, cert, key] = ['ca.crt', 'broker.crt', 'broker.key'].map((name) => readFileSync(`${directory}/${name}`));
  return {
    directory,
    ask: (port, path, posted) =>
      new Promise((resolve, reject) => {
        const isBytes = Buffer.isBuffer(posted);
        const post = posted && { method: 'POST', headers: isBytes ? {} : { 'content-type': 'application/json' } };
        request({ host: '127.0.0.1', port, path, ca, cert, key, agent, timeout: 30_000, ...post })
          .on('response', (answer) =>
            text(answer).then((body) => {
              if ((answer.statusCode ?? 0) < 300) resolve(body);
              else reject(new Error(`${path} answered ${answer.statusCode}: ${body.trim()}`));
            }, reject),
          )
          .on('timeout', () => reject(new Error(`${path} got no answer`)))
          .on('error', reject)
          .end(isBytes ? posted : JSON.stringify(posted));
      }),
  };
}

export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  await Promise.all(servers.map((server) => new Promise<void>((done) => server.listen(0, '127.0.0.1', done))));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}
