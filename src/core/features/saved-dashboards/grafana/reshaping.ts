// Translates the transformations that turn tables, filter their rows, or take settings from them.
import { type Json, lacks, objectAt, objectsIn, regexOf, textIn } from './json.ts';
import { reducerOf } from './reducers.ts';

export function matrix({ rowField, columnField, valueField, emptyValue }: Json): object[] {
  const empty = textIn(emptyValue) || 'empty';
  if (!['empty', 'null', 'zero'].includes(empty)) lacks(`a matrix whose empty cells are "${empty}"`);
  const row = textIn(rowField) || 'Time';
  const column = textIn(columnField) || 'Time';
  return [{ kind: 'matrix', row, column, value: textIn(valueField) || 'Value', ...(empty !== 'empty' && { empty }) }];
}

const HANDLERS = new Map([
  ...['min', 'max', 'decimals', 'unit'].map((key) => [key, key] as const),
  ['threshold1', 'threshold'],
  ['__ignore', 'nothing'],
  ['', 'nothing'],
]);

function chosenBy({ id = 'byType', options = 'number' }: Json): object {
  if (id === 'byName') return { name: textIn(options) };
  if (id === 'byRegexp') return { regex: regexOf(options) };
  const isNumbers = id === 'numeric' || (id === 'byType' && options === 'number');
  return isNumbers ? {} : lacks(`settings from a query for the columns "${textIn(id)}"`);
}

export function settings({ configRefId = 'config', mappings, applyTo }: Json): object[] {
  const take = objectsIn(mappings).map(({ fieldName, handlerKey, reducerId, handlerArguments }) => ({
    column: textIn(fieldName),
    as: HANDLERS.get(textIn(handlerKey)) ?? lacks(`the setting "${textIn(handlerKey)}" from a query`),
    reduce: reducerId ? reducerOf(textIn(reducerId)) : undefined,
    color: textIn(objectAt(handlerArguments, 'threshold')['color']),
  }));
  return [{ kind: 'settings', query: textIn(configRefId), take, ...chosenBy(objectAt(applyTo)) }];
}

const COMPARISONS = new Map([
  ['equal', '='],
  ['notEqual', '!='],
  ['greater', '>'],
  ['greaterOrEqual', '>='],
  ['lower', '<'],
  ['lowerOrEqual', '<='],
  ['isNull', 'null'],
  ['isNotNull', 'not null'],
]);

export function filterRows({ filters, type = 'include', match }: Json): object[] {
  const where = objectsIn(filters).map(({ fieldName, config }) => {
    const column = textIn(fieldName);
    const id = textIn(objectAt(config)['id']);
    const value = textIn(objectAt(config, 'options')['value']);
    if (id === 'regex') return { column, regex: value };
    const is = COMPARISONS.get(id) ?? lacks(`a filter of rows by "${id}"`);
    return is.endsWith('null') ? { column, is } : { column, is, value };
  });
  return where.length === 0 ? [] : [{ kind: 'filter', where, all: match === 'all', exclude: type !== 'include' }];
}

export const convert = ({ conversions }: Json): object[] =>
  objectsIn(conversions).flatMap(({ targetField, destinationType, dateFormat }) => {
    const name = textIn(targetField);
    if (name === '' || !destinationType) return [];
    if (destinationType === 'number') return { kind: 'convert', name, to: 'number' };
    const isText = destinationType === 'string' && !dateFormat;
    return isText ? { kind: 'convert', name, to: 'text' } : lacks(`a conversion to "${textIn(destinationType)}"`);
  });
