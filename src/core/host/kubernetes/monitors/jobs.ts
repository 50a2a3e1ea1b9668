// Makes a job of each endpoint of a ServiceMonitor or PodMonitor, and one for the annotated Services.
//
//   monitor ─▶ an item of `scrape_configs` ─▶ `readJob`, which checks it as it checks a file
//
// Invariant: a mistake costs only its endpoint, and each field that is not used is named.
import { VedetteError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Json } from '../../../base/text/loose-json.ts';
import { type Finding, readFields } from '../../scrape-targets/config-fields.ts';
import { type Job, readJob, type Shared } from '../../scrape-targets/job.ts';
import type { Dialect } from '../../scrape-targets/relabel.ts';
import type { KubernetesSettings } from '../settings.ts';
import { type AccessContext, accessOf } from './access.ts';
import { ANNOTATION_RULES, isAnnotated, type Monitor, operatorRules, SERVICES_JOB, selectorOf } from './labels.ts';
import type { ClusterSettings } from './settings.ts';
import { Spec } from './spec.ts';

export interface JobContext extends Dialect {
  readonly settings: ClusterSettings;
  readonly global: Shared;
}

export interface MonitorJobs {
  readonly jobs: readonly Job[];
  readonly problems: readonly string[];
}

const FOR_ALL_ENDPOINTS = [
  'sampleLimit',
  'labelLimit',
  'labelNameLengthLimit',
  'labelValueLengthLimit',
  'bodySizeLimit',
  'targetLimit',
  'keepDroppedTargets',
  'scrapeProtocols',
  'fallbackScrapeProtocol',
  'scrapeClassicHistograms',
  'scrapeNativeHistograms',
  'convertClassicHistogramsToNHCB',
  'nativeHistogramBucketLimit',
];
/** The other fields differ only in their case. */
const MONITOR_NAMES: Readonly<Record<string, string>> = {
  scrape_interval: 'interval',
  bearer_token: 'bearerTokenSecret',
  convert_classic_histograms_to_nhcb: 'convertClassicHistogramsToNHCB',
};
const { endpointsMax } = limits.kubernetes;

/** Gives the fields in a message about a job the names that they have in a monitor. Quoted values stay. */
const inMonitorWords = (message: string): string =>
  message.replace(/"(?:[^"\\]|\\.)*"|\b[a-z]+(?:_[a-z]+)+\b/g, (word) =>
    word.startsWith('"')
      ? word
      : (MONITOR_NAMES[word] ?? word.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase())),
  );

/** All jobs of a role share one source, and choose their targets from it. */
function readItem(item: Json, role: 'pod' | 'endpointslice', hasNode: boolean, context: JobContext) {
  const { settings, global, version, md5 } = context;
  const findings: Finding[] = [];
  const job = readFields('', { content: item, lineOf: () => 1 }, findings, (fields) =>
    readJob(fields, global, { version, md5, environment: {}, locate: String }),
  );
  const source: KubernetesSettings = {
    kind: 'kubernetes',
    role,
    server: settings.server,
    namespace: '',
    selectors: {},
    attached: hasNode ? ['node'] : [],
    near: settings.near,
  };
  return { job: { ...job, sources: [source], fingerprint: JSON.stringify([job.fingerprint, source]) }, findings };
}

export function annotatedServicesJob(context: JobContext): Job {
  const item = { job_name: SERVICES_JOB, honor_labels: 'true', relabel_configs: ANNOTATION_RULES };
  return { ...readItem(item, 'endpointslice', false, context).job, selects: isAnnotated };
}

const ownRules = (endpoint: Spec, name: string): Json[] =>
  endpoint.list(name).map((rule) => ({
    ...rule.copy('action', 'sourceLabels', 'targetLabel', 'regex', 'modulus'),
    // These two may be empty on purpose.
    ...(rule.get('separator') !== undefined && { separator: rule.get('separator') }),
    ...(rule.get('replacement') !== undefined && { replacement: rule.get('replacement') }),
  }));

/** Programs in Go write the quantity 1.1 as `1100m`. */
const decimalOf = (quantity: string): string => quantity.replace(/^(\d+)m$/, '$1e-3').replace(/^(\d+)u$/, '$1e-6');

function endpointJob(monitor: Monitor, spec: Spec, endpoint: Spec, at: number, context: JobContext & AccessContext) {
  const isService = monitor.kind === 'ServiceMonitor';
  const item = {
    ...accessOf(endpoint, context),
    ...spec.copy(...FOR_ALL_ENDPOINTS),
    ...endpoint.copy('scheme', 'params', 'scrapeTimeout', 'followRedirects', 'enableHttp2'),
    ...endpoint.copy('honorLabels', 'honorTimestamps', 'trackTimestampsStaleness'),
    native_histogram_min_bucket_factor: decimalOf(spec.text('nativeHistogramMinBucketFactor')),
    job_name: `${isService ? 'service' : 'pod'}Monitor/${monitor.namespace}/${monitor.name}/${at}`,
    scrape_interval: endpoint.text('interval'),
    metrics_path: endpoint.text('path') || '/metrics',
    relabel_configs: [...operatorRules(monitor, spec, endpoint), ...ownRules(endpoint, 'relabelings')],
    metric_relabel_configs: ownRules(endpoint, 'metricRelabelings'),
  };
  const hasNode = spec.map('attachMetadata').text('node') === 'true';
  const { job, findings } = readItem(item, isService ? 'endpointslice' : 'pod', hasNode, context);
  const tenant = context.settings.account.namespaces.includes(monitor.namespace) ? undefined : monitor.namespace;
  const chosen = JSON.stringify([tenant, spec.get('selector'), spec.get('namespaceSelector')]);
  const { honorsLabels, histograms } = job.rules;
  return {
    job: {
      ...job,
      tenant,
      fingerprint: job.fingerprint + chosen,
      reading: JSON.stringify([job.http, job.limits, honorsLabels, histograms, item.metric_relabel_configs]),
    },
    findings,
  };
}

export function jobsOfMonitor(monitor: Monitor, context: JobContext & AccessContext): MonitorJobs {
  const spec = new Spec(monitor.spec, 'spec');
  const jobs: Job[] = [];
  const errors: string[] = [];
  const notes: string[] = [];
  function attempt<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      return void errors.push(error.message);
    }
  }
  // Both mechanisms select the same targets.
  spec.get('selectorMechanism');
  const selects = attempt(() => selectorOf(monitor, spec));
  const field = monitor.kind === 'ServiceMonitor' ? 'endpoints' : 'podMetricsEndpoints';
  const endpoints = selects === undefined ? [] : spec.list(field);
  if (endpoints.length > endpointsMax) errors.push(`spec.${field} has more than ${endpointsMax} items`);
  for (const [at, endpoint] of endpoints.slice(0, endpointsMax).entries()) {
    const { job, findings = [] } = attempt(() => endpointJob(monitor, spec, endpoint, at, context)) ?? {};
    for (const { kind, message } of findings)
      if (kind !== 'note') (kind === 'error' ? errors : notes).push(`${endpoint.pathOf()}: ${inMonitorWords(message)}`);
    if (job !== undefined && findings.every(({ kind }) => kind !== 'error')) jobs.push({ ...job, selects });
  }
  // After a mistake, the fields behind it are not read.
  const unread = errors.length === 0 && endpoints.length > 0 ? [...new Set(spec.unread())] : [];
  if (unread.length > 0) notes.push(`vedette does not support ${unread.join(', ')}`);
  const outcome = jobs.length === 0 ? 'is not scraped:' : errors.length > 0 ? 'is scraped in part:' : 'is scraped, but';
  const texts = [...errors, ...notes].join('; ');
  const name = `${monitor.kind} ${monitor.namespace}/${monitor.name}`;
  return { jobs, problems: texts === '' ? [] : [`${name} ${outcome} ${texts}`] };
}
