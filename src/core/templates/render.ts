// Fills in a template for one series.
import { limits } from '../limits.ts';
import { limited, textOf } from './format.ts';
import { FUNCTIONS, fieldOf, type Surroundings } from './functions.ts';
import { type Expression, type Part, type Pipeline, type Template, VARIABLES } from './parse.ts';
import { isList, isMap, isTrue, mapOf, type Struct, templateError, typeName, type Value } from './values.ts';

const { unitsMax } = limits.alerts.templates;
/** The units of work (core/work.ts) for a text, a value or a round of a loop. */
const STEP_UNITS = 50;

/** The value of `.` at the top of a template. vedette has no external URL. */
export const alertData = (
  labels: Readonly<Record<string, string>>,
  value: number,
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

/** @throws VedetteError INVALID_ARGUMENT if a value does not fit, or the template exceeds a limit. */
export function renderTemplate(template: Template, data: Struct, outside: Surroundings): string {
  /** The innermost variable comes last. */
  const variables = Object.entries(VARIABLES).map(([name, field]) => ({ name, value: fieldOf(data, field) }));
  variables.push({ name: '$', value: data });
  let [output, spent] = ['', 0];

  function spend(units: number): void {
    spent += units;
    if (spent > unitsMax) throw templateError('it takes too long');
    outside.spend(units);
  }
  const surroundings = { ...outside, spend };

  function variable(name: string): { value: Value } {
    spend(variables.length);
    return variables.findLast((one) => one.name === name) ?? { value: null };
  }

  function evaluate(expression: Expression, dot: Value): Value {
    spend(STEP_UNITS);
    if (expression.type === 'constant') return expression.value;
    const { name } = expression;
    if (expression.type === 'variable') return name === '.' ? dot : variable(name).value;
    if (expression.type === 'field') return fieldOf(evaluate(expression.of, dot), name);
    const values: Value[] = [];
    for (const argument of expression.args) {
      const value = evaluate(argument, dot);
      if (name === (isTrue(value) ? 'or' : 'and')) return value;
      if (name === 'args' && isMap(value) && value.has('arg0')) throw templateError('args cannot be nested');
      if (typeof value === 'string') spend(value.length);
      values.push(value);
    }
    const result = FUNCTIONS.get(name)?.call(values, surroundings) ?? values.at(-1) ?? null;
    if (typeof result === 'string') spend(5 * limited(result).length);
    return result;
  }

  /** With two variables, the first gets the key. */
  function assign({ names, declares }: Pipeline, value: Value, key: Value = null): void {
    for (const [at, name] of names.entries()) {
      const given = at < names.length - 1 ? key : value;
      if (declares) variables.push({ name, value: given });
      else variable(name).value = given;
    }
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

  function run(parts: Template, dot: Value): Jump {
    for (const part of parts) {
      spend(STEP_UNITS);
      if (typeof part === 'string') output = limited(output + part);
      else if (part.type === 'action') {
        const value = evaluate(part.value, dot);
        if (part.names.length === 0) output = limited(output + textOf(value));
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
