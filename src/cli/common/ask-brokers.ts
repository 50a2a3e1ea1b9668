// Sends requests to the HTTP address of any broker that answers and accepts them.
//
// Invariant: a change that may have reached a broker is never sent again. A paused broker applies it when it resumes.
import { fillPath } from '../../actors/base/api/http-path.ts';
import type { Answer, AskBrokers, CallArguments, Json, RouteAt } from '../../actors/base/api/table/json.ts';
import { entryOf, splitKey } from '../../actors/base/api/table/routes.ts';
import { type ChangeRequest, type FetchJson, isRefusal } from '../../actors/dashboard/cluster-routes.ts';
import { firstAnswer, type FirstAnswerOptions, isTimeout } from '../../actors/dashboard/brokers/first-answer.ts';
import type { Credentials } from '../../actors/transports/credentials.ts';
import { describeError, hasCode, unavailable, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { adminCredentialsOf } from './connect.ts';
import type { vedette } from '../../core/data/proto/proto.ts';
import { createFetchJson } from './fetch-json.ts';
import type { Values } from './flags.ts';
import { patientClients, patiently } from './patience.ts';
import { outcomeIsUnknown } from '../../actors/dashboard/brokers/unknown-outcome.ts';

const { answerMs, nextBrokerMs } = limits.commands;

export type { AskBrokers };

type Texts = Readonly<Record<string, string>>;
type Reply = Awaited<ReturnType<FetchJson>>;

/** Returns the first answer. While a broker is slow, the next one is asked too, so `ask` must change nothing. */
export function askInTurn<T>(
  addresses: readonly string[],
  ask: (address: string, signal: AbortSignal) => Promise<T>,
  isWorking?: FirstAnswerOptions<string>['isWorking'],
): Promise<T> {
  return patiently(
    firstAnswer(addresses, ask, {
      clock: createRealClock(),
      timeoutMs: nextBrokerMs,
      isWorking,
      // The other brokers would return the same error.
      isRetryable: (error) => !(error instanceof SyntaxError || hasCode(error, 'UNAUTHENTICATED')),
      nameOf: String,
      failureMessage: 'no broker could answer',
    }),
  );
}

/**
 * @param seeds gRPC addresses of some brokers.
 * @returns the list of brokers from the first seed that knows its cluster.
 * @throws VedetteError UNAUTHENTICATED as soon as a seed returns it; UNAVAILABLE with the problem of each seed if none has the list.
 */
export function listBrokers(seeds: readonly string[], credentials: Credentials): Promise<vedette.v1.IBroker[]> {
  const clients = patientClients(credentials);
  return askInTurn(seeds, async (seed, signal) => {
    const { brokers } = await clients.get(seed).listBrokers({}, { deadlineMs: answerMs, signal });
    if (brokers.some(({ httpAddress }) => httpAddress)) return brokers;
    throw unavailable('it does not know its cluster yet');
  }).finally(() => clients.close());
}

interface Request {
  readonly change?: ChangeRequest | undefined;
  /** How much longer than usual the broker may hold the request. */
  readonly waitMs?: number | undefined;
  /** True if another broker may accept a request that one has answered with this status. */
  readonly isRefusal?: (status: number) => boolean;
  /** Tells the user how to find out whether the change was made. */
  readonly howToCheck?: string | undefined;
}

interface Answered {
  readonly address: string;
  readonly reply: Reply;
}

function unlessUnavailable(error: unknown): null {
  if (hasCode(error, 'UNAVAILABLE')) return null;
  throw error;
}

/** Returns a function that gives the first reply that is no refusal, or else the last one. */
export function createAskAny(httpAddresses: readonly string[], credentials: Credentials) {
  const fetchJson = createFetchJson(credentials, answerMs);
  /** The broker that answered last comes first, so that a frozen one delays only one request. */
  let addresses = httpAddresses;
  const ping = (address: string) => fetchJson(address, '/healthz').then(() => address);
  const isWorking = (address: string) => ping(address).then(Boolean, () => false);

  async function askOne(candidates: readonly string[], path: string, request: Request): Promise<Answered> {
    const { change, waitMs, howToCheck = 'Check whether the change was made' } = request;
    const send = async (address: string) => ({ address, reply: await fetchJson(address, path, change, waitMs) });
    if (change === undefined) return askInTurn(candidates, send, isWorking);
    const address = await askInTurn(candidates, ping);
    return patiently(send(address)).catch((error: unknown) => {
      if (error instanceof SyntaxError) throw error;
      if (isTimeout(error)) throw outcomeIsUnknown(error, howToCheck);
      // Nothing was sent.
      const others = candidates.filter((other) => other !== address);
      if (others.length > 0) return askOne(others, path, request);
      throw unavailable(`${address} does not answer: ${describeError(error)}`);
    });
  }

  return async (path: string, request: Request): Promise<Reply> => {
    let { address, reply } = await askOne(addresses, path, request);
    for (let others = addresses; request.isRefusal?.(reply.status); ) {
      others = others.filter((other) => other !== address);
      // A refusal says more than the silence of the other brokers.
      const next = others.length === 0 ? null : await askOne(others, path, request).catch(unlessUnavailable);
      if (next === null) return reply;
      ({ address, reply } = next);
    }
    addresses = [...new Set([address, ...addresses])];
    return reply;
  };
}

/** @returns a function that asks one broker after another, until one gives an answer other than 403. Seeds and credentials are in the flags. */
export async function findBrokers(values: Values, credentials = adminCredentialsOf(values)): Promise<AskBrokers> {
  const brokers = await listBrokers(parseAddresses(values.text('brokers'), 'brokers'), credentials);
  const addresses = brokers.flatMap(({ httpAddress }) => httpAddress || []);
  const askAny = createAskAny(addresses, credentials);
  return async <Key extends RouteAt<'broker'>>(key: Key, ...[call]: CallArguments<Key>) => {
    const { params, query, body: sent } = (call ?? {}) as { params?: Texts; query?: Texts; body?: object };
    const [method, pattern] = splitKey(key);
    const { status, body } = await askAny(fillPath(pattern, params, query), {
      change: method === 'GET' ? undefined : { method, body: sent },
      waitMs: entryOf(key).waitMs,
      // Without tokens, a broker accepts changes only from its own host, so try the next one after a 403.
      isRefusal,
      howToCheck: entryOf(key).ifOutcomeUnknown,
    });
    if (status >= 400) throw errorIn(body);
    return body as Answer<Key>;
  };
}

function errorIn(body: unknown): VedetteError {
  const { code, message, field } = (body as Json<'Failure'>).error;
  return new VedetteError(code, message, field === undefined ? {} : { field });
}
