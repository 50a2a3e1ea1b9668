// Checks the body of a request against its schema in the table. The error names the field, its value, and what would be right.
import type { z } from 'zod';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { fieldsOf } from './http-route.ts';
import type { SchemaName } from './table/json.ts';

type Issue = z.core.$ZodIssue;
type Schemas = Readonly<Record<SchemaName, z.ZodType>>;

const VALUE_LENGTH_MAX = 100;
const TYPES: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  tuple: 'a list',
  object: 'an object',
  record: 'an object',
};
const UNITS: Readonly<Record<string, string>> = { string: ' characters long', array: ' items long' };

let loading: Promise<Schemas> | null = null;

/** Most brokers never need all schemas, and save the 100 ms and 6 MB that they take to load. */
export function loadSchemas(): Promise<Schemas> {
  loading ??= import('./table/schemas.ts').then(({ schemas }) => schemas);
  return loading;
}

/** Every installed server gets tokens and the reports of its dashboard. */
async function loadUsualSchemas(): Promise<Partial<Schemas>> {
  const { accessSchemas } = await import('./table/schemas/access-schemas.ts');
  const { upkeepSchemas } = await import('./table/schemas/upkeep-schemas.ts');
  return { ...accessSchemas, ...upkeepSchemas };
}

/** @throws VedetteError INVALID_ARGUMENT */
export async function checkBody(name: SchemaName, body: unknown): Promise<void> {
  const fields = fieldsOf(body);
  const schema = (await (loading ?? loadUsualSchemas()))[name] ?? (await loadSchemas())[name];
  const { error } = schema.safeParse(fields, { error: expectationOf, reportInput: true });
  if (error !== undefined) throw explain(error.issues, []);
}

/** The message of an issue is what would be right, also if a schema has its own. For an unknown field, it is a hint. */
function expectationOf(issue: z.core.$ZodRawIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      return TYPES[issue.expected] ?? issue.expected;
    case 'invalid_value':
      return `one of ${issue.values.join(', ')}`;
    case 'too_small':
      if (issue.origin === 'string' && issue.minimum === 1) return 'a string that is not empty';
      return `at least ${issue.minimum}${UNITS[issue.origin] ?? ''}`;
    case 'too_big':
      return `at most ${issue.maximum}${UNITS[issue.origin] ?? ''}`;
    case 'unrecognized_keys': {
      const { shape = {} } = issue.inst as { shape?: object };
      return didYouMean(issue.keys[0] ?? '', Object.keys(shape));
    }
    default: {
      // A discriminated union lists its kinds.
      const options: unknown = Reflect.get(issue, 'options');
      return Array.isArray(options) ? `one of ${options.join(', ')}` : 'valid';
    }
  }
}

const unknownCount = (issues: readonly Issue[]): number =>
  issues.flatMap((issue) => (issue.code === 'unrecognized_keys' ? issue.keys : [])).length;

/** @param outer the path of the value that the issues are about. */
function explain(issues: readonly Issue[], outer: readonly PropertyKey[]): VedetteError {
  // A misspelled field also causes a missing one, but only its own message has the hint.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? (issues[0] as Issue);
  const path = [...outer, ...issue.path, ...(issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [])];
  let value: unknown = issue.input;
  if (issue.code === 'invalid_union') {
    // The variant that was meant knows the fields that were given.
    const [closest] = issue.errors.toSorted((a, b) => unknownCount(a) - unknownCount(b) || a.length - b.length);
    if (closest !== undefined) return explain(closest, path);
  }
  // These issues have the object around the field as their input.
  if (['custom', 'invalid_union'].includes(issue.code) && isObject(value)) value = value[String(path.at(-1))];
  const field = String(path[0] ?? 'body');
  const place = path.map((key, at) => (typeof key === 'number' ? `[${key}]` : `${at === 0 ? '' : '.'}${String(key)}`));
  const name = place.join('') || field;
  if (issue.code === 'unrecognized_keys') return invalidArgument(field, `${name} is not a known field${issue.message}`);
  const text = value === undefined ? 'missing' : JSON.stringify(value);
  const shown = text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
  return invalidArgument(field, `${name} is ${shown}; it must be ${issue.message}`);
}
