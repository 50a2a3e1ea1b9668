// `vedette api`: one request to the HTTP API of a broker. On a server, it needs no address, certificate or token, as curl does.
import type { Json } from '../../actors/base/api/table/json.ts';
import type { Method } from '../../actors/base/api/table/routes.ts';
import { describeError, invalidArgument } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { parseAddresses } from '../../core/base/text/units.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { createAskAny, listBrokers } from '../common/ask-brokers.ts';
import { adminCredentialsOf, credentialFlags } from '../common/connect.ts';
import { readTextFile } from '../common/files/read-file.ts';
import type { Command, Values } from '../common/flags.ts';
import { jsonLine } from '../common/print/printable.ts';
import { hint } from '../common/process/process.ts';
import { SUMMARIES } from '../summaries.ts';

const METHODS: readonly Method[] = ['GET', 'POST', 'PUT', 'DELETE'];
/** A query may take this much longer than other requests. */
const WAIT_MS = 60_000;

export const apiCommand: Command = {
  name: 'api',
  summary: SUMMARIES.api,
  words: '[METHOD] PATH [JSON]',
  details: 'METHOD is GET, POST, PUT or DELETE; by default GET. With - for JSON, the body is read from standard input.',
  flags: { brokers: brokersFlag, ...credentialFlags },
  run: runApi,
};

function bodyOf(word: string | undefined): unknown {
  if (word === undefined) return undefined;
  const written = word === '-' ? readTextFile(word) : word;
  if (written.length > limits.requests.fileBytesMax) throw invalidArgument('words', 'the body is too large');
  try {
    return JSON.parse(written);
  } catch (error) {
    throw invalidArgument('words', `the body is not JSON: ${describeError(error)}`);
  }
}

async function runApi(values: Values): Promise<number> {
  const named = METHODS.find((each) => each === values.words[0]?.toUpperCase());
  const [written = '', json, extra] = values.words.slice(named === undefined ? 0 : 1);
  const method = named ?? 'GET';
  const url = /^\/(?!\/)/.test(written) ? parseUrl(written, 'http://broker') : null;
  if (url === null || extra !== undefined || (method === 'GET' && json !== undefined))
    throw invalidArgument('words', "use: vedette api /api/v1/hosts, or vedette api PUT PATH '{…}'");
  const change = method === 'GET' ? undefined : { method, body: bodyOf(json) };
  const credentials = adminCredentialsOf(values);
  const brokers = await listBrokers(parseAddresses(values.text('brokers'), 'brokers'), credentials);
  const addresses = brokers.flatMap(({ state, httpAddress }) => (state === 'up' && httpAddress) || []);
  const askAny = createAskAny(addresses, credentials);
  const { status, body } = await askAny(url.pathname + url.search, { change, waitMs: WAIT_MS }).catch(
    (error: unknown) => {
      throw error instanceof SyntaxError ? invalidArgument('words', `${url.pathname} does not answer in JSON`) : error;
    },
  );
  process.stdout.write(jsonLine(body, process.stdout.isTTY ? 2 : 0));
  if (status < 400) return 0;
  hint(`vedette: status ${status}: ${(body as Partial<Json<'Failure'>>).error?.message ?? 'see the answer'}`);
  return 1;
}
