// The labels and annotations of an alert, as Prometheus makes them from a series and the templates of a rule.
import { remembered } from '../../base/cached.ts';
import { VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { labelOf, sortedLabels } from '../../data/model/names.ts';
import type { Surroundings } from '../../features/templates/functions.ts';
import { parseTemplate, type Template } from '../../features/templates/parse.ts';
import { alertData, renderTemplate } from '../../features/templates/render.ts';
import type { Value } from '../../features/templates/values.ts';
import { orError } from '../../base/fields.ts';
import type { PrometheusFields } from './prometheus-fields.ts';
import type { Rule } from './rule.ts';
import { cutText } from '../../base/text/cut-text.ts';

type Texts = Readonly<Record<string, string>>;
type Parsed = readonly (readonly [name: string, template: Template | VedetteError])[];

/** Prometheus puts this, and the reason, in the place of a template that fails. The alert is still sent. */
export const TEMPLATE_ERROR = '<error expanding template';

const parsed = remembered(
  (texts: Texts): Parsed =>
    Object.entries(texts).map(([name, text]) => [name, orError(() => parseTemplate(text))] as const),
);

/** The templates that can never be filled in, and why. */
export const templateProblems = (fields: PrometheusFields) =>
  (['labels', 'annotations'] as const).flatMap((field) =>
    parsed(fields[field]).flatMap(([name, template]) =>
      template instanceof VedetteError
        ? [{ field, name, warning: `the template of ${name} cannot be filled in: ${template.message}` }]
        : [],
    ),
  );

/** True if the rule gives this label the same value in all its alerts. Such a label does not tell them apart. */
export const isSetByRule = ({ prometheus }: Rule, label: string): boolean =>
  label === 'alertname' || (label !== 'instance' && labelOf(prometheus?.labels ?? {}, label)?.includes('{{') === false);

export const usesExternalLabels = ({ labels, annotations }: PrometheusFields): boolean =>
  [...Object.values(labels), ...Object.values(annotations)].some((text) => /[eE]xternalLabels/.test(text));

/** Errors of `surroundings` that are no VedetteError pass through. */
export function fillIn(
  fields: PrometheusFields,
  series: { readonly labels: Texts; readonly value: Value },
  surroundings: Surroundings,
  externalLabels: Texts = {},
): { readonly labels: Texts; readonly annotations: Texts } {
  const data = alertData(series.labels, series.value, externalLabels);
  function filled(texts: Texts): Texts {
    const entries = parsed(texts).map(([name, template]) => {
      const text =
        template instanceof VedetteError ? template : orError(() => renderTemplate(template, data, surroundings));
      return [name, typeof text === 'string' ? text : `${TEMPLATE_ERROR}: ${text.message}>`] as const;
    });
    const { textsLengthMax } = limits.alerts.prometheus;
    const fits = entries.reduce((sum, [, text]) => sum + text.length, 0) <= textsLengthMax;
    return Object.fromEntries(
      entries.map(([name, text]) => [name, fits ? text : cutText(text, textsLengthMax / entries.length)]),
    );
  }
  const { __name__: _, ...own } = series.labels;
  const labels = Object.entries({ ...own, ...filled(fields.labels), alertname: fields.name }).filter(
    ([, text]) => text !== '',
  );
  return { labels: sortedLabels(Object.fromEntries(labels)), annotations: filled(fields.annotations) };
}
