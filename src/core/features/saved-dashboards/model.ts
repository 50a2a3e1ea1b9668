// What a dashboard consists of. Our own files and those of Grafana both become this, and one renderer draws it (docs/dashboards.md).
// Every optional field is left out when it has its default.

export interface Dashboard {
  /** By default, the name. */
  readonly title?: string;
  readonly description: string;
  /** The names, globs and labels that `$hosts` stands for until a viewer chooses others. Empty: all hosts. */
  readonly hosts: readonly string[];
  /** The time range that it opens with, as a duration. */
  readonly window: string;
  readonly variables?: readonly Variable[];
  /** A row has the panels after it, up to the next row. */
  readonly panels: readonly Panel[];
}

export interface Variable {
  readonly name: string;
  readonly kind: 'query' | 'list' | 'interval' | 'constant' | 'text';
  readonly label?: string;
  readonly hidden?: boolean;
  /** `label_values(up, job)`, `label_names()`, `metrics(node_.*)`, `query_result(up)`, or a selector. It may use other variables. */
  readonly query?: string;
  /** Keeps the results of the query that match, and takes its group if it has one. */
  readonly regex?: string;
  readonly sort?: (typeof SORTS)[number];
  /** The choices of a list or an interval. */
  readonly options?: readonly { readonly value: string; readonly text?: string }[];
  /** The values that it opens with. `$__all` is "All". */
  readonly selected?: readonly string[];
  readonly multiple?: boolean;
  readonly all?: boolean;
  /** The text that "All" stands for, instead of the list of all values. It is not escaped. */
  readonly allValue?: string;
}

/** In the order of their numbers in Grafana, from 1. */
export const SORTS = [
  'text',
  'text-desc',
  'number',
  'number-desc',
  'caseless',
  'caseless-desc',
  'natural',
  'natural-desc',
] as const;

export const PANEL_KINDS = [
  'chart',
  'stack',
  'table',
  'number',
  'gauge',
  'bars',
  'pie',
  'heatmap',
  'states',
  'text',
  'row',
] as const;

export interface Panel extends Look {
  readonly title: string;
  readonly kind: (typeof PANEL_KINDS)[number];
  readonly queries: readonly Query[];
  readonly description?: string;
  /** In a grid of 24 columns, and lines of 30 px. */
  readonly place?: { readonly x: number; readonly y: number; readonly width: number; readonly height: number };
  /** The variable for whose values the panel or the row is repeated. */
  readonly repeat?: string;
  /** The number of copies that share the whole width; 4 by default (Grafana's `maxPerRow`). With 1, each keeps its width (Grafana's direction `v`). */
  readonly sideBySide?: number;
  /** True if a row opens folded. */
  readonly folded?: boolean;
  /** The Markdown of a text panel. */
  readonly text?: string;
  /** Turns a series into one figure, such as `mean`. Without it, the figure is the value at the end of the range. */
  readonly reduce?: string;
  /** The shortest step of the queries that have none of their own, as a duration or a variable. */
  readonly stepMin?: string;
  /** The step is a round duration near the range divided by this number. */
  readonly pointsMax?: number;
  /** True if series and columns are named as in Grafana, and series of all units share one chart. No unit follows from the metadata. */
  readonly likeGrafana?: boolean;
  /** True if a stack shows the share of each series in their sum. */
  readonly shares?: boolean;
  /** True if each row of a query's table is a figure of its own, instead of being reduced. */
  readonly eachRow?: boolean;
  /** A regular expression for the columns that become figures, such as `^version$`. By default, those with numbers. */
  readonly columns?: string;
  /** A regular expression for the column that names such rows. By default, all columns with texts do. */
  readonly namedBy?: string;
  /** The parts of a number that are shown. By default its value, and its name if there are several. */
  readonly shows?: 'value' | 'name' | 'both';
  /** True if a number has a small chart of the range behind it. It needs `reduce`. */
  readonly sparkline?: boolean;
  /** The texts before and after each figure and its unit. */
  readonly prefix?: string;
  readonly suffix?: string;
  /** True if each series of a heat map is a row. Otherwise buckets are rows, and other values are counted in rows of equal height. */
  readonly seriesAsRows?: boolean;
  /** A time range of its own, such as `24h` or `now/d` (time-span.ts), or a variable. It ends where the range of the page ends. */
  readonly window?: string;
  /** Moves its range into the past, such as `1w`. */
  readonly shift?: string;
  /** The reducers whose figures the legend of a chart shows for each series. */
  readonly legend?: readonly string[];
  /** True if those figures count a step without a value as zero. */
  readonly gapsAsZero?: boolean;
  /** The column by which a table is sorted at first, or the reducer by which a legend is. */
  readonly sortBy?: { readonly column: string; readonly descending?: boolean };
  readonly overrides?: readonly Override[];
  readonly transformations?: readonly Transformation[];
  /** The reason why the panel cannot be drawn, such as "asks Loki". It is shown in its place. */
  readonly undrawn?: string;
}

export interface Query {
  readonly promql: string;
  /** The name of its series, in which `{{instance}}` stands for a label. */
  readonly name?: string;
  /** Overrides and the columns of tables refer to it. By default `A` for the first query, `B` for the second, and so on. */
  readonly id?: string;
  /** True if it asks only for the end of the range. */
  readonly instant?: boolean;
  /** `table` gives each label a column. `heatmap` turns the cumulative buckets of a histogram into single ones. */
  readonly format?: 'table' | 'heatmap';
  /** The shortest step, as a duration or a variable. `$__rate_interval` takes it for the scrape interval. */
  readonly stepMin?: string;
  /** Multiplies the step, but not `$__rate_interval`. */
  readonly stepFactor?: number;
}

/** These kinds have a time axis. */
export const isOverTime = (kind: Panel['kind'] | undefined): boolean =>
  kind === 'chart' || kind === 'stack' || kind === 'heatmap' || kind === 'states';

/** The id of a query that has none of its own. As in Grafana, `AA` and `AB` follow `Z`. */
export const queryIdAt = (at: number): string =>
  (at < 26 ? '' : queryIdAt(Math.floor(at / 26) - 1)) + String.fromCharCode(65 + (at % 26));

/** The settings that a panel has for all series and columns, and an override for some. */
export interface Look {
  /** By default, it follows from the metadata and the query. */
  readonly unit?: string;
  readonly decimals?: number;
  readonly min?: number;
  readonly max?: number;
  /** In rising order. The first may lack `from`, and then is the colour of all lower values. A chart draws them as lines, and a table marks its cells. */
  readonly thresholds?: readonly { readonly from?: number; readonly color: string }[];
  readonly mappings?: readonly Mapping[];
  readonly displayName?: string;
}

/** Shows a text instead of a value. It has one of `value`, `from` and `to`, `regex` or `special`. */
export interface Mapping {
  readonly value?: string;
  readonly from?: number;
  readonly to?: number;
  readonly regex?: string;
  readonly special?: 'null' | 'nan' | 'null+nan';
  readonly text?: string;
  readonly color?: string;
}

/** Applies to the series and columns that have this `name`, match this `regex`, belong to this `query`, or are of this `type`. */
export interface Override extends Look {
  readonly name?: string;
  readonly regex?: string;
  readonly query?: string;
  readonly type?: 'number' | 'text';
  readonly hidden?: boolean;
  /** True if the series is drawn below the axis. */
  readonly mirrored?: boolean;
  /** The line gets the nearest of our colours. */
  readonly color?: string;
  readonly stacked?: boolean;
  /** True if the series has another axis than the others of its unit, without the `min` and `max` of the panel. */
  readonly ownAxis?: boolean;
}

export const SETTINGS = ['min', 'max', 'decimals', 'unit', 'threshold', 'nothing'] as const;

/** A column that is called `min`, `max`, `decimals` or `unit` needs none. */
export interface TakenSetting {
  readonly column: string;
  readonly as: (typeof SETTINGS)[number];
  /** `lastNotNull` by default. */
  readonly reduce?: string;
  /** The colour of a threshold; red by default. */
  readonly color?: string;
}

export const COMPARISONS = ['=', '!=', '>', '>=', '<', '<=', 'null', 'not null'] as const;

/** It has either `is` or `regex`. */
export interface Condition {
  readonly column: string;
  readonly is?: (typeof COMPARISONS)[number];
  readonly value?: string;
  readonly regex?: string;
}

export type Transformation =
  | { readonly kind: 'merge' }
  /** Gives each label of a series a column, or only those with these names. */
  | {
      readonly kind: 'labels';
      readonly names?: readonly string[];
      /** The label that names the column of the values instead. */
      readonly valueName?: string;
    }
  /** Gives one table of `Time`, `Metric` and `Value`, newest first. */
  | { readonly kind: 'rows' }
  /** Gives a row for each value of one column, and a column for each value of another. A cell without a value is an empty text by default. */
  | {
      readonly kind: 'matrix';
      readonly row: string;
      readonly column: string;
      readonly value: string;
      readonly empty?: 'null' | 'zero';
    }
  /** Takes the first table of a query away. It becomes settings of the columns with this `name` or `regex`, or else of all with numbers. */
  | {
      readonly kind: 'settings';
      readonly query: string;
      readonly take?: readonly TakenSetting[];
      readonly name?: string;
      readonly regex?: string;
    }
  /** Keeps the rows that meet one of the conditions, or `all`. */
  | {
      readonly kind: 'filter';
      readonly where: readonly Condition[];
      readonly all?: boolean;
      readonly exclude?: boolean;
    }
  | { readonly kind: 'convert'; readonly name: string; readonly to: 'number' | 'text' }
  /** Reduces each column to one row, and drops the time. */
  | { readonly kind: 'collapse'; readonly by: string }
  | { readonly kind: 'limit'; readonly rows: number }
  /** Gives one table, with a row for each series or column. Its name is in the column `Field`. */
  | { readonly kind: 'reduce'; readonly columns: readonly (readonly [title: string, reduce: string])[] }
  /** Adds a column. `by` is `+`, `-`, `*` or `/` of two columns or numbers, or a reducer of some columns; by default of all with numbers. */
  | {
      readonly kind: 'calculate';
      readonly title: string;
      readonly by: string;
      readonly of?: readonly string[];
      /** True if only the time stays beside it. */
      readonly alone?: boolean;
    }
  /** Keeps the columns that have one of these names, or match. */
  | { readonly kind: 'keep'; readonly names?: readonly string[]; readonly regex?: string }
  /** Replaces the match in each name. In `to`, `$1` stands for the first group. */
  | { readonly kind: 'rename'; readonly regex: string; readonly to: string }
  | { readonly kind: 'sort'; readonly by: string; readonly descending?: boolean }
  | { readonly kind: 'join'; readonly by: string; readonly inner?: boolean }
  | {
      readonly kind: 'organize';
      readonly exclude?: readonly string[];
      readonly order?: readonly string[];
      readonly rename?: readonly (readonly [from: string, to: string])[];
    }
  | {
      readonly kind: 'group';
      readonly by: readonly string[];
      readonly aggregate: readonly (readonly [column: string, reduce: string])[];
    };
