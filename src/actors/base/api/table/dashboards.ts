// The routes for saved dashboards and for annotations.
import { documentEntries } from './document-entries.ts';
import type { Entries } from './entry.ts';

const read = { at: 'forwarded', access: 'viewer' } as const;
const change = { at: 'forwarded', access: 'operator' } as const;
const TIME = 'milliseconds since 1970, an RFC 3339 time, or a duration before now such as `-1h`';

export const dashboards = {
  ...documentEntries(
    '/api/v1/dashboards/{name}',
    'a dashboard',
    {
      list: 'DashboardList',
      one: 'Dashboard',
      body: 'NewDashboard',
      saved: 'SavedDashboard',
    },
    { access: 'operator' },
  ),
  'POST /api/v1/dashboards/translate': {
    summary: 'Translates a dashboard of Grafana. It stores nothing.',
    ...change,
    body: 'GrafanaDashboard',
    answer: 'TranslatedDashboard',
  },

  'GET /api/v1/annotations': {
    summary: 'Lists annotations, newest first.',
    ...read,
    query: {
      start: { about: `The earliest time: ${TIME}. By default, there is none.` },
      end: { about: `The latest time: ${TIME}. By default, there is none.` },
      hosts: { about: 'Only annotations about these hosts: names and globs, separated by commas.' },
      limit: { about: 'The maximum number of annotations; 1,000 by default.', type: 'integer' },
    },
    answer: 'AnnotationList',
  },
  'POST /api/v1/annotations': {
    summary: 'Adds a line of text to the charts of some hosts.',
    at: 'forwarded',
    access: 'annotate',
    whyOpen: "A deploy script should not need an admin's token. Whoever may report for a host may annotate it.",
    isParsedByHandler: true,
    body: 'NewAnnotation',
    answer: 'SavedAnnotation',
    ifOutcomeUnknown: '"vedette annotations" shows whether it was added',
  },
  'DELETE /api/v1/annotations/{id}': {
    summary: 'Deletes an annotation.',
    ...change,
    params: { id: 'The id of the annotation.' },
    answer: 'DeletedId',
  },
} as const satisfies Entries;
