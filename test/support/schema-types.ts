// Writes a JSON schema as TypeScript types, for scenarios that are written in TypeScript. It supports only what the scenario schema uses.
import { duration, type Schema, signedDuration } from '../../scenarios/engine/fields.ts';
import { AMOUNT } from '../../scenarios/engine/format/steps.ts';
import { present } from '../../src/core/base/assert.ts';
import { link, target, TARGET_WORDS } from '../../scenarios/engine/format/targets.ts';

const HEAD = `// The type of scenarios that are written in TypeScript. Generated from the format: UPDATE=1 npm test -- scenario-format
type Span = \`\${number}\${'ms' | 's' | 'm' | 'h' | 'd'}\`;
/** Such as 500ms or 1m30s. */
export type Duration = Span | \`\${Span}\${Span}\` | \`\${Span}\${Span}\${Span}\`;
/** Such as 80 % or 4 GiB. */
export type Amount = \`\${number}\${'' | ' '}\${'%' | 'KiB' | 'MiB' | 'GiB' | 'TiB'}\`;
export type Target = '${TARGET_WORDS.join("' | '")}' | \`broker-\${number}\` | \`shard:\${number}/leader\` | \`zone:\${string}\` | \`agent:host-\${number}\`;
/** Such as broker-1->broker-2. */
export type Link = \`\${Target}\${'->' | '<->' | ' -> ' | ' <-> '}\${Target}\`;
`;

/** The type in HEAD for each pattern of the schema. */
const PATTERNS = new Map<unknown, string>([
  [duration.schema?.['pattern'], 'Duration'],
  [signedDuration.schema?.['pattern'], 'Duration'],
  [AMOUNT.pattern, 'Amount'],
  [target.schema?.['pattern'], 'Target'],
  [link.schema?.['pattern'], 'Link'],
]);

export function typesOf(schema: Schema): string {
  const { steps, expect, ...rest } = schema['properties'] as Record<string, Schema>;
  const fields = { ...schema, properties: { ...rest, steps: listOf('Step'), expect: listOf('Expectation') } };
  const itemOf = (list: Schema | undefined) => list?.['items'] as Schema;
  const { common, others } = splitCommon(itemOf(steps)['oneOf'] as Variant[]);
  return `${HEAD}
/** The fields that every step has. */
export interface CommonFields ${objectOf(common.properties, common.required)}

export type Step = CommonFields & (${union(others)});

export type Expectation = ${typeOf(itemOf(expect))};

export interface Scenario ${typeOf(fields)}
`;
}

interface Variant extends Schema {
  readonly properties: Readonly<Record<string, Schema>>;
  readonly required: readonly string[];
}

function splitCommon(variants: readonly Variant[]): { readonly common: Variant; readonly others: readonly Variant[] } {
  const isCommon = ([name, schema]: [string, Schema]) =>
    variants.every(({ properties }) => JSON.stringify(properties[name]) === JSON.stringify(schema));
  const common = Object.fromEntries(Object.entries(variants[0]?.properties ?? {}).filter(isCommon));
  const others = variants.map((variant): Variant => {
    const own = Object.entries(variant.properties).filter(([name]) => !(name in common));
    return { ...variant, properties: Object.fromEntries(own) };
  });
  return { common: { properties: common, required: variants[0]?.required ?? [] }, others };
}

const listOf = (name: string): Schema => ({ type: 'array', items: { name } });
const union = (schemas: unknown): string => (schemas as Schema[]).map(typeOf).join(' | ');

function typeOf(schema: Schema): string {
  const { name, type, pattern, properties, additionalProperties } = schema;
  if (typeof name === 'string') return name;
  if ('const' in schema) return literal(schema['const']);
  if ('enum' in schema) return (schema['enum'] as unknown[]).map(literal).join(' | ');
  if ('oneOf' in schema) return union(schema['oneOf']);
  if ('anyOf' in schema) return union(schema['anyOf']);
  switch (type) {
    case 'string':
      return pattern === undefined
        ? 'string'
        : present(PATTERNS.get(pattern), `the pattern ${JSON.stringify(pattern)} needs a type`);
    case 'integer':
    case 'number':
      return 'number';
    case 'boolean':
      return 'boolean';
    case 'array':
      return `readonly (${typeOf(schema['items'] as Schema)})[]`;
    case 'object':
      return [
        ...(properties ? [objectOf(properties as Record<string, Schema>, (schema['required'] ?? []) as string[])] : []),
        ...(additionalProperties ? [`Readonly<Record<string, ${typeOf(additionalProperties as Schema)}>>`] : []),
      ].join(' & ');
    case undefined:
      return 'unknown';
    default:
      throw new Error(`there is no type for ${JSON.stringify(schema)}`);
  }
}

function objectOf(properties: Readonly<Record<string, Schema>>, required: readonly string[]): string {
  const fields = Object.entries(properties).map(([name, schema]) => {
    const { description } = schema;
    const help = typeof description !== 'string' ? '' : `/** ${description.replaceAll('*/', String.raw`*\/`)} */\n`;
    const shown = /^\w+$/.test(name) ? name : literal(name);
    return `${help}readonly ${shown}${required.includes(name) ? '' : '?'}: ${typeOf(schema)};\n`;
  });
  return `{\n${fields.join('')}}`;
}

const literal = (value: unknown): string => (typeof value === 'string' ? `'${value}'` : String(value));
