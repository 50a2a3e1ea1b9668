// `vedette checks`: lists, adds, applies and deletes checks of services and jobs.
import type { Body } from '../../actors/api/table/json.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { print } from '../alerts/output.ts';
import { brokersFlag } from '../cluster/ask-cluster.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { jsonLine } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import { add, addFlags } from './add.ts';
import { readCheckFiles } from './check-files.ts';
import { list } from './list.ts';

type Action = (values: Values, words: readonly string[]) => Promise<number>;

const ACTIONS: Readonly<Record<string, Action>> = { list, add, apply, delete: remove };

export const checksCommand: Command = {
  name: 'checks',
  summary: 'list, add, apply and delete checks of services and jobs',
  words: 'list | add [NAME] URL | add NAME --heartbeat DURATION | apply FILE… | delete NAME',
  details:
    'A URL begins with http://, https://, tcp://, tls:// or dns://; example.com and db:5432 work, too. Agents run checks only with --run-checks.',
  flags: { brokers: brokersFlag, ...credentialFlags, ...addFlags, json: { help: 'print JSON, as the HTTP API does' } },
  run(values) {
    const [name = 'list', ...words] = values.words;
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action !== undefined) return action(values, words);
    throw invalidArgument(
      'words',
      `vedette checks has no action ${JSON.stringify(name)}${didYouMean(name, Object.keys(ACTIONS))}`,
    );
  },
};

/** Stores nothing if a file has a mistake. */
async function apply(values: Values, words: readonly string[]): Promise<number> {
  if (words.length === 0) throw invalidArgument('words', 'vedette checks apply takes files or folders with checks');
  const { checks, problems } = readCheckFiles(words, (message) => hint(`${message} (warning)`));
  for (const problem of problems) hint(problem);
  if (problems.length > 0) return 1;
  if (checks.size === 0) hint(`${words.join(', ')}: there is no check (warning)`);
  const ask = await findBrokers(values);
  const versions = new Map((await ask('GET /api/v1/checks')).checks.map(({ name, version }) => [name, version]));
  const outcomes: { readonly name: string; readonly outcome: string }[] = [];
  for (const [name, written] of checks) {
    const call = { params: { name }, body: written as Body<'PUT /api/v1/checks/{name}'> };
    const { version } = await ask('PUT /api/v1/checks/{name}', call).catch((error: unknown) => {
      if (!(error instanceof VedetteError)) throw error;
      throw new VedetteError(error.code, `${name} is not stored: ${error.message}`, { cause: error });
    });
    // Answers hide secrets, so only the brokers can tell that nothing has changed. They keep the version then.
    const outcome = version === versions.get(name) ? 'stored already' : 'stored';
    outcomes.push({ name, outcome });
    if (!values.switch('json')) print(`${name} is ${outcome}\n`);
  }
  if (values.switch('json')) print(jsonLine({ checks: outcomes }));
  return 0;
}

async function remove(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined || name.includes('/'))
    throw invalidArgument('words', 'vedette checks delete takes the name of one check; vedette checks list shows them');
  const answer = await (await findBrokers(values))('DELETE /api/v1/checks/{name}', { params: { name } });
  print(values.switch('json') ? jsonLine(answer) : `${name} is deleted\n`);
  return 0;
}
