// Sends the requests of Prometheus's remote write protocol over HTTP.
import SnappyJS from 'snappyjs';
import { invalidArgument, unavailable } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { quotedAddress } from '../../core/secrets.ts';
import type { RemoteWriteTarget } from '../protocols/remote-writers.ts';
import { describeFetchError, isRedirect, splitCredentials } from './fetch-text.ts';

const ANSWER_SHOWN = 200;
/** These statuses are about the address, the login or the load. The rows themselves may be accepted later. */
const RETRIED: ReadonlySet<number> = new Set([401, 403, 404, 405, 408, 429]);

/** @param text a URL, which may have a user and a password. @throws VedetteError INVALID_ARGUMENT if it is not an HTTP or HTTPS URL. */
export function openRemoteWriteTarget(text: string): RemoteWriteTarget {
  if (!URL.canParse(text) || !/^https?:$/.test(new URL(text).protocol))
    throw invalidArgument(
      'remote-write',
      `--remote-write ${quotedAddress(text)} is not a URL such as http://victoria:8428/api/v1/write`,
    );
  const { url, headers: login } = splitCredentials(text);
  const headers = {
    ...login,
    'Content-Type': 'application/x-protobuf',
    'Content-Encoding': 'snappy',
    'X-Prometheus-Remote-Write-Version': '0.1.0',
    'User-Agent': 'vedette',
  };

  return {
    name: `${url.host}${url.pathname}`,
    async send(body) {
      const request = { method: 'POST', headers, body: Buffer.from(SnappyJS.compress(body)) };
      const signal = AbortSignal.timeout(limits.remoteWrite.requestMs);
      const response = await fetch(url, { ...request, signal, redirect: 'manual' }).catch((error: unknown) => {
        throw unavailable(`no response (${describeFetchError(error)})`);
      });
      const answer = await beginningOf(response);
      if (response.ok) return;
      if (isRedirect(response))
        throw unavailable(
          `it has moved to ${response.headers.get('location') ?? 'another address'}: use this address with --remote-write`,
        );
      const reason = `HTTP ${response.status}: ${answer}`;
      throw response.status >= 500 || RETRIED.has(response.status)
        ? unavailable(reason, retryAfterOf(response))
        : invalidArgument('body', reason);
    },
  };
}

/** The header has seconds or a date. A date is compared with the receiver's own clock. */
function retryAfterOf({ headers }: Response): number {
  const text = headers.get('retry-after')?.trim() ?? '';
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.parse(headers.get('date') ?? '');
  return ms > 0 ? ms : 0;
}

/** Reads only as much of the body as an error message shows. Never rejects. */
async function beginningOf({ body }: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  try {
    for await (const chunk of body ?? []) {
      text += decoder.decode(chunk as Uint8Array, { stream: true });
      if (text.length >= ANSWER_SHOWN) break;
    }
  } catch {
    // The status already says whether the rows were accepted.
  }
  return text.slice(0, ANSWER_SHOWN).trim();
}
