// What an alert rule or a recording rule keeps from its rule file of Prometheus. It is stored in the rule's field `prometheus`.
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { durationText } from '../../base/text/units.ts';
import { checkFields, labelsOf, spanOf, textOf, unquoted, wrongValue } from '../../base/fields.ts';

type Texts = Readonly<Record<string, string>>;

export interface PrometheusFields {
  /** `alert` or `record`, as written. Unlike the name of a rule, it need not be unique. */
  readonly name: string;
  readonly file: string;
  readonly group: string;
  /** The position in the group, from 0. */
  readonly place: number;
  /** These three are those of the group; 0 if it does not have them. */
  readonly intervalMs: Millis;
  readonly queryOffsetMs: Millis;
  readonly limit: number;
  /** Only alert rules have these. The texts are Go templates. */
  readonly keepFiringMs: Millis;
  readonly labels: Texts;
  readonly annotations: Texts;
}

const COMMON = ['name', 'file', 'group', 'place', 'interval', 'queryOffset', 'limit'];
const FIELDS = { record: COMMON, alert: [...COMMON, 'keepFiringFor', 'labels', 'annotations'] };

/** Returns null for undefined. @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parsePrometheusFields(written: unknown, kind: keyof typeof FIELDS): PrometheusFields | null {
  if (written === undefined) return null;
  const json = checkFields(written, FIELDS[kind], 'rule of Prometheus');
  const name = textOf(json, 'name');
  if (name === '') throw invalidArgument('name', `prometheus.name is missing: the value of "${kind}" in the rule file`);
  function countOf(field: string): number {
    const value = unquoted(json[field] ?? 0);
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
    throw wrongValue(field, value, 'a whole number, 0 or more');
  }
  return {
    name,
    file: textOf(json, 'file'),
    group: textOf(json, 'group'),
    place: countOf('place'),
    intervalMs: spanOf(json, 'interval', 0),
    queryOffsetMs: spanOf(json, 'queryOffset', 0),
    limit: countOf('limit'),
    keepFiringMs: spanOf(json, 'keepFiringFor', 0),
    labels: checkLabelNames(labelsOf(json['labels'])),
    annotations: labelsOf(json['annotations'], 'annotations'),
  };
}

/** Prometheus 3 allows any other name for a label. @throws VedetteError INVALID_ARGUMENT naming `labels`. */
export function checkLabelNames(labels: Texts): Texts {
  const wrong = Object.keys(labels).find((label) => ['', '__name__', '__proto__'].includes(label));
  if (wrong === undefined) return labels;
  throw invalidArgument('labels', `${JSON.stringify(wrong)} is not a name for a label; write for example team`);
}

/** The form that `parsePrometheusFields` reads. Fields with their defaults are left out. */
export function prometheusJson(fields: PrometheusFields) {
  const { name, file, group, place, intervalMs, queryOffsetMs, limit, keepFiringMs, labels, annotations } = fields;
  return {
    ...{ name, file, group, place },
    ...(intervalMs > 0 && { interval: durationText(intervalMs) }),
    ...(queryOffsetMs > 0 && { queryOffset: durationText(queryOffsetMs) }),
    ...(limit > 0 && { limit }),
    ...(keepFiringMs > 0 && { keepFiringFor: durationText(keepFiringMs) }),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
}

/** Equal for the rules of one group. */
export const groupKey = ({ file, group }: Pick<PrometheusFields, 'file' | 'group'>): string =>
  JSON.stringify([file, group]);
