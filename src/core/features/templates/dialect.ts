// What a program adds to Go's templates. That of Alertmanager is in alerts/alertmanager/dialect.ts.
import { FUNCTIONS, type Surroundings, type TemplateFunction } from './functions.ts';
import type { Value } from './values.ts';

export interface Dialect {
  readonly functions: ReadonlyMap<string, TemplateFunction>;
  /** The variables that exist from the start, and the fields of the data that they stand for. */
  readonly variables: Readonly<Record<string, string>>;
  /** The fields of the data, if every template gets the same data. */
  readonly fields?: readonly string[];
  /** Calls a method. Returns undefined if the value has no such method. */
  method?(of: Value, name: string, args: readonly Value[], surroundings: Surroundings): Value | undefined;
}

const VARIABLES = {
  $labels: 'Labels',
  $value: 'Value',
  $externalLabels: 'ExternalLabels',
  $externalURL: 'ExternalURL',
};

export const PROMETHEUS: Dialect = { functions: FUNCTIONS, variables: VARIABLES, fields: Object.values(VARIABLES) };
