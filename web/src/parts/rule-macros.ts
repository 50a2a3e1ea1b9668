// Macros such as `$__rate_interval` follow the time range of a chart. A rule has none, so it gets fixed durations in their place.
import { withMacros } from '../panels/steps.ts';
import { macrosIn } from '../panels/write-query.ts';

/** A rule gets the durations of a chart with a point each minute. @param seconds the range of the chart from which the query comes. */
export function fixMacros(written: string, seconds = 3600): Readonly<Record<'promql' | 'note' | 'problem', string>> {
  const fill = (promql: string) => withMacros({ promql }, { start: 0, end: seconds, step: 60 });
  const macros = macrosIn(written);
  const wrong = macros.find((macro) => /__(?:from|to)\b/.test(macro) || fill(macro) === macro);
  if (wrong !== undefined)
    return { promql: '', note: '', problem: `${wrong} has no value in a rule. Write a number in its place.` };
  const values = macros.map((macro) => `${fill(macro)} for ${macro}`).join(' and ');
  return { promql: fill(written), note: values && `A rule has no chart to follow, so it uses ${values}.`, problem: '' };
}
