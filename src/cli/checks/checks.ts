// `vedette checks`: lists, adds, applies and deletes checks of services and jobs.
import type { Body } from '../../actors/api/table/json.ts';
import { invalidArgument } from '../../core/errors.ts';
import { print } from '../alerts/output.ts';
import { brokersFlag } from '../cluster/ask-cluster.ts';
import { runAction } from '../common/actions.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { applyEntries, validEntries } from '../common/named-entries.ts';
import { jsonLine } from '../common/printable.ts';
import { add, addFlags } from './add.ts';
import { checkFormat } from './check-files.ts';
import { list } from './list.ts';

export const checksCommand: Command = {
  name: 'checks',
  summary: 'list, add, apply and delete checks of services and jobs',
  words: 'list | add [NAME] URL | add NAME --heartbeat DURATION | apply FILE… | delete NAME',
  details:
    'A URL begins with http://, https://, tcp://, tls:// or dns://; example.com and db:5432 work, too. Agents run checks only with --run-checks.',
  flags: { brokers: brokersFlag, ...credentialFlags, ...addFlags, json: { help: 'print JSON, as the HTTP API does' } },
  run: runAction('checks', { list, add, apply, delete: remove }),
};

async function apply(values: Values, words: readonly string[]): Promise<number> {
  const checks = validEntries(checkFormat, 'apply', words);
  if (checks === null) return 1;
  const ask = await findBrokers(values);
  const versions = new Map((await ask('GET /api/v1/checks')).checks.map(({ name, version }) => [name, version]));
  return applyEntries(checkFormat, values, checks, async (name, written) => {
    const body = written as Body<'PUT /api/v1/checks/{name}'>;
    const { version } = await ask('PUT /api/v1/checks/{name}', { params: { name }, body });
    // Answers hide secrets, so only the brokers can tell that nothing has changed. They keep the version then.
    return version === versions.get(name) ? 'stored already' : 'stored';
  });
}

async function remove(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined || name.includes('/'))
    throw invalidArgument('words', 'vedette checks delete takes the name of one check; vedette checks list shows them');
  const answer = await (await findBrokers(values))('DELETE /api/v1/checks/{name}', { params: { name } });
  print(values.switch('json') ? jsonLine(answer) : `${name} is deleted\n`);
  return 0;
}
