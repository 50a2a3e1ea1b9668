// The inhibitions that users write, as a kind of document. They mean what `inhibit_rules` mean in Alertmanager:
//
//   { "source": ["alertname=\"uplink-down\""], "target": ["severity!=\"critical\""], "equal": ["site"] }
import { documentKind } from '../../features/control/document-kind.ts';
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { checkFields, listOf } from '../../base/fields.ts';
import { matchersOf } from '../send/matchers.ts';
import { checkName } from '../../base/check-name.ts';

/** While an alert fits `source`, those that fit `target` are held back, if they have the same values in the labels `equal`. */
export interface Inhibition {
  /** Matchers in Alertmanager's syntax, like `target`. */
  readonly source: readonly string[];
  readonly target: readonly string[];
  readonly equal: readonly string[];
}

const { max, equalMax, labelLengthMax } = limits.alerts.inhibitions;

function sideOf(written: unknown, field: 'source' | 'target'): readonly string[] {
  let matchers: readonly string[];
  try {
    matchers = matchersOf({ matchers: written });
  } catch (error) {
    throw error instanceof VedetteError ? invalidArgument(field, error.message.replace(/^matchers/, field)) : error;
  }
  if (matchers.length > 0) return matchers;
  // A forgotten field must not hide every alert.
  throw invalidArgument(
    field,
    `${field} has no matcher; write one such as 'alertname="host-offline"', or 'alertname=~".*"' for every alert`,
  );
}

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseInhibition(written: unknown): Inhibition {
  const json = checkFields(written, ['source', 'target', 'equal'], 'rule of inhibition');
  const source = sideOf(json['source'], 'source');
  const target = sideOf(json['target'], 'target');
  const equal = listOf(json, 'equal');
  if (equal.length > equalMax)
    throw invalidArgument('equal', `equal has ${equal.length} labels; at most ${equalMax} are allowed`);
  // No alert has such a label, so it would be equal in all of them.
  const wrong = equal.find((label) => label.length > labelLengthMax || /[,="~]|^\s|\s$/.test(label));
  if (wrong !== undefined)
    throw invalidArgument(
      'equal',
      `equal has ${JSON.stringify(wrong.slice(0, labelLengthMax))}; it must be a list of names of labels, such as ["instance", "job"]`,
    );
  return { source, target, equal };
}

export const inhibitionKind = documentKind({
  name: 'inhibition',
  plural: 'inhibitions',
  path: '/api/v1/alerts/inhibitions',
  onlyAnswered: ['builtIn', 'description'],
  read: (_, stored) => parseInhibition(stored),
  parse(name, written): Inhibition {
    checkName(name);
    return parseInhibition(written);
  },
  quota: { max },
  shown: (inhibition) => inhibition,
});
