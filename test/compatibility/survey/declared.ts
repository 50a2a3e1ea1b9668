// The interfaces that a checkout declares without a cluster: in --help, in its protos, and in the schema of scenario files.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import protobuf from 'protobufjs';
import { type Program, runAll } from '../program.ts';
import type { Names } from './names.ts';

const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name = '']) => name);

export async function surveyCommands(program: Program, names: Names): Promise<void> {
  const [overview, version] = await runAll(program, [['--help'], ['--version']]);
  if (version?.code === 0) names.add('vedette', ['--version']);
  const commands = matches(overview?.stdout ?? '', /^ {2}([a-z-]+) /gm);
  names.add('vedette', commands);
  const all = [...commands, 'install agent', 'install broker', 'install dashboard'];
  const helps = await runAll(
    program,
    all.map((command) => [...command.split(' '), '--help']),
  );
  helps.forEach(({ stdout }, at) => {
    const words = /^Usage: vedette \S+ (.*)\[flags\]$/m.exec(stdout)?.[1] ?? '';
    const flags = [...stdout.matchAll(/^ {2}(--[a-z-]+)( \S)?.*?( \(required\))?$/gm)];
    names.add(`vedette ${all[at]}`, [
      ...words.split('|').flatMap((choice) => /^ ?\[?([a-z][a-z-]*(?: [a-z][a-z-]*)*)/.exec(choice)?.[1] ?? []),
      ...flags.map(([, flag, value]) => `${flag}: ${value === undefined ? 'switch' : 'value'}`),
      ...matches(stdout, /the variable is (VEDETTE_\w+)/g),
      // The names of the benchmarks.
      ...matches(stdout, /^ {2}([a-z][a-z-]*) /gm),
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
  readonly properties?: Record<string, Schema>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly enum?: unknown[];
  readonly const?: unknown;
  readonly type?: string | string[];
}

export function surveyScenarioFields({ checkout }: Program, names: Names): void {
  const fields = (schema: Schema, path: string): string[] => [
    ...[schema.type ?? []].flat().map((type) => `${path}: ${type}`),
    ...(schema.enum ?? ('const' in schema ? [schema.const] : [])).map((value) => `${path} = ${value}`),
    ...Object.entries(schema.properties ?? {}).flatMap(([key, inner]) => fields(inner, path ? `${path}.${key}` : key)),
    ...(typeof schema.additionalProperties === 'object' ? fields(schema.additionalProperties, `${path}.*`) : []),
    ...(schema.items === undefined ? [] : fields(schema.items, `${path}[]`)),
    ...[...(schema.anyOf ?? []), ...(schema.oneOf ?? [])].flatMap((choice) => fields(choice, path)),
  ];
  const schema = JSON.parse(readFileSync(join(checkout, 'scenarios/schema.json'), 'utf8')) as Schema;
  names.add(
    'scenario file',
    fields(schema, '').filter((name) => !name.startsWith(':')),
  );
}

/** An agent reports only what its host has, such as sensors, and the cluster of the survey has no certificates. So these come from the code. */
export async function surveyDeclaredMetrics({ checkout }: Program, names: Names): Promise<void> {
  const code = join(checkout, 'dist/src');
  const { hostMetrics } = (await import(pathToFileURL(join(code, 'core/host-metrics.js')).href)) as {
    hostMetrics: Record<string, { unit: string; kind: string }>;
  };
  names.add(
    'metrics of hosts',
    Object.entries(hostMetrics).map(([name, { unit, kind }]) => `${name}: ${kind} in ${unit}`),
  );
  for (const file of readdirSync(code, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js')))
    names.add(
      'metrics with certificates',
      matches(readFileSync(join(code, file), 'utf8'), /'(vedette_certificate_\w+)'/g),
    );
}
