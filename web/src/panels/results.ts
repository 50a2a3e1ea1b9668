// The results of queries, and the names of their series.
import { inOrder } from '../parts/format.ts';
import { asWritten, type PanelQuery } from './panel-spec.ts';

export type Labels = Readonly<Record<string, string>>;

/** A native histogram, as in Prometheus's API. */
export interface Histogram {
  readonly count: string;
  readonly sum: string;
  /** Those that are not empty. The rule says which bounds belong to the bucket: 0 the upper one, 1 the lower one, 2 neither, and 3 both. */
  readonly buckets?: readonly (readonly [rule: number, lower: string, upper: string, count: string])[];
}

export interface ResultSeries {
  readonly labels: Labels;
  /** Seconds since 1970, and the value as Prometheus writes it. */
  readonly samples: readonly (readonly [time: number, value: string])[];
  /** Missing if it has none. `samples` has the count of each. */
  readonly histograms?: readonly (readonly [time: number, value: Histogram])[];
}

export interface Result extends PanelQuery {
  /** `samples` are those of a range vector, at their own times. */
  readonly type: 'values' | 'samples' | 'string';
  readonly unit: string;
  /** The unit of the bounds, if the series are histograms or their buckets. */
  readonly boundUnit?: string;
  readonly series: readonly ResultSeries[];
  /** The seconds between its samples. Other queries of the panel may have shorter steps. */
  readonly step?: number;
  /** The query as it was sent, and its times. Missing if it has failed. */
  readonly asked?: Grid & { readonly query: string };
  /** The number of smaller series that are left out. */
  readonly omitted: number;
  /** The seconds that a macro stood for, if the usual range gave no series. */
  readonly longerRange?: number;
  readonly warnings: readonly string[];
  /** True if the brokers could not read all samples. The first warning says why. */
  readonly isIncomplete?: boolean;
  /** The reason why the query has failed; otherwise ''. */
  readonly problem: string;
}

/** The part of a panel from which the steps of its queries follow. */
export interface Stepping {
  readonly likeGrafana: boolean;
  /** 0 if the panel has none. */
  readonly pointsMax: number;
  readonly range: readonly [from: number, to: number];
  readonly isOverTime: boolean;
  /** The panel's `stepMin` in seconds, or 0. */
  readonly least: number;
  /** The shortest step if nobody has chosen one. */
  readonly usual: number;
}

/** The times of evaluation, in seconds since 1970. `step` is 0 for a single one. */
export interface Grid {
  readonly start: number;
  readonly end: number;
  readonly step: number;
  /** The length of the range that is shown, for `$__range`. By default, from `start` to `end`. */
  readonly seconds?: number;
  /** True if the steps count from midnight. */
  readonly isFromMidnight?: boolean;
  /** Without it, all queries have these times. */
  readonly stepping?: Stepping;
}

export const numberOf = (text: string): number => Number(text.replace('Inf', 'Infinity'));

/** A label may be called `constructor`. */
export const labelOf = (labels: Labels, name: string): string =>
  Object.hasOwn(labels, name) ? (labels[name] ?? '') : '';

const FIRST = ['__name__', 'instance'];

/** The names of all labels: the metric, the host, and then the others in order. */
export function labelNames(series: readonly Pick<ResultSeries, 'labels'>[]): string[] {
  const names = new Set(series.flatMap(({ labels }) => Object.keys(labels)));
  return [...FIRST.filter((name) => names.delete(name)), ...[...names].sort()];
}

export interface NamedSeries extends ResultSeries {
  /** No other series of the panel has it. */
  readonly name: string;
  readonly result: Result;
}

const PLACEHOLDER = /\{\{\s*(.*?)\s*\}\}/g;

export const fillLabels = (name: string, labels: Labels): string =>
  name.replace(PLACEHOLDER, (_, label: string) => labelOf(labels, label)).trim();

/** Names each series by the name of its query, and by the labels in which it differs from the others. */
export function namedSeries(results: readonly Result[]): NamedSeries[] {
  const taken = new Map<string, number>();
  const withSeries = results.filter(({ series }) => series.length > 0);
  return withSeries.flatMap((result) => {
    const { series } = result;
    // A link from a dashboard of Grafana may have its word for the default.
    const name = result.name === '__auto' ? '' : (result.name ?? '');
    const promql = asWritten(result);
    const differing = labelNames(series).filter(
      (label) => new Set(series.map(({ labels }) => labelOf(labels, label))).size > 1,
    );
    const nameOf = ({ labels }: ResultSeries) => {
      const filled = fillLabels(name, labels);
      if (filled !== '' && filled !== name.trim()) return filled;
      const values = (names: readonly string[]) => names.map((label) => labelOf(labels, label)).filter(Boolean);
      if (filled !== '') return [filled, ...values(differing)].join(' · ');
      if (withSeries.length > 1) return [...values(differing), promql].join(' · ');
      return (
        values(differing.length > 0 ? differing : labelNames(series).filter((label) => label !== '__name__')).join(
          ' · ',
        ) || promql
      );
    };
    return series
      .map((one) => ({ ...one, result, name: nameOf(one) }))
      .sort((a, b) => inOrder(a.name, b.name))
      .map((one) => {
        const count = (taken.get(one.name) ?? 0) + 1;
        taken.set(one.name, count);
        return count === 1 ? one : { ...one, name: `${one.name} (${count})` };
      });
  });
}
