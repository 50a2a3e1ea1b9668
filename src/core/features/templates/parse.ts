// Parses the Go templates of Prometheus's rules and of Alertmanager's messages (https://pkg.go.dev/text/template).
//
// Invariant: what render.ts cannot do is refused here, so that `vedette alerts check` can warn of it. Only errors that depend on the values
// come later.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { limits } from '../../base/limits.ts';
import { unquote } from '../../data/promql/literals.ts';
import { type Dialect, PROMETHEUS } from './dialect.ts';
import { UNSUPPORTED_VERB } from './format.ts';
import { piecesOf, type Token } from './tokens.ts';
import { templateError, type Value } from './values.ts';

export type Expression =
  | { readonly type: 'constant'; readonly value: Value }
  /** The name of the current value is `.`. */
  | { readonly type: 'variable'; readonly name: string }
  /** Only a method has `args`. */
  | { readonly type: 'field'; readonly of: Expression; readonly name: string; readonly args?: readonly Expression[] }
  /** A pipe is a call, too: `a | f b` is `f b a`. */
  | { readonly type: 'call'; readonly name: string; readonly args: readonly Expression[] };

export interface Pipeline {
  /** The variables that get the value. Only `range` can have two. */
  readonly names: readonly string[];
  /** True for `:=`, false for `=`. */
  readonly declares: boolean;
  readonly value: Expression;
}

export type Part =
  | string
  | { readonly type: 'break' | 'continue' }
  | { readonly type: 'template'; readonly name: string; readonly value: Expression }
  | ({ readonly type: 'action' } & Pipeline)
  | ({ readonly type: 'if' | 'with' | 'range'; readonly body: Template; readonly otherwise: Template } & Pipeline);

export type Template = readonly Part[];

const CONSTANTS = new Map<string, Value>().set('true', true).set('false', false).set('nil', null);
const UNSUPPORTED = ['define', 'template', 'block', 'call', 'js', 'toTime', 'toDuration'];
const NIL: Expression = { type: 'constant', value: null };
const { depthMax } = limits.alerts.templates;

function deeper(depth: number): number {
  if (depth < depthMax) return depth + 1;
  throw templateError(`it has more than ${depthMax} levels`);
}

function constantOf(text: string): Value {
  if (/^["`']/.test(text)) {
    const value = unquote(text);
    if (value === null) throw templateError(`${text} has a wrong escape`);
    return text.startsWith("'") ? BigInt(value.codePointAt(0) ?? 0) : value;
  }
  const [, sign, digits = ''] = /^([+-]?)(.*)$/.exec(text.replaceAll('_', '')) ?? [];
  const factor = sign === '-' ? -1 : 1;
  if (/^(?:0x[\da-f]{1,16}|0o?[0-7]{1,22}|0b[01]{1,64}|0|[1-9]\d{0,18})$/i.test(digits))
    return BigInt(factor) * BigInt(digits.replace(/^0(?=\d)/, '0o'));
  if (Number.isNaN(Number(digits))) throw templateError(`${text} is not a number`);
  return factor * Number(digits);
}

function call({ functions }: Dialect, name: string, args: readonly Expression[]): Expression {
  const [least, most] = name === 'and' || name === 'or' ? [1, args.length] : (functions.get(name)?.takes ?? []);
  if (UNSUPPORTED.includes(name)) throw templateError(`${name} is not supported`);
  if (least === undefined || most === undefined)
    throw templateError(`there is no function ${name}${didYouMean(name, [...functions.keys()])}`);
  if (args.length < least || args.length > most)
    throw templateError(
      `${name} takes ${least === most ? '' : 'at least '}${least} argument${least === 1 ? '' : 's'}, not ${args.length}`,
    );
  const [format] = args;
  const verb =
    name === 'printf' && format?.type === 'constant' && typeof format.value === 'string'
      ? UNSUPPORTED_VERB.exec(format.value.replaceAll('%%', ''))
      : null;
  if (verb !== null) throw templateError(`${verb[0]} is not supported in printf`);
  return { type: 'call', name, args };
}

/** @param scope the variables that exist. A declaration adds its own. */
function readPipeline(tokens: readonly Token[], scope: string[], place: Place, isRange: boolean): Pipeline {
  const { dialect, isAtRoot } = place;
  let at = 0;
  const next = (ahead = 0): string => tokens[at + ahead]?.text ?? '';
  const isFunction = (text: string) => /^[\p{L}_]/u.test(text) && !CONSTANTS.has(text);
  const isField = (text: string) => /^\.[\p{L}_]/u.test(text);
  const unexpected = (text: string) => templateError(text === '' ? 'a value is missing' : `unexpected ${text}`);

  function variable(name: string): Expression {
    if (name === '.' || scope.includes(name)) return { type: 'variable', name };
    throw templateError(`there is no variable ${name}${didYouMean(name, scope)}`);
  }

  function field(of: Expression, name: string): Expression {
    const isAlert = of.type === 'variable' && (of.name === '$' || (of.name === '.' && isAtRoot));
    if (isAlert && dialect.fields?.includes(name) === false)
      throw templateError(`there is no field .${name}; write $labels.${name} for a label`);
    return { type: 'field', of, name };
  }

  function term(depth: number): Expression {
    const text = next();
    at++;
    if (isField(text)) return field(variable('.'), text.slice(1));
    if (text === '.' || text.startsWith('$')) return variable(text);
    if (CONSTANTS.has(text)) return { type: 'constant', value: CONSTANTS.get(text) ?? null };
    if (isFunction(text)) return call(dialect, text, []);
    if (/^["`'\d.+-]/.test(text)) return { type: 'constant', value: constantOf(text) };
    if (text !== '(') throw unexpected(text);
    const inner = pipe(deeper(depth));
    if (next() !== ')') throw templateError('( is not closed');
    at++;
    return inner;
  }

  function operand(depth: number): Expression {
    let value = term(depth);
    for (let level = depth; tokens[at]?.isAttached === true && isField(next()); at++, level = deeper(level))
      value = field(value, next().slice(1));
    return value;
  }

  function command(piped: readonly Expression[], depth: number): Expression {
    const name = isFunction(next()) ? tokens[at++]?.text : undefined;
    const args: Expression[] = [];
    while (!['', '|', ')'].includes(next())) args.push(operand(depth));
    if (name !== undefined) return call(dialect, name, [...args, ...piped]);
    const [only, ...others] = args;
    if (only === undefined) throw unexpected(next());
    if (others.length + piped.length === 0) return only;
    if (only.type !== 'field' || dialect.method === undefined)
      throw templateError('only a function can have arguments');
    return { ...only, args: [...others, ...piped] };
  }

  function pipe(depth: number): Expression {
    let value = command([], depth);
    for (let level = deeper(depth); next() === '|'; level = deeper(level)) {
      at++;
      // Go allows a pipe that leads nowhere.
      if (next() !== '' && next() !== ')') value = command([value], level);
    }
    return value;
  }

  const count = !next().startsWith('$') ? 0 : isRange && next(1) === ',' ? 2 : 1;
  const operator = count === 0 ? '' : next(2 * count - 1);
  const names = operator === ':=' || operator === '=' ? [next(), next(2)].slice(0, count) : [];
  at = 2 * names.length;
  const value = pipe(0);
  if (at < tokens.length) throw unexpected(next());
  if (operator === ':=') scope.push(...names);
  for (const name of names) variable(name);
  return { names, declares: operator === ':=', value };
}

interface Place {
  readonly dialect: Dialect;
  readonly scope: readonly string[];
  readonly depth: number;
  /** True if `.` is still the alert. */
  readonly isAtRoot: boolean;
  readonly isInRange: boolean;
}

const isBlank = (template: Template): boolean => template.every((part) => typeof part === 'string' && !part.trim());

/** The names of the templates that this one calls. */
export const calledBy = (template: Template): string[] =>
  template.flatMap((part) => {
    if (typeof part === 'string') return [];
    if (part.type === 'template') return [part.name];
    return 'body' in part ? [...calledBy(part.body), ...calledBy(part.otherwise)] : [];
  });

/**
 * @param defined gets the templates of `define` and `block`. Without it, these are not supported.
 * @throws VedetteError INVALID_ARGUMENT that says what is wrong, or not supported.
 */
export function parseTemplate(source: string, dialect = PROMETHEUS, defined?: Map<string, Template>): Template {
  const pieces = piecesOf(source);
  const scopeAtRoot = ['$', ...Object.keys(dialect.variables)];
  const root: Place = { dialect, scope: scopeAtRoot, depth: 0, isAtRoot: true, isInRange: false };

  /** Reads `define`, `template` or `block`, which is both. */
  function readNamed([first, quoted, ...rest]: readonly Token[], place: Place): Part {
    const word = first?.text;
    const name = /^["`]/.test(quoted?.text ?? '') ? unquote(quoted?.text ?? '') : null;
    if (name === null) throw templateError(`{{ ${word} }} needs a name in quotes`);
    const value = rest.length === 0 ? NIL : readPipeline(rest, [...place.scope], place, false).value;
    if (word === 'template') return { type: 'template', name, value };
    const { parts, last } = readParts({ ...root, depth: deeper(place.depth) });
    if (last[0]?.text !== 'end') throw templateError(`{{ ${word} "${name}" }} has no {{ end }}`);
    // In Go, an empty definition replaces no other one.
    if (!isBlank(parts) || defined?.has(name) === false) defined?.set(name, parts);
    return word === 'block' ? { type: 'template', name, value } : '';
  }

  /** Reads up to `else` or `end`, and returns the tokens of that action, too; none at the end of the source. */
  function readParts(place: Place): { readonly parts: Template; readonly last: readonly Token[] } {
    const [parts, scope]: [Part[], string[]] = [[], [...place.scope]];
    for (let piece = pieces.next(); piece.done !== true; piece = pieces.next()) {
      const tokens = piece.value;
      if (typeof tokens === 'string') {
        parts.push(tokens);
        continue;
      }
      const word = tokens[0]?.text;
      if (word === 'end' || word === 'else') return { parts, last: tokens };
      if (word === 'if' || word === 'with' || word === 'range')
        parts.push(readBlock(word, tokens.slice(1), { ...place, scope }));
      else if ((word === 'break' || word === 'continue') && place.isInRange) parts.push({ type: word });
      else if (defined !== undefined && (word === 'define' || word === 'template' || word === 'block'))
        parts.push(readNamed(tokens, { ...place, scope }));
      else parts.push({ type: 'action', ...readPipeline(tokens, scope, place, false) });
    }
    return { parts, last: [] };
  }

  function readBlock(type: 'if' | 'with' | 'range', tokens: readonly Token[], outer: Place): Part {
    const scope = [...outer.scope];
    const pipeline = readPipeline(tokens, scope, outer, type === 'range');
    const place = { ...outer, scope, depth: deeper(outer.depth) };
    const inside = {
      ...place,
      isAtRoot: place.isAtRoot && type === 'if',
      isInRange: place.isInRange || type === 'range',
    };
    const { parts: body, last } = readParts(inside);
    const [word, chained] = last.map(({ text }) => text);
    if (word === 'else' && (chained === 'if' || chained === 'with'))
      return { type, ...pipeline, body, otherwise: [readBlock(chained, last.slice(2), place)] };
    const rest = word === 'else' && chained === undefined ? readParts(place) : { parts: [], last };
    if (rest.last.length !== 1 || rest.last[0]?.text !== 'end') throw templateError(`{{ ${type} }} has no {{ end }}`);
    return { type, ...pipeline, body, otherwise: rest.parts };
  }

  const { parts, last } = readParts(root);
  if (last[0] !== undefined) throw templateError(`unexpected {{ ${last[0].text} }}`);
  return parts;
}
