// Finds the brokers whose failure this one must notice at once. Their number depends on its shards, and not on the size of the cluster.
import type { BrokerId } from '../../core/ids.ts';
import { type Configuration, votersOf } from '../../machines/raft/membership.ts';
import type { RaftGroup } from '../raft/raft-group.ts';

type Addresses = Readonly<Record<string, string>>;

const withVotes = (configuration: Configuration): readonly BrokerId[] =>
  votersOf(configuration).concat(configuration.joining);

/** The members that vote in a group together with this one, or soon will. An election can make any of them a partner. */
export function fellowVoters(self: BrokerId, groups: readonly RaftGroup[], members: Addresses): Addresses {
  const lists = groups.map(({ status }) => withVotes(status.configuration.configuration));
  const fellows = new Set<string>(lists.filter((voters) => voters.includes(self)).flat());
  return Object.fromEntries(Object.entries(members).filter(([id]) => fellows.has(id)));
}

function partnersIn(group: RaftGroup, self: BrokerId): readonly BrokerId[] {
  const { leader, configuration: placed } = group.status;
  const voters = withVotes(placed.configuration);
  if (leader === self) return voters;
  if (!voters.includes(self)) return [];
  // With all voters of the control group as partners, the brokers of a small cluster wake together, whoever leads.
  return leader === null || group.id === 'control' ? voters : [leader];
}

/** Mainly the leaders of the groups in which this broker votes, and the voters of those that it leads. */
export function partnersOf(self: BrokerId, groups: Iterable<RaftGroup>): ReadonlySet<BrokerId> {
  const partners = new Set<BrokerId>();
  for (const group of groups) for (const id of partnersIn(group, self)) partners.add(id);
  return partners;
}
