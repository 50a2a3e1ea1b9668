import type { HostsAnswer } from '../../actors/query/queries/fetch-hosts.ts';
import { adminDefinition } from '../../actors/transports/grpc/grpc-definitions.ts';
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { hasCode, invalidArgument } from '../../core/base/errors.ts';
import { parseHostName } from '../../core/base/ids.ts';
import { instanceName } from '../../core/base/instances.ts';
import type { HostService } from '../../core/data/model/host-service.ts';
import { shownState } from '../../core/data/model/quiet-targets.ts';
import { ageText } from '../../core/base/text/units.ts';
import { askCluster, brokersFlag } from '../common/ask-cluster.ts';
import { adminClientOf, credentialFlags } from '../common/connect.ts';
import { type Command, JSON_FLAG, type Values } from '../common/flags.ts';
import { paintFor } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';
import { cell, table } from '../common/print/table.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

export const hostsCommand: Command = {
  name: 'hosts',
  summary: SUMMARIES.hosts,
  words: '[list | delete ID]',
  flags: {
    brokers: brokersFlag,
    ...credentialFlags,
    json: JSON_FLAG,
  },
  run: runHosts,
};

const paint = paintFor(process.stdout);

async function runHosts(values: Values): Promise<number> {
  const [verb, id, ...rest] = values.words;
  if (verb === undefined || (['list', 'ls'].includes(verb) && id === undefined)) return listHosts(values);
  if (verb !== 'delete') {
    const hint = didYouMean(verb, ['list', 'delete'], 'for the metrics of a host, use vedette query HOST');
    throw invalidArgument('words', `use vedette hosts list, or vedette hosts delete ID${verb === 'list' ? '' : hint}`);
  }
  if (id === undefined || rest.length > 0)
    throw invalidArgument('words', 'to delete a host, use: vedette hosts delete ID');
  return deleteHost(values, parseHostName(id, 'words'));
}

/** Ask before the deletion, which makes the brokers forget these names. */
async function otherNamesOf(values: Values, id: string): Promise<string[]> {
  try {
    const host = await askCluster(values, (ask) => ask('GET /api/v1/hosts/{id}', { params: { id } }));
    return [...(host.formerNames ?? []), ...(host.exporters ?? [])];
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return [];
    throw error;
  }
}

async function deleteHost(values: Values, hostId: string): Promise<number> {
  const others = await otherNamesOf(values, hostId);
  const admin = adminClientOf(values);
  await admin.ask(adminDefinition.ForgetHost, { hostId }).finally(() => admin.close());
  const text = `deleted ${hostId} and its samples. It will be listed again if it reports\nthe bytes leave the disks when their files expire, after --retention-rollups. Backups keep them; an export loses them at its next run`;
  const kept =
    others.length === 0 ? '' : `\nits other names keep their samples until you delete them, too: ${others.join(', ')}`;
  process.stdout.write(`${values.switch('json') ? JSON.stringify({ hostId, state: 'retired' }) : text + kept}\n`);
  return 0;
}

async function listHosts(values: Values): Promise<number> {
  const answer = await askCluster(values, (ask) => ask('GET /api/v1/hosts'));
  printAnswer(values, answer, () => textOf(answer, Date.now()));
  return 0;
}

function textOf({ hosts, complete, reason }: HostsAnswer, now: number): string {
  const hasTargets = hosts.some(({ kind }) => kind === 'target');
  const hasServices = hosts.some(({ services }) => services.length > 0);
  const hasAgents = hosts.some(({ agentVersion }) => agentVersion !== undefined);
  const rows = hosts.map((host) => {
    const { hostId, kind, current, lastSeen, shard, owner, services, agentVersion } = host;
    const state = shownState(host);
    const seen = `${ageText(now - lastSeen)} ago`;
    const style =
      !current || state === 'quiet' ? 'dim' : state === 'online' ? 'green' : state === 'offline' ? 'red' : 'yellow';
    const name = instanceName(hostId);
    return [
      cell(name === hostId ? hostId : `${hostId} (${name})`),
      cell(current ? state : `was ${state}`, style),
      cell(seen),
      cell(shard),
      cell(owner),
      ...(hasTargets ? [cell(kind)] : []),
      ...(hasAgents ? [cell(agentVersion ?? '–')] : []),
      ...(hasServices ? [cell(servicesText(services))] : []),
    ];
  });
  const clones = hosts
    .filter(({ duplicates }) => duplicates.length > 0)
    .map(({ hostId, duplicates }) => {
      const where = duplicates.map(({ address }) => address).join(' and ');
      return paint('yellow', `${duplicates.length} agents report as ${hostId}, from ${where}.\n`);
    });
  const rejections = hosts.flatMap(({ hostId, rejection }) =>
    rejection ? [paint('red', `Rows of ${hostId} are rejected: ${printable(rejection)}.\n`)] : [],
  );
  const otherNames = hosts.flatMap(({ hostId, formerNames = [], sameAs }) => {
    const name = printable(instanceName(hostId));
    if (sameAs !== undefined) return `${name} is the exporter of ${printable(instanceName(sameAs))}.\n`;
    const former = printable(formerNames.map(instanceName).join(', and before that '));
    return former === '' ? [] : `${name} was called ${former}.\n`;
  });
  const note = complete ? '' : paint('yellow', `${sentence(reason)} This is the last known state.\n`);
  if (hosts.length === 0) return complete ? 'No host has reported yet.\n' : `No host is known. ${sentence(reason)}\n`;
  const more = [...(hasTargets ? ['kind'] : []), ...(hasAgents ? ['agent'] : []), ...(hasServices ? ['services'] : [])];
  return `${table(['host', 'state', 'seen', 'shard', 'owner', ...more], rows)}${[...otherNames, ...rejections, ...clones].join('')}${note}`;
}

/** `postgresql (down), redis, redis:6380 (refused)`. */
function servicesText(services: readonly HostService[]): string {
  const texts = services.map(({ name, port, state, down, downOnly }) => {
    const hasSibling = services.some((other) => other.name === name && other.port !== port);
    const note = down ? 'down' : downOnly ? 'no figures' : state;
    return note === 'read' ? name : `${name}${hasSibling ? `:${port}` : ''} (${note})`;
  });
  return printable([...new Set(texts)].join(', '));
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
