// Answers at the address that Prometheus had, for Grafana and the other services of a stack. They have no token.
//
// Invariant: no series is read or written here unless a flag allows it. A request then reaches only Prometheus's API, and only with the token
// of a viewer, or for writes that of an agent.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Agent, request as requestHttps } from 'node:https';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { describeError } from '../../../core/base/errors.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import type { Boundary } from '../boundary.ts';
import { serveRequests } from './http-boundary.ts';
import { http, POOL } from './node-http.ts';

export interface PortSettings {
  readonly listen: string;
  /** Its HTTP address. */
  readonly broker: string;
  readonly certs: string;
  /** That of the dashboard. */
  readonly url: string;
  readonly viewerToken: string;
  readonly opensQueries: boolean;
  /** Null refuses writes. */
  readonly agentToken: string | null;
  /** False while a file has a mistake. */
  isLoaded(): boolean;
  warn(message: string): void;
}

/** Anything may come before these paths, because Prometheus may have had a --web.route-prefix. */
const OWN_PATH = /\/(?:api\/v1\/.+|federate|metrics|-\/(?:healthy|ready|reload))$/;
const WRITES: Readonly<Record<string, string>> = {
  '/api/v1/write': '/prometheus/api/v1/write',
  '/api/v1/otlp/v1/metrics': '/otlp/v1/metrics',
};
const PASSED_HEADER = /^(?:accept(?:-encoding)?|content-(?:type|length|encoding)|x-prometheus-.*)$/;
const RELOAD_METRIC = 'prometheus_config_last_reload_successful';

export async function openPrometheusPort(settings: PortSettings): Promise<void> {
  const { broker, agentToken, viewerToken } = settings;
  const agent = new Agent({ ...POOL, ca: readFileSync(join(settings.certs, 'ca.crt')) });

  function handle(request: IncomingMessage, response: ServerResponse, boundary: Boundary): void {
    function answer(status: number, text: string): void {
      if (response.headersSent) response.destroy();
      else response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4' }).end(`${text}\n`);
    }
    /** The client may show the answer to nobody, so the log has it, too. */
    function refuse(what: string, variable: string): void {
      const message = `${settings.listen} has refused ${what} without a login. Use ${settings.url}/ with a token, or set ${variable}=true`;
      settings.warn(message);
      answer(403, message);
    }
    function pass(path: string, token: string): void {
      const passed = Object.entries(request.headers).filter(([name]) => PASSED_HEADER.test(name));
      const headers = { ...Object.fromEntries(passed), authorization: `Bearer ${token}` };
      const sent = requestHttps(`https://${broker}${path}`, { method: request.method, headers, agent }, (got) => {
        response.writeHead(got.statusCode ?? 502, got.headers);
        pipeline(got, response, () => {});
      });
      boundary.enclose(sent);
      sent.on('error', (error) => answer(503, `the broker does not answer: ${describeError(error)}`));
      // A query ends when its client goes away.
      response.on('close', () => response.writableFinished || sent.destroy());
      request.pipe(sent);
    }
    const { pathname = '', search = '' } = parseUrl(request.url ?? '', 'http://prometheus') ?? {};
    const [path] = OWN_PATH.exec(pathname) ?? [];
    if (path === undefined)
      return answer(
        pathname === '/' ? 200 : 404,
        `vedette has taken the place of Prometheus, and is at ${settings.url}/`,
      );
    if (path === '/metrics')
      return answer(200, `# TYPE ${RELOAD_METRIC} gauge\n${RELOAD_METRIC} ${Number(settings.isLoaded())}`);
    if (path === '/-/reload') return answer(200, 'vedette reads the files every few seconds. Its log names mistakes.');
    if (path.startsWith('/-/')) return pass(path === '/-/ready' ? '/readyz' : '/healthz', viewerToken);
    const write = WRITES[path];
    if (write === undefined && !settings.opensQueries) return refuse('a query', 'VEDETTE_OPEN_QUERIES');
    if (write === undefined) return pass(`/prometheus${path}${search}`, viewerToken);
    if (agentToken === null) return refuse('samples', 'VEDETTE_ACCEPT_WRITES');
    pass(write, agentToken);
  }

  const server = serveRequests(http.createServer(), handle);
  const { host, port } = splitAddress(settings.listen);
  // A job may scrape `localhost` by either version of IP. Without a host, Node.js listens for both.
  await once(server.listen(host === '0.0.0.0' ? { port } : { host, port }), 'listening');
}
