// `vedette alerts receivers`, and what `check` and `apply` say about hours and rotations.
import type { Json } from '../../../actors/base/api/table/json.ts';
import type { RuleFile } from '../../../actors/features/provisioning/rule-file.ts';
import { receiverKind, ruleKind } from '../../../core/alerts/kinds.ts';
import { dutyText, hoursText, rotationText } from '../../../core/alerts/on-call/duty-text.ts';
import { wallText } from '../../../core/alerts/on-call/wall-clock.ts';
import { dependsOnOthers, onCallWarnings, refuseCycle } from '../../../core/alerts/on-call/warnings.ts';
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { AskBrokers } from '../../common/ask-brokers.ts';
import { printList } from '../../common/document-actions.ts';
import type { Values } from '../../common/flags.ts';
import { checkWritten } from '../../common/files/named-entries.ts';
import { warnAbout } from '../../common/print/print-documents.ts';
import { cell, table } from '../../common/print/table.ts';
import { localZone } from './drill.ts';
import { print } from '../../common/print/output.ts';

type Receiver = Json<'Receiver'>;

function matchText({ severity, hosts, labels = {}, matchers = [] }: NonNullable<Receiver['match']>): string {
  const pairs = Object.entries(labels).map((pair) => pair.join('='));
  return [severity?.join(' or '), hosts?.join(' or '), ...pairs, ...matchers].filter(Boolean).join(', ');
}

function whenText({
  kind,
  during,
  rotation,
  memberOf = [],
  match,
  fallback,
  alertmanager,
  routeTimes = [],
}: Receiver): string {
  const parts = [
    alertmanager && 'by the routes of alertmanager.yml',
    ...routeTimes,
    match && matchText(match),
    rotation && rotationText(rotation),
    memberOf.length > 0 && `${match || fallback ? 'also' : 'only'} for ${memberOf.join(', ')}`,
    during && hoursText(during),
    fallback && 'as a fallback',
  ];
  return parts.filter(Boolean).join('; ') || (kindOf({ kind }).isWatchdog ? '–' : 'always');
}

export const receivers = (values: Values): Promise<number> =>
  printList<Receiver>(values, receiverKind, (all) => {
    const timeText = (ms: number) => wallText(localZone(), ms);
    const rows = all.map((each) => [each.name, each.kind, whenText(each), dutyText(each, all, timeText) || '–']);
    const cells = rows.map((row) => row.map((text) => cell(text)));
    print(all.length === 0 ? 'There are no receivers.\n' : table(['name', 'kind', 'when', 'on duty'], cells));
    for (const { name, warnings } of all) warnAbout(name, warnings);
  });

/** Adds the problems and warnings that only all receivers of the files together show. */
export function checkOnCall(file: RuleFile): void {
  if (![...file.receivers.values()].some((body) => body['during'] || body['rotation'])) return;
  const parsed = [...file.receivers].map(
    ([name, body]) => [name, checkWritten(receiverKind, name, body).value] as const,
  );
  const all = new Map(parsed.filter(([, receiver]) => !kindOf(receiver).isWatchdog));
  const rules = [...file.rules].map(([name, body]) => checkWritten(ruleKind, name, body).value);
  for (const name of all.keys())
    try {
      refuseCycle(name, all);
      file.warnings.push(...onCallWarnings(name, all, rules, Date.now()).map((text) => `${name}: ${text}`));
    } catch (error) {
      file.problems.push(`${name}: ${describeError(error)}`);
    }
}

/** Call it when all is stored: a receiver that was missing at first may be there by then. */
export async function warnOfGaps(ask: AskBrokers): Promise<void> {
  for (const { name, warnings } of (await ask('GET /api/v1/alerts/receivers')).receivers)
    warnAbout(name, warnings.filter(dependsOnOthers));
}
