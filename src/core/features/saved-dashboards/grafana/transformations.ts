// Translates a panel's `transformations`.
import { readPattern } from '../patterns.ts';
import {
  checkKnown,
  isSet,
  type Json,
  lacks,
  numberIn,
  objectAt,
  objectsIn,
  regexOf,
  textIn,
  textsIn,
  words,
} from './json.ts';
import { reducerOf, titleOf } from './reducers.ts';
import { convert, filterRows, matrix, settings } from './reshaping.ts';

const chosenIn = (switches: unknown): string[] =>
  Object.entries(objectAt(switches)).flatMap(([name, isOn]) => (isOn ? name : []));

function join({ byField, mode }: Json): object[] {
  if (isSet(mode) && mode !== 'outer' && mode !== 'inner') lacks(`a join of the mode "${textIn(mode)}"`);
  return [{ kind: 'join', by: textIn(byField) || 'Time', inner: mode === 'inner' }];
}

function organize({ includeByName, excludeByName, indexByName, renameByName }: Json): object[] {
  const order = Object.entries(objectAt(indexByName)).sort(([, a], [, b]) => (numberIn(a) ?? 0) - (numberIn(b) ?? 0));
  const rename = Object.entries(objectAt(renameByName)).flatMap(([from, to]) =>
    textIn(to) === '' ? [] : [[from, textIn(to)]],
  );
  const names = chosenIn(includeByName);
  return [
    ...(names.length > 0 ? [{ kind: 'keep', names }] : []),
    { kind: 'organize', exclude: chosenIn(excludeByName), order: order.map(([name]) => name), rename },
  ];
}

function group({ fields }: Json): object[] {
  const having = (operation: string) =>
    Object.entries(objectAt(fields)).filter(([, field]) => objectAt(field)['operation'] === operation);
  const by = having('groupby').map(([name]) => name);
  const aggregate = having('aggregate').flatMap(([name, field]) =>
    textsIn(objectAt(field)['aggregations']).map((id) => [name, reducerOf(id)]),
  );
  return by.length === 0 ? [] : [{ kind: 'group', by, aggregate }];
}

function filterFields({ include, exclude }: Json): object[] {
  checkKnown(objectAt(include), words('names pattern'), 'a filter of columns by');
  checkKnown(objectAt(exclude), words('names'), 'a filter of columns that leaves out by');
  const { names, pattern } = objectAt(include);
  return [
    ...(isSet(names) || isSet(pattern)
      ? [{ kind: 'keep', names: textsIn(names), regex: isSet(pattern) ? regexOf(pattern) : undefined }]
      : []),
    ...(isSet(exclude) ? [{ kind: 'organize', exclude: textsIn(objectAt(exclude)['names']) }] : []),
  ];
}

function rename({ regex = '(.*)', renamePattern = '$1' }: Json): object[] {
  if (readPattern(textIn(regex)).flags.includes('g')) lacks('a renaming with the flag g');
  return [{ kind: 'rename', regex: regexOf(regex), to: textIn(renamePattern) }];
}

function reduce({ mode, reducers = 'max', includeTimeField }: Json): object[] {
  const [only, second] = textsIn(reducers);
  if (mode === 'reduceFields' && only !== undefined && second === undefined && !includeTimeField)
    return [{ kind: 'collapse', by: reducerOf(only) }];
  if (isSet(mode) && mode !== 'seriesToRows') lacks(`the transformation "reduce" of the mode "${textIn(mode)}"`);
  return [{ kind: 'reduce', columns: textsIn(reducers).map((id) => [titleOf(reducerOf(id)), reducerOf(id)]) }];
}

function operandOf(written: unknown): string {
  const { id, options } = objectAt(written, 'matcher');
  if (id !== undefined && id !== 'byName') lacks('a calculation with all columns of a type');
  return textIn(options ?? objectAt(written)['fixed'] ?? written);
}

function calculate(options: Json): object[] {
  const { mode = 'reduceRow', alias, replaceFields, timeSeries } = options;
  const step = { kind: 'calculate', alone: replaceFields === true };
  if (timeSeries === false) lacks('a calculation that is not by time');
  if (mode === 'binary') {
    const { left, operator = '+', right } = objectAt(options, 'binary');
    const of = [left, right].map(operandOf);
    return [{ ...step, title: textIn(alias) || of.join(` ${textIn(operator)} `), by: operator, of }];
  }
  if (mode !== 'reduceRow') lacks(`a calculation of the mode "${textIn(mode)}"`);
  checkKnown(objectAt(options, 'reduce'), words('reducer include'), 'a calculation with');
  const { reducer, include } = objectAt(options, 'reduce');
  const by = reducerOf(textIn(reducer) || 'sum');
  return [{ ...step, title: textIn(alias) || titleOf(by), by, of: textsIn(include) }];
}

const labels = ({ mode, keepLabels, valueLabel }: Json): object[] =>
  mode === 'rows'
    ? lacks('labels as rows')
    : [{ kind: 'labels', names: textsIn(keepLabels), valueName: textIn(valueLabel) || undefined }];

/** Each has the options that it knows, and its translation. */
const STEPS = new Map<string, readonly [options: string, translate: (options: Json) => object[]]>([
  ['merge', ['reducers', () => [{ kind: 'merge' }]]],
  ['joinByField', ['byField mode', join]],
  ['seriesToColumns', ['byField mode', join]],
  ['organize', ['includeByName excludeByName indexByName renameByName', organize]],
  ['groupBy', ['fields', group]],
  ['filterFieldsByName', ['include exclude', filterFields]],
  ['renameByRegex', ['regex renamePattern', rename]],
  ['labelsToFields', ['mode keepLabels valueLabel', labels]],
  ['seriesToRows', ['reducers', () => [{ kind: 'rows' }]]],
  ['groupingToMatrix', ['rowField columnField valueField emptyValue', matrix]],
  ['configFromData', ['configRefId mappings applyTo', settings]],
  ['filterByValue', ['filters type match', filterRows]],
  ['convertFieldType', ['conversions fields', convert]],
  ['limit', ['limitField', ({ limitField = 10 }) => [{ kind: 'limit', rows: limitField }]]],
  ['reduce', ['mode reducers includeTimeField', reduce]],
  ['calculateField', ['mode alias replaceFields timeSeries binary reduce unary cumulative window index', calculate]],
  [
    'sortBy',
    [
      'fields sort',
      ({ sort }) =>
        objectsIn(sort)
          .slice(0, 1)
          .map(({ field, desc }) => ({ kind: 'sort', by: textIn(field), descending: desc === true })),
    ],
  ],
]);

export const translateTransformations = (written: unknown): object[] =>
  objectsIn(written).flatMap(({ id, options, disabled, filter, topic }) => {
    if (disabled === true || (isSet(topic) && topic !== 'series')) return [];
    const [known, translate] = STEPS.get(textIn(id)) ?? lacks(`the transformation "${textIn(id)}"`);
    if (isSet(objectAt(filter)['options'])) lacks('a transformation of only some queries');
    checkKnown(objectAt(options), words(known), `the transformation "${textIn(id)}" with`);
    return translate(objectAt(options));
  });
