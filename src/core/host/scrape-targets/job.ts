// Reads one item of `scrape_configs`.
import { describeError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { type HistogramRules, schemaOfFactor } from '../../data/protocols/scrape/histogram-rules.ts';
import { acceptOfProtobuf, PROTOBUF_ACCEPT } from '../../data/protocols/scrape/protobuf-page.ts';
import type { PageRules } from '../../data/protocols/scrape/scrape-options.ts';
import { durationText } from '../../base/text/units.ts';
import type { Fields, Place } from './config-fields.ts';
import { type HttpSettings, readHttpSettings } from './http-settings.ts';
import { type Dialect, type Relabel, readRelabelling } from './relabel.ts';
import { readSources, type SourceContext, type SourceSettings } from './source-settings.ts';
import type { FoundTarget } from './target-state.ts';

const LIMITS = [
  ...['sample_limit', 'target_limit', 'keep_dropped_targets', 'body_size_limit'],
  ...['label_limit', 'label_name_length_limit', 'label_value_length_limit'],
] as const;

const ESCAPINGS = ['allow-utf-8', 'underscores', 'dots', 'values'] as const;

/** The settings that `global` has for all jobs, and that each job can change. */
export interface Shared {
  readonly intervalMs: Millis;
  readonly timeoutMs: Millis;
  /** 0 is no limit. */
  readonly limits: Readonly<Record<string, number>>;
  /** The items of `scrape_protocols`, in lower case. Empty if it is not set. */
  readonly protocols: readonly string[];
  /** Null if `scrape_native_histograms` is not set. */
  readonly scrapesNative: boolean | null;
  readonly convertsClassic: boolean;
  readonly alwaysScrapesClassic: boolean;
  readonly validation: 'utf8' | 'legacy';
  /** How a target should write the names that Prometheus 2 does not allow. */
  readonly escaping: (typeof ESCAPINGS)[number];
}

export interface Job extends Shared {
  /** The header `Accept`. */
  readonly accept: string;
  /** That of a second request, which gets only the native histograms; '' if the job has chosen its formats. */
  readonly secondAccept: string;
  readonly name: string;
  readonly place: Place;
  /** Equal for two jobs with the same settings. It may hold secrets. */
  readonly fingerprint: string;
  readonly scheme: string;
  readonly path: string;
  readonly params: Readonly<Record<string, readonly string[]>>;
  readonly http: HttpSettings;
  readonly acceptsGzip: boolean;
  readonly sources: readonly SourceSettings[];
  readonly relabel: Relabel;
  readonly rules: PageRules;
  /** Chooses among the targets of its sources, before relabelling. The others do not count as dropped. */
  readonly selects?: ((found: FoundTarget) => boolean) | undefined;
  /** True if it leaves a URL to an earlier job (scrape-once.ts). */
  readonly yields?: boolean;
  /** Only the job of a monitor has this. It is equal for two that get the same samples from a URL. */
  readonly reading?: string;
  /** The namespace of its monitor, unless that is trusted with the agent's token. */
  readonly tenant?: string | undefined;
}

const PROTOCOLS: Readonly<Record<string, string>> = {
  prometheusproto: PROTOBUF_ACCEPT,
  'openmetricstext1.0.0': 'application/openmetrics-text;version=1.0.0',
  'openmetricstext0.0.1': 'application/openmetrics-text;version=0.0.1',
  'prometheustext1.0.0': 'text/plain;version=1.0.0',
  'prometheustext0.0.4': 'text/plain;version=0.0.4',
};

/** Programs spell some series differently in each format, so the agent asks for the same ones as Prometheus. */
function acceptOf({ protocols: given, escaping }: Shared, { native }: HistogramRules, { version }: Dialect): string {
  const isUsual = (name: string) =>
    name === 'prometheusproto' ? native === 'on' : version === 3 || name !== 'prometheustext1.0.0';
  const protocols = given.length > 0 ? given : Object.keys(PROTOCOLS).filter(isUsual);
  const names = (type: string) => (version === 3 && type.endsWith('1.0.0') ? `;escaping=${escaping}` : '');
  const types = protocols.flatMap((name) => (Object.hasOwn(PROTOCOLS, name) ? (PROTOCOLS[name] ?? []) : []));
  return [...[...new Set(types)].map((type, at) => `${type}${names(type)};q=0.${6 - at}`), '*/*;q=0.1'].join();
}

/** The second request asks for the same escaping as the first, so that both forms of a histogram have the same labels. */
function secondAcceptOf({ protocols, escaping }: Shared, { native }: HistogramRules, { version }: Dialect): string {
  if (native !== 'extra' || protocols.length > 0) return '';
  return acceptOfProtobuf(version === 3 ? `;escaping=${escaping}` : '');
}

/** A job that sets its validation does not inherit the escaping. */
function readNameSchemes(fields: Fields, outer: Shared | null): Pick<Shared, 'validation' | 'escaping'> {
  const validation = fields.choice('metric_name_validation_scheme', ['utf8', 'legacy'], outer?.validation ?? 'utf8');
  const inherits = outer !== null && !fields.values['metric_name_validation_scheme'];
  const usual = inherits ? outer.escaping : validation === 'legacy' ? 'underscores' : 'allow-utf-8';
  const escaping = fields.choice('metric_name_escaping_scheme', ESCAPINGS, usual);
  if (outer !== null && validation === 'legacy' && escaping === 'allow-utf-8')
    fields.report(
      'unsupported',
      'metric_name_escaping_scheme',
      'metric_name_escaping_scheme: allow-utf-8 needs metric_name_validation_scheme: utf8',
    );
  return { validation, escaping };
}

/** @param outer the settings of `global`; null to read these. */
export function readShared(fields: Fields, outer: Shared | null): Shared {
  const intervalMs = fields.duration('scrape_interval', outer?.intervalMs ?? 60_000);
  const timeoutMs = fields.duration('scrape_timeout', Math.min(intervalMs, outer?.timeoutMs ?? 10_000));
  const { intervalMinMs } = limits.scrape;
  if (intervalMs < intervalMinMs)
    fields.report('error', 'scrape_interval', `scrape_interval must be at least ${intervalMinMs}ms`);
  if (timeoutMs > intervalMs)
    fields.report(
      'error',
      'scrape_timeout',
      `scrape_timeout must be at most the interval, ${durationText(intervalMs)}`,
    );
  if (intervalMs >= limits.protocols.blockIdleMs && fields.has('scrape_interval'))
    fields.report(
      'note',
      'scrape_interval',
      'with an interval of 5m or more, queries find the series only for 5m after each scrape; use last_over_time',
    );
  fields.mention('unsupported', ['extra_scrape_metrics'], 'is not supported');
  fields.mention('note', ['scrape_failure_log_file'], "is not written; failures are in the agent's log");
  const protocols = fields.texts('scrape_protocols').map((name) => name.toLowerCase());
  const native = 'scrape_native_histograms';
  const limitOf = (name: string) => (name === 'body_size_limit' ? fields.size(name) : fields.count(name));
  return {
    ...{ intervalMs, timeoutMs },
    limits: Object.fromEntries(LIMITS.map((name) => [name, limitOf(name) || (outer?.limits[name] ?? 0)])),
    protocols: protocols.length > 0 ? protocols : (outer?.protocols ?? []),
    scrapesNative: fields.has(native) ? fields.flag(native) : (outer?.scrapesNative ?? null),
    convertsClassic: fields.flag('convert_classic_histograms_to_nhcb', outer?.convertsClassic),
    alwaysScrapesClassic: fields.flag('always_scrape_classic_histograms', outer?.alwaysScrapesClassic),
    ...readNameSchemes(fields, outer),
  };
}

const utf8 = new TextEncoder();

function exceededLimit(labels: ReadonlyMap<string, string>, bounds: Shared['limits']): string {
  const longest = (texts: Iterable<string>) => Math.max(...Array.from(texts, (text) => utf8.encode(text).length));
  const over = (name: string, measure: () => number) => {
    const bound = bounds[name] ?? 0;
    return bound > 0 && measure() > bound ? `${name} exceeded: ${measure()} is more than ${bound}` : '';
  };
  return (
    over('label_limit', () => labels.size) ||
    over('label_name_length_limit', () => longest(labels.keys())) ||
    over('label_value_length_limit', () => longest(labels.values()))
  );
}

function illegalName(labels: ReadonlyMap<string, string>, { validation }: Shared): string {
  if (validation === 'utf8') return '';
  const metric = labels.get('__name__') ?? '';
  const name = /^[A-Za-z_:][\w:]*$/.test(metric)
    ? [...labels.keys()].find((one) => !/^[A-Za-z_]\w*$/.test(one))
    : metric;
  return name === undefined
    ? ''
    : `metric_name_validation_scheme: legacy does not allow the name ${JSON.stringify(name.slice(0, 100))}`;
}

function readHistogramRules(fields: Fields, shared: Shared): HistogramRules {
  const { scrapesNative, convertsClassic: converts, alwaysScrapesClassic } = shared;
  // Before 3.8, Prometheus stores converted histograms only with the flag for native ones.
  const native = (scrapesNative ?? converts) ? 'on' : scrapesNative === false ? 'off' : 'extra';
  return {
    native,
    converts,
    keepsClassic: fields.flag('scrape_classic_histograms', alwaysScrapesClassic) || (native !== 'on' && !converts),
    schemaMax: schemaOfFactor(fields.decimal('native_histogram_min_bucket_factor')),
    bucketsMax: fields.count('native_histogram_bucket_limit') || Infinity,
  };
}

function readPageRules(fields: Fields, shared: Shared, dialect: Dialect): PageRules {
  const relabel = readRelabelling(fields, 'metric_relabel_configs', dialect);
  return {
    honorsLabels: fields.flag('honor_labels'),
    honorsTimestamps: fields.flag('honor_timestamps', true),
    marksTimestamps: fields.flag('track_timestamps_staleness'),
    normalizesBounds: dialect.version === 3,
    sampleLimit: shared.limits['sample_limit'] || Infinity,
    sizeLimit: shared.limits['body_size_limit'] || Infinity,
    histograms: readHistogramRules(fields, shared),
    fallsBackToProtobuf: fields.text('fallback_scrape_protocol').toLowerCase() === 'prometheusproto',
    relabel(labels) {
      try {
        if (!relabel(labels) || labels.size === 0) return null;
      } catch (error) {
        return describeError(error);
      }
      if (!labels.has('__name__')) return 'relabelling has removed its name';
      return illegalName(labels, shared) || exceededLimit(labels, shared.limits);
    },
  };
}

export function readJob(fields: Fields, global: Shared, context: SourceContext): Job {
  const shared = readShared(fields, global);
  const [http, sources] = [readHttpSettings(fields, context.locate), readSources(fields, context)];
  const rules = readPageRules(fields, shared, context);
  return {
    ...{ ...shared, http, sources },
    accept: acceptOf(shared, rules.histograms, context),
    secondAccept: secondAcceptOf(shared, rules.histograms, context),
    name: fields.required('job_name'),
    place: fields.placeOf('job_name'),
    fingerprint: JSON.stringify([fields.values, shared, http, sources]),
    scheme: fields.choice('scheme', ['http', 'https'], 'http'),
    path: fields.text('metrics_path', '/metrics'),
    params: fields.entries('params', (map, name) => map.texts(name)),
    acceptsGzip: fields.flag('enable_compression', true),
    relabel: readRelabelling(fields, 'relabel_configs', context),
    rules,
  };
}
