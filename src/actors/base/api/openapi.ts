// Describes the routes of a broker or dashboard in OpenAPI 3.1, from the table.
import { z } from 'zod';
import { SESSION_COOKIE, mayCall, TOKEN_ROLES } from './caller.ts';
import type { Entry, Parameter, Parameters, Server } from './table/entry.ts';
import type { SchemaName } from './table/json.ts';
import { entryOf, features, isServedBy, type RouteKey, splitKey } from './table/routes.ts';
import { schemas } from './table/schemas.ts';

type Node = Readonly<Record<string, unknown>>;

const JSON_TYPE = 'application/json';
const SCHEMAS = '#/components/schemas/';
const STATUS_TEXTS: Readonly<Record<number, string>> = {
  101: 'The connection is now a WebSocket.',
  202: 'The change has begun.',
  303: 'The header Location names the next page.',
  503: 'The process is not ready.',
};

const ref = (name: SchemaName): Node => ({ $ref: SCHEMAS + name });
const json = (schema: Node): Node => ({ [JSON_TYPE]: { schema } });

/** The errors of each protocol. */
const ERRORS = {
  Error: { description: 'The request failed. `error.code` says why.', content: json(ref('Failure')) },
  PrometheusError: {
    description: "The query failed. A request that is refused before it runs gets vedette's own format.",
    content: json({ anyOf: [ref('PrometheusFailure'), ref('Failure')] }),
  },
  OtlpError: {
    description: 'The request failed. The body is a Status, with the Content-Type of the request.',
    content: { ...json(ref('OtlpFailure')), 'application/x-protobuf': {} },
  },
};
const ERRORS_OF = { prometheus: 'PrometheusError', otlp: 'OtlpError' } as const;

export function openApiOf(server: Server, version: string, basePath = ''): Node {
  const paths: Record<string, Record<string, Node>> = {};
  for (const [tag, entries] of Object.entries(features))
    for (const key of (Object.keys(entries) as RouteKey[]).filter((each) => isServedBy(server, each))) {
      const [method, path] = splitKey(key);
      paths[path] = { ...paths[path], [method.toLowerCase()]: { tags: [tag], ...operationOf(key, server) } };
    }
  const cookie = { type: 'apiKey', in: 'cookie', name: SESSION_COOKIE, description: 'The token of a browser.' };
  return {
    openapi: '3.1.0',
    info: {
      title: `vedette ${server}`,
      version,
      description: 'A cluster without certificates needs no tokens, and accepts changes only from its own hosts.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: basePath || '/' }],
    tags: Object.keys(features).map((name) => ({ name })),
    paths,
    components: {
      schemas: schemasUsedBy([paths, ERRORS]),
      responses: ERRORS,
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'A token from `vedette tokens create`.' },
        ...(server === 'dashboard' && { cookie }),
      },
    },
  };
}

function operationOf(key: RouteKey, server: Server): Node {
  const entry = entryOf(key);
  const { summary, access, params = {}, query = {}, statuses = [200], protocol, answerType } = entry;
  const answer = (server === 'dashboard' ? entry.dashboardAnswer : undefined) ?? entry.answer;
  const content = { ...(answer && json(ref(answer))), ...(answerType && { [answerType]: {} }) };
  const success = (status: number): Node => ({
    description: STATUS_TEXTS[status] ?? 'The request succeeded.',
    ...((answer ?? answerType) && { content }),
  });
  const error = { $ref: `#/components/responses/${protocol === undefined ? 'Error' : ERRORS_OF[protocol]}` };
  const roles = TOKEN_ROLES.filter((role) => mayCall(role, access));
  const parameters = [
    ...Object.entries(params).map(([name, about]) => parameterOf(name, 'path', { about, isRequired: true })),
    ...Object.entries(query).map(([name, parameter]) => parameterOf(name, 'query', parameter)),
  ];
  const body = bodyOf(entry);
  return {
    operationId: operationIdOf(key),
    summary,
    description: access === 'anyone' ? 'Needs no token.' : `Needs a token with the role ${roles.join(' or ')}.`,
    security:
      access === 'anyone'
        ? []
        : [{ token: [] }, ...(server === 'dashboard' && access !== 'agent' ? [{ cookie: [] }] : [])],
    ...(parameters.length > 0 && { parameters }),
    ...(body !== null && { requestBody: { required: true, content: body } }),
    responses: {
      ...Object.fromEntries(statuses.map((status) => [status, success(status)])),
      '4XX': error,
      '5XX': error,
    },
  };
}

/** `GET /api/v1/hosts/{id}/metrics` becomes `getHostsByIdMetrics`. Generated clients name their functions after it. */
function operationIdOf(key: RouteKey): string {
  const [method, path] = splitKey(key);
  const words =
    path
      .replace('/api/v1', '')
      .replaceAll('{', 'by/')
      .match(/[a-z0-9]+/gi) ?? [];
  return method.toLowerCase() + words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('');
}

const typeOf = ({ type, choices }: Parameter): Node =>
  type === 'list'
    ? { type: 'array', items: { type: 'string' } }
    : { type: type ?? 'string', ...(choices && { enum: choices }) };

const parameterOf = (name: string, place: 'path' | 'query', parameter: Parameter): Node => ({
  name,
  in: place,
  description: parameter.about,
  required: parameter.isRequired ?? false,
  schema: typeOf(parameter),
});

/** The body in each Content-Type; null if the route takes none. */
function bodyOf({ body, form, bodyTypes }: Entry): Node | null {
  if (body !== undefined) return json(ref(body));
  if (form !== undefined) return { 'application/x-www-form-urlencoded': { schema: formOf(form) } };
  if (bodyTypes === undefined) return null;
  return Object.fromEntries(bodyTypes.map((type) => [type, type === JSON_TYPE ? { schema: { type: 'object' } } : {}]));
}

function formOf(form: Parameters): Node {
  const fields = Object.entries(form);
  return {
    type: 'object',
    properties: Object.fromEntries(
      fields.map(([name, field]) => [name, { ...typeOf(field), description: field.about }]),
    ),
    required: fields.filter(([, { isRequired }]) => isRequired).map(([name]) => name),
  };
}

/** The schemas that `root` refers to, directly or through others. */
function schemasUsedBy(root: unknown): Node {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(schemas)) registry.add(schema, { id });
  const all = z.toJSONSchema(registry, {
    uri: (id) => SCHEMAS + id,
    // As inputs, objects allow more fields. Clients must accept those that a later version adds.
    io: 'input',
    override({ jsonSchema }) {
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
      // Without a format, generators for Go and Java take 32 bits, which is too few for times and counters.
      if (jsonSchema.type === 'integer') jsonSchema.format = 'int64';
      if (jsonSchema.type === 'number') jsonSchema.format = 'double';
    },
  }).schemas;
  const used: Record<string, Node> = {};
  function addFrom(node: unknown): void {
    for (const [, name = ''] of JSON.stringify(node).matchAll(/"#\/components\/schemas\/(\w+)"/g)) {
      if (name in used) continue;
      const { $id: _, $schema: __, ...schema } = all[name] ?? {};
      used[name] = schema;
      addFrom(schema);
    }
  }
  addFrom(root);
  return used;
}
