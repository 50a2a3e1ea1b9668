// Recording rules as people write them: { "promql": "avg by (zone) (load)", "every": "1m" }
import { checkFields, checkPromql, labelsOf, textOf } from '../alerts/rule.ts';
import { invalidArgument } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { durationOf, durationText } from '../units.ts';

export interface RecordingRule {
  /** The metric of the results. */
  readonly name: string;
  readonly promql: string;
  readonly everyMs: Millis;
  /** Added to each result. They replace labels with the same names. */
  readonly labels: Readonly<Record<string, string>>;
}

const { recordEveryMinMs } = limits.promql;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function parseRecordingRule(name: string, written: unknown): RecordingRule {
  const rule = parseStoredRecordingRule(name, written);
  checkPromql(rule.promql);
  return rule;
}

/** Does not look into the query, for the reasons given at `parseStoredRule`. */
export function parseStoredRecordingRule(name: string, written: unknown): RecordingRule {
  if (!/^[A-Za-z_:][\w:]*$/.test(name))
    throw invalidArgument('name', `${JSON.stringify(name)} is not a name for a metric; write for example job:load:avg`);
  const json = checkFields(written, ['promql', 'every', 'labels'], 'recording rule');
  const promql = textOf(json, 'promql');
  const every = textOf(json, 'every', '1m');
  const everyMs = durationOf(every);
  if (everyMs === null || everyMs < recordEveryMinMs)
    throw invalidArgument(
      'every',
      `every is ${JSON.stringify(every)}; write at least ${durationText(recordEveryMinMs)}`,
    );
  const labels = labelsOf(json['labels']);
  const wrong = Object.keys(labels).find((label) => !/^(?!__)[A-Za-z_]\w*$/.test(label));
  if (wrong !== undefined)
    throw invalidArgument('labels', `${JSON.stringify(wrong)} is not a name for a label; write for example team`);
  return { name, promql, everyMs, labels };
}
