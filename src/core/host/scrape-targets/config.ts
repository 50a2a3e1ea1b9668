// Reads prometheus.yml, and the files of its `scrape_config_files`. The agent uses the jobs; `vedette prometheus check` also the rest.
import { type ClusterSettings, readClusterSettings } from '../kubernetes/monitors/settings.ts';
import { type Json, listOf, objectOf, objectsOf } from '../../base/text/loose-json.ts';
import { type ConfigDocument, type Fields, type Finding, readFields } from './config-fields.ts';
import { readHttpSettings } from './http-settings.ts';
import { type Job, readJob, readShared, type Shared } from './job.ts';
import { readGroup, type SourceContext } from './source-settings.ts';
import type { TargetLabels } from './target-state.ts';

export interface ConfigContext extends SourceContext {
  /** Gets all that is wrong or unsupported. */
  readonly findings: Finding[];
}

export interface Config {
  readonly global: Shared;
  readonly externalLabels: TargetLabels;
  readonly jobs: readonly Job[];
  /** Paths with wildcards. */
  readonly jobFiles: readonly string[];
  readonly ruleFiles: readonly string[];
  readonly evaluationMs: number;
  /** `storage.tsdb.retention`, as it is written. */
  readonly retention: Json;
  /** URLs without logins. */
  readonly alertmanagers: readonly string[];
  readonly cluster: ClusterSettings | null;
}

/** @param earlier the jobs of other files. */
function readJobs(top: Fields, global: Shared, earlier: readonly Job[], context: ConfigContext): Job[] {
  const names = new Set(earlier.map(({ name }) => name));
  return top.list('scrape_configs').map((fields) => {
    const job = readJob(fields, global, context);
    if (job.name !== '' && names.has(job.name))
      fields.report(
        'error',
        'job_name',
        `another scrape job has the name ${JSON.stringify(job.name)}; give each its own`,
      );
    names.add(job.name);
    return job;
  });
}

function readAlertmanagers(alerting: Fields): string[] {
  const relabelling = 'is not supported: alerts reach Alertmanager with the labels of their rules';
  alerting.mention('unsupported', ['alert_relabel_configs'], relabelling);
  return alerting.list('alertmanagers').flatMap((fields) => {
    fields.accept('timeout', 'api_version');
    fields.mention('unsupported', ['alert_relabel_configs'], relabelling);
    const found = Object.keys(fields.values).filter((name) => name.endsWith('_sd_configs'));
    fields.mention(
      'unsupported',
      [...found, 'relabel_configs', 'sigv4'],
      'is not supported for Alertmanagers: give each one a receiver with its URL',
    );
    const logins = [
      'basic_auth',
      'authorization',
      'bearer_token',
      'bearer_token_file',
      'oauth2',
      'tls_config',
      'proxy_url',
    ];
    fields.mention('note', logins, 'is not copied: add it to the receiver (docs/connections.md)');
    readHttpSettings(fields, (path) => path);
    const [scheme, prefix] = [
      fields.text('scheme', 'http'),
      fields
        .text('path_prefix')
        .replace(/^\/?(?=.)/, '/')
        .replace(/\/$/, ''),
    ];
    return fields
      .list('static_configs')
      .flatMap((group) => readGroup(group).addresses)
      .map((address) => `${scheme}://${address.slice(address.lastIndexOf('@') + 1)}${prefix}`);
  });
}

export function readExternalLabels(
  global: Fields,
  { version, environment }: Pick<SourceContext, 'version' | 'environment'>,
): TargetLabels {
  const fill = (text: string) =>
    text.replace(/\$(?:\$|(\w+)|\{(\w+)\})/g, (all, bare?: string, braced?: string) =>
      version === 2 ? all : all === '$$' ? '$' : (environment[bare ?? braced ?? ''] ?? ''),
    );
  return global.entries('external_labels', (map, name) => fill(map.text(name)));
}

function remoteWriteAdvice(file: string, written: unknown): string {
  const items = objectsOf(written);
  const hasFilter = items.some((item) => listOf(item['write_relabel_configs']).length > 0);
  return [
    `is not used by the agent: start the brokers with --remote-write URL${hasFilter ? ` --remote-write-filter ${file}` : ''}`,
    ...(hasFilter ? ['Without that filter, the receiver gets all series'] : []),
    ...(items.length > 1 ? ['The brokers send to only one receiver'] : []),
    'If it leads to vedette, remove it as docs/from-prometheus.md says',
  ].join('. ');
}

export function readConfig(file: string, document: ConfigDocument, context: ConfigContext): Config {
  return readFields(file, document, context.findings, (top) => {
    const fields = top.map('global');
    const global = readShared(fields, null);
    fields.mention('note', ['query_log_file'], 'is not written');
    fields.mention('unsupported', ['rule_query_offset'], 'is not supported: set query_offset in each group of rules');
    top.mention('unsupported', ['remote_write'], remoteWriteAdvice(file, top.values['remote_write']));
    top.mention('unsupported', ['remote_read'], 'is not supported: copy the data with "vedette prometheus import"');
    top.mention('unsupported', ['otlp'], 'is not used, so metrics of OTLP may get other names and labels in vedette');
    top.mention(
      'note',
      ['storage', 'tracing', 'runtime'],
      'has settings of Prometheus itself, which vedette does not use',
    );
    const paths = (name: string) => top.texts(name).map((path) => context.locate(path, top.placeOf(name)));
    return {
      global,
      externalLabels: readExternalLabels(fields, context),
      jobs: readJobs(top, global, [], context),
      jobFiles: paths('scrape_config_files'),
      ruleFiles: paths('rule_files'),
      evaluationMs: fields.duration('evaluation_interval', 60_000),
      retention: objectOf(objectOf(objectOf(top.values['storage'])['tsdb'])['retention']),
      alertmanagers: readAlertmanagers(top.map('alerting')),
      cluster: top.has('kubernetes') ? readClusterSettings(top.map('kubernetes'), context) : null,
    };
  });
}

/** Adds the jobs of a file that `scrape_config_files` names. */
export function withJobFile(config: Config, file: string, document: ConfigDocument, context: ConfigContext): Config {
  const jobs = readFields(file, document, context.findings, (top) =>
    readJobs(top, config.global, config.jobs, context),
  );
  return { ...config, jobs: [...config.jobs, ...jobs] };
}
