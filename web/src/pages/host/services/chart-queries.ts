// What the charts of services are made of.

export interface ServiceChart {
  readonly title: string;
  /** A unit of panels/units.ts. */
  readonly unit: string;
  /** The name and the query of each line. A line is left out unless the host has the metrics of its query. */
  readonly lines: Readonly<Record<string, string>>;
  /** The rules whose alerts are marked: those with a threshold on this axis, and others. */
  readonly onAxis?: readonly string[];
  readonly rules?: readonly string[];
}

/** Stands for the matcher that selects the host. */
export const HOST = '$host';

/** Two servers of one host never share a line. */
export const SERVER = 'job, server, port';
export const now = (metric: string, matchers = '') => `${metric}{${HOST}${matchers && `, ${matchers}`}}`;
export const total = (query: string, by = '') => `sum by (${SERVER}${by && `, ${by}`}) (${query})`;
export const rate = (metric: string) => total(`rate(${now(metric)}[$__rate_interval])`);
