// `vedette alerts accept`, `accepted` and `unaccept`.
import { hasCode, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import type { Values } from '../../common/flags.ts';
import { printAnswer, timeText } from '../../common/print/output.ts';
import { printable } from '../../common/print/printable.ts';
import { cell, table } from '../../common/print/table.ts';
import { hint } from '../../common/process/process.ts';
import { findAlerts, userName } from './active.ts';

export async function accept(values: Values, words: readonly string[]): Promise<number> {
  const { ask, ids } = await findAlerts('accept', values, words, { orPast: true });
  for (const id of ids) {
    const answer = await ask('POST /api/v1/alerts/accept', { body: { id, by: userName() } });
    printAnswer(values, answer, `${printable(`accepted as normal: ${answer.what}`)}\n`);
    hint(`anything else, and anything much worse, is still told. To undo this: vedette alerts unaccept ${answer.id}`);
  }
  return 0;
}

export async function accepted(values: Values): Promise<number> {
  const ask = await findBrokers(values);
  const answer = await ask('GET /api/v1/alerts/accepted');
  if (answer.complete === false) hint(`warning: ${answer.incompleteReason}`);
  const rows = answer.accepted.map(({ id, rule, what, by, atMs }) =>
    [id, rule, what, by, timeText(atMs)].map((text) => cell(text)),
  );
  printAnswer(values, answer, () =>
    rows.length === 0 ? 'Nothing is accepted as normal.\n' : table(['id', 'rule', 'what', 'by', 'since'], rows),
  );
  return 0;
}

export async function unaccept(values: Values, [id, extra]: readonly string[]): Promise<number> {
  if (id === undefined || extra !== undefined)
    throw invalidArgument(
      'words',
      'vedette alerts unaccept takes the id of an acceptance; vedette alerts accepted lists them',
    );
  const ask = await findBrokers(values);
  const answer = await ask('DELETE /api/v1/alerts/accepted/{id}', { params: { id } }).catch((error: unknown) => {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    throw new VedetteError('NOT_FOUND', `${error.message}; "vedette alerts accepted" shows the ids`);
  });
  printAnswer(values, answer, `the acceptance ${id} is undone; if the problem lasts, it is told again\n`);
  return 0;
}
