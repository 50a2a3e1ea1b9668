// Checks the definitions of series: the name, labels and unit of each, and whether they fit into one frame together.
import { limits } from '../../base/limits.ts';
import { sizeText } from '../../base/text/units.ts';
import type { Schema, SeriesDefinition } from './frame.ts';
import { checkLabels, checkText, checkVerbatimName } from './label-check.ts';
import { isMetricName, isVerbatim, seriesKey } from './names.ts';
import { problemOf, Refusal } from './refusal.ts';
import { seriesBytes } from './series-codec.ts';

const { seriesPerHostMax, seriesBytesMax, labelsMax, labelValueMax } = limits.frames;

/** @throws Refusal. */
export function checkSeries(series: readonly SeriesDefinition[]): void {
  checkCount(series.length);
  series.forEach(checkDefinition);
  checkTogether(series, series.map(seriesKey));
}

/** @throws Refusal. */
export function checkCount(series: number): void {
  if (series === 0) throw new Refusal('length_mismatch', 'the frame has no columns');
  if (series > seriesPerHostMax)
    throw new Refusal('over_limit', `the host has ${series} series; the maximum is ${seriesPerHostMax}`);
}

/** Checks that valid series fit into one frame. @throws Refusal. */
export function checkTogether(series: readonly SeriesDefinition[], keys: readonly string[]): void {
  const seen = new Set<string>();
  for (const key of keys) {
    if (seen.has(key)) throw new Refusal('bad_metric_name', `the frame has ${key} twice`);
    seen.add(key);
  }
  const bytes = seriesBytes(series);
  if (bytes > seriesBytesMax)
    throw new Refusal(
      'over_limit',
      `the definitions of the series are larger than ${sizeText(seriesBytesMax)}, the maximum for a host`,
    );
}

/** @throws Refusal. */
export function checkDefinition({ metric, labels, unit }: SeriesDefinition): void {
  const isAnyName = isVerbatim(labels);
  if (isAnyName) checkVerbatimName(metric, 'the name', 'a metric');
  else if (!isMetricName(metric))
    throw new Refusal(
      'bad_metric_name',
      `${JSON.stringify(metric)} is not a valid metric name: use 1 to 200 letters, digits and _ . : / -, starting with a letter or _`,
    );
  checkLabels(labels, metric, labelsMax, labelValueMax, isAnyName);
  checkText(unit, 'the unit', metric);
  if (unit.includes('\0'))
    throw new Refusal('bad_metric_name', `the unit of ${metric} is ${JSON.stringify(unit)}; a unit cannot hold a NUL`);
}

/** Returns the reason why a series cannot be stored, or ''. */
export const problemWithSeries = (series: SeriesDefinition): string => problemOf(() => checkDefinition(series));

/** False if a schema of stored samples, such as those of remote write, is too large for a frame. */
export const fitsFrame = ({ series, keys }: Schema): boolean =>
  problemOf(() => {
    checkCount(series.length);
    checkTogether(series, keys);
  }) === '';
