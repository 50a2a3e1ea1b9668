// Tells Prometheus 3 from 2. The two make other labels from the same file, so the agent must be told which one to follow.
import type { ConfigFile } from '../../actors/agent/watch/scrape/config-ports.ts';
import { loadConfig, parseText } from '../../actors/agent/watch/scrape/load-config.ts';
import { isObject } from '../../core/base/is-object.ts';
import type { Api } from './systems.ts';

export interface Version {
  readonly version: 2 | 3;
  /** A sentence without its full stop. */
  readonly reason: string;
}

const OF_SCRAPES = [
  'fallback_scrape_protocol',
  'always_scrape_classic_histograms',
  'convert_classic_histograms_to_nhcb',
  'scrape_native_histograms',
  'metric_name_escaping_scheme',
  'extra_scrape_metrics',
  'scrape_protocols.PrometheusText1.0.0',
];

/** What version 2.55 does not have, as regular expressions for the paths of `pathsIn`. */
const ONLY_IN_3 = [
  `(global|scrape_configs).(${OF_SCRAPES.join('|')})`,
  'global.query_max_\\w+',
  'otlp.(?!promote_resource_attributes)\\w+',
  'runtime.log_level',
  'storage.tsdb.(retention|chunk_encoding|stale_series_compaction_threshold)',
  'remote_write.(round_robin_dns|failed_request_logging|convert_nhcb_to_classic|mode|queue_config.shard_by_labels)',
  'remote_write.azuread.(workload_identity|certificate|scope)',
  '.*oauth2.(grant_type|client_certificate_key\\w*|signature_algorithm|iss|audience|claims)',
  '.*.(aws|stackit|oci|outscale)_sd_configs',
  '.*.(consul_sd_configs.(health_)?filter|hetzner_sd_configs.label_selector|digitalocean_sd_configs.role)',
  '.*.kubernetes_sd_configs.attach_metadata.(namespace|deployment|job|cronjob)',
].map((path) => new RegExp(`^${path}$`));

/** The path of each field, and of each text in a list, such as `scrape_configs.job_name`. It has no positions in lists. */
function* pathsIn(value: unknown, path = ''): Iterable<string> {
  if (Array.isArray(value))
    for (const item of value) yield* typeof item === 'string' ? [`${path}.${item}`] : pathsIn(item, path);
  else if (isObject(value))
    for (const [name, inner] of Object.entries(value)) {
      const own = path === '' ? name : `${path}.${name}`;
      yield own;
      // Users choose the names in these.
      if (!/^(?:labels|external_labels|params|http_headers)$/.test(name)) yield* pathsIn(inner, own);
    }
}

function signOf3(content: unknown): string | undefined {
  for (const path of pathsIn(content)) if (ONLY_IN_3.some((pattern) => pattern.test(path))) return path;
  return undefined;
}

/** Null if neither the file nor those of its `scrape_config_files` show a version. None shows that it is only for version 2. */
export async function versionOfFile(file: ConfigFile): Promise<Version | null> {
  const errorsOf = ({ findings }: typeof for2) => findings.filter(({ kind }) => kind === 'error');
  const for2 = await loadConfig({ ...file, version: 2 });
  const sign = for2.texts.map((text) => signOf3(parseText(text, [])?.content)).find(Boolean);
  if (sign !== undefined) return { version: 3, reason: `Only Prometheus 3 has ${sign}` };
  // Version 3 allows more names of labels.
  const [refused] = errorsOf(for2);
  if (refused === undefined || errorsOf(await loadConfig({ ...file, version: 3 })).length > 0) return null;
  return { version: 3, reason: `Only Prometheus 3 accepts line ${refused.line} of ${refused.file}` };
}

/** @param config the configuration that it has loaded. */
export async function versionOfServer(api: Api, config: unknown): Promise<Version> {
  const built = await api<{ version?: string }>('status/buildinfo').then(
    ({ data }) => data.version ?? '',
    () => '',
  );
  const major = Number.parseInt(built, 10);
  if (major > 0) return { version: major < 3 ? 2 : 3, reason: `Prometheus has the version ${built}` };
  const sign = signOf3(config);
  if (sign !== undefined) return { version: 3, reason: `Only Prometheus 3 has ${sign}` };
  return { version: 2, reason: 'Prometheus does not tell its version, so 2 is assumed' };
}
