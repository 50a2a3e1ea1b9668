// The bodies and answers of dashboards.ts.
import { z } from 'zod';
import { COMPARISONS, PANEL_KINDS, SETTINGS, SORTS } from '../../../../../core/features/saved-dashboards/model.ts';
import { completeness, count, mayBeOld, text, texts, time, version } from './common-schemas.ts';

const optional = <Shape extends z.ZodRawShape>(shape: Shape) =>
  Object.fromEntries(Object.entries(shape).map(([field, type]) => [field, z.exactOptional(type)])) as {
    [Field in keyof Shape]: z.ZodExactOptional<Shape[Field]>;
  };

const [number, flag] = [z.number(), z.boolean()];
const regex = text.describe('A regular expression of JavaScript, which may match any part.');
const pairs = z.array(z.tuple([text, text]));

const query = z.object({
  promql: text.describe('The pages fill in variables, macros such as `$__rate_interval`, and `$hosts`.'),
  ...optional({
    name: text.describe('The name of its series, in which `{{instance}}` stands for a label.'),
    id: text.describe('Overrides and columns refer to it. By default `A`, `B` and so on.'),
    instant: flag.describe('It asks only for the end of the range.'),
    format: z.enum(['table', 'heatmap']),
    stepMin: text.describe('The shortest step, as a duration or a variable.'),
    stepFactor: count.describe('Multiplies the step.'),
  }),
});

const mapping = optional({
  ...{ value: text, from: number, to: number, regex, special: z.enum(['null', 'nan', 'null+nan']) },
  ...{ text, color: text },
});

const look = optional({
  unit: text.describe(
    '`none`, `1`, `%`, `By`, `By/s`, `s`, `/s`, or a unit of Grafana. By default, it follows from the query.',
  ),
  ...{ decimals: count, min: number, max: number, displayName: text },
  thresholds: z.array(z.object({ from: number.exactOptional(), color: text })).describe('In rising order.'),
  mappings: z.array(z.object(mapping)).describe('Texts that are shown instead of values.'),
});

const override = z.object({
  ...optional({
    name: text,
    regex,
    query: text,
    type: z.enum(['number', 'text']),
    hidden: flag,
    mirrored: flag,
    stacked: flag,
    ownAxis: flag,
    color: text,
  }),
  ...look,
});

const takenSetting = z.object({ column: text, as: z.enum(SETTINGS), ...optional({ reduce: text, color: text }) });
const condition = z.object({ column: text, ...optional({ is: z.enum(COMPARISONS), value: text, regex }) });

const transformation = z.union([
  z.object({ kind: z.literal('merge') }),
  z.object({ kind: z.literal('labels'), ...optional({ names: texts, valueName: text }) }),
  z.object({ kind: z.literal('rows') }),
  z.object({
    kind: z.literal('matrix'),
    row: text,
    column: text,
    value: text,
    empty: z.enum(['null', 'zero']).exactOptional(),
  }),
  z.object({
    kind: z.literal('settings'),
    query: text,
    ...optional({ take: z.array(takenSetting), name: text, regex }),
  }),
  z.object({ kind: z.literal('filter'), where: z.array(condition), ...optional({ all: flag, exclude: flag }) }),
  z.object({ kind: z.literal('convert'), name: text, to: z.enum(['number', 'text']) }),
  z.object({ kind: z.literal('collapse'), by: text }),
  z.object({ kind: z.literal('limit'), rows: count }),
  z.object({ kind: z.literal('reduce'), columns: pairs }),
  z.object({ kind: z.literal('calculate'), title: text, by: text, ...optional({ of: texts, alone: flag }) }),
  z.object({ kind: z.literal('keep'), ...optional({ names: texts, regex }) }),
  z.object({ kind: z.literal('rename'), regex, to: text }),
  z.object({ kind: z.literal('sort'), by: text, descending: flag.exactOptional() }),
  z.object({ kind: z.literal('join'), by: text, inner: flag.exactOptional() }),
  z.object({ kind: z.literal('organize'), ...optional({ exclude: texts, order: texts, rename: pairs }) }),
  z.object({ kind: z.literal('group'), by: texts, aggregate: pairs }),
]);

const Panel = z.object({
  title: text,
  kind: z.enum(PANEL_KINDS).describe('A row has the panels after it, up to the next row.'),
  queries: z.array(query),
  ...look,
  ...optional({
    description: text,
    place: z
      .object({ x: count, y: count, width: count, height: count })
      .describe('In a grid of 24 columns, and lines of 30 px.'),
    repeat: text.describe('The variable for whose values it is repeated.'),
    sideBySide: count.describe('The number of copies that share the whole width; 4 by default.'),
    folded: flag,
    text: text.describe('The Markdown of a text panel.'),
    reduce: text.describe('Turns a series into one figure, such as `mean`.'),
    stepMin: text.describe('The shortest step of the queries that have none of their own.'),
    pointsMax: count.describe('The step is a round duration near the range divided by this number.'),
    likeGrafana: flag.describe('Series and columns are named as in Grafana.'),
    ...{ shares: flag, eachRow: flag, columns: regex, shows: z.enum(['value', 'name', 'both']) },
    ...{ sparkline: flag, seriesAsRows: flag, prefix: text, suffix: text },
    window: text.describe('A time range of its own, such as `24h`, or `now/d` for today.'),
    shift: text.describe('Moves its range into the past, such as `1w`.'),
    legend: texts.describe('The figures in the legend of a chart, such as `mean` and `max`.'),
    gapsAsZero: flag.describe('Those figures count a step without a value as zero.'),
    namedBy: regex,
    sortBy: z.object({ column: text, descending: flag.exactOptional() }),
    overrides: z.array(override).describe('Settings for the series and columns with a `name`, `regex` or `query`.'),
    transformations: z.array(transformation),
    undrawn: text.describe('The reason why it cannot be drawn, which is shown in its place.'),
  }),
});

const newPanel = z
  .strictObject({
    ...Panel.shape,
    queries: z.array(z.union([text, query])),
    query: text.describe('Short for `queries` with one query.'),
  })
  .partial();

const variable = z.object({
  name: text,
  kind: z.enum(['query', 'list', 'interval', 'constant', 'text']),
  ...optional({
    ...{ label: text, hidden: flag, sort: z.enum(SORTS) },
    regex: text.describe('Keeps the results that match it wholly, or in the form `/…/` partly, and takes its group.'),
    query: text.describe('Such as `label_values(up, job)`.'),
    options: z.array(z.object({ value: text, text: text.exactOptional() })),
    selected: texts.describe('The values that it opens with. `$__all` is "All".'),
    ...{ multiple: flag, all: flag },
    allValue: text.describe('The text that "All" stands for, instead of the list of all values.'),
  }),
});

const Dashboard = z.object({
  name: text,
  version,
  title: text.exactOptional().describe('By default, the name.'),
  description: text,
  hosts: texts.describe(
    'The names, globs and labels that `$hosts` stands for until a viewer chooses others. Empty: all.',
  ),
  window: text.describe('The time range that it opens with, such as `1h`.'),
  variables: z.array(variable).exactOptional(),
  panels: z.array(Panel),
});

const Annotation = z.object({
  id: text,
  atMs: time,
  text,
  hosts: texts.describe('Names and globs. Empty: all hosts.'),
  change: z
    .enum(['boot', 'packages', 'image', 'restart'])
    .exactOptional()
    .describe('Only if an agent has made it: what was changed on its host.'),
});

export const dashboardSchemas = {
  Panel,
  Dashboard: Dashboard.extend(mayBeOld),
  SavedDashboard: Dashboard.extend({ ...mayBeOld, warnings: texts.exactOptional() }),
  NewDashboard: z
    .strictObject({
      ...Dashboard.shape,
      version: version.describe(
        'If given, the change is made only if this is still the version. 0: only if it is new.',
      ),
      panels: z.array(newPanel),
    })
    .partial(),
  DashboardList: z.object({
    dashboards: z.array(Dashboard.omit({ window: true, variables: true, panels: true }).extend({ panelCount: count })),
    ...completeness,
  }),
  GrafanaDashboard: z.strictObject({
    grafana: z.unknown().describe('The JSON that Grafana exports, or that its API answers.'),
    fileName: text.exactOptional().describe('Names a dashboard that has no title.'),
  }),
  TranslatedDashboard: z.object({
    name: text.describe('A valid name. A stored dashboard may have it already.'),
    dashboard: Dashboard.omit({ name: true, version: true }).describe('The body with which to save it.'),
    panels: count.describe('All panels but rows.'),
    drawn: count.describe('The panels whose figures, names and units are as in Grafana.'),
    notes: z.array(z.object({ panel: text.describe('Its title; empty for the whole dashboard.'), text })),
  }),
  Annotation,
  NewAnnotation: z.strictObject({
    text,
    hosts: Annotation.shape.hosts.exactOptional(),
    atMs: time.exactOptional().describe('Milliseconds since 1970; now by default.'),
  }),
  SavedAnnotation: Annotation.extend({ warnings: texts.describe('Points out hosts that do not exist.') }),
  AnnotationList: z.object({ annotations: z.array(Annotation), ...completeness }),
};
