// `vedette cluster recover`: after a permanent loss of the majority, continues the cluster with the data of one broker. The broker must be
// stopped. Without --yes it only prints the plan.
import type { Recovery, RecoveryPlan } from '../../../actors/cluster/control/recovery.ts';
import type { Risk, SoleVoter } from '../../../actors/cluster/raft/sole-voter.ts';
import { isUnreachable } from '../../../actors/transports/connection-problem.ts';
import { describeError, failedPrecondition, invalidArgument } from '../../../core/base/errors.ts';
import { type BrokerId, type ClusterId, parseBrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { membersOf } from '../../../machines/raft/membership.ts';
import { adminCredentialsOf } from '../../common/connect.ts';
import type { Values } from '../../common/flags.ts';
import { patientClients, patiently } from '../../common/patience.ts';
import { jsonLine } from '../../common/print/printable.ts';
import { keepOwner } from '../../common/process/protect-data.ts';
import { cell, table } from '../../common/print/table.ts';
import { installedBroker } from '../../install/installed.ts';
import { openDataDirectory } from './open-recovery.ts';
import { lossesOfRecovery, noteHoldings, shardsAmong } from './recovery-losses.ts';

const RISKS: Readonly<Record<Risk, string>> = {
  nothing: 'this broker has no data of it, so it starts empty',
  broken:
    'the start of its log is missing, and no intact snapshot covers it. It continues from an older snapshot, or empty',
  uncertain: 'acknowledged data may be missing, because the disk of this broker was damaged or lost',
  learner: 'this broker was only a learner, so acknowledged data may be missing',
  outsider: 'this broker was no longer a member, so all data since it left is missing',
};

export async function recover(words: readonly string[], values: Values): Promise<number> {
  if (words.length > 0)
    throw invalidArgument(
      'words',
      `unexpected argument ${JSON.stringify(words[0])}; vedette cluster recover takes only flags`,
    );
  const installed = values.optional('data') === undefined ? installedBroker() : null;
  const self = parseBrokerId(required(values.optional('id') ?? installed?.id, 'id', 'ID'), 'id');
  const directory = required(values.optional('data') ?? installed?.data, 'data', 'DIR');
  const recovery = openDataDirectory(directory, self);
  try {
    const plan = recovery.makePlan();
    const risks = plan.isSoleMember ? [] : [...risksOf(plan), ...(await risksOfRunning(self, plan, values))];
    const newCluster =
      values.switch('yes') && !plan.isSoleMember ? await carryOut(recovery, directory, plan, risks, values) : null;
    const asJson = values.switch('json');
    process.stdout.write(
      asJson ? jsonLine(dataOf(self, plan, newCluster)) : textOf(self, directory, plan, risks, newCluster),
    );
  } finally {
    await new Promise<void>((done) => recovery.close(done));
    keepOwner(directory);
  }
  return 0;
}

function required(value: string | undefined, name: string, what: string): string {
  if (value === undefined) throw invalidArgument(name, `vedette cluster recover needs --${name} ${what}`);
  return value;
}

async function carryOut(
  recovery: Recovery,
  directory: string,
  plan: RecoveryPlan,
  risks: readonly string[],
  values: Values,
): Promise<ClusterId> {
  if (risks.length > 0 && !values.switch('accept-data-loss'))
    throw failedPrecondition(
      'accept-data-loss',
      `${risks.join('\n')}\nNothing was changed. To continue anyway, use --accept-data-loss`,
    );
  const losses = await lossesOfRecovery(recovery.log, plan, Date.now());
  noteHoldings(directory, shardsAmong(plan.groups), losses);
  return new Promise((resolve, reject) => {
    recovery.carryOut(plan, { losses }, (error, cluster) => (error === null ? resolve(cluster) : reject(error)));
  });
}

/**
 * Returns a risk for each broker that still answers, even with an error. If those have a quorum, a recovery creates a second cluster beside theirs.
 * @throws VedetteError FAILED_PRECONDITION if this broker itself is running. Its lock on the data directory may not be visible here.
 */
async function risksOfRunning(self: BrokerId, { cluster, addresses }: RecoveryPlan, values: Values): Promise<string[]> {
  const clients = patientClients(adminCredentialsOf(values));
  const found: string[] = [];
  try {
    const ask = async ([id, address]: [string, string]): Promise<void> => {
      const answer = await clients
        .get(address)
        .listBrokers({}, { deadlineMs: limits.commands.eachMs })
        .catch((error: unknown) => {
          if (!isUnreachable(error)) found.push(`${id} may still be running at ${address} (${describeError(error)})`);
          return null;
        });
      if (answer?.clusterId !== cluster) return;
      if (id === self) throw failedPrecondition('data', `${self} is running at ${address}. Stop it first`);
      found.push(`${id} is still running at ${address}, so the old cluster may continue beside the new one`);
    };
    await patiently(Promise.all(Object.entries(addresses).map(ask)));
  } finally {
    clients.close();
  }
  return found.sort();
}

function risksOf({ groups }: RecoveryPlan): string[] {
  return (Object.keys(RISKS) as Risk[]).flatMap((risk) => {
    const names = groups.filter((group) => group.risk === risk).map(({ group }) => group);
    return names.length === 0 ? [] : [`${names.join(', ')}: ${RISKS[risk]}`];
  });
}

function dataOf(
  self: BrokerId,
  { cluster, lost, groups, isSoleMember }: RecoveryPlan,
  newCluster: ClusterId | null,
): unknown {
  return {
    id: self,
    cluster,
    becomes: newCluster,
    written: newCluster !== null,
    done: isSoleMember || newCluster !== null,
    lost,
    groups: groups.map(({ group, index, term, certainIndex, before, risk, isAlone }) => ({
      group,
      index,
      term,
      certain: certainIndex,
      before,
      risk,
      alone: isAlone,
    })),
  };
}

function textOf(
  self: BrokerId,
  directory: string,
  plan: RecoveryPlan,
  risks: readonly string[],
  newCluster: ClusterId | null,
): string {
  const { cluster, lost, isSoleMember } = plan;
  if (isSoleMember) return `nothing to do: ${self} is already the only broker of cluster ${cluster}\n`;
  const others = lost.length === 0 ? 'none' : lost.join(', ');
  const lines = [
    `cluster ${cluster} continues with only ${self} and its data in ${directory}. Removed brokers: ${others}`,
    '',
    tableOf(plan.groups),
    'All data on this broker is kept. Data that only the other brokers acknowledged, after these entries, is lost. If several',
    'brokers are left, recover the one whose last entries have the highest term, and among those the highest index.',
    'Answers about the time of which samples may be lost will say that they are incomplete.',
    ...risks.map((risk) => `At risk: ${risk}.`),
    '',
    ...(newCluster === null
      ? ['Nothing was changed. Run this again with --yes to carry it out.']
      : [
          `Done. ${self} is the only broker of the new cluster ${newCluster}. Start it as before, but without --join.`,
          `Delete the data directories of the other brokers${lost.length === 0 ? '' : ` (${lost.join(', ')})`}. Then add them, or new ones, with --join.`,
        ]),
  ];
  return `${lines.join('\n')}\n`;
}

function tableOf(groups: readonly SoleVoter[]): string {
  const rows = groups.map(({ group, index, term, certainIndex, before }) => [
    cell(group),
    cell(index),
    cell(term),
    cell(certainIndex),
    cell(membersOf(before).join(' ') || '–'),
  ]);
  return table(['group', 'last entry', 'term', 'committed at least to', 'members'], rows);
}
