// `vedette alerts drill`.
import { drillText } from '../../../core/alerts/on-call/drill-text.ts';
import { wallText } from '../../../core/alerts/on-call/wall-clock.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { labelsFrom } from '../../../core/data/model/names.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { timeOf } from '../../common/time-range.ts';
import { print } from '../../common/print/output.ts';

export const drillFlags: Flags = {
  rule: {
    value: 'NAME',
    variable: 'VEDETTE_DRILL_RULE',
    help: 'drill: the rule of the alert, which need not exist; by default host-offline or check-down',
  },
  at: {
    value: 'TIME',
    variable: 'VEDETTE_DRILL_AT',
    help: "drill: when the alert fires, such as 'sun 03:00', +2h or 2026-01-31T22:00; by default now",
  },
};

/** A host without a valid zone reports `Etc/Unknown`, and shows UTC. */
export const localZone = (): string =>
  (Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC').replace('Etc/Unknown', 'UTC');

export async function drill(values: Values, [host = '', extra]: readonly string[]): Promise<number> {
  if (extra !== undefined)
    throw invalidArgument('words', 'vedette alerts drill takes one host or check: drill db-1 --rule cpu-high');
  const zone = values.optional('zone') ?? localZone();
  const written = values.optional('at') ?? 'now';
  // The broker reads the forms that need its clock or the zone.
  const usual =
    values.optional('zone') === undefined && /^\d{4}-\d\d-\d\d./.test(written) ? timeOf(written) : Number.NaN;
  // A comma that no further name follows is part of a value.
  const pairs = values.each('label').flatMap((text) => text.split(/,(?=[\p{L}\p{M}\p{N}\s_./-]+=)/u));
  const body = {
    host,
    rule: values.optional('rule') ?? '',
    labels: labelsFrom(pairs, 'label', 'run a drill for each'),
    at: Number.isNaN(usual) ? written : usual,
    zone,
  };
  const ask = await findBrokers(values);
  const answer = await ask('POST /api/v1/alerts/drill', { body });
  for (const warning of answer.warnings) hint(printable(`warning: ${warning}`));
  if (values.switch('json')) {
    print(jsonLine(answer));
    return 0;
  }
  const { headline, told, others } = drillText(answer, (ms) => wallText(zone, ms - (ms % 60_000)));
  const rowsOf = (rows: typeof told) => rows.map((row) => row.map((text) => cell(text)));
  print(`${printable(headline)}\n`);
  if (told.length > 0) print(`\n${table(['when', 'who'], rowsOf(told))}`);
  if (others.length > 0) print(`\n${table(['not told', 'why'], rowsOf(others))}`);
  hint(`times are in ${zone}; nothing was sent`);
  return 0;
}
