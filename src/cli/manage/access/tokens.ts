// `vedette tokens`: creates, lists and revokes the tokens that identify people, agents and programs.
import { excessOf, storedRights } from '../../../actors/cluster/access/agent-rights.ts';
import { hasExpired, idIn } from '../../../actors/cluster/access/tokens.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { type AskBrokers, findBrokers } from '../../common/ask-brokers.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { credentialFlags } from '../../common/connect.ts';
import { type Command, JSON_FLAG, type Values } from '../../common/flags.ts';
import { hostLabels } from '../../run/agent/host-labels.ts';
import { hint } from '../../common/process/process.ts';
import { cell, table } from '../../common/print/table.ts';
import type { Json } from '../../../actors/base/api/table/json.ts';
import { SUMMARIES } from '../../summaries.ts';
import { printAnswer } from '../../common/print/output.ts';

type Action = (ask: AskBrokers, values: Values, id: string | undefined) => Promise<object>;

const ACTIONS: Readonly<Record<string, Action>> = { create, list, revoke };

export const tokensCommand: Command = {
  name: 'tokens',
  summary: SUMMARIES.tokens,
  words: 'create --role ROLE | list | revoke ID',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    role: {
      value: 'ROLE',
      choices: ['viewer', 'operator', 'agent', 'admin', 'dashboard', 'rules'],
      help: 'create: viewer reads, operator also handles alerts and dashboards, agent reports metrics, admin does everything; dashboard is for one with a public certificate, and rules for "vedette alerts follow"',
    },
    name: { value: 'TEXT', help: 'create: who gets the token; shown in the list and in the audit log' },
    expires: {
      value: 'DURATION',
      help: 'create: the token stops working after this time, such as 30d; default: never',
    },
    hosts: {
      value: 'ID,…',
      repeats: true,
      help: 'create: the hosts that an agent may report for, such as web-*; default: all',
    },
    label: {
      value: 'NAME=VALUE',
      repeats: true,
      help: "create: binds an agent's token to a label, such as region=eu; only these labels then count for the from of checks",
    },
    'run-checks': { help: 'create: a token with --hosts may run checks, and gets their secrets; --label implies this' },
    json: JSON_FLAG,
  },
  async run(values) {
    const [name = '', id, extra] = values.words;
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action === undefined || extra !== undefined || (id !== undefined) !== (action === revoke)) {
      const hint = action === undefined ? didYouMean(name, Object.keys(ACTIONS), '') : '';
      throw invalidArgument('words', `use: vedette tokens create --role ROLE, list, or revoke ID${hint}`);
    }
    // To create the first token, the caller identifies itself with a broker's certificate and key.
    const ask = await findBrokers(values);
    const answer = await action(ask, values, id);
    printAnswer(values, answer, () => textOf(answer));
    return 0;
  },
};

type Created = Json<'CreatedToken'>;
type Listed = Json<'TokenList'>;

async function create(ask: AskBrokers, values: Values): Promise<Created> {
  const role = values.optional('role');
  if (role === undefined)
    throw invalidArgument('role', 'which role? --role viewer, --role operator, --role agent or --role admin');
  const hosts = (values.optional('hosts') ?? '').split(',').filter((host) => host !== '');
  const label = values.optional('label');
  // The brokers check the role. Older ones refuse the field `labels`, even if it is empty.
  const body = {
    role,
    name: values.optional('name'),
    expires: values.optional('expires'),
    hosts,
    ...(label !== undefined && { labels: boundLabels(label) }),
    ...(values.switch('run-checks') && { runsChecks: true }),
  } as Json<'NewToken'>;
  const created = await ask('POST /api/v1/tokens', { body });
  const excess = excessOf({ role: body.role, ...storedRights(body) });
  if (excess.length > 0) hint(`This token may ${excess.join(', and ')}. To limit it, use --hosts`);
  return created;
}

/** An empty variable in a script must not create a token that is bound to nothing. */
function boundLabels(text: string): Record<string, string> {
  const labels = hostLabels(text);
  if (Object.keys(labels).length > 0) return labels;
  throw invalidArgument('label', '--label is empty; write NAME=VALUE, such as region=eu');
}

async function list(ask: AskBrokers): Promise<Listed> {
  const answer = await ask('GET /api/v1/tokens');
  if (answer.complete === false) hint(`warning: ${answer.incompleteReason}`);
  return answer;
}

/** @param given the id, or the whole token. */
async function revoke(ask: AskBrokers, _: Values, given = ''): Promise<{ readonly id: string }> {
  const id = idIn(given) ?? given;
  return ask('DELETE /api/v1/tokens/{id}', { params: { id } });
}

const timeText = (ms: number | undefined): string => (ms === undefined ? '–' : new Date(ms).toLocaleString('sv'));

function checksText({ labels, runsChecks }: Pick<Json<'Token'>, 'labels' | 'runsChecks'>): string {
  if (runsChecks === false) return 'none';
  if (labels === undefined) return 'all';
  const pairs = Object.entries(labels).map((label) => label.join('='));
  return pairs.join(', ') || 'without labels';
}

function textOf(answer: object): string {
  // Prints nothing else, so that scripts can store the token.
  if ('token' in answer) return `${String(answer.token)}\n`;
  if (!('tokens' in answer)) return `revoked ${(answer as { id: string }).id}\n`;
  const { tokens } = answer as Listed;
  if (tokens.length === 0) return 'There are no tokens.\n';
  return table(
    ['id', 'role', 'name', 'hosts', 'checks', 'created', 'last used', 'expires', 'login by'],
    tokens.map(({ id, role, name, hosts, createdMs, ...token }) => [
      cell(id),
      cell(role),
      cell(name || '–'),
      cell(hosts.join(', ') || (role === 'agent' ? 'all' : '–')),
      cell(role === 'agent' ? checksText(token) : '–'),
      cell(timeText(createdMs)),
      cell(timeText(token.lastUsedMs)),
      cell(hasExpired(token, Date.now()) ? 'expired' : timeText(token.expiresMs)),
      cell(token.isLink ? 'unused link' : (token.person?.issuer ?? '–')),
    ]),
  );
}
