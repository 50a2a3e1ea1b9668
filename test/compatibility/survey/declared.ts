// The interfaces that a checkout declares without a cluster: in --help, in its protos, and in the schema of scenario files. Also its OpenAPI document.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import protobuf from 'protobufjs';
import { json, type Program, type Shell } from '../program.ts';
import type { Names } from './names.ts';

const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name = '']) => name);

/** --help does not list these, but the unit files of a release call them. */
const INTERNAL = ['engine-relay', 'count-logs', 'read-disks'];
/** The first word of a line in a list, unless that line is an example. */
const LISTED = /^ {2}(?!vedette |sudo )([a-z][a-z-]*) /gm;

export async function surveyCommands(shell: Shell, names: Names): Promise<void> {
  const calls = [['--help-all'], ['--version'], ...INTERNAL.map((name) => [name, '--help'])];
  const [overview, version, ...internal] = await shell.runAll(calls);
  if (version?.code === 0) names.add('vedette', ['--version']);
  const commands = [
    ...new Set(matches(overview?.stdout ?? '', LISTED)),
    ...INTERNAL.filter((_, at) => internal[at]?.code === 0),
  ];
  names.add('vedette', commands);
  const all = [
    ...commands,
    ...['agent', 'broker', 'dashboard', 'server', 'backup'].map((word) => `install ${word}`),
    ...['check', 'import', 'serve', 'compare', 'mend'].map((word) => `prometheus ${word}`),
  ];
  const helps = await shell.runAll(all.map((command) => [...command.split(' '), '--help-all']));
  helps.forEach(({ stdout }, at) => {
    const words = matches(stdout, /^(?:Usage:| {6}) vedette \S+ (.*)\[flags\]$/gm).join('|');
    const flags = [...stdout.matchAll(/^ {2}(--[a-z-]+)( \S)?.*?( \(required\))?$/gm)];
    names.add(`vedette ${all[at]}`, [
      ...words.split('|').flatMap((choice) => /^ ?\[?([a-z][a-z-]*(?: [a-z][a-z-]*)*)/.exec(choice)?.[1] ?? []),
      ...flags.map(([, flag, value]) => `${flag}: ${value === undefined ? 'switch' : 'value'}`),
      ...matches(stdout, /the variable is (VEDETTE_\w+)/g),
      // The names of the benchmarks.
      ...matches(stdout, LISTED),
    ]);
  });
}

const PUBLIC_PROTOS = [
  'vedette/v1/monitor.proto',
  'vedette/v1/admin.proto',
  'grpc/health/v1/health.proto',
  'opentelemetry/metrics.proto',
  'prometheus/remote.proto',
];

export function surveyProtos({ checkout }: Program, names: Names): void {
  const root = new protobuf.Root();
  root.resolvePath = (_, file) => (file.startsWith('google/') ? file : join(checkout, 'proto', file));
  root.loadSync(PUBLIC_PROTOS, { keepCase: true }).resolveAll();
  const stream = (isStream?: boolean) => (isStream ? 'stream ' : '');
  const fieldText = (field: protobuf.Field) => {
    const type = field.resolvedType?.fullName.slice(1) ?? field.type;
    const whole = field instanceof protobuf.MapField ? `map<${field.keyType}, ${type}>` : type;
    return `${field.name} = ${field.id}: ${field.repeated ? 'repeated ' : ''}${whole}`;
  };
  const methodText = (method: protobuf.Method) =>
    `${method.name}: ${stream(method.requestStream)}${method.requestType} -> ${stream(method.responseStream)}${method.responseType}`;
  const visit = (node: protobuf.ReflectionObject): void => {
    const subject = `proto ${node.fullName.slice(1)}`;
    if (node.fullName === '.google') return;
    if (node instanceof protobuf.Type) names.add(subject, node.fieldsArray.map(fieldText));
    if (node instanceof protobuf.Service) names.add(subject, node.methodsArray.map(methodText));
    if (node instanceof protobuf.Enum)
      names.add(
        subject,
        Object.entries(node.values).map(([name, number]) => `${name} = ${number}`),
      );
    if (node instanceof protobuf.Namespace) node.nestedArray.forEach(visit);
  };
  visit(root);
}

interface Schema {
  readonly $ref?: string;
  readonly properties?: Record<string, Schema>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly enum?: unknown[];
  readonly const?: unknown;
  readonly type?: string | string[];
}

/** Returns the path of each field with its types, and with the values of a choice. */
function fieldsIn(schema: Schema, path: string, named: Readonly<Record<string, Schema>> = {}): string[] {
  const fields = (inner: Schema, at: string) => fieldsIn(inner, at, named);
  if (schema.$ref !== undefined) {
    // A schema may contain itself, so each is expanded only once on a path.
    const { [basename(schema.$ref)]: target = {}, ...others } = named;
    return fieldsIn(target, path, others);
  }
  return [
    ...[schema.type ?? []].flat().map((type) => `${path}: ${type}`),
    ...(schema.enum ?? (schema.const === undefined ? [] : [schema.const])).map((value) => `${path} = ${value}`),
    ...Object.entries(schema.properties ?? {}).flatMap(([key, inner]) => fields(inner, path ? `${path}.${key}` : key)),
    ...(typeof schema.additionalProperties === 'object' ? fields(schema.additionalProperties, `${path}.*`) : []),
    ...(schema.items === undefined ? [] : fields(schema.items, `${path}[]`)),
    ...[...(schema.anyOf ?? []), ...(schema.oneOf ?? [])].flatMap((choice) => fields(choice, path)),
  ];
}

interface Message {
  readonly content?: Record<string, { readonly schema?: Schema }>;
}

interface Operation {
  readonly parameters?: { readonly name: string; readonly schema: Schema }[];
  readonly requestBody?: Message;
  readonly responses: Record<string, Message>;
}

/** The document also has what no call shows: every parameter, the fields of bodies, and those of an answer in trouble. */
export async function surveyOpenApi(url: string, names: Names): Promise<void> {
  type Document = { paths: Record<string, Record<string, Operation>>; components: { schemas: Record<string, Schema> } };
  const { paths, components } = await json<Document>(`${url}/api/v1/openapi.json`);
  const fields = ({ content = {} }: Message, path: string) =>
    Object.values(content).flatMap(({ schema = {} }) => fieldsIn(schema, path, components.schemas));
  // Users of the client name them: Json<'Host'>.
  names.add('schemas', Object.keys(components.schemas));
  for (const [path, operations] of Object.entries(paths))
    for (const [method, { parameters = [], requestBody = {}, responses }] of Object.entries(operations)) {
      const all = [
        ...parameters.flatMap(({ name, schema }) => fieldsIn(schema, `?${name}`)),
        ...fields(requestBody, 'body'),
        ...Object.entries(responses).flatMap(([status, answer]) => (status < '300' ? fields(answer, status) : [])),
      ];
      // The paths of its fields show that something is an object or a list.
      const needed = all.filter((name) => !/: (?:object|array|null)$/.test(name));
      names.add(`declared ${method.toUpperCase()} ${path}`, needed);
    }
}

export function surveyScenarioFields({ checkout }: Program, names: Names): void {
  const schema = JSON.parse(readFileSync(join(checkout, 'scenarios/schema.json'), 'utf8')) as Schema;
  names.add(
    'scenario file',
    fieldsIn(schema, '').filter((name) => !name.startsWith(':')),
  );
}

/** An agent reports only what its host has, such as sensors, and the cluster of the survey has no certificates. So these come from the code. */
export async function surveyDeclaredMetrics({ checkout }: Program, names: Names): Promise<void> {
  const code = join(checkout, 'dist/src');
  const { hostMetrics } = (await import(pathToFileURL(join(code, 'core/data/model/host-metrics.js')).href)) as {
    hostMetrics: Record<string, { unit: string; kind: string }>;
  };
  names.add(
    'metrics of hosts',
    Object.entries(hostMetrics).map(([name, { unit, kind }]) => `${name}: ${kind} in ${unit}`.trim()),
  );
  for (const file of readdirSync(code, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js')))
    names.add(
      'metrics with certificates',
      matches(readFileSync(join(code, file), 'utf8'), /['"](vedette_certificate_\w+)['"]/g),
    );
}
