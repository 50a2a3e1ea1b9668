// Reads where a job gets its targets. actors/agent/watch/scrape/sources.ts has a source for each kind.
import { isHttp } from '../../base/net/http-url.ts';
import type { Millis } from '../../base/ids.ts';
import { type KubernetesSettings, readKubernetes } from '../kubernetes/settings.ts';
import { limits } from '../../base/limits.ts';
import type { Fields } from './config-fields.ts';
import { type HttpSettings, type Locate, readHttpSettings } from './http-settings.ts';
import type { Dialect } from './relabel.ts';
import type { TargetLabels } from './target-state.ts';

const DNS_TYPES = ['SRV', 'A', 'AAAA', 'MX', 'NS'] as const;
export type DnsType = (typeof DNS_TYPES)[number];

export interface DockerSettings {
  readonly kind: 'docker';
  readonly host: string;
  readonly port: number;
  readonly hostOfHostNetwork: string;
  readonly usesFirstNetwork: boolean;
  /** Prometheus 2 has no labels for the image, and `labelmap` would turn them into other series. */
  readonly namesImages: boolean;
  readonly filters: Readonly<Record<string, readonly string[]>>;
  readonly http: HttpSettings;
  readonly everyMs: Millis;
}

/** An item of `static_configs`, of a file or of an HTTP response. */
export interface Group {
  readonly addresses: readonly string[];
  readonly labels: TargetLabels;
}

/** Plain data: two sources with the same JSON are one source. */
export type SourceSettings =
  | { readonly kind: 'static'; readonly group: Group }
  | { readonly kind: 'file'; readonly pattern: string }
  | { readonly kind: 'http'; readonly url: string; readonly http: HttpSettings; readonly everyMs: Millis }
  | {
      readonly kind: 'dns';
      readonly name: string;
      readonly type: DnsType;
      readonly port: number;
      readonly everyMs: Millis;
    }
  | DockerSettings
  | KubernetesSettings;

export interface SourceContext extends Dialect {
  readonly locate: Locate;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export const readGroup = (group: Fields): Group => ({
  labels: group.labels('labels'),
  addresses: group.texts('targets'),
});

const refreshOf = (fields: Fields, fallback: Millis): Millis =>
  Math.max(limits.scrape.intervalMinMs, fields.duration('refresh_interval', fallback));

function readDns(fields: Fields): SourceSettings[] {
  const [type, port, everyMs] = [
    fields.choice('type', DNS_TYPES, 'SRV'),
    fields.count('port'),
    refreshOf(fields, 30_000),
  ];
  if (type !== 'SRV' && port === 0) fields.report('error', 'type', `the type ${type} needs a port`);
  return fields.texts('names').map((name) => ({ kind: 'dns', name, type, port, everyMs }));
}

function readDocker(fields: Fields, locate: Locate, { version }: Dialect): SourceSettings {
  const host = fields.required('host').replace(/^tcp:/, 'http:');
  if (host !== '' && !host.startsWith('unix://') && !isHttp(host))
    fields.report('error', 'host', 'host must begin with unix://, tcp://, http:// or https://');
  const filters = new Map<string, string[]>();
  for (const filter of fields.list('filters')) {
    const name = filter.required('name');
    filters.set(name, [...(filters.get(name) ?? []), ...filter.texts('values')]);
  }
  if (version === 2 && !fields.has('match_first_network'))
    fields.report(
      'note',
      'host',
      'a container has a target in each of its networks, as before Prometheus 2.54. If you come from 2.54 or 2.55, add "match_first_network: true"',
    );
  return {
    kind: 'docker',
    host,
    port: fields.count('port', 80),
    filters: Object.fromEntries(filters),
    namesImages: version === 3,
    hostOfHostNetwork: fields.text('host_networking_host', 'localhost'),
    usesFirstNetwork: fields.flag('match_first_network', version === 3),
    http: readHttpSettings(fields, locate),
    everyMs: refreshOf(fields, 60_000),
  };
}

export function readSources(job: Fields, context: SourceContext): SourceSettings[] {
  const { locate, environment } = context;
  const readers: Readonly<Record<string, (fields: Fields) => SourceSettings | SourceSettings[]>> = {
    static_configs: (fields) => ({ kind: 'static', group: readGroup(fields) }),
    file_sd_configs(fields) {
      // All files are read every few seconds.
      fields.accept('refresh_interval');
      return fields
        .texts('files')
        .map((pattern) => ({ kind: 'file', pattern: locate(pattern, fields.placeOf('files')) }));
    },
    http_sd_configs(fields) {
      const url = fields.required('url');
      if (url !== '' && !isHttp(url)) fields.report('error', 'url', 'url must begin with http:// or https://');
      return { kind: 'http', url, http: readHttpSettings(fields, locate), everyMs: refreshOf(fields, 60_000) };
    },
    dns_sd_configs: readDns,
    docker_sd_configs: (fields) => readDocker(fields, locate, context),
    kubernetes_sd_configs: (fields) => readKubernetes(fields, locate, environment),
  };
  const others = Object.keys(job.values).filter(
    (name) => name.endsWith('_sd_configs') && !Object.hasOwn(readers, name),
  );
  job.mention(
    'unsupported',
    others,
    'is not supported, so its targets are not scraped. List them with file_sd_configs or http_sd_configs',
  );
  return Object.entries(readers).flatMap(([name, read]) => job.list(name).flatMap(read));
}
