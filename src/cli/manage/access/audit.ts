// `vedette audit`: lists the changes and logins.
import { findBrokers } from '../../common/ask-brokers.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { credentialFlags } from '../../common/connect.ts';
import { type Command, JSON_FLAG } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import { SUMMARIES } from '../../summaries.ts';
import { printAnswer, timeText } from '../../common/print/output.ts';

export const auditCommand: Command = {
  name: 'audit',
  summary: SUMMARIES.audit,
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    json: JSON_FLAG,
  },
  async run(values) {
    const ask = await findBrokers(values);
    const answer = await ask('GET /api/v1/audit');
    const rows = answer.changes.map(({ atMs, who, what }) => [cell(timeText(atMs)), cell(who), cell(what)]);
    const text = rows.length === 0 ? 'There are no changes yet.\n' : table(['when', 'who', 'what'], rows);
    printAnswer(values, answer, text);
    if (answer.complete === false) hint(`warning: ${answer.incompleteReason}`);
    return 0;
  },
};
