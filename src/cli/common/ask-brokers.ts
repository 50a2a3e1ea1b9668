// Sends requests to the HTTP address of any broker that answers and accepts them.
import { fillPath } from '../../actors/api/http-path.ts';
import type { Answer, AskBrokers, CallArguments, Json, RouteAt } from '../../actors/api/table/json.ts';
import { entryOf, splitKey } from '../../actors/api/table/routes.ts';
import { isRefusal } from '../../actors/dashboard/cluster-routes.ts';
import { unknownOutcome } from '../../actors/dashboard/unknown-outcome.ts';
import type { Credentials } from '../../actors/transports/credentials.ts';
import { createMonitorClients } from '../../actors/transports/grpc/grpc-client.ts';
import { describeError, unavailable, VedetteError } from '../../core/errors.ts';
import { parseAddresses } from '../../core/units.ts';
import { adminCredentialsOf } from './connect.ts';
import type { vedette } from '../../core/proto.ts';
import { createFetchJson } from './fetch-json.ts';
import type { Values } from './flags.ts';

const LIST_BROKERS_DEADLINE_MS = 2_000;

export type { AskBrokers };

type Texts = Readonly<Record<string, string>>;

/**
 * @param seeds gRPC addresses of some brokers.
 * @returns the list of brokers from the first seed that knows its cluster.
 * @throws VedetteError UNAUTHENTICATED as soon as a seed returns it; UNAVAILABLE with the problem of each seed if none has the list.
 */
export async function listBrokers(seeds: readonly string[], credentials: Credentials): Promise<vedette.v1.IBroker[]> {
  const clients = createMonitorClients(credentials);
  const problems: string[] = [];
  try {
    for (const seed of seeds) {
      try {
        const { brokers } = await clients.get(seed).listBrokers({}, { deadlineMs: LIST_BROKERS_DEADLINE_MS });
        if (brokers.some(({ httpAddress }) => httpAddress)) return brokers;
        problems.push(`${seed}: it does not know its cluster yet`);
      } catch (error) {
        // The other brokers would return the same error.
        if (error instanceof VedetteError && error.code === 'UNAUTHENTICATED') throw error;
        problems.push(`${seed}: ${describeError(error)}`);
      }
    }
  } finally {
    clients.close();
  }
  throw unavailable(`no broker could answer (${problems.join('; ')})`);
}

/** @returns a function that asks one broker after another, until one gives an answer other than 403. Seeds and credentials are in the flags. */
export async function findBrokers(values: Values, credentials = adminCredentialsOf(values)): Promise<AskBrokers> {
  const brokers = await listBrokers(parseAddresses(values.text('brokers'), 'brokers'), credentials);
  const addresses = brokers.flatMap(({ httpAddress }) => httpAddress || []);
  const fetchJson = createFetchJson(credentials);
  return async <Key extends RouteAt<'broker'>>(key: Key, ...[call]: CallArguments<Key>) => {
    const { params, query, body: sent } = (call ?? {}) as { params?: Texts; query?: Texts; body?: object };
    const [method, pattern] = splitKey(key);
    const path = fillPath(pattern, params, query);
    const change = method === 'GET' ? undefined : { method, body: sent };
    let problem: unknown = null;
    for (const address of addresses) {
      try {
        const { status, body } = await fetchJson(address, path, change, entryOf(key).waitMs);
        if (status < 400) return body as Answer<Key>;
        problem = errorIn(body);
        // Without tokens, a broker accepts changes only from its own host, so try the next one after a 403.
        if (!isRefusal(key, status)) break;
      } catch (error) {
        const unknown = unknownOutcome(key, error);
        if (unknown !== null) throw unknown;
        problem = unavailable(`${address} does not answer: ${describeError(error)}`);
      }
    }
    throw problem;
  };
}

function errorIn(body: unknown): VedetteError {
  const { code, message, field } = (body as Json<'Failure'>).error;
  return new VedetteError(code, message, field === undefined ? {} : { field });
}
