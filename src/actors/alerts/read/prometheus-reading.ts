// Evaluates a rule of Prometheus: runs its query, and fills in its templates for each series.
//
// A template may have queries of its own. Filling in cannot wait for an answer, so it stops at an unknown query, and starts again with the
// answer. Answers are kept as long as the recorded annotations, unless a new series appears.
import { type SeriesValue, shortKey } from '../../../core/alerts/judge/findings.ts';
import type { PrometheusFields } from '../../../core/alerts/rules/prometheus-fields.ts';
import { fillIn, isSetByRule, usesExternalLabels } from '../../../core/alerts/rules/prometheus-templates.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { SHARD_MISSING } from '../../../core/alerts/judge/verdict.ts';
import { cached } from '../../../core/base/cached.ts';
import { filterValues } from '../../../core/base/collections.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { NativeHistogram } from '../../../core/data/histograms/native-histogram.ts';
import {
  histogramSize,
  labelKey,
  type Labels,
  labelUnits,
  type StepSeries,
} from '../../../core/data/promql/samples.ts';
import { histogramValue } from '../../../core/features/templates/histogram-value.ts';
import { sampleOf, templateError, type Value } from '../../../core/features/templates/values.ts';
import { mapped, type Work } from '../../../core/base/work.ts';
import { runWork } from '../../../streams/run-work.ts';
import type { AlertContext } from '../context.ts';
import { placeOf, seriesAt } from './promql-values.ts';
import type { Reading } from './reading.ts';

interface Sample {
  readonly labels: Labels;
  readonly value: number;
  readonly histogram: NativeHistogram | undefined;
}

const firstSample = ({ labels, values, histograms }: StepSeries): Sample => ({
  labels,
  value: values[0] ?? Number.NaN,
  histogram: histograms?.[0],
});
const inTemplates = ({ value, histogram }: Sample): Value =>
  histogram === undefined ? value : histogramValue(histogram);
const unitsOf = (sample: Sample): number =>
  10 * labelUnits(sample) + (sample.histogram === undefined ? 0 : 100 * histogramSize(sample.histogram));

interface Answers {
  readonly byQuery: Map<string, readonly Value[] | VedetteError>;
  /** The series for which they were asked, and when (monotonic). */
  readonly series: ReadonlySet<string>;
  readonly at: Millis;
}

class UnknownQuery extends Error {}

const { queriesMax, querySeriesMax, refreshMs, activePerRuleMax } = limits.alerts.prometheus;

export function createPrometheusReading(
  ports: Pick<AlertContext, 'promql' | 'clock' | 'externalLabels'>,
): (rule: Rule, fields: PrometheusFields) => Promise<Reading> {
  const { promql, clock, externalLabels } = ports;
  const kept = new WeakMap<Rule, Answers>();

  async function samplesOf(query: string, atMs: Millis) {
    const { series, complete } = await seriesAt(promql, query, atMs);
    const present = series.filter(({ has }) => has[0] === 1);
    const samples = present.map(firstSample);
    return { samples, complete };
  }

  async function answerTo(query: string, atMs: Millis): Promise<readonly Value[] | VedetteError> {
    try {
      const { samples, complete } = await samplesOf(query, atMs);
      if (!complete) return templateError('some shards cannot be read');
      if (samples.length > querySeriesMax) return templateError(`a query gives more than ${querySeriesMax} series`);
      return await runWork(
        mapped(samples, unitsOf, (sample) => sampleOf(sample.labels, inTemplates(sample))),
        clock,
      );
    } catch (error) {
      if (error instanceof VedetteError) return error;
      throw error;
    }
  }

  async function answersFor(rule: Rule, samples: readonly Sample[]): Promise<Answers['byQuery']> {
    const keys = await runWork(
      mapped(samples, labelUnits, ({ labels }) => labelKey(labels)),
      clock,
    );
    const [before, at] = [kept.get(rule), clock.monotonic()];
    if (before !== undefined && at - before.at < refreshMs && keys.every((key) => before.series.has(key)))
      return before.byQuery;
    const answers: Answers = { byQuery: new Map(), series: new Set(keys), at };
    kept.set(rule, answers);
    return answers.byQuery;
  }

  return async (rule, fields) => {
    const nowMs = clock.now() - fields.queryOffsetMs;
    const { samples, complete } = await samplesOf(rule.promql, nowMs);
    const values = new Map<string, number>();
    const series = new Map<string, SeriesValue[]>();
    const arrivedUntil = () => (complete ? undefined : SHARD_MISSING);
    const reading: Reading = { values, series, isPartial: !complete, isGone: () => false, arrivedUntil };
    if (fields.limit > 0 && samples.length > fields.limit)
      return { ...reading, problem: `exceeded limit of ${fields.limit} with ${samples.length} alerts` };
    if (samples.length > activePerRuleMax)
      throw invalidArgument(
        'promql',
        `the query gives ${samples.length} series; a rule may have ${activePerRuleMax} alerts`,
      );
    const answers = await answersFor(rule, samples);
    const external = samples.length > 0 && usesExternalLabels(fields) ? await externalLabels() : {};
    const subjects = new Set<string>();

    function query(text: string): readonly Value[] {
      const answer = answers.get(text);
      if (answer instanceof VedetteError) throw answer;
      if (answer !== undefined) return answer;
      if (answers.size < queriesMax) throw new UnknownQuery(text);
      throw templateError(`the templates of this rule need more than ${queriesMax} queries`);
    }

    /** Goes on with the first sample that is not done. */
    function* addSamples(): Work<void> {
      for (const sample of samples.slice(subjects.size)) {
        let units = unitsOf(sample);
        const spend = (more: number) => void (units += more);
        const shown = { labels: sample.labels, value: inTemplates(sample) };
        const { labels, annotations } = fillIn(fields, shown, { nowMs, query, spend }, external);
        const place = placeOf(filterValues(labels, (_, name) => !isSetByRule(rule, name)));
        const owner = 'instance' in labels ? place.owner : shortKey(place.owner);
        if (subjects.has(owner + place.key))
          throw invalidArgument('promql', 'vector contains metrics with the same labelset after applying alert labels');
        subjects.add(owner + place.key);
        values.set(owner, sample.value);
        cached(series, owner, () => []).push({ key: place.key, labels, annotations, value: sample.value });
        yield units;
      }
    }

    while (subjects.size < samples.length)
      try {
        await runWork(addSamples(), clock);
      } catch (error) {
        if (!(error instanceof UnknownQuery)) throw error;
        answers.set(error.message, await answerTo(error.message, nowMs));
      }
    return reading;
  };
}
