// Orders one certificate from an ACME authority (RFC 8555), with the challenge http-01.
import acme from 'acme-client';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import { AskLater } from '../../dashboard/renewal.ts';
import { proxyFor } from '../notifications/proxy.ts';
import { beginningOf, httpRequest, retryAfterOf } from '../outgoing/http-client.ts';

export interface Order {
  readonly domain: string;
  readonly directoryUrl: string;
  /** PEM. */
  readonly accountKey: string;
  /** The answers that port 80 must give meanwhile, by token. */
  readonly challenges: Map<string, string>;
}

const { answerMs, answerBytesMax } = limits.upkeep.acme;

// Our own client trusts what the host trusts, and has limits. The library would also wait for as long as an authority asks.
acme.axios.defaults.adapter = async (config) => {
  const { method = 'GET', url = '' } = config;
  const headers = config.headers.toJSON(true) as Record<string, string>;
  const options = { headers, proxy: proxyFor({ url }, process.env), timeoutMs: answerMs };
  const request = { method: method.toUpperCase(), url, body: config.data as string | undefined };
  const response = await httpRequest(request, options).catch((error: unknown) => {
    throw new Error(`${toUrl(url).host} does not answer: ${describeError(error)}`);
  });
  const data = await beginningOf(response, answerBytesMax);
  const waitMs = retryAfterOf(response);
  if (response.status >= 429 && waitMs > 0) {
    const [, detail = `status ${response.status}`] = /"detail":\s*"((?:[^"\\]|\\.)*)"/.exec(data) ?? [];
    throw new AskLater(detail, waitMs);
  }
  return { status: response.status, statusText: '', headers: response.headers as Record<string, string>, data, config };
};

export const createKey = async (): Promise<string> => String(await acme.crypto.createPrivateEcdsaKey());

/** Resolves to a new key and its chain of certificates, in PEM. */
export async function orderCertificate({ domain, directoryUrl, accountKey, challenges }: Order): Promise<string> {
  const client = new acme.Client({ directoryUrl, accountKey, backoffMin: 1_000, backoffMax: 15_000 });
  // For an account that exists, the library sends an update, and an authority may refuse an empty one.
  await client.createAccount({ termsOfServiceAgreed: true, contact: [] });
  const key = await createKey();
  const [, csr] = await acme.crypto.createCsr({ altNames: [domain] }, key);
  const chain = await client.auto({
    csr,
    challengePriority: ['http-01'],
    // Behind NAT, a server often cannot reach its own public address.
    skipChallengeVerification: true,
    challengeCreateFn: async (_, { token }, answer) => void challenges.set(token, answer),
    challengeRemoveFn: async (_, { token }) => void challenges.delete(token),
  });
  return key + chain;
}
