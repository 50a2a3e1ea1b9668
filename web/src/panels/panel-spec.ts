// What a panel shows, and the address at which Explore shows the same:
//
//   /explore?q=…&name=…&q2=…&name2=…&as=table&unit=By&window=900
import type { Panel, Query } from '../../../src/core/features/saved-dashboards/model.ts';
import { USUAL_WINDOW, WINDOWS } from '../charts/windows.ts';

export interface PanelQuery extends Omit<Query, 'name'> {
  /** The query before `$hosts` was filled in. Titles and links have this one, because the other may name thousands of hosts. */
  readonly written?: string | undefined;
  /** The name of its series, in which `{{instance}}` stands for a label. By default, the labels in which they differ. */
  readonly name?: string | undefined;
  /** True if its macros are filled in as for a scrape every minute. */
  readonly isSlow?: boolean;
}

export const KINDS = [
  ['chart', 'Chart'],
  ['stack', 'Stack'],
  ['heatmap', 'Heat map'],
  ['table', 'Table'],
  ['number', 'Number'],
] as const;

/** Tables and numbers show the values at the end of the range. */
export type PanelKind = (typeof KINDS)[number][0];

export interface PanelSpec {
  readonly queries: readonly PanelQuery[];
  /** `chart` by default. */
  readonly kind?: PanelKind | undefined;
  /** A unit of units.ts. By default, it follows from the metadata and the query. */
  readonly unit?: string | undefined;
  /** The choice of hosts for `$hosts`, as the user has entered it. */
  readonly hosts?: string | undefined;
}

/** A panel of a dashboard, in which the variables are filled in, or a `PanelSpec`. */
export interface PanelSettings extends Omit<Panel, 'title' | keyof PanelSpec>, Omit<PanelSpec, 'kind'> {
  readonly kind?: Panel['kind'] | undefined;
  /** True if a query may well have no series, which then needs no note. */
  readonly expectsGaps?: boolean;
}

export const asWritten = ({ promql, written }: PanelQuery): string => written ?? promql;

/** The window in seconds, or a fixed range in seconds since 1970. */
export type When = number | readonly [from: number, to: number];

export const QUERIES_MAX = 12;

const numbered = (name: string, at: number) => (at === 0 ? name : `${name}${at + 1}`);
const PLACES = Array.from({ length: QUERIES_MAX }, (_, at) => at);

/** Has null for each parameter that must not be in the address. */
export const queryParameters = (queries: readonly PanelQuery[]): Record<string, string | null> =>
  Object.fromEntries(
    PLACES.flatMap((at) => [
      [numbered('q', at), queries[at]?.promql || null],
      [numbered('name', at), queries[at]?.name || null],
    ]),
  );

/** The inverse of `queryParameters`. An empty query before others keeps its place. */
export function queriesFrom(parameter: (name: string) => string | null): PanelQuery[] {
  const all = PLACES.map((at) => ({
    promql: parameter(numbered('q', at)) ?? '',
    name: parameter(numbered('name', at)) ?? undefined,
  }));
  return all.slice(0, all.findLastIndex(({ promql, name }) => promql !== '' || name !== undefined) + 1);
}

function timeParameters(when: When): Record<string, string> {
  if (typeof when !== 'number') return { from: `${Math.round(when[0] * 1000)}`, to: `${Math.round(when[1] * 1000)}` };
  const [window] = WINDOWS.find(([seconds]) => seconds >= when) ?? WINDOWS[7];
  return window === USUAL_WINDOW ? {} : { window: `${window}` };
}

/** The path of Explore with these queries, for `link` or `go`. */
export function explorePath({ queries, kind, unit, hosts }: PanelSettings, when: When = USUAL_WINDOW): string {
  const written = queryParameters(queries.map((one) => ({ ...one, promql: asWritten(one) })));
  const all = { ...written, as: kind === 'chart' ? null : kind, unit, hosts, ...timeParameters(when) };
  return `/explore?${new URLSearchParams(Object.entries(all).flatMap(([name, value]) => (value ? [[name, value]] : [])))}`;
}
