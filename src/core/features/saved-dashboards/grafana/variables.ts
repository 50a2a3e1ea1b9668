// Translates Grafana's `templating`.
import { VedetteError } from '../../../base/errors.ts';
import type { Work } from '../../../base/work.ts';
import { queryCheck, type RegexCheck } from '../check-panel.ts';
import { stepSecondsOf } from '../intervals.ts';
import { SORTS, type Variable } from '../model.ts';
import { parseVariable } from '../parse.ts';
import { type Option, promqlIn, readList } from '../variable-syntax.ts';
import { ALL, fillMacros, variablesIn } from '../variables.ts';
import { openInputs } from './inputs.ts';
import {
  isSet,
  type Json,
  lacks,
  type Note,
  numberIn,
  objectAt,
  objectsIn,
  refuse,
  shortened,
  textIn,
  textsIn,
} from './json.ts';
import { checkSource, type SourceOf } from './sources.ts';

export interface Variables {
  readonly variables: readonly Variable[];
  /** The variables that cannot be filled, with the reason. A panel that uses one is not drawn. */
  readonly unusable: ReadonlyMap<string, string>;
  /** Data sources and inputs, as hidden constants. They are kept only if a title or a query names them. */
  readonly constants: readonly Variable[];
}

const isName = (name: string): boolean => /^(?!__)\w{1,100}$/.test(name);

/** Reads `[{"value": "a", "text": "A"}]`. */
function jsonOptions(query: string): Option[] {
  try {
    return objectsIn(JSON.parse(query)).map(({ value, text }) => ({
      value: textIn(value).trim(),
      ...(textIn(text) !== '' && { text: textIn(text).trim() }),
    }));
  } catch {
    return refuse('has choices that are no JSON');
  }
}

function fieldsOf(json: Json, sourceOf: SourceOf): object {
  const { type, multi, includeAll, allValue, auto, auto_count, auto_min, valuesFormat } = json;
  const query = textIn(objectAt(json, 'query')['query'] ?? json['query']);
  const selected = textsIn(objectAt(json, 'current')['value']);
  const choice = {
    selected,
    multiple: multi === true,
    all: includeAll === true,
    allValue: includeAll ? textIn(allValue) : '',
  };
  const saved = objectsIn(json['options']).flatMap(({ value }) =>
    textIn(value).startsWith('$__') ? [] : { value: textIn(value) },
  );
  const options = query === '' ? saved : valuesFormat === 'json' ? jsonOptions(query) : readList(query);
  switch (type ?? 'query') {
    case 'query':
      checkSource(sourceOf(json['datasource']));
      return {
        kind: 'query',
        query: query || textIn(json['definition']),
        regex: textIn(json['regex']) || undefined,
        sort: SORTS[(numberIn(json['sort']) ?? 0) - 1],
        ...choice,
      };
    case 'custom':
      return { kind: 'list', options, ...choice };
    case 'switch':
      return { kind: 'list', options, selected };
    case 'interval': {
      const value = `\${__auto:${numberIn(auto_count) ?? 30}:${stepSecondsOf(textIn(auto_min)) || 10}}`;
      const chosen = selected.map((one) => (one.startsWith('$__auto') ? value : one));
      // Grafana keeps a saved duration that is not in the list.
      const isNew = (one: string) => stepSecondsOf(one) && !options.some((option) => option.value === one);
      const all = [...options, ...selected.slice(0, 1).flatMap((one) => (isNew(one) ? { value: one } : []))];
      return { kind: 'interval', options: auto ? [{ value, text: 'auto' }, ...all] : all, selected: chosen };
    }
    case 'constant':
      return { kind: 'constant', hidden: true, selected: [query || (selected[0] ?? '')] };
    case 'textbox':
      return { kind: 'text', selected: [selected[0] ?? query] };
    default:
      return refuse(`is of the type ${shortened(textIn(type), 50)}, which vedette does not have`);
  }
}

/** Names such as `$__user` would stay in the text, and match nothing. */
function checkMacros({ kind, query, regex, allValue, selected }: Variable): void {
  const filled = fillMacros(JSON.stringify([query, regex, allValue, kind === 'constant' && selected]), {
    stepSeconds: 1,
    rangeSeconds: 1,
    endMs: 0,
  });
  for (const name of variablesIn(filled)) if (name.startsWith('__')) lacks(`the variable $${name}`);
}

export function* translateVariables(
  dashboard: Json,
  list: readonly Json[],
  { sourceOf, checkRegex }: { sourceOf: SourceOf; checkRegex: RegexCheck },
  note: Note,
): Work<Variables> {
  const constant = (name: unknown, value: unknown): Variable => ({
    ...{ name: textIn(name), kind: 'constant', hidden: true, selected: [textIn(value) || 'vedette'] },
  });
  const constants = objectsIn(dashboard['__inputs']).map(({ name, value }) => constant(name, value));
  const mentioned = new Set(constants.length > 0 ? variablesIn(JSON.stringify(dashboard)) : []);
  const isOpen = (name: string) => isName(name) && mentioned.has(name) && !list.some((one) => one['name'] === name);
  const inputs = openInputs(dashboard, isOpen, note);
  const found = new Map(inputs.map((input) => [input.name, input]));
  const unusable = new Map<string, string>();

  function giveUp(name: string, error: unknown, prefix = ''): void {
    if (!(error instanceof VedetteError)) throw error;
    found.delete(name);
    unusable.set(name, prefix + error.message.replace(/^variable: /, 'is wrong: '));
  }

  for (const json of list) {
    const [name, { type, label, hide, filters }] = [textIn(json['name']), json];
    if (type === 'datasource') constants.push(constant(name, objectAt(json, 'current')['text']));
    else if (type === 'adhoc' && !isSet(filters)) note(`The ad hoc filter $${shortened(name, 50)} is left out.`);
    else if (name !== '' && !found.has(name))
      try {
        const shown = { name, label: shortened(textIn(label), 100), hidden: numberIn(hide) === 2 };
        const variable = parseVariable({ ...shown, ...fieldsOf(json, sourceOf) }, 'variable');
        checkMacros(variable);
        yield* checkRegex(variable.regex, 'variable.regex');
        found.set(name, variable);
      } catch (error) {
        giveUp(name, error);
      }
  }
  const standIns = [...unusable.keys()].map((name) => constant(name, 'x'));
  const checkQuery = queryCheck([...constants, ...standIns, ...found.values()]);
  for (const { name, query } of [...found.values()])
    try {
      if (promqlIn(query).trim() !== '') yield* checkQuery(promqlIn(query));
    } catch (error) {
      giveUp(name, error, 'has a wrong query: ');
    }
  const withAll = new Map(list.filter(({ includeAll }) => includeAll).map((json) => [json['name'], json]));
  // This loop also visits the entries that it adds.
  for (const [bad, reason] of unusable) {
    // "All" needs no list of values if it has a text of its own.
    const allValue = textIn(withAll.get(bad)?.['allValue']).trim();
    if (/^[^$[]+$/.test(allValue) && isName(bad)) {
      found.set(bad, { name: bad, kind: 'list', selected: [ALL], all: true, allValue });
      unusable.delete(bad);
      note(`The variable $${bad} offers only "All": it ${reason}.`);
      continue;
    }
    for (const [name, variable] of found) {
      const text = JSON.stringify(variable);
      yield text.length;
      if (variablesIn(text).includes(bad) && found.delete(name)) unusable.set(name, reason);
    }
  }
  for (const [name, reason] of unusable) note(`The variable $${shortened(name, 50)} is left out: it ${reason}.`);
  const own = constants.filter(({ name }) => isName(name) && !found.has(name) && !unusable.has(name));
  return {
    variables: [...new Set([...inputs, ...list].flatMap(({ name }) => found.get(textIn(name)) ?? []))],
    unusable,
    constants: [...new Map(own.map((one) => [one.name, one])).values()],
  };
}
