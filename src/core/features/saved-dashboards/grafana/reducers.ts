// The names that Grafana has for reducers.
import { REDUCERS } from '../units.ts';
import { lacks } from './json.ts';

const FORMER_REDUCERS = new Map([
  ['current', 'lastNotNull'],
  ['avg', 'mean'],
  ['total', 'sum'],
]);

export const currentReducer = (written: string): string => FORMER_REDUCERS.get(written) ?? written;

export function reducerOf(written: string): string {
  const id = currentReducer(written);
  return REDUCERS.find((known) => known === id) ?? lacks(`the calculation "${written}"`);
}

/** Grafana names a column after its reducer. */
const TITLES = new Map([
  ['lastNotNull', 'Last *'],
  ['firstNotNull', 'First *'],
  ['sum', 'Total'],
  ['diff', 'Difference'],
  ['changeCount', 'Change Count'],
  ['distinctCount', 'Distinct Count'],
]);
export const titleOf = (reducer: string): string =>
  TITLES.get(reducer) ?? reducer.charAt(0).toUpperCase() + reducer.slice(1);
