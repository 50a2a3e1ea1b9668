// `vedette alerts`: lists alerts, checks and tests rules, manages silences, and sends a test message.
import { statSync } from 'node:fs';
import { stringify } from 'yaml';
import type { Body, Json } from '../../actors/api/table/json.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { describeError, invalidArgument, VedetteError } from '../../core/errors.ts';
import { countText } from '../../core/units.ts';
import { brokersFlag } from '../cluster/ask-cluster.ts';
import { credentialFlags } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { jsonLine } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { acknowledge, list } from './active.ts';
import { print, timeText } from './output.ts';
import { readRuleFile } from './rule-file.ts';
import { silence, silenceFlags, silences, unsilence } from './silences.ts';

type Action = (values: Values, words: readonly string[]) => Promise<number>;

const ACTIONS: Readonly<Record<string, Action>> = {
  list,
  acknowledge,
  rules: printRules,
  check,
  apply,
  test,
  delete: deleteRule,
  silence,
  silences,
  unsilence,
  'notify-test': notifyTest,
};

export const alertsCommand: Command = {
  name: 'alerts',
  summary: 'list and acknowledge alerts, check and test rules, silence hosts, send test messages',
  words:
    'list | acknowledge ID | rules | check FILE | apply FILE | test FILE|RULE | delete RULE | silence HOST [RULE] | silences | unsilence ID | notify-test [RECEIVER]',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    since: { value: 'DURATION', default: '1d', help: 'test: length of the time range before now' },
    ...silenceFlags,
    json: { help: 'print JSON, as the HTTP API does' },
  },
  run(values) {
    const [name = 'list', ...words] = values.words;
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action !== undefined) return action(values, words);
    throw invalidArgument(
      'words',
      `vedette alerts has no action ${JSON.stringify(name)}${didYouMean(name, Object.keys(ACTIONS))}`,
    );
  },
};

/** Prints the rules that people have stored, as a file for `apply`. */
async function printRules(values: Values): Promise<number> {
  const ask = await findBrokers(values);
  const answer = await ask('GET /api/v1/alerts/rules');
  const own = answer.rules.filter(({ builtIn }) => !builtIn);
  const rules = Object.fromEntries(own.map(({ name, rule }) => [name, { ...rule, name: undefined }]));
  print(values.switch('json') ? jsonLine(answer) : stringify({ rules }));
  return 0;
}

function fileOf(words: readonly string[], action: string) {
  const [path, extra] = words;
  if (path === undefined || extra !== undefined)
    throw invalidArgument('words', `vedette alerts ${action} takes one file with rules`);
  const file = readRuleFile(path);
  for (const problem of file.problems) process.stderr.write(`${problem}\n`);
  for (const warning of file.ignored) hint(`${warning} (warning)`);
  return file;
}

async function check(_: Values, words: readonly string[]): Promise<number> {
  const { rules, receivers, recording, problems, warnings } = fileOf(words, 'check');
  // The other actions print the warnings of the brokers, which know more.
  for (const warning of warnings) hint(`${warning} (warning)`);
  if (problems.length > 0) return 1;
  const count = (documents: object, what: string) => countText(Object.keys(documents).length, what);
  const recordings = Object.keys(recording).length === 0 ? '' : `, ${count(recording, 'recording rule')}`;
  print(`Valid: ${count(rules, 'alert rule')}${recordings}, ${count(receivers, 'receiver')}.\n`);
  return 0;
}

async function apply(values: Values, words: readonly string[]): Promise<number> {
  const { rules, receivers, recording, problems } = fileOf(words, 'apply');
  if (problems.length > 0) return 1;
  const ask = await findBrokers(values);
  const kinds = [
    ['PUT /api/v1/alerts/receivers/{name}', receivers],
    ['PUT /api/v1/alerts/rules/{name}', rules],
    ['PUT /api/v1/recording-rules/{name}', recording],
  ] as const;
  for (const [key, documents] of kinds)
    for (const [name, body] of Object.entries(documents)) {
      const answer = await ask(key, { params: { name }, body: body as Body<typeof key> }).catch((error: unknown) => {
        if (!(error instanceof VedetteError)) throw error;
        throw new VedetteError(error.code, `${name} is not stored: ${error.message}`, { cause: error });
      });
      print(`${name} is stored\n`);
      const warnings = 'warnings' in answer ? answer.warnings : [];
      for (const warning of warnings) hint(`warning: ${name}: ${warning}`);
    }
  return 0;
}

async function test(values: Values, words: readonly string[]): Promise<number> {
  const [name] = words;
  if (name === undefined)
    throw invalidArgument('words', 'vedette alerts test takes a file with rules, or the name of a rule');
  // If a directory has this name, the rule is meant.
  const isFile = statSync(name, { throwIfNoEntry: false })?.isDirectory() === false;
  const file = isFile ? fileOf(words, 'test') : null;
  if (file !== null && file.problems.length > 0) return 1;
  const ask = await findBrokers(values);
  const stored = async () => (await ask('GET /api/v1/alerts/rules/{name}', { params: { name } })).rule;
  const rules = file?.rules ?? { [name]: await stored() };
  const since = values.text('since');
  const results: Record<string, Json<'RuleTest'>> = {};
  for (const [rule, written] of Object.entries(rules)) {
    const body = { ...(written as object), since };
    const result = await ask('POST /api/v1/alerts/test', { body });
    results[rule] = result;
    for (const warning of result.warnings) hint(`warning: ${rule}: ${warning}`);
    if (values.switch('json')) continue;
    const { fired, hosts } = result;
    const tested = countText(hosts, 'host');
    const isQuery = (written as { readonly promql?: unknown }).promql !== undefined;
    const noData = isQuery ? 'Its query had no result in this time.' : 'No host reported its metric in this time.';
    const times = fired.length === 1 ? 'once' : `${fired.length} times`;
    const affected = new Set(fired.map(({ hostId }) => hostId)).size;
    print(
      fired.length === 0
        ? `${rule} would not have fired in the last ${since}. ${hosts === 0 ? noData : `It was tested with ${tested}.`}\n`
        : `${rule} would have fired ${times} in the last ${since}, for ${affected} of ${tested}:\n`,
    );
    for (const { hostId, firedMs } of result.fired) print(`  ${timeText(firedMs)}  ${hostId}\n`);
  }
  if (values.switch('json')) print(jsonLine(results));
  return 0;
}

async function deleteRule(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined)
    throw invalidArgument('words', 'vedette alerts delete takes the name of a rule');
  const ask = await findBrokers(values);
  const answer = await ask('DELETE /api/v1/alerts/rules/{name}', { params: { name } });
  print(values.switch('json') ? jsonLine(answer) : `${name} is deleted\n`);
  return 0;
}

/** Sends a test message to the named receiver, or to all. */
async function notifyTest(values: Values, [name]: readonly string[]): Promise<number> {
  const ask = await findBrokers(values);
  const { receivers } = await ask('GET /api/v1/alerts/receivers');
  const names = name === undefined ? receivers.map((receiver) => receiver.name) : [name];
  if (names.length === 0) hint('there are no receivers: add one on the page Alerts, or with vedette alerts apply FILE');
  let failed = 0;
  for (const receiver of names) {
    try {
      await ask('POST /api/v1/alerts/receivers/{name}/test', { params: { name: receiver }, body: {} });
      print(`sent a test message to ${receiver}\n`);
    } catch (error) {
      failed++;
      print(`failed: ${describeError(error)}\n`);
    }
  }
  return names.length === 0 || failed > 0 ? 1 : 0;
}
