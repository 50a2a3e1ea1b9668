// The names of metrics and labels in PromQL. src/core/prometheus/names.ts has the same rules for the brokers; a test compares both.

export interface Measure {
  readonly unit: string;
  readonly isCounter: boolean;
}

const table = (text: string) => new Map(text.split(' ').map((pair) => pair.split('=') as [string, string]));
const UNITS = table(
  'd=days h=hours min=minutes s=seconds ms=milliseconds us=microseconds ns=nanoseconds By=bytes KiBy=kibibytes MiBy=mebibytes GiBy=gibibytes TiBy=tibibytes KBy=kilobytes MBy=megabytes GBy=gigabytes TBy=terabytes m=meters V=volts A=amperes J=joules W=watts g=grams Hz=hertz Cel=celsius 1= %=percent',
);
const PER = table('s=second m=minute h=hour d=day w=week mo=month y=year');

/** The first pattern that matches gives the end of the name of an agent's metric. */
const AGENTS = [
  [/\.io$/, '_bytes_total'],
  [/[._]time$/, '_seconds_total'],
  [/(?:oom_kills|operations|faults|packet\.\w+|errors|segments|retransmits|created)$/, '_total'],
  [/(?:utilization|progress|load_average\.\w+)$/, '_ratio'],
  [/(?:memory|paging|filesystem)\.(?:usage|limit|linux\.available|zfs\.arc)$/, '_bytes'],
  [/(?:uptime|duration|remaining)$/, '_seconds'],
  [/temperature$/, '_celsius'],
] as const;

export const isAgents = (metric: string): boolean =>
  /^(?:(?:systemd?|hw|check|vedette\.agent)\.|(?:container|process)\.(?:cpu\.usage|memory\.usage|disk\.io)$)/.test(
    metric,
  );

const wordsOf = (text: string): string[] => text.split(/[^A-Za-z0-9:]+/).filter(Boolean);

/** Null if the name depends on a unit that is not given. */
export function promqlName(metric: string, measure?: Measure): string | null {
  if (!metric.includes('.')) return metric.replace(/[^\w:]/g, '_');
  const words = wordsOf(metric);
  if (measure === undefined)
    return isAgents(metric) ? words.join('_') + (AGENTS.find(([pattern]) => pattern.test(metric))?.[1] ?? '') : null;
  const [main = '', per = ''] = measure.unit.split('/', 2).map((part) => (/[{}]/.test(part) ? '' : part.trim()));
  const ofUnit = [UNITS.get(main) ?? main, per && `per ${PER.get(per) ?? per}`].map((part) => wordsOf(part).join('_'));
  const last = measure.isCounter ? 'total' : measure.unit === '1' ? 'ratio' : '';
  const all = [...words, ...ofUnit.filter((word) => !words.includes(word))].filter((word) => word !== last);
  return [...all, last].filter(Boolean).join('_').replace(/^\d/, '_$&');
}

/** A regular expression for the names that a metric can have with any usual unit. */
export const anyNameOf = (metric: string): string =>
  `${wordsOf(metric).join('_')}(_(${[...UNITS.values()].filter(Boolean).join('|')}))?(_per_[a-z]+)?(_total|_ratio)?`;

export const promqlLabel = (name: string): string => name.replace(/\W+/g, '_').replace(/^\d/, 'key_$&');
