// The routes of other projects' protocols: Prometheus's HTTP API and remote write, OTLP, and MCP.
import type { Entries, Entry, Parameters } from './entry.ts';
import type { SchemaName } from './json.ts';

const TIME = 'Seconds since 1970, or an RFC 3339 time.';
const PROTOBUF = 'application/x-protobuf';

const promql = { query: { about: 'A PromQL query.', isRequired: true } } as const;
const limit = { limit: { about: 'The largest number of results; 0 for all.', type: 'integer' } } as const;
const largest = {
  largest: {
    about:
      'Returns only this many series: those with the value that is farthest from zero. `omitted` counts the others.',
    type: 'integer',
  },
} as const;
const timeout = {
  timeout: { about: 'Ends the query after this time: seconds, or a duration. At most 30 s.' },
} as const;
const lookback = {
  lookback_delta: { about: 'The greatest age at which a sample counts: seconds, or a duration. By default, 5m.' },
} as const;
const range = { start: { about: TIME }, end: { about: TIME } } as const;
const match = { about: 'Series selectors.', type: 'list' } as const;
const selection = { 'match[]': match, ...range, ...limit } as const;

const get = <Query extends Parameters, Name extends SchemaName>(summary: string, query: Query, answer: Name) =>
  ({ summary, at: 'both', access: 'viewer', protocol: 'prometheus', query, answer }) as const;

/** Grafana sends long queries as forms. */
const asForm = <Get extends Entry & { query: Parameters }>({ query, ...entry }: Get) =>
  ({ ...entry, whyOpen: 'It only reads.', bodyKind: 'form', form: query }) as const;

const instant = get(
  'Evaluates a PromQL query at one time.',
  { ...promql, time: { about: `${TIME} By default, now.` }, ...limit, ...largest, ...timeout, ...lookback },
  'PrometheusResult',
);
const overRange = get(
  'Evaluates a PromQL query at each step of a range.',
  {
    ...promql,
    start: { about: TIME, isRequired: true },
    end: { about: TIME, isRequired: true },
    step: { about: 'Seconds, or a duration such as `1m`.', isRequired: true },
    ...limit,
    ...largest,
    ...timeout,
    ...lookback,
    nocache: { about: 'With `1`, all steps are read anew, and none are kept for the next query.' },
  },
  'PrometheusMatrix',
);
const exemplars = get('Returns an empty list: exemplars are not stored.', { ...promql, ...range }, 'PrometheusNames');
const format = get('Formats a PromQL query.', promql, 'PrometheusText');
const series = get(
  'Lists the series that match a selector.',
  { ...selection, 'match[]': { ...match, isRequired: true } },
  'PrometheusSeries',
);
const labels = get('Lists the names of labels.', selection, 'PrometheusNames');

const federate = {
  summary: 'Returns the newest sample of each matching series, for a Prometheus that scrapes vedette.',
  at: 'both',
  access: 'viewer',
  protocol: 'prometheus',
  query: { 'match[]': match },
  answerType: 'text/plain',
} as const;

const write = { at: 'both', access: 'samples', whyOpen: 'Agents report samples.', bodyKind: 'bytes' } as const;

export const protocols = {
  'GET /prometheus/api/v1/query': instant,
  'POST /prometheus/api/v1/query': asForm(instant),
  'GET /prometheus/api/v1/query_range': overRange,
  'POST /prometheus/api/v1/query_range': asForm(overRange),
  'GET /prometheus/api/v1/query_exemplars': exemplars,
  'POST /prometheus/api/v1/query_exemplars': asForm(exemplars),
  'GET /prometheus/api/v1/format_query': format,
  'POST /prometheus/api/v1/format_query': asForm(format),
  'GET /prometheus/api/v1/series': series,
  'POST /prometheus/api/v1/series': asForm(series),
  'GET /prometheus/api/v1/labels': labels,
  'POST /prometheus/api/v1/labels': asForm(labels),
  'GET /prometheus/api/v1/label/{name}/values': {
    ...get('Lists the values of a label.', selection, 'PrometheusNames'),
    params: { name: 'The name of the label.' },
  },
  'GET /prometheus/api/v1/metadata': get(
    'Returns the type and unit of metrics.',
    { metric: { about: 'The name of one metric.' }, ...limit },
    'PrometheusMetadata',
  ),
  'GET /prometheus/api/v1/status/buildinfo': get(
    'Returns the version of Prometheus whose API this is.',
    {},
    'PrometheusBuild',
  ),
  'GET /prometheus/api/v1/status/tsdb': get(
    'Lists the metrics, labels and values with the most active series in the cluster.',
    { limit: { about: 'The length of each list, from 1 to 10000. By default, 10.', type: 'integer' } },
    'PrometheusTsdb',
  ),
  'GET /prometheus/api/v1/rules': get(
    'Lists the alert rules and recording rules.',
    {
      type: { about: 'Selects one kind of rules.', choices: ['alert', 'record'] },
      'rule_name[]': { about: 'Selects rules by name.', type: 'list' },
      'rule_group[]': { about: 'Selects groups by name.', type: 'list' },
      'file[]': { about: 'Selects groups by `file`.', type: 'list' },
      exclude_alerts: { about: 'Leaves out the active alerts.', type: 'boolean' },
    },
    'PrometheusRules',
  ),
  'GET /prometheus/api/v1/alerts': get('Lists the active alerts.', {}, 'PrometheusAlerts'),
  'GET /prometheus/api/v1/targets': get(
    'Lists the targets that agents scrape. `warnings` says when the list may be incomplete.',
    {
      state: { about: 'Selects the targets that relabelling keeps, or drops.', choices: ['active', 'dropped', 'any'] },
      scrapePool: { about: 'Selects one scrape job by its `job_name`.' },
    },
    'PrometheusTargets',
  ),
  'GET /prometheus/federate': federate,
  'GET /federate': federate,

  'POST /prometheus/api/v1/write': {
    summary: 'Stores the samples of a remote write, version 1.0 or 2.0, compressed with Snappy.',
    ...write,
    bodyTypes: [PROTOBUF],
    answer: 'Empty',
  },
  'POST /otlp/v1/metrics': {
    summary: 'Stores the samples of an ExportMetricsServiceRequest. The answer has the Content-Type of the request.',
    ...write,
    protocol: 'otlp',
    bodyTypes: [PROTOBUF, 'application/json'],
    answer: 'OtlpAnswer',
    answerType: PROTOBUF,
  },
  'POST /mcp': {
    summary: 'Answers a JSON-RPC message of the Model Context Protocol.',
    at: 'dashboard',
    access: 'viewer',
    whyOpen: 'It only reads.',
    bodyTypes: ['application/json'],
    answerType: 'application/json',
    statuses: [200, 202],
  },
} as const satisfies Entries;
