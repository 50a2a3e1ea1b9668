// Describes a tool by its entry in the table of routes, and calls that route.
import { assert } from '../../../core/base/assert.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Caller, checkRole } from '../../base/api/caller.ts';
import { isReply } from '../../base/api/http-route.ts';
import { timeOf } from '../../base/api/query-parameters.ts';
import type { Parameter } from '../../base/api/table/entry.ts';
import { entryOf } from '../../base/api/table/routes.ts';
import type { McpPorts } from './mcp-route.ts';
import { shortAnswer, shortError, type View } from './short-answer.ts';
import { type SamplesTest, timeHint } from './time-hint.ts';
import { METRIC_NAMES, type Tool } from './tools.ts';

const { resultBytesMax, searchLengthMax } = limits.mcp;

/** Routes never see the real caller, so an admin's token gives no more than a viewer's. */
const VIEWER: Caller = { role: 'viewer', name: 'MCP', hosts: [], tokenId: null, tokenText: null };

/** The routes differ in the times that they take. All tools take the same ones. */
const TIMES = new Set(['start', 'end', 'time']);
const TIME: Parameter = { about: 'An RFC 3339 time, `now`, or a duration before now such as `-15m`.' };

/** Some models refuse brackets in the name of an argument, so `match[]` is `match`. */
const argumentName = (parameter: string): string => parameter.replace('[]', '');

function parametersOf({ key, takes, defaults = {} }: Tool): Map<string, Parameter> {
  const own = Object.entries(entryOf(key).query ?? {}).filter(([name]) => takes.includes(name));
  return new Map<string, Parameter>([
    ...own.map(([name, listed]): [string, Parameter] => {
      const parameter = TIMES.has(name) ? TIME : listed;
      const fallback = defaults[name];
      return [argumentName(name), fallback ? { about: `${parameter.about} By default, \`${fallback}\`.` } : parameter];
    }),
    ['search', { about: 'Keeps the results that have all these words or globs in their values: `web-* role=db`.' }],
    ['offset', { about: 'Skips this many results, to go on after an answer that was cut.', type: 'integer' }],
  ]);
}

export function describeTool(tool: Tool): object {
  const parameters = [...parametersOf(tool)];
  const schemaOf = ({ about, type, choices }: Parameter) => ({
    type: type === undefined || type === 'list' ? 'string' : type,
    description: about,
    enum: choices,
  });
  return {
    name: tool.name,
    description: `${entryOf(tool.key).summary} ${tool.hint}`,
    inputSchema: {
      type: 'object',
      properties: Object.fromEntries(parameters.map(([name, parameter]) => [name, schemaOf(parameter)])),
      required: parameters.filter(([, { isRequired }]) => isRequired).map(([name]) => name),
      additionalProperties: false,
    },
    annotations: { readOnlyHint: true, openWorldHint: false },
  };
}

/** Models often send null or '' for an argument that they do not use, and numbers as text. Both are accepted. */
function readArguments(tool: Tool, given: unknown): URLSearchParams {
  if (!isObject(given)) throw invalidArgument('arguments', 'the arguments must be an object');
  const parameters = parametersOf(tool);
  const values = new URLSearchParams(tool.defaults);
  for (const [name, value] of Object.entries(given)) {
    const parameter = parameters.get(name);
    if (parameter === undefined)
      throw invalidArgument(name, `${tool.name} has no argument "${name}"${didYouMean(name, [...parameters.keys()])}`);
    if (value === null || value === '') continue;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    const wrong = (right: string) => invalidArgument(name, `${name} must be ${right}, not ${text}`);
    if (parameter.type === 'integer' && !/^\d{1,9}$/.test(text)) throw wrong('a whole number');
    if (typeof value === 'object') throw wrong(`one ${parameter.type === 'boolean' ? 'boolean' : 'string'}`);
    if (name === 'search' && text.length > searchLengthMax) throw wrong(`at most ${searchLengthMax} characters long`);
    values.set(name, text);
  }
  for (const [name, { isRequired, about }] of parameters)
    if (isRequired && !values.has(name)) throw invalidArgument(name, `${name} is missing. ${about}`);
  return values;
}

function queryOf({ takes }: Tool, values: URLSearchParams, now: number): URLSearchParams {
  const query = new URLSearchParams();
  for (const name of takes) {
    const text = values.get(argumentName(name));
    if (text === null) continue;
    const time = TIMES.has(name) && new Date((text === 'now' ? null : timeOf(values, name, now)) ?? now).toJSON();
    query.set(name, time || text);
  }
  return query;
}

async function askRoute(
  { routes }: McpPorts,
  tool: Tool,
  query: URLSearchParams,
  signal?: AbortSignal,
): Promise<unknown> {
  const route = routes.find(({ method, path }) => `${method} ${path}` === tool.key);
  assert(route !== undefined, `the dashboard has no route ${tool.key}`);
  checkRole(VIEWER, route.access);
  const request = { params: tool.params ?? {}, query, body: undefined, headers: {}, caller: VIEWER };
  const answer = await route.handle({ ...request, ...(signal && { signal }) });
  if (!isReply(answer)) return answer;
  const { status, body } = answer;
  if (body instanceof Uint8Array && body.length > resultBytesMax)
    throw new VedetteError('RESOURCE_EXHAUSTED', `the result is too large. ${tool.narrow}`);
  const json: unknown = body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body;
  if (status === 200) return json;
  const { error } = (json ?? {}) as { readonly error?: string | { readonly message: string } };
  const message = typeof error === 'string' ? error : error?.message;
  throw new VedetteError('FAILED_PRECONDITION', message ?? `a broker answered with the status ${status}`);
}

/** The list of names has these two for any time, because the brokers make them from the records of hosts. */
const showsSamples = ({ results }: View): boolean => results.some((name) => name !== 'up' && name !== 'target_info');

const samplesTest =
  (ports: McpPorts, signal?: AbortSignal): SamplesTest =>
  async (startMs, endMs) => {
    const range = new URLSearchParams({ start: String(startMs / 1000), end: String(endMs / 1000), limit: '3' });
    // If this fails, the answer is only without its hint.
    const answer = await askRoute(ports, METRIC_NAMES, range, signal).catch(() => null);
    return answer === null || showsSamples(METRIC_NAMES.view(answer as never));
  };

/** A failure is a result, too, because clients do not show errors of the protocol to the model. */
export async function callTool(ports: McpPorts, tool: Tool, given: unknown, signal?: AbortSignal): Promise<object> {
  try {
    const [values, now] = [readArguments(tool, given), ports.clock.now()];
    const query = queryOf(tool, values, now);
    const found = tool.view((await askRoute(ports, tool, query, signal)) as never);
    const hint = showsSamples(found) ? null : await timeHint(query, now, samplesTest(ports, signal));
    const view = hint === null ? found : { ...found, hint };
    const page = { search: values.get('search') ?? '', offset: Number(values.get('offset')) };
    return { content: [{ type: 'text', text: shortAnswer(view, { ...page, narrow: tool.narrow, now }) }] };
  } catch (error) {
    if (!(error instanceof VedetteError)) throw error;
    return { content: [{ type: 'text', text: shortError(error.message) }], isError: true };
  }
}
