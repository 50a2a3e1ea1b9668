// Asks when the sources of a rule have reported (core/alerts/judge/coverage.ts). A source is a job of an instance, or one of its servers.
import { builtInRules } from '../../../core/alerts/rules/built-in.ts';
import type { Track } from '../../../core/alerts/judge/coverage.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import type { RuleInput } from '../../../core/alerts/rules/rule-inputs.ts';
import { cached } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostIdFrom, instanceName, NO_HOST } from '../../../core/base/instances.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchHosts } from '../../../core/data/model/own-hosts.ts';
import { LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import { labelKey, type Labels, type StepSeries } from '../../../core/data/promql/samples.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { mapped } from '../../../core/base/work.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { AlertContext } from '../context.ts';
import { resultSeries, seriesAt } from './promql-values.ts';
import { ruleSamples, samplesBySeries } from './rule-samples.ts';
import { escapeRegExp } from '../../../core/base/text/escapes.ts';
import { INSTANCE_MARK } from '../../../core/data/prometheus/host-label.ts';

export type TrackPorts = Pick<AlertContext, 'promql' | 'pool' | 'clock'>;
export type SourcePorts = TrackPorts & Pick<AlertContext, 'list'>;

export interface Scope {
  /** Null for all. The answer may have others, too. */
  readonly instances: readonly string[] | null;
  readonly endMs: Millis;
  readonly spanMs: Millis;
  readonly stepMs: Millis;
}

/** The series of an input, grouped by their sources and by these labels. */
export interface Grouped {
  readonly rule: Rule;
  readonly input: Pick<RuleInput, 'matchers' | 'lookbackMs'>;
  readonly by: readonly string[];
}

export interface Source {
  readonly labels: Labels;
  /** Its samples were at most this far apart. Several outages in a row can make a job seem to report more rarely. */
  readonly intervalMaxMs: Millis;
  /** It is taken from the list of hosts, and stands for the real sources until these have samples again. */
  readonly isGuessed?: true;
  /** True if the list of hosts last said that its job has ended. The source may leave that list while its alert still waits. */
  hasEnded?: boolean;
  /** The targets whose scrapes began to fail when it ended. */
  failedWith?: readonly Labels[];
  /** Its newest sample when it was first found to be late, after the problem seemed to be over. */
  overdueMs?: Millis | undefined;
}

const SOURCE_LABELS = ['instance', 'job', 'port'];
const { instancesMax } = limits.alerts.evidence;
const NEVER = Number.POSITIVE_INFINITY;
/** An exporter whose server is down has a working scrape, but lacks the server's series. */
const UPS = [...new Set(Array.from(builtInRules.values(), ({ upMetric }) => upMetric || 'up'))].join('|');
/** The brokers compute these, also while a source is silent. */
const COMPUTED = 'up|target_info|ALERTS.*|.*:.*';

const quoted = (text: string): string => JSON.stringify(text);
const groupText = (by: readonly string[]): string => [...new Set([...SOURCE_LABELS, ...by])].map(quoted).join();

function selectorText(matchers: readonly Matcher[], { instances }: Scope): string {
  const value = instances?.map(escapeRegExp).join('|') ?? '';
  const named = instances === null || instances.length > instancesMax ? [] : [{ label: 'instance', op: '=~', value }];
  return `{${[...matchers, ...named].map((one) => `${quoted(one.label)}${one.op}${quoted(one.value)}`).join()}}`;
}

/** @param series has the time of the newest sample at each step, in seconds. It is negative if that sample is a failure. */
function trackOf({ labels, values, has }: StepSeries, startMs: Millis, stepMs: Millis, lookbackMs: Millis): Track {
  const times: Millis[] = [];
  const failures: Millis[] = [];
  for (const [step, value] of values.entries()) {
    const time = Math.round(1000 * Math.abs(value));
    if (has[step] !== 1) continue;
    if (time !== times.at(-1)) times.push(time);
    if (value < 0 && time !== failures.at(-1)) failures.push(time);
  }
  const isPresent = has.at(-1) === 1;
  const endedMs = startMs + (has.lastIndexOf(1) + 1) * stepMs;
  return {
    labels,
    times,
    stepMs,
    presentSinceMs: isPresent ? startMs + (has.lastIndexOf(0) + 1) * stepMs : NEVER,
    isEnded: !isPresent && endedMs < (times.at(-1) ?? 0) + lookbackMs,
    failedMs: failures.at(-1) ?? -NEVER,
    failures,
  };
}

async function queryTracks(ports: TrackPorts, text: string, scope: Scope, leastLookbackMs = 0): Promise<Track[]> {
  const { stepMs } = scope;
  const startMs = scope.endMs - stepMs * Math.ceil(scope.spanMs / stepMs);
  const lookbackMs = Math.max(LOOKBACK_MS, 2 * stepMs, leastLookbackMs);
  const { value } = await ports.promql.query(
    text,
    { startMs, endMs: scope.endMs, stepMs, lookbackMs },
    { isRule: true },
  );
  const toTrack = (series: StepSeries) => trackOf(series, startMs, stepMs, lookbackMs);
  return runWork(
    mapped(resultSeries(value), ({ values }) => 10 * values.length, toTrack),
    ports.clock,
  );
}

/** The sources of a rule with `metric`: the steps that have samples, and the most samples of one series in a step. */
async function metricSources({ pool }: TrackPorts, rule: Rule, scope: Scope) {
  const { instances, endMs, spanMs, stepMs } = scope;
  const hosts = instances === null || instances.length > instancesMax ? rule.hosts : instances.map(hostIdFrom);
  const range = { startMs: endMs - spanMs, endMs, stepMs };
  const { series, complete } = await samplesBySeries(pool, { ...rule, fn: 'count', hosts }, range);
  const isNamed = matchHosts(rule.hosts);
  const sources = new Map<string, { readonly labels: Labels; readonly times: Set<Millis>; count: number }>();
  for (const { group, timestampsMs, values } of series) {
    const { host = '', job = '', port = '' } = group ?? {};
    if (!isNamed(host)) continue;
    const all = Object.entries({ instance: host === NO_HOST ? '' : instanceName(host), job, port });
    const labels = Object.fromEntries(all.filter(([, value]) => value !== ''));
    const source = cached(sources, labelKey(labels), () => ({ labels, times: new Set<Millis>(), count: 0 }));
    for (const time of timestampsMs ?? []) source.times.add(time);
    source.count = Math.max(source.count, ...(values ?? []));
  }
  return { sources: [...sources.values()], complete };
}

/** The time of a sample is the start of its step. */
async function metricTracks(ports: TrackPorts, rule: Rule, scope: Scope): Promise<Track[]> {
  const { endMs, stepMs } = scope;
  const { sources } = await metricSources(ports, rule, scope);
  return sources.map(({ labels, times: found }): Track => {
    const times = [...found].sort((a, b) => a - b);
    const isApart = (earlier: Millis | undefined, later: Millis) =>
      later - (earlier ?? -NEVER) > rule.windowMs + stepMs;
    const resumedMs = times.findLast((time, at) => isApart(times[at - 1], time)) ?? NEVER;
    const presentSinceMs = isApart(times.at(-1), endMs - stepMs) ? NEVER : resumedMs;
    return { labels, times, stepMs, presentSinceMs, isEnded: false, failedMs: -NEVER };
  });
}

/** The groups that have samples in a scope with one step. These functions reject with a VedetteError. */
export async function sourcesOf(
  ports: TrackPorts,
  { rule, input, by }: Grouped,
  scope: Scope,
): Promise<{ readonly sources: Source[]; readonly complete: boolean }> {
  const sourceOf = (labels: Labels, count = 0): Source => ({ labels, intervalMaxMs: count > 1 ? scope.spanMs : NEVER });
  if (input.matchers === null) {
    const { sources, complete } = await metricSources(ports, rule, scope);
    return { sources: sources.map(({ labels, count }) => sourceOf(labels, count)), complete };
  }
  const samples = `${selectorText(input.matchers, scope)}[${Math.ceil(scope.spanMs / 1000)}s]`;
  const text = `max by (${groupText(by)}) (count_over_time(${samples}))`;
  const { series, complete } = await seriesAt(ports.promql, text, scope.endMs);
  return { sources: series.map(({ labels, values }) => sourceOf(labels, values[0])), complete };
}

export function tracksOf(ports: TrackPorts, { rule, input, by }: Grouped, scope: Scope): Promise<Track[]> {
  if (input.matchers === null) return metricTracks(ports, rule, scope);
  const text = `max by (${groupText(by)}) (timestamp(${selectorText(input.matchers, scope)}))`;
  return queryTracks(ports, text, scope, input.lookbackMs);
}

/** The lowest and the highest value of all series in a scope. */
export async function valueRangeOf(ports: TrackPorts, { rule, input }: Grouped, scope: Scope) {
  const { endMs, spanMs } = scope;
  async function extreme(fn: 'min' | 'max'): Promise<number> {
    if (input.matchers === null) {
      const range = { startMs: endMs - spanMs, endMs, stepMs: 0 };
      const { series } = await ruleSamples(ports.pool, { ...rule, fn, together: true }, range);
      return series[0]?.values?.[0] ?? 0;
    }
    const text = `${fn}(${fn}_over_time(${selectorText(input.matchers, scope)}[${Math.ceil(spanMs / 1000)}s]))`;
    const { series } = await seriesAt(ports.promql, text, endMs);
    return series[0]?.values[0] ?? 0;
  }
  return { lowest: await extreme('min'), highest: await extreme('max') };
}

/** The tracks of `up`, and of its like. */
export function upTracksOf(ports: TrackPorts, scope: Scope): Promise<Track[]> {
  const ups = selectorText([{ label: '__name__', op: '=~', value: UPS }], scope);
  const sign = `2 * (min by (${groupText([])}) (${ups}) > bool 0) - 1`;
  return queryTracks(ports, `(${sign}) * max by (${groupText([])}) (timestamp(${ups}))`, scope);
}

/** The targets whose first failed scrape was within a second of this time. The stale markers of such a scrape have its time. */
export async function failedAt(ports: TrackPorts, atMs: Millis): Promise<Labels[]> {
  const { series } = await seriesAt(ports.promql, 'up == 0 and up offset 2s == 1', Math.ceil(atMs) + 1_000);
  return series.map(({ labels }) => labels);
}

/** The tracks of all series of each job. Use it only for named instances. */
export function jobTracksOf(ports: TrackPorts, scope: Scope): Promise<Track[]> {
  const anyMark: Matcher = { label: INSTANCE_MARK, op: '=~', value: '.*' };
  const all = selectorText([{ label: '__name__', op: '!~', value: COMPUTED }, anyMark], scope);
  return queryTracks(ports, `max by (instance, job) (timestamp(${all}))`, scope);
}
