// Sends the requests of Prometheus's remote write protocol over HTTP.
import { describeError, invalidArgument, unavailable } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { quotedAddress } from '../../core/base/net/secrets.ts';
import { checkLogin } from '../../core/base/net/url-login.ts';
import { isUrl, toUrl } from '../../core/base/net/url.ts';
import { compressSnappy } from '../base/stores/snappy.ts';
import type { RemoteWriteTarget } from '../features/remote-write/remote-writers.ts';
import { beginningOf, type HttpOptions, httpRequest, retryAfterOf } from './outgoing/http-client.ts';

const ANSWER_SHOWN = 200;
/** These statuses are about the address, the login or the load. The rows themselves may be accepted later. */
const RETRIED: ReadonlySet<number> = new Set([401, 403, 404, 405, 407, 408, 429]);
/** It accepts them in any version. Its answers have the header `X-Server-Hostname`. */
const VICTORIA_METRICS =
  'the receiver seems to be VictoriaMetrics, which does not store them as they are. It makes NAME_bucket, NAME_count and NAME_sum of them, and its older versions drop them';
const HEADERS = {
  'content-type': 'application/x-protobuf',
  'content-encoding': 'snappy',
  'x-prometheus-remote-write-version': '0.1.0',
};

/** @param url may have a user and a password. @throws VedetteError INVALID_ARGUMENT if it is not an HTTP or HTTPS URL. */
export function openRemoteWriteTarget(url: string, given: Partial<HttpOptions> = {}): RemoteWriteTarget {
  checkLogin(url, 'remote-write', '--remote-write');
  if (!isUrl(url) || !/^https?:$/.test(toUrl(url).protocol))
    throw invalidArgument(
      'remote-write',
      `--remote-write ${quotedAddress(url)} is not a URL such as http://victoria:8428/api/v1/write`,
    );
  const { host, pathname } = toUrl(url);
  const headers = { ...given.headers, ...HEADERS };
  const options = { timeoutMs: limits.remoteWrite.requestMs, keepAlive: true, ...given, headers };

  return {
    name: `${host}${pathname}`,
    async send(rows) {
      const request = { method: 'POST', url, body: compressSnappy(rows) };
      const response = await httpRequest(request, options).catch((error: unknown) => {
        throw unavailable(`no response (${describeError(error)})`);
      });
      const answer = (await beginningOf(response, ANSWER_SHOWN)).trim();
      if (response.status >= 200 && response.status < 300)
        return response.headers['x-server-hostname'] === undefined ? '' : VICTORIA_METRICS;
      if (response.status < 400)
        throw unavailable(
          `it has moved to ${response.headers.location ?? 'another address'}: use this address with --remote-write`,
        );
      const reason = `HTTP ${response.status}: ${answer}`;
      // Prometheus answers with 500 if it takes no native histograms, or finds one invalid. Another attempt would only hold up all samples.
      const refusesHistograms = response.status === 500 && /\bhistograms?\b/i.test(answer);
      throw (response.status >= 500 && !refusesHistograms) || RETRIED.has(response.status)
        ? unavailable(reason, retryAfterOf(response))
        : invalidArgument('body', reason);
    },
  };
}
