// The two systems that `import` and `compare` ask: a Prometheus, and this cluster. Both answer Prometheus's HTTP API.
import { compressSnappy } from '../../actors/base/stores/snappy.ts';
import type { AdminClient } from '../../actors/transports/grpc/admin-client.ts';
import { callDefinition } from '../../actors/transports/grpc/grpc-definitions.ts';
import { beginningOf, httpRequest, type HttpResponse } from '../../actors/transports/outgoing/http-client.ts';
import { crc32c } from '../../actors/base/stores/native-functions.ts';
import { describeError, invalidArgument, unavailable, VedetteError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { isObject } from '../../core/base/is-object.ts';
import { limits } from '../../core/base/limits.ts';
import type { vedette } from '../../core/data/proto/proto.ts';
import { type ChunkedSeries, encodeReadRequest, readFrames } from '../../core/data/protocols/remote-read.ts';
import { quotedAddress } from '../../core/base/net/secrets.ts';
import { MINUTE_MS, sizeText } from '../../core/base/text/units.ts';
import { checkLogin } from '../../core/base/net/url-login.ts';
import { brokersFlag } from '../common/ask-cluster.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Flags, Values } from '../common/flags.ts';
import { httpOptionsOf, prometheusHttpFlags } from '../common/http-flags.ts';
import { hint } from '../common/process/process.ts';
import { periodOf, SINCE_HELP, timeOf } from '../common/time-range.ts';
import { readYaml } from '../common/files/yaml.ts';

export type Labels = Readonly<Record<string, string>>;
export type Point = readonly [seconds: number, value: string];
/** A native histogram. Its buckets ascend, and the empty ones are missing. */
export interface Histogram {
  readonly count: string;
  readonly sum: string;
  readonly buckets?: readonly (readonly [closedEnds: number, lower: string, upper: string, count: string])[];
}
export type Value = string | Histogram;
export interface ResultSeries {
  readonly metric: Labels;
  /** Missing if it has only native histograms. */
  readonly values?: readonly Point[];
  readonly histograms?: readonly (readonly [seconds: number, histogram: Histogram])[];
}

export type Vector = { readonly result: readonly { readonly metric: Labels; readonly value: Point }[] };

/** Calls a path after `/api/v1/`. @throws VedetteError */
export type Api = <Data>(path: string, parameters?: Labels) => Promise<{ data: Data; warnings?: readonly string[] }>;

export interface Prometheus {
  /** The URL without its login. */
  readonly name: string;
  readonly api: Api;
  /** Both ends are inclusive, but chunks may reach beyond them. @param patterns a regular expression for each label. */
  read(startMs: Millis, endMs: Millis, patterns?: Labels): AsyncIterable<ChunkedSeries>;
}

export const systemFlags: Flags = {
  since: { value: 'DURATION', help: `${SINCE_HELP} (default: all that Prometheus has)` },
  'host-id': {
    value: 'ID',
    help: 'the host on which Prometheus runs, for targets such as localhost:9100 (default: found by the URL)',
  },
  brokers: brokersFlag,
  ...credentialFlags,
  ...prometheusHttpFlags,
  json: { help: 'print the result as JSON' },
};

export const PROGRESS_MS = 5_000;
const { answerMs, answerBytesMax, storeMs } = limits.imports;
const READ_HEADERS = {
  'content-type': 'application/x-protobuf',
  'content-encoding': 'snappy',
  'x-prometheus-remote-read-version': '0.1.0',
};
const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

function urlOf({ words: [subcommand, text, extra] }: Values): URL {
  const usage = `vedette prometheus ${subcommand} takes the URL of Prometheus, such as http://127.0.0.1:9090`;
  if (text === undefined) throw invalidArgument('words', usage);
  checkLogin(text, 'words', 'the URL');
  const written = text.includes('://') ? text : `http://${text}`;
  if (extra !== undefined || !URL.canParse(written) || !/^https?:/i.test(written))
    throw invalidArgument('words', `${usage}, not ${quotedAddress(extra ?? text)}`);
  const url = new URL(written);
  url.pathname = url.pathname.replace(/(?:\/api\/v1\/read|\/graph)?\/*$/, '/');
  return url;
}

export function openPrometheus(values: Values): Prometheus {
  const url = urlOf(values);
  const name = `${url.origin}${url.pathname}`.replace(/\/$/, '');
  const given = httpOptionsOf(values, 'prometheus');
  const [forGet, forForm, forRead] = [{}, FORM, READ_HEADERS].map((headers) => ({
    ...{ ...given, timeoutMs: answerMs, keepAlive: true },
    headers: { ...given.headers, ...headers },
  }));
  const login =
    url.username === '' && values.optional('prometheus-token-file') === undefined
      ? 'Put a login into the URL, or use --prometheus-token-file'
      : 'It has refused the login';
  function failed(error: unknown): VedetteError {
    if (error instanceof VedetteError) return error;
    const advice = /self-signed|unable to (?:verify|get)/.test(describeError(error))
      ? '. Name its authority with --prometheus-ca'
      : '';
    return unavailable(`Prometheus at ${name}: ${describeError(error)}${advice}`);
  }

  async function call(path: string, options = forGet, body?: string | Uint8Array): Promise<HttpResponse> {
    const request = { method: body === undefined ? 'GET' : 'POST', url: new URL(`api/v1/${path}`, url).href, body };
    const response = await httpRequest(request, { timeoutMs: answerMs, ...options });
    if (response.status === 200) return response;
    const { status, headers } = response;
    const text = (await beginningOf(response, 300)).trim();
    const advice = [401, 403].includes(status)
      ? login
      : headers.location === undefined
        ? text
        : `It has moved to ${headers.location}`;
    const message = `${name}/api/v1/${path.split('?')[0]} answers with HTTP ${status}. ${advice}`;
    throw status >= 500 || status === 429 ? unavailable(message) : invalidArgument('words', message);
  }

  async function api(path: string, parameters: Labels = {}): Promise<unknown> {
    const form = new URLSearchParams(parameters).toString();
    // A query may be too long for a URL.
    const { body } = await ('query' in parameters ? call(path, forForm, form) : call(form ? `${path}?${form}` : path));
    const pieces: Buffer[] = [];
    let bytes = 0;
    for await (const piece of body) {
      if ((bytes += piece.length) > answerBytesMax) throw new Error(`an answer is over ${sizeText(answerBytesMax)}`);
      pieces.push(piece);
    }
    const text = Buffer.concat(pieces).toString();
    if (/^\s*\{\s*"status"\s*:\s*"success"/.test(text)) return JSON.parse(text);
    throw invalidArgument(
      'words',
      `${name} is no Prometheus: /api/v1/${path} gives ${JSON.stringify(text.slice(0, 80))}`,
    );
  }

  return {
    name,
    api: ((path, parameters) => api(path, parameters).catch((error: unknown) => Promise.reject(failed(error)))) as Api,
    async *read(startMs, endMs, patterns = {}) {
      try {
        const request = compressSnappy(encodeReadRequest(startMs, endMs, patterns));
        yield* seriesIn(await call('read', forRead, Buffer.from(request)), name);
      } catch (error) {
        throw failed(error);
      }
    },
  };
}

async function* seriesIn(response: HttpResponse, name: string): AsyncIterable<ChunkedSeries> {
  // An answer without series may have no type.
  if (response.headers['content-type']?.includes('streamed') === false) {
    response.close();
    throw invalidArgument(
      'words',
      `${name} does not stream the chunks of a remote read, as Prometheus does since 2.13`,
    );
  }
  let rest: Buffer = Buffer.alloc(0);
  for await (const piece of response.body) {
    rest = rest.length === 0 ? piece : Buffer.concat([rest, piece]);
    const { series, length } = readFrames(rest, crc32c);
    rest = rest.subarray(length);
    yield* series;
  }
  // If Prometheus fails after its first frame, it appends the reason.
  if (rest.length > 0) throw new Error(`its answer ends with ${JSON.stringify(rest.toString('latin1').slice(-200))}`);
}

export const vedetteApi =
  (client: AdminClient): Api =>
  async (path, parameters = {}) => {
    const request = { path, parameters: new URLSearchParams(parameters).toString() };
    const timeouts = { attemptMs: MINUTE_MS, deadlineMs: 2 * MINUTE_MS };
    for (let attempt = 1; ; attempt++) {
      const { status, body } = await client.ask(callDefinition.prometheus, request, timeouts);
      const answer = JSON.parse(Buffer.from(body).toString()) as { error?: string; errorType?: string };
      if (status === 200) return answer as never;
      // The brokers keep what they have read of new files, so the next attempt has less to do.
      if (answer.errorType !== 'timeout' || attempt === limits.imports.readAttempts)
        throw unavailable(`vedette: ${answer.error}`);
      hint('A query of vedette has timed out. Trying again.');
    }
  };

/** Stores old samples: a compressed body of remote write. */
export type Import = (body: Uint8Array) => Promise<vedette.v1.WriteResponse>;

export async function openImport(client: AdminClient): Promise<Import> {
  const store: Import = (body) =>
    client.ask(callDefinition.import, { body }, { attemptMs: MINUTE_MS, deadlineMs: storeMs });
  // An empty request shows at once whether the caller may import.
  await store(Uint8Array.of(0));
  return store;
}

/** The numbers and histograms of a series, in order of time. @throws Error if it has another kind of samples, which must not pass for none. */
export function pointsOf({ metric, values, histograms }: ResultSeries): (readonly [Millis, Value])[] {
  if (values === undefined && histograms === undefined)
    throw new Error(`the samples of ${JSON.stringify(metric)} are neither numbers nor native histograms`);
  return [...(values ?? []), ...(histograms ?? [])]
    .map(([seconds, value]) => [Math.round(seconds * 1000), value] as const)
    .sort(([a], [b]) => a - b);
}

/** The samples of a selector from after `startMs` up to `endMs`. Prometheus 2 would also give those at the start. */
export async function samplesOf(api: Api, selector: string, startMs: Millis, endMs: Millis) {
  const parameters = { query: `${selector}[${endMs - startMs}ms]`, time: String(endMs / 1000) };
  const { data, warnings = [] } = await api<{ result: ResultSeries[] }>('query', parameters);
  const series = data.result.map((one) => ({
    labels: one.metric,
    samples: new Map(pointsOf(one).filter(([time]) => time > startMs)),
  }));
  return { series: series.filter(({ samples }) => samples.size > 0), warnings };
}

/** The number of samples in a range, where each bucket of a native histogram is about one more. It stops counting at `enough`. */
export async function countSamples(
  from: Prometheus,
  startMs: Millis,
  endMs: Millis,
  enough = Number.POSITIVE_INFINITY,
) {
  let count = 0;
  for await (const { chunks } of from.read(startMs, endMs)) {
    for (const { encoding, samples, data } of chunks) count += samples + (encoding === 'histogram' ? data.length : 0);
    if (count >= enough) break;
  }
  return count;
}

/** The start of `--since`, or the minute of Prometheus's oldest sample if that is later. Null if it has no samples since then. */
export async function startOfData(from: Prometheus, values: Values, now: Millis): Promise<Millis | null> {
  const since = values.optional('since');
  const lengthMs = since === undefined ? now : periodOf(values).sinceMs;
  // A period is measured from a whole second, which would move a start that is given as a time.
  const sinceMs = Math.max(0, timeOf(since ?? '', now) || now - lengthMs);
  if ((await countSamples(from, sinceMs, now, 1)) === 0) return null;
  let [low, high] = [sinceMs, now];
  while (high - low > MINUTE_MS) {
    const middle = Math.floor((low + high) / 2);
    if ((await countSamples(from, low, middle, 1)) > 0) high = middle;
    else low = middle;
  }
  return low;
}

/** The configuration that Prometheus has loaded, and its external labels. */
export async function settingsOf({ api }: Prometheus): Promise<{ config: Record<string, unknown>; external: Labels }> {
  const config = readYaml((await api<{ yaml: string }>('status/config')).data.yaml);
  const labels = isObject(config) && isObject(config['global']) ? config['global']['external_labels'] : null;
  const external = Object.entries(isObject(labels) ? labels : {}).map(
    ([name, value]) => [name, String(value)] as const,
  );
  return { config: isObject(config) ? config : {}, external: Object.fromEntries(external) };
}
