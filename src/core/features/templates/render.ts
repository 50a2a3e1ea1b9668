// Fills in a template for one series, or for one message.
import { limits } from '../../base/limits.ts';
import { type Dialect, PROMETHEUS } from './dialect.ts';
import { limited, textOf } from './format.ts';
import { fieldOf, type Surroundings } from './functions.ts';
import { escapedIn, openTagAfter } from './html.ts';
import type { Expression, Part, Pipeline, Template } from './parse.ts';
import { isList, isMap, isTrue, mapOf, type Struct, templateError, typeName, type Value } from './values.ts';

const { unitsMax, depthMax } = limits.alerts.templates;
/** The units of work (core/base/work.ts) for a text, a value or a round of a loop. */
const STEP_UNITS = 50;

/** The value of `.` at the top of a template. vedette has no external URL. */
export const alertData = (
  labels: Readonly<Record<string, string>>,
  value: Value,
  external: Readonly<Record<string, string>> = {},
): Struct => ({
  fields: new Map<string, Value>([
    ['Labels', mapOf(labels)],
    ['ExternalLabels', mapOf(external)],
    ['ExternalURL', ''],
    ['Value', value],
  ]),
});

function* entriesOf(value: Value): Generator<readonly [Value, Value]> {
  if (isMap(value)) yield* value;
  else if (isList(value)) for (const [at, item] of value.entries()) yield [BigInt(at), item];
  else if (typeof value === 'bigint') for (let at = 0n; at < value; at++) yield [at, at];
  else throw templateError(`range can't iterate over ${typeName(value)}`);
}

type Jump = 'break' | 'continue' | null;

export interface Rendering {
  readonly dialect: Dialect;
  /** The templates that `template` can call. */
  readonly defined?: ReadonlyMap<string, Template>;
  /** True if values are escaped for HTML. */
  readonly isHtml?: boolean;
}

function createVariables(dialect: Dialect, data: Struct, spend: (units: number) => void) {
  /** The innermost variable comes last. */
  const variables = Object.entries(dialect.variables).map(([name, field]) => ({ name, value: fieldOf(data, field) }));
  variables.push({ name: '$', value: data });

  function variable(name: string): { value: Value } {
    spend(variables.length);
    return variables.findLast((one) => one.name === name) ?? { value: null };
  }

  /** With two variables, the first gets the key. */
  function assign({ names, declares }: Pipeline, value: Value, key: Value = null): void {
    for (const [at, name] of names.entries()) {
      const given = at < names.length - 1 ? key : value;
      if (declares) variables.push({ name, value: given });
      else variable(name).value = given;
    }
  }

  return { variables, variable, assign };
}

/** @throws VedetteError INVALID_ARGUMENT if a value does not fit, or the template exceeds a limit. */
export function renderTemplate(
  template: Template,
  data: Struct,
  outside: Surroundings,
  { dialect, defined, isHtml }: Rendering = { dialect: PROMETHEUS },
): string {
  let [output, spent] = ['', 0];
  let depth = 0;
  let tag = '';

  function spend(units: number): void {
    spent += units;
    if (spent > unitsMax) throw templateError('it takes too long');
    outside.spend(units);
  }
  const surroundings = { ...outside, spend };
  const { variables, variable, assign } = createVariables(dialect, data, spend);

  function evaluate(expression: Expression, dot: Value): Value {
    spend(STEP_UNITS);
    if (expression.type === 'constant') return expression.value;
    const { name } = expression;
    if (expression.type === 'variable') return name === '.' ? dot : variable(name).value;
    if (expression.type === 'field') {
      const of = evaluate(expression.of, dot);
      const args = expression.args?.map((argument) => evaluate(argument, dot)) ?? [];
      return dialect.method?.(of, name, args, surroundings) ?? fieldOf(of, name);
    }
    const values: Value[] = [];
    for (const argument of expression.args) {
      const value = evaluate(argument, dot);
      if (name === (isTrue(value) ? 'or' : 'and')) return value;
      if (name === 'args' && isMap(value) && value.has('arg0')) throw templateError('args cannot be nested');
      if (typeof value === 'string') spend(value.length);
      values.push(value);
    }
    const result = dialect.functions.get(name)?.call(values, surroundings) ?? values.at(-1) ?? null;
    if (typeof result === 'string') spend(5 * limited(result).length);
    return result;
  }

  function runBlock(block: Extract<Part, { readonly body: Template }>, dot: Value): Jump {
    const value = evaluate(block.value, dot);
    assign(block, value);
    if (!isTrue(value)) return run(block.otherwise, dot);
    if (block.type !== 'range') return run(block.body, block.type === 'with' ? value : dot);
    const { length } = variables;
    for (const [key, item] of entriesOf(value)) {
      assign(block, item, key);
      if (run(block.body, item) === 'break') break;
      variables.length = length;
    }
    return null;
  }

  function runNamed(name: string, value: Value): void {
    const body = defined?.get(name);
    if (body === undefined) throw templateError(`there is no template ${JSON.stringify(name)}`);
    const length = variables.push({ name: '$', value }) - 1;
    run(body, value);
    variables.length = length;
  }

  function run(parts: Template, dot: Value): Jump {
    // The parser limits the levels of one template, but templates can call each other.
    if (++depth > 2 * depthMax) throw templateError('it calls templates too deeply');
    const jump = runParts(parts, dot);
    depth--;
    return jump;
  }

  function runParts(parts: Template, dot: Value): Jump {
    for (const part of parts) {
      spend(STEP_UNITS + tag.length);
      if (isHtml && typeof part === 'string') tag = openTagAfter(tag, part);
      if (typeof part === 'string') output = limited(output + part);
      else if (part.type === 'template') runNamed(part.name, evaluate(part.value, dot));
      else if (part.type === 'action') {
        const value = evaluate(part.value, dot);
        const text = part.names.length === 0 ? textOf(value) : '';
        output = limited(output + (isHtml ? escapedIn(tag, text, part.value) : text));
        assign(part, value);
      } else if ('body' in part) {
        const { length } = variables;
        const jump = runBlock(part, dot);
        variables.length = length;
        if (jump !== null) return jump;
      } else return part.type;
    }
    return null;
  }

  run(template, data);
  return output;
}
