// Gets the page of a service over HTTP, and tells a refusal from a server that is busy or down.
import { describeError } from '../../../../core/base/errors.ts';
import type { PageAddress } from '../../../../core/host/services/nginx-pages.ts';
import { Busy, type HttpAccess, type Network, Refusal } from './reader.ts';

export async function* servicePage(
  { fetchPage }: Network,
  { address, serverName, socketPath }: PageAddress,
  signal: AbortSignal,
  { remedy, ...login }: Pick<HttpAccess, 'basicAuth'> & { readonly remedy: string | undefined },
): AsyncIterable<string> {
  const headers = serverName === undefined ? {} : { host: serverName };
  try {
    // A certificate is for the public name of a server, and this connection stays on the host.
    yield* fetchPage(address, signal, {
      ...login,
      redirectsMax: undefined,
      insecure: true,
      headers,
      serverName,
      socketPath,
    });
  } catch (error) {
    const message = describeError(error);
    if (/^HTTP (?:5|429)/.test(message)) throw new Busy(message);
    if (message.startsWith('HTTP ')) throw new Refusal(`${address} answers with ${message}.`, remedy);
    if (message.startsWith('the TLS handshake failed')) throw new Refusal(`At ${address}, ${message}.`, remedy);
    throw error;
  }
}
