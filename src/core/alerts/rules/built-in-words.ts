// The conditions of the built-in rules in words. They follow a changed threshold or waiting time.
import { exact, sizeText } from '../../base/text/rounding.ts';
import { durationText } from '../../base/text/units.ts';
import { builtInRules } from './built-in.ts';
import type { Rule } from './rule.ts';

const measureOf = ({ promql, metric, fn, windowMs, when, aheadMs, together, hosts, labels }: Rule): string =>
  JSON.stringify([promql, metric, fn, windowMs, when, aheadMs, together, hosts, labels]);

/** Returns '' for a rule without words, and for a built-in one that was changed in a way that its sentence cannot tell. */
export function builtInWords(rule: Rule): string {
  const { threshold, forMs, words } = rule;
  const usual = (rule.declared.words === undefined && builtInRules.get(rule.name)) || rule;
  if (words === '' || measureOf(usual) !== measureOf(rule)) return '';
  if (threshold !== usual.threshold && !(words.includes('{') && Number.isFinite(threshold))) return '';
  const condition = words
    .replace('{n}', String(threshold))
    .replace('{share}', () => `${exact(threshold * 100)} %`)
    .replace('{size}', () => sizeText(threshold));
  return forMs === 0
    ? condition
    : `${condition}, for ${durationText(forMs).replace(/\d+/, '$& ').replace(/m$/, 'min')}`;
}
