// Metric and label names for Prometheus, as its OTLP receiver writes them
// (https://opentelemetry.io/docs/specs/otel/compatibility/prometheus_and_openmetrics/):
//
//   system.cpu.utilization     1, gauge      ─▶ system_cpu_utilization_ratio
//   system.network.io          By, counter   ─▶ system_network_io_bytes_total
//   http.request.duration_sum  s, counter    ─▶ http_request_duration_seconds_sum      a part of a histogram, with its unit
//   node_load1                               ─▶ node_load1
//
// Invariant: a metric without a dot in its name already has its Prometheus name. So classic names from Prometheus return unchanged,
// whatever their unit and kind; its other names are marked (`VERBATIM` in core/data/model/names.ts). Whoever stores an OpenTelemetry metric without
// a dot must store `prometheusName` of it.
import type { SeriesDefinition } from '../model/frame.ts';

type Metric = Pick<SeriesDefinition, 'metric' | 'unit' | 'kind'>;

export const UNITS: Readonly<Record<string, string>> = {
  d: 'days',
  h: 'hours',
  min: 'minutes',
  s: 'seconds',
  ms: 'milliseconds',
  us: 'microseconds',
  ns: 'nanoseconds',
  By: 'bytes',
  KiBy: 'kibibytes',
  MiBy: 'mebibytes',
  GiBy: 'gibibytes',
  TiBy: 'tibibytes',
  KBy: 'kilobytes',
  MBy: 'megabytes',
  GBy: 'gigabytes',
  TBy: 'terabytes',
  m: 'meters',
  V: 'volts',
  A: 'amperes',
  J: 'joules',
  W: 'watts',
  g: 'grams',
  Hz: 'hertz',
  Cel: 'celsius',
  '1': '',
  '%': 'percent',
};
const PER: Readonly<Record<string, string>> = {
  s: 'second',
  m: 'minute',
  h: 'hour',
  d: 'day',
  w: 'week',
  mo: 'month',
  y: 'year',
};

export const words = (text: string): string[] => text.split(/[^A-Za-z0-9:]+/).filter((word) => word !== '');

/** The words that a unit adds to a name: `By/s` gives `bytes` and `per_second`. Units in braces, such as `{packet}`, add nothing. */
function unitWords(unit: string): string[] {
  const [main = '', per = ''] = unit.split('/', 2).map((part) => (/[{}]/.test(part) ? '' : part.trim()));
  const of = (table: Readonly<Record<string, string>>, part: string) =>
    words(Object.hasOwn(table, part) ? (table[part] ?? '') : part).join('_');
  return [of(UNITS, main), per === '' ? '' : `per_${of(PER, per)}`].filter((word) => word !== '');
}

/** The name that Prometheus's OTLP receiver gives to a metric, or to a part of a histogram or summary. */
export function prometheusName({ metric, unit, kind }: Metric, part: '' | '_bucket' | '_count' | '_sum' = ''): string {
  const name = words(metric);
  name.push(...unitWords(unit).filter((word) => !name.includes(word)));
  const suffix = part !== '' ? '' : kind === 'counter' ? 'total' : unit === '1' ? 'ratio' : '';
  const text = (suffix === '' ? name : [...name.filter((word) => word !== suffix), suffix]).join('_') + part;
  return /^\d/.test(text) ? `_${text}` : text;
}

/** The name of a stored metric in PromQL, unless its series is verbatim. */
export const promqlName = (series: Metric): string =>
  series.metric.includes('.') ? prometheusName(series) : series.metric.replaceAll(/[^A-Za-z0-9_:]/g, '_');

/** A name without the parts that a translation may change or move. The stem of a name in PromQL begins with that of the stored name. */
export const stemOf = (name: string): string => name.replaceAll(/[^A-Za-z0-9:]+|total|ratio/g, '');

/** `network.io.direction` → `network_io_direction`. */
export function promqlLabel(name: string): string {
  const text = name.replaceAll(/[^A-Za-z0-9_]+/g, '_');
  return /^\d/.test(text) ? `key_${text}` : text;
}
