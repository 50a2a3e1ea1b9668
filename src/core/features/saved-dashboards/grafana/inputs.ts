// A dashboard that was exported for sharing has `__inputs`, for which Grafana asks when it imports the file.
import type { Variable } from '../model.ts';
import type { CountCopies } from './copies.ts';
import { type Json, type Note, objectsIn, shortened, textIn } from './json.ts';

const textInputs = (dashboard: Json): Json[] =>
  objectsIn(dashboard['__inputs']).filter(({ type, pluginId }) => type !== 'datasource' && pluginId === undefined);

const hasValue = ({ value }: Json): boolean => value !== undefined && value !== null;

/** Puts the value of each input wherever the file has `${NAME}`. Unlike that of a variable, it is not escaped. */
export function withInputs(dashboard: Json, countCopies: CountCopies): Json {
  const given = textInputs(dashboard).filter(hasValue);
  if (given.length === 0) return dashboard;
  const values = new Map(given.map(({ name, value }) => [textIn(name), textIn(value)]));
  const text = JSON.stringify(dashboard).replace(/\$\{([\w-]{1,100})\}/g, (whole, name: string) => {
    const value = values.get(name);
    countCopies(value);
    return value === undefined ? whole : JSON.stringify(value).slice(1, -1);
  });
  return JSON.parse(text) as Json;
}

/** Returns a text field for each input that has no value, if it is among the `used` names. */
export function openInputs(dashboard: Json, used: (name: string) => boolean, note: Note): Variable[] {
  const open = textInputs(dashboard).filter((input) => !hasValue(input) && used(textIn(input['name'])));
  return [...new Map(open.map(({ name, label }) => [textIn(name), textIn(label)]))].map(([name, label]) => {
    note(`The input ${name} has no value. Fill in its field on the page.`);
    return { name, kind: 'text', ...(label.trim() !== '' && { label: shortened(label, 100) }) };
  });
}
