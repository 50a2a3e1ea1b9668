// The votes of the agents. The leader of the control group collects them (core/features/checks/roster.ts); other brokers pass calls on to it.
import { createRoster, type Roster } from '../../../core/features/checks/roster.ts';
import type { StoredCheck } from '../../../core/features/checks/stored-check.ts';
import type { Verdict } from '../../../core/features/checks/vote.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import { parseHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { TokenHosts } from '../../../core/data/cluster/spare-room.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { checkRunsChecks, labelsForChecks } from '../../cluster/access/agent-rights.ts';
import type { Leader, LeaderHandlers } from '../../base/api/leader.ts';

export interface Votes extends LeaderHandlers<'syncChecks' | 'readVotes'> {
  /** The verdicts about these checks of services; null unless this broker leads. */
  own(names: readonly string[]): ReadonlyMap<string, Verdict> | null;
  /** Like `own`, at any broker. @throws VedetteError if the leader does not answer. */
  read(names: readonly string[]): Promise<ReadonlyMap<string, Verdict>>;
  /** Like `Roster.hearIdle`; false unless this broker leads. */
  hearIdle(hostId: string, agentId: string): boolean;
  /** Call this when this broker may have begun or ceased to lead. */
  readonly noteLeader: () => void;
}

export interface VotesPorts {
  readonly checks: () => ReadonlyMap<string, StoredCheck>;
  readonly leader: Leader;
  readonly tokenHosts: TokenHosts;
  readonly clock: Clock;
}

export function createVotes({ checks, leader, tokenHosts, clock }: VotesPorts): Votes {
  let kept: Roster | null = null;
  const roster = (): Roster => (kept ??= createRoster(clock.monotonic(), tokenHosts));

  function verdicts(names: readonly string[]): ReadonlyMap<string, Verdict> {
    const at = clock.monotonic();
    const now = clock.now();
    return new Map(names.map((name) => [name, roster().verdictOf(name, checks(), at, now)]));
  }

  return {
    noteLeader() {
      kept = leader.isLeading() ? roster() : null;
    },
    hearIdle: (hostId, agentId) => kept?.hearIdle(hostId, agentId, checks(), clock.monotonic()) === true,
    own: (names) => (leader.isLeading() ? verdicts(names) : null),
    async read(names) {
      if (leader.isLeading()) return verdicts(names);
      if (names.length === 0 && leader.isElsewhere()) return new Map();
      const { votes } = await leader.ask.readVotes({ names: [...names] });
      return new Map(JSON.parse(votes) as [string, Verdict][]);
    },
    readVotes: {
      admit: (request, _, next) => next(request),
      answer: async ({ names }) => ({ votes: JSON.stringify([...verdicts(names.slice(0, limits.checks.max))]) }),
    },
    syncChecks: {
      admit(stated, caller, next) {
        checkRunsChecks(caller);
        const hostId = parseHostId(stated.hostId, 'host_id');
        checkHostLabels(stated.labels, 'labels');
        const request = vedette.v1.SyncChecksRequest.create(stated);
        request.labels = labelsForChecks(hostId, stated.labels, caller);
        return next(request);
      },
      answer: async (request) => roster().hear(request, checks(), clock.monotonic()),
    },
  };
}
