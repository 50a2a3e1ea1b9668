// The bodies and answers of dashboards.ts.
import { z } from 'zod';
import { completeness, count, mayBeOld, text, texts, time, version } from './common-schemas.ts';

const query = z.object({
  promql: text.describe('In `instance=~"$hosts"`, the pages fill in the chosen hosts.'),
  name: text.exactOptional().describe('The name of its series, in which `{{instance}}` stands for a label.'),
});

const Panel = z.object({
  title: text,
  kind: z.enum(['chart', 'stack', 'table', 'number']),
  unit: text
    .exactOptional()
    .describe('`none`, `1`, `%`, `By`, `By/s`, `s` or `/s`. By default, it follows from the query.'),
  queries: z.array(query),
});

const newPanel = z
  .strictObject({
    ...Panel.shape,
    queries: z.array(z.union([text, query])),
    query: text.describe('Short for `queries` with one query.'),
  })
  .partial();

const Dashboard = z.object({
  name: text,
  version,
  description: text,
  hosts: texts.describe(
    'The names, globs and labels that `$hosts` stands for until a viewer chooses others. Empty: all.',
  ),
  window: text.describe('The time range that it opens with, such as `1h`.'),
  panels: z.array(Panel),
});

const Annotation = z.object({
  id: text,
  atMs: time,
  text,
  hosts: texts.describe('Names and globs. Empty: all hosts.'),
});

export const dashboardSchemas = {
  Panel,
  Dashboard: Dashboard.extend(mayBeOld),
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
    dashboards: z.array(Dashboard.omit({ window: true, panels: true }).extend({ panelCount: count })),
    ...completeness,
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
