import { configKeys } from '../../../actors/cluster/control/cluster-config.ts';
import type { AdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import {
  admissionFromProto,
  configFromProto,
  nodesFromProto,
  statusFromProto,
} from '../../../actors/transports/grpc/admin-codec.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { hasCode, invalidArgument } from '../../../core/base/errors.ts';
import { filesText } from '../../../core/data/history/gaps.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseAddress } from '../../../core/base/text/units.ts';
import { adminClientOf, credentialFlags } from '../../common/connect.ts';
import { type Command, JSON_FLAG, type Values } from '../../common/flags.ts';
import { jsonLine } from '../../common/print/printable.ts';
import { rebalanceLeaders, transferLeadership } from './cluster-rebalance.ts';
import { nodeOf, remove } from './cluster-remove.ts';
import { configTable, nodesTable, statusScreen } from './cluster-tables.ts';
import { SUMMARIES } from '../../summaries.ts';

export const clusterCommand: Command = {
  name: 'cluster',
  summary: SUMMARIES.cluster,
  words:
    'status | nodes | add ID --grpc ADDR | remove ID | config get [KEY…] | config set KEY=NUMBER… | rebalance | transfer GROUP BROKER | snapshot GROUP | accept-loss BROKER | recover',
  flags: {
    brokers: {
      value: 'ADDR,…',
      default: '127.0.0.1:7411,127.0.0.1:7412,127.0.0.1:7413',
      help: 'gRPC addresses of one or more brokers; the first one that responds is used',
    },
    ...credentialFlags,
    grpc: { value: 'ADDR', help: 'add: gRPC address of the new broker' },
    zone: { value: 'NAME', help: 'add: rack or data centre of the new broker' },
    data: { value: 'DIR', help: 'recover: data directory of a stopped broker (default: that of the installed one)' },
    id: { value: 'ID', help: 'recover: id of that broker' },
    yes: { help: 'recover: carry out the recovery; without this flag it only prints the plan' },
    'accept-data-loss': { help: 'recover, remove: continue even if acknowledged data may be lost' },
    'no-wait': { help: 'remove: do not wait until the broker has left' },
    json: JSON_FLAG,
  },
  run: runCluster,
};

/** The output of an action: `data` for --json, or `text`. */
interface Answer {
  readonly data: unknown;
  readonly text: () => string;
  /** The exit code: 1 if `status` finds a group without a leader, or `rebalance` has skipped a shard. */
  readonly code?: 0 | 1;
}
type Action = (admin: AdminClient, words: readonly string[], values: Values) => Promise<Answer>;

/** The only action that works without a running cluster. */
const OFFLINE = 'recover';
const ACTIONS: Readonly<Record<string, Action>> = {
  status,
  nodes,
  add,
  remove,
  config,
  rebalance,
  transfer,
  snapshot,
  'accept-loss': acceptLoss,
};

async function runCluster(values: Values): Promise<number> {
  const [name, ...words] = values.words;
  if (name === OFFLINE) return (await import('./cluster-recover.ts')).recover(words, values);
  const action = actionOf(values);
  const admin = adminClientOf(values);
  try {
    const { output, code } = await action(admin);
    process.stdout.write(output);
    return code;
  } finally {
    admin.close();
  }
}

/** @returns a function that runs the action and returns its output and exit code. @throws VedetteError for an unknown action. */
export function actionOf(
  values: Values,
): (admin: AdminClient) => Promise<{ readonly output: string; readonly code: number }> {
  const [name, ...words] = values.words;
  const action = findAction(name, ACTIONS, 'cluster', [OFFLINE]);
  return async (admin) => {
    const { data, text, code = 0 } = await action(admin, words, values);
    return { output: values.switch('json') ? jsonLine(data) : text(), code };
  };
}

function findAction(
  name: string | undefined,
  actions: Readonly<Record<string, Action>>,
  of: string,
  besides: readonly string[] = [],
): Action {
  const names = [...Object.keys(actions), ...besides];
  const action = name !== undefined && Object.hasOwn(actions, name) ? actions[name] : undefined;
  if (action !== undefined) return action;
  const all = `vedette ${of} needs one of ${names.join(', ')}`;
  if (name === undefined) throw invalidArgument('words', all);
  throw invalidArgument('words', `${all}, not ${JSON.stringify(name)}${didYouMean(name, names, '')}`);
}

function refuseExtraWords(words: readonly string[], of: string): void {
  if (words.length > 0)
    throw invalidArgument('words', `unexpected argument ${JSON.stringify(words[0])} after vedette cluster ${of}`);
}

async function status(admin: AdminClient, words: readonly string[]): Promise<Answer> {
  refuseExtraWords(words, 'status');
  const data = statusFromProto(await admin.ask(adminDefinition.GetStatus, {}));
  const hasLeaders = data.leader !== null && data.shards.every(({ leader }) => leader !== null);
  return { data, text: () => statusScreen(data), code: hasLeaders ? 0 : 1 };
}

async function nodes(admin: AdminClient, words: readonly string[]): Promise<Answer> {
  refuseExtraWords(words, 'nodes');
  const data = { nodes: nodesFromProto(await admin.ask(adminDefinition.ListNodes, {})) };
  return { data, text: () => nodesTable(data.nodes) };
}

async function add(admin: AdminClient, [id, ...rest]: readonly string[], values: Values): Promise<Answer> {
  refuseExtraWords(rest, 'add ID');
  if (id === undefined) throw invalidArgument('words', 'missing ID; use vedette cluster add ID --grpc ADDR');
  const grpc = values.optional('grpc');
  if (grpc === undefined) throw invalidArgument('grpc', 'vedette cluster add needs --grpc ADDR');
  const broker = { id, grpc: parseAddress(grpc, 'grpc'), zone: values.optional('zone') ?? '' };
  const { brokers, clusterId } = admissionFromProto(
    await admin.ask(adminDefinition.AddBroker, { ...broker, call: await admin.call() }),
  );
  const join = brokers.filter((member) => member.id !== id).map((member) => member.grpc);
  return {
    data: await nodeOf(admin, id),
    text: () =>
      `added ${id} to cluster ${clusterId}. Now start it:\n` +
      `  vedette broker --id ${id} --grpc ${broker.grpc} --http ADDR --data DIR --join ${join.join(',')}\n`,
  };
}

function config(admin: AdminClient, [name, ...words]: readonly string[], values: Values): Promise<Answer> {
  return findAction(name, { get: getConfig, set: setConfig }, 'cluster config')(admin, words, values);
}

async function getConfig(admin: AdminClient, keys: readonly string[]): Promise<Answer> {
  keys.forEach(checkKey);
  const data = configFromProto(await admin.ask(adminDefinition.GetConfig, {}));
  return { data, text: () => configTable(data, keys) };
}

async function snapshot(admin: AdminClient, [group, ...rest]: readonly string[]): Promise<Answer> {
  refuseExtraWords(rest, 'snapshot GROUP');
  if (group === undefined) throw invalidArgument('words', 'missing GROUP; use control, or shard-N');
  const { snapshotDeadlineMs } = limits.control;
  const timeout = { attemptMs: snapshotDeadlineMs, deadlineMs: snapshotDeadlineMs };
  const { index } = await admin.ask(adminDefinition.TakeSnapshot, { group }, timeout);
  return {
    data: { group, index },
    text: () => `${group}: the newest snapshot includes all entries up to ${index}\n`,
  };
}

async function acceptLoss(admin: AdminClient, [broker, ...rest]: readonly string[]): Promise<Answer> {
  refuseExtraWords(rest, 'accept-loss BROKER');
  if (broker === undefined)
    throw invalidArgument('words', 'missing BROKER; "vedette cluster status" names those that lack history');
  const { files } = await admin.ask(adminDefinition.AcceptLoss, { broker });
  const text =
    files === 0
      ? `${broker} knows of no lost history that was not accepted before`
      : `accepted the loss of ${filesText(files)} at ${broker}. Answers still say that these rows are missing`;
  return { data: { broker, files }, text: () => `${text}\n` };
}

function rebalance(admin: AdminClient, words: readonly string[]): Promise<Answer> {
  refuseExtraWords(words, 'rebalance');
  return rebalanceLeaders(admin);
}

async function transfer(admin: AdminClient, [group, to, ...rest]: readonly string[]): Promise<Answer> {
  refuseExtraWords(rest, 'transfer GROUP BROKER');
  if (group === undefined || to === undefined)
    throw invalidArgument(
      'words',
      'vedette cluster transfer needs a GROUP (control, or shard-N) and the BROKER that should lead it',
    );
  await transferLeadership(admin, group, to);
  return { data: { group, leader: to }, text: () => `${to} is now the leader of ${group}\n` };
}

/** Reads the configuration, changes it and writes it. Retries if somebody else changed it in the meantime. */
async function setConfig(admin: AdminClient, words: readonly string[]): Promise<Answer> {
  if (words.length === 0) throw invalidArgument('words', 'missing KEY=NUMBER');
  const changes = words.map(parseAssignment);
  for (let attempt = 1; ; attempt++) {
    const { version, config: before } = await admin.ask(adminDefinition.GetConfig, {});
    const config = { ...before, ...Object.fromEntries(changes) };
    try {
      const call = await admin.call();
      const data = configFromProto(await admin.ask(adminDefinition.SetConfig, { version, config, call }));
      const keys = changes.map(([key]) => key);
      return { data, text: () => configTable(data, keys) };
    } catch (error) {
      const isConflict = hasCode(error, 'ABORTED') && error.field === 'version';
      if (!isConflict || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

const ATTEMPTS_MAX = 10;

function parseAssignment(word: string): [key: string, value: number] {
  const equals = word.indexOf('=');
  if (equals <= 0) throw invalidArgument('words', `expected KEY=NUMBER, not ${JSON.stringify(word)}`);
  const key = word.slice(0, equals);
  checkKey(key);
  const value = Number(word.slice(equals + 1));
  if (word.slice(equals + 1).trim() === '' || !Number.isFinite(value))
    throw invalidArgument(key, `the value in ${JSON.stringify(word)} must be a number`);
  return [key, value];
}

function checkKey(key: string): void {
  const keys = configKeys.map((entry) => entry.key);
  if (keys.includes(key)) return;
  throw invalidArgument('words', `there is no key ${JSON.stringify(key)}${didYouMean(key, keys)}`);
}
