// A list of label names or values travels as a selection of series (label-lists.ts).
import type { Selection } from '../../../core/data/promql/select.ts';

const NAMES = 1;
const VALUES = 2;

/** Changes a selection of series into one of the values of a label, which its last matcher then names. @param name null for the names. */
export const asLabelList = (selection: Selection, name: string | null): Selection =>
  name === null
    ? { ...selection, parameters: [NAMES] }
    : { ...selection, parameters: [VALUES], matchers: [...selection.matchers, { label: name, op: '!=', value: '' }] };

export const isLabelList = ({ fn, parameters }: Selection): boolean => fn === 'series' && parameters.length > 0;

/** The label whose values a list has; null if it has the names of labels. */
export const listedLabel = ({ parameters, matchers }: Selection): string | null =>
  parameters[0] === VALUES ? (matchers.at(-1)?.label ?? null) : null;

/** The matchers that the user has written. */
export const ownMatchers = (selection: Selection): Selection['matchers'] =>
  listedLabel(selection) === null ? selection.matchers : selection.matchers.slice(0, -1);

/** True if one series of each metric is enough. */
export const listsMetrics = (selection: Selection): boolean =>
  isLabelList(selection) && listedLabel(selection) === '__name__';
