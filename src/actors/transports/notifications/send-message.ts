// Sends messages about alerts over HTTP and SMTP.
import { createHash, createHmac } from 'node:crypto';
import { type Answer, failureOf } from '../../../core/alerts/messages/answers.ts';
import type { Payload } from '../../../core/alerts/messages/payloads.ts';
import { type Receiver, withoutSecrets } from '../../../core/alerts/receiver.ts';
import { bearerTokenOf } from '../../../core/alerts/receiver-fields.ts';
import { describeError } from '../../../core/errors.ts';
import { isProxyUrl } from '../../../core/http-url.ts';
import { limits } from '../../../core/limits.ts';
import { durationText } from '../../../core/units.ts';
import { toUrl } from '../../../core/url.ts';
import { NotSent, type SendMessage } from '../../alerts/send-message.ts';
import { beginningOf, type HttpOptions, type HttpRequest, httpRequest, HttpTimeout } from '../outgoing/http-client.ts';
import { encodedWord } from './encoded-word.ts';
import { proxyFor } from './proxy.ts';
import { sendMail } from './send-mail.ts';

/** The maximum number of characters to show of an error message. */
const REASON_MAX = 250;
/** The maximum number of bytes to read from a response. */
const ANSWER_MAX = 16_384;
const UNTRUSTED = /self.signed certificate|unable to (?:verify the first|get local issuer) certificate/;

export const sendMessage: SendMessage = async (receiver, payload) => {
  const proxy = proxyFor(receiver, process.env);
  try {
    if (receiver.kind === 'email') await sendMail(receiver, payload, proxy);
    else await post(receiver, signed(receiver, payload, Date.now()), proxy);
  } catch (error) {
    const { failure, deferred } =
      error instanceof NotSent ? error : new NotSent({ fault: 'passing', reason: describeError(error), afterMs: null });
    // Remove secrets: servers quote the request in their answers, and users with the role viewer can read the reason.
    const reason = withoutSecrets(failure.reason, { ...receiver, proxy }).slice(0, REASON_MAX);
    const hint = UNTRUSTED.test(reason) ? '. To trust the server, put its certificate into the field ca' : '';
    throw new NotSent({ ...failure, reason: `${reason}${hint}` }, deferred);
  }
};

async function ask(request: HttpRequest, options: HttpOptions & { readonly proxy: string }): Promise<Answer> {
  const { proxy, timeoutMs } = options;
  if (proxy !== '' && !isProxyUrl(proxy))
    throw new Error('the proxy in HTTPS_PROXY or HTTP_PROXY cannot be used: write http://USER:PASSWORD@HOST:PORT');
  const response = await httpRequest(request, options).catch((error: unknown) => {
    const why = error instanceof HttpTimeout ? `within ${durationText(timeoutMs)}` : `(${describeError(error)})`;
    throw new Error(`no answer ${proxy === '' ? '' : `through the proxy ${toUrl(proxy).host} `}${why}`);
  });
  return { status: response.status, headers: response.headers, text: await beginningOf(response, ANSWER_MAX) };
}

async function post(receiver: Receiver, { url, body, ...payload }: Payload, proxy: string): Promise<void> {
  const { kind, ca } = receiver;
  const options = { proxy, ca, bearerToken: bearerTokenOf(receiver), timeoutMs: limits.alerts.sendMs };
  const headers = {
    'Content-Type': 'application/json',
    ...Object.fromEntries(Object.entries(payload.headers ?? {}).map(([name, text]) => [name, encodedWord(text)])),
  };
  let answer = await ask({ method: 'POST', url, body }, { ...options, headers });
  // Some services for heartbeats know only GET.
  if (kind === 'heartbeat' && [404, 405, 501].includes(answer.status))
    answer = await ask({ method: 'GET', url }, options);
  const failure = failureOf(kind, answer, Date.now());
  if (failure !== null) throw new NotSent(failure);
}

/** Alertmanager names an incident by the hash of its group's key. So vedette resolves those that Alertmanager has opened. */
function withHashedKey(payload: Payload): Payload {
  const event = JSON.parse(payload.body) as Readonly<Record<string, unknown>>;
  const field = 'dedup_key' in event ? 'dedup_key' : 'incident_key';
  const hash = createHash('sha256').update(String(event[field])).digest('hex');
  return { ...payload, body: JSON.stringify({ ...event, [field]: hash }) };
}

function signed({ kind, secret, alertmanager }: Receiver, payload: Payload, now: number): Payload {
  const { url, body } = payload;
  if (alertmanager?.type === 'pagerduty') return withHashedKey(payload);
  if (secret === '') return payload;
  if (kind === 'dingtalk') {
    const sign = createHmac('sha256', secret).update(`${now}\n${secret}`).digest('base64');
    return {
      ...payload,
      url: `${url}${url.includes('?') ? '&' : '?'}timestamp=${now}&sign=${encodeURIComponent(sign)}`,
    };
  }
  if (kind !== 'feishu') return payload;
  const timestamp = String(Math.floor(now / 1000));
  const sign = createHmac('sha256', `${timestamp}\n${secret}`).digest('base64');
  return { ...payload, body: JSON.stringify({ timestamp, sign, ...(JSON.parse(body) as object) }) };
}
