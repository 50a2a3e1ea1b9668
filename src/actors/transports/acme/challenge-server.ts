// Port 80 of a dashboard with a domain. It answers the challenges of the authority, and sends everybody else to HTTPS.
import { splitAddress } from '../../../core/base/text/units.ts';
import { cannotListen } from '../connection-problem.ts';
import { createNodeServer } from '../http/node-server.ts';

const CHALLENGE = /^\/\.well-known\/acme-challenge\/([\w-]+)$/;

/** @param origin that of the dashboard. @throws VedetteError FAILED_PRECONDITION if it cannot listen. */
export async function startChallengeServer(
  address: string,
  origin: string,
  challenges: ReadonlyMap<string, string>,
): Promise<{ stop(): void }> {
  const server = createNodeServer(null, ({ url = '/' }, response) => {
    const token = CHALLENGE.exec(url)?.[1];
    if (token === undefined) response.writeHead(308, { Location: origin + (url.startsWith('/') ? url : '/') }).end();
    else response.writeHead(challenges.has(token) ? 200 : 404).end(challenges.get(token));
  });
  const { host, port } = splitAddress(address);
  await new Promise<void>((resolve, reject) => {
    server.on('error', (error) => reject(cannotListen(address, 'acme-listen', error)));
    server.listen(port, host, resolve);
  });
  return { stop: () => server.close().closeAllConnections() };
}
