// The routes for hosts and their metrics.
import type { Entries, Parameters } from './entry.ts';

const TIME = 'Milliseconds since 1970, an RFC 3339 time, or a duration before now such as `-5m`.';
const SELECTORS = 'A name, a glob, or `name{label=value}`; several with commas.';

const params = { id: 'The name of the host.' } as const;
const range = { start: { about: TIME }, end: { about: TIME } } as const satisfies Parameters;
const fn = {
  about: 'avg, min, max, sum, count, first, last, stddev, rate, increase, p50, p75, p90, p95, p99 or p999.',
} as const;
const step = { about: 'A duration such as `10s`, or milliseconds. There is one value for each step.' } as const;
const selection = {
  metric: { about: SELECTORS, isRequired: true },
  fn,
  hosts: { about: 'Names or globs, with commas.' },
  labels: { about: 'Labels of the host or the series: `region=eu,rack=r*`.' },
  ...range,
} as const satisfies Parameters;

export const hosts = {
  'GET /api/v1/hosts': {
    summary: 'Lists the hosts.',
    at: 'both',
    access: 'viewer',
    query: {
      since: { about: 'The `cursor` of an earlier answer.' },
      hosts: { about: 'Lists only these ids, with commas. The answer has no `cursor`.' },
    },
    answer: 'HostList',
  },
  'GET /api/v1/hosts/{id}': { summary: 'Returns one host.', at: 'both', access: 'viewer', params, answer: 'Host' },
  'DELETE /api/v1/hosts/{id}': {
    summary: 'Deletes a host and its rows. Fails with 412 while the host is online.',
    at: 'forwarded',
    access: 'admin',
    params,
    answer: 'DeletedHost',
  },
  'GET /api/v1/hosts/{id}/metrics': {
    summary: 'Returns the rows of a host in a range, or its newest row. With `fn` or `step`, it aggregates them.',
    at: 'both',
    access: 'viewer',
    params,
    query: { metrics: { about: SELECTORS }, ...range, step, fn },
    answer: 'HostMetrics',
  },
  'POST /api/v1/query/batch': {
    summary: 'Returns the rows of several hosts. Each request succeeds or fails by itself.',
    at: 'both',
    access: 'viewer',
    whyOpen: 'It only reads.',
    body: 'Batch',
    isParsedByHandler: true,
    answer: 'BatchResults',
  },
  'GET /api/v1/aggregate': {
    summary: 'Aggregates a metric over hosts, by default for the last hour.',
    at: 'both',
    access: 'viewer',
    query: { ...selection, by: { about: '`host`, `metric`, `series`, or any label; several with commas.' }, step },
    answer: 'Aggregate',
  },
  'GET /api/v1/topk': {
    summary: 'Ranks the hosts by a metric, by default for the last hour.',
    at: 'both',
    access: 'viewer',
    query: {
      ...selection,
      k: { about: 'The number of hosts; 10 by default.', type: 'integer' },
      order: { about: '`asc` returns the lowest values.', choices: ['desc', 'asc'] },
      other: { about: 'Adds a row for all other hosts together.', type: 'boolean' },
    },
    answer: 'TopK',
  },
  'GET /api/v1/programs': {
    summary: 'Ranks the programs of the hosts by their mean CPU or memory, by default for the last hour.',
    at: 'both',
    access: 'viewer',
    query: {
      by: { about: '`cpu` gives cores, and `memory` bytes.', choices: ['cpu', 'memory'] },
      total: { about: 'Adds up the programs with the same name, over all hosts.', type: 'boolean' },
      workloads: {
        about: 'Adds up the programs of each workload of Kubernetes instead, and leaves out the others.',
        type: 'boolean',
      },
      hosts: selection.hosts,
      labels: { about: 'Labels of the host: `region=eu,rack=r*`.' },
      ...range,
      k: { about: 'The number of programs; 10 by default, and at most 1,000.', type: 'integer' },
    },
    answer: 'Programs',
  },
  'GET /api/v1/explain': {
    summary:
      'Ranks the series that changed in a range against the time before it, by default for the last five minutes.',
    at: 'both',
    access: 'viewer',
    query: {
      ...range,
      hosts: selection.hosts,
      metric: { about: `Compares only these. ${SELECTORS} A word such as \`cpu\` selects all metrics about it.` },
      k: { about: 'The number of series; 10 by default, and at most 1,000.', type: 'integer' },
      onset: {
        about: '`find` moves the start to the beginning of the greatest change in the range. It needs a single host.',
        choices: ['start', 'find'],
      },
    },
    answer: 'Explanation',
  },
} as const satisfies Entries;
