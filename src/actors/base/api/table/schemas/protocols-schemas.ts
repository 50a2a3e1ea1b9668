// The answers of protocols.ts.
import { z } from 'zod';
import { count, labels, text, texts } from './common-schemas.ts';

const success = <Data extends z.ZodType>(data: Data) =>
  z.object({ status: z.literal('success'), data, warnings: texts.exactOptional() });

const sample = z.tuple([z.number(), text]).describe('Seconds since 1970, and the value as text.');
const bucket = z
  .tuple([count, text, text, text])
  .describe(
    'Which bounds it includes (0: upper, 1: lower, 2: none, 3: both), its lower and upper bound, and its count.',
  );
const histogram = z
  .tuple([z.number(), z.object({ count: text, sum: text, buckets: z.array(bucket).exactOptional() })])
  .describe('Seconds since 1970, and a native histogram with its buckets that are not empty.');
const matrix = z.object({
  resultType: z.literal('matrix'),
  result: z.array(
    z.object({
      metric: labels,
      values: z.array(sample).exactOptional(),
      histograms: z.array(histogram).exactOptional(),
    }),
  ),
});
const vector = z.object({
  resultType: z.literal('vector'),
  result: z.array(z.object({ metric: labels, value: sample.exactOptional(), histogram: histogram.exactOptional() })),
});
const single = z.object({ resultType: z.enum(['scalar', 'string']), result: sample });

const omitted = count.exactOptional().describe('The number of series that `largest` has left out.');
const infos = texts.exactOptional().describe('Says which hosts the query leaves out, and how to get them.');

const ranking = z.array(z.object({ name: text, value: count }));

const PrometheusAlert = z.object({ labels, annotations: labels, state: text, activeAt: text, value: text });
const evaluation = { evaluationTime: z.number(), lastEvaluation: text };
const rule = z.object({
  name: text,
  query: text,
  labels,
  health: text,
  lastError: text.exactOptional(),
  ...evaluation,
});
const alertingRule = rule.extend({
  type: z.literal('alerting'),
  state: text,
  duration: z.number(),
  keepFiringFor: z.number(),
  annotations: labels,
  alerts: z.array(PrometheusAlert),
});
const ruleGroup = z.object({
  name: text,
  file: text,
  interval: z.number(),
  limit: count,
  rules: z.array(z.union([alertingRule, rule.extend({ type: z.literal('recording') })])),
  ...evaluation,
});

const discovered = z.object({
  discoveredLabels: labels.describe('The labels before relabelling. Secrets are replaced by `…`.'),
  scrapePool: text,
  agent: text.describe('The host whose agent has the target.'),
});
const activeTarget = discovered.extend({
  labels,
  scrapeUrl: text,
  globalUrl: text,
  lastError: text,
  lastScrape: text,
  lastScrapeDuration: z.number(),
  lastScrapeSamples: count,
  health: z.enum(['up', 'down', 'unknown']),
  scrapeInterval: text,
  scrapeTimeout: text,
  scrapeGroup: text.describe('The group whose agents share the target; empty if it cannot move.'),
});

export const protocolSchemas = {
  PrometheusResult: success(z.union([vector, matrix, single])).extend({ omitted, infos }),
  PrometheusMatrix: success(matrix).extend({ omitted, infos }),
  PrometheusText: success(text),
  PrometheusNames: success(texts),
  PrometheusSeries: success(z.array(labels)),
  PrometheusMetadata: success(z.record(text, z.array(z.object({ type: text, help: text, unit: text })))),
  PrometheusBuild: success(
    z.object({ version: text, revision: text, branch: text, buildUser: text, buildDate: text, goVersion: text }),
  ),
  PrometheusTsdb: success(
    z.object({
      headStats: z.object({
        numSeries: count.describe('Active series, those of agents included.'),
        numLabelPairs: count,
        chunkCount: count.describe('Open chunks: one for each active series.'),
        minTime: z
          .number()
          .describe('The oldest sample of these series in memory; for agents, only their newest rows count.'),
        maxTime: z.number(),
      }),
      seriesCountByMetricName: ranking,
      labelValueCountByLabelName: ranking,
      memoryInBytesByLabelName: ranking.describe('The length of the name and the value, summed over all series.'),
      seriesCountByLabelValuePair: ranking,
    }),
  ),
  PrometheusAlert,
  PrometheusRules: success(z.object({ groups: z.array(ruleGroup) })),
  PrometheusAlerts: success(z.object({ alerts: z.array(PrometheusAlert) })),
  PrometheusTargets: success(
    z.object({
      activeTargets: z.array(activeTarget),
      droppedTargets: z.array(discovered),
      droppedTargetCounts: z.record(text, count),
      problems: z.array(z.object({ agent: text, text })).describe('What is wrong in the files of --scrape-config.'),
      objectProblems: z
        .array(text)
        .exactOptional()
        .describe('What is wrong in the monitors and PrometheusRules of Kubernetes.'),
    }),
  ),
  PrometheusFailure: z.object({
    status: z.literal('error'),
    errorType: text,
    error: text,
    field: text.exactOptional().describe('`step` if the query has too many values, and a longer step would help'),
  }),
  OtlpAnswer: z.object({
    partialSuccess: z.object({ rejectedDataPoints: count, errorMessage: text }).exactOptional(),
  }),
  OtlpFailure: z.object({ message: text }),
};
