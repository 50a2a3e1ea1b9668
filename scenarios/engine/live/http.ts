// JSON over HTTP, from brokers and the dashboard.
import { json } from 'node:stream/consumers';
import { httpRequest } from '../../../src/actors/transports/outgoing/http-client.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { FetchJson } from '../../../src/actors/dashboard/cluster-routes.ts';

const TIMEOUT_MS = 1_500;
/** For changes that the brokers have to agree on. */
const CHANGE_TIMEOUT_MS = 10_000;
/** A broker loads code for its first document, which is slow on a busy machine. */
const DOCUMENT_TIMEOUT_MS = 60_000;

const QUICK = { timeoutMs: TIMEOUT_MS, keepAlive: true };
/** A change must not be sent twice, so it has its own connection. */
const CHANGE = { timeoutMs: TIMEOUT_MS, headers: { 'Content-Type': 'application/json' } };

/** Rejects if no answer comes in time, or if it is not JSON. */
export const fetchJson: FetchJson = async (address, path, change) => {
  const isDocument = change?.method === 'PUT' && !path.startsWith('/api/v1/faults/');
  const slow = isDocument
    ? { timeoutMs: DOCUMENT_TIMEOUT_MS }
    : path.startsWith('/api/v1/cluster/') && { timeoutMs: CHANGE_TIMEOUT_MS };
  const { status, body } = await httpRequest(
    { method: change?.method ?? 'GET', url: `http://${address}${path}`, body: JSON.stringify(change?.body) },
    change === undefined ? QUICK : { ...CHANGE, ...slow },
  );
  return { status, body: await json(body) };
};

/** @throws VedetteError with the server's message if the status is 300 or higher. */
export async function askJson<T>(...request: Parameters<FetchJson>): Promise<T> {
  const { status, body } = await fetchJson(...request);
  if (status < 300) return body as T;
  const { error } = body as { readonly error?: { readonly message?: string } };
  throw new VedetteError('FAILED_PRECONDITION', error?.message ?? `${request[1]} answered ${status}`);
}

/** Like `askJson`, but tries up to ten times, because a busy process may answer too late. An error status or a refused connection is final. */
export async function askWithRetries<T>(...request: Parameters<FetchJson>): Promise<T> {
  for (let attempt = 1; ; attempt++)
    try {
      return await askJson<T>(...request);
    } catch (error) {
      if (attempt === ATTEMPTS || isRefused(error) || error instanceof VedetteError) throw error;
    }
}
const ATTEMPTS = 10;

/** True if the connection was refused, which means that the process is gone, not just silent. */
export const isRefused = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED';
