// `vedette sign-on`: shows and changes how people log in without a token.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { hasCode, invalidArgument } from '../../../core/base/errors.ts';
import { rolesIn } from '../../../core/features/sign-on/roles.ts';
import { countText } from '../../../core/base/text/units.ts';
import { brokersFlag } from '../../common/ask-cluster.ts';
import { runAction } from '../../common/actions.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { credentialFlags } from '../../common/connect.ts';
import { type Command, type Flags, JSON_FLAG, type Values } from '../../common/flags.ts';
import { printable } from '../../common/print/printable.ts';
import { hint, hintWarnings } from '../../common/process/process.ts';
import { readTextFile } from '../../common/files/read-file.ts';
import { SUMMARIES } from '../../summaries.ts';
import { printAnswer } from '../../common/print/output.ts';

type Way = 'provider' | 'proxy';
type Settings = Json<'Provider' | 'ProxyLogin'>;

/** Each flag sets the field with its name: `--client-secret-file` sets `clientSecret`. */
const FIELD_FLAGS: Flags = {
  issuer: { value: 'URL', help: 'provider: its address, such as https://id.example.com/realms/main' },
  'client-id': { value: 'ID', help: 'provider: the id that vedette has there' },
  'client-secret-file': { value: 'FILE', help: "provider: the client's secret; - is standard input" },
  'groups-claim': {
    value: 'NAME',
    help: 'provider: the claim with the groups, such as realm_access.roles; default: groups',
  },
  scopes: { value: 'NAME,…', help: 'provider: default: those of profile, email and groups that it lists' },
  'client-auth': { value: 'post|basic', help: 'provider: how the secret is sent; default: both ways are tried' },
  expires: { value: 'DURATION', help: 'provider: how long a login lasts; default: 7d' },
  'ca-file': { value: 'FILE', help: "provider: the certificates to trust instead of the system's" },
  proxy: { value: 'URL', help: 'provider: the HTTP proxy through which the brokers reach it, or none' },
  'max-role': { value: 'viewer|operator|admin', help: 'proxy: the highest role that it can grant; default: operator' },
};

export const signOnCommand: Command = {
  name: 'sign-on',
  summary: SUMMARIES['sign-on'],
  words: 'list | provider | proxy | delete WAY',
  details:
    '"provider" and "proxy" set up a way to log in, or change the given settings. The value "default" resets one.\n"delete provider" turns that one off.',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    group: {
      value: 'GROUP=ROLE',
      repeats: true,
      help: 'gives a group the role viewer, operator or admin; replaces all stored groups',
    },
    ...FIELD_FLAGS,
    json: JSON_FLAG,
  },
  run: runAction('sign-on', { list, provider: save('provider'), proxy: save('proxy'), delete: remove }),
};

function nullIfMissing(error: unknown): null {
  if (hasCode(error, 'NOT_FOUND')) return null;
  throw error;
}

function textOf(way: Way, settings: Settings | null): string {
  if (settings === null) return `${way}: off\n`;
  const { roles, version: _, complete: __, warnings: ___, ...fields } = settings;
  const rows = [
    ...Object.entries({ ...fields, ...('ca' in fields && { ca: 'set' }) }),
    ...Object.entries(roles).map((pair) => ['group', pair.join('=')] as const),
  ];
  return `${way}:\n${rows.map(([name, value]) => `  ${name.padEnd(13)} ${printable(String(value))}\n`).join('')}`;
}

function print(values: Values, answer: object, text: string): number {
  printAnswer(values, answer, text);
  return 0;
}

function fieldsOf(values: Values): Record<string, unknown> {
  const groups = values.each('group');
  const fields: Record<string, unknown> = groups.length === 0 ? {} : { roles: rolesIn(groups) };
  for (const flag of Object.keys(FIELD_FLAGS)) {
    const value = values.optional(flag);
    const field = flag.replace(/-file$/, '').replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    if (value === 'default') fields[field] = undefined;
    else if (value !== undefined) fields[field] = flag.endsWith('-file') ? readTextFile(value, flag) : value;
  }
  return fields;
}

async function list(values: Values): Promise<number> {
  if (Object.keys(fieldsOf(values)).length > 0)
    throw invalidArgument('words', 'to change settings, use: vedette sign-on provider …, or vedette sign-on proxy …');
  const ask = await findBrokers(values);
  const provider = await ask('GET /api/v1/login/provider').catch(nullIfMissing);
  const proxy = await ask('GET /api/v1/login/proxy').catch(nullIfMissing);
  hintWarnings([provider, proxy].flatMap((way) => way?.warnings ?? []));
  return print(values, { provider, proxy }, textOf('provider', provider) + textOf('proxy', proxy));
}

function save(way: Way) {
  return async (values: Values, [extra]: readonly string[]): Promise<number> => {
    if (extra !== undefined)
      throw invalidArgument('words', `vedette sign-on ${way} takes only flags; repeat --group for each group`);
    const fields = fieldsOf(values);
    if (Object.keys(fields).length === 0) return list(values);
    const ask = await findBrokers(values);
    const before = await ask(`GET /api/v1/login/${way}`).catch(nullIfMissing);
    // The brokers check the fields.
    const body = { ...before, ...fields } as Json<'NewProvider'>;
    const answer = await ask(`PUT /api/v1/login/${way}`, { body });
    const { warnings, ...saved } = answer;
    hintWarnings(warnings);
    const lost = Object.entries(before?.roles ?? {}).filter(([group]) => !Object.hasOwn(saved.roles, group));
    for (const [group, role] of lost)
      hint(`warning: ${printable(group)} has lost the role ${role}, because --group replaces the whole list`);
    if (before === null)
      hint(
        way === 'provider'
          ? "At the provider, allow the dashboard's address with /login/done as a redirect URI"
          : "Start the dashboard with the proxy's address in --login-proxy",
      );
    return print(values, answer, textOf(way, saved));
  };
}

async function remove(values: Values, [way, extra]: readonly string[]): Promise<number> {
  if ((way !== 'provider' && way !== 'proxy') || extra !== undefined)
    throw invalidArgument('words', 'use: vedette sign-on delete provider, or vedette sign-on delete proxy');
  const answer = await (await findBrokers(values))(`DELETE /api/v1/login/${way}`);
  return print(values, answer, `${way}: off; ended ${countText(answer.endedLogins, 'login')}\n`);
}
