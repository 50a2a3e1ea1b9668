// The votes of the agents. The leader of the control group collects them (core/checks/roster.ts); other brokers pass calls on to it.
import { createRoster, type Roster } from '../../core/checks/roster.ts';
import type { StoredCheck } from '../../core/checks/stored-check.ts';
import type { Verdict } from '../../core/checks/vote.ts';
import { unavailable } from '../../core/errors.ts';
import { checkHostLabels } from '../../core/frame-check.ts';
import { type Millis, parseHostId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { vedette } from '../../core/proto.ts';
import type { TokenHosts } from '../../core/spare-room.ts';
import type { Clock } from '../../streams/clock.ts';
import { hostCheck, vouchedLabels } from '../access/tokens.ts';
import type { MonitorClient } from '../api/monitor-client.ts';
import type { MonitorService } from '../api/monitor-service.ts';

export interface Votes extends Pick<MonitorService, 'syncChecks' | 'readVotes'> {
  /** The verdicts about these checks of services; null unless this broker leads. */
  own(names: readonly string[]): ReadonlyMap<string, Verdict> | null;
  /** Like `own`, at any broker. @throws VedetteError if the leader does not answer. */
  read(names: readonly string[]): Promise<ReadonlyMap<string, Verdict>>;
}

export interface VotesPorts {
  readonly checks: () => ReadonlyMap<string, StoredCheck>;
  readonly isLeading: () => boolean;
  /** A client of the control group's leader; null if that is unknown, or this broker. */
  readonly leader: () => Pick<MonitorClient, 'syncChecks' | 'readVotes'> | null;
  /** The time to add to the timeout of a call to it, because the links are slow. */
  readonly slackMs: () => Millis;
  readonly tokenHosts: TokenHosts;
  readonly clock: Clock;
}

const noLeader = () => unavailable('the brokers have no leader');

export function createVotes({ checks, isLeading, leader, slackMs, tokenHosts, clock }: VotesPorts): Votes {
  const toLeader = () => ({ forwarded: true, deadlineMs: limits.queries.attemptMs + slackMs() });
  let kept: Roster | null = null;

  function roster(): Roster | null {
    kept = isLeading() ? (kept ?? createRoster(clock.monotonic(), tokenHosts)) : null;
    return kept;
  }

  function own(names: readonly string[]): ReadonlyMap<string, Verdict> | null {
    const [current, at, now] = [roster(), clock.monotonic(), clock.now()];
    return current && new Map(names.map((name) => [name, current.verdictOf(name, checks(), at, now)]));
  }

  return {
    own,
    async read(names) {
      const found = own(names);
      if (found !== null) return found;
      const client = leader();
      if (client === null) throw noLeader();
      if (names.length === 0) return new Map();
      const { votes } = await client.readVotes({ names: [...names] }, toLeader());
      return new Map(JSON.parse(votes) as [string, Verdict][]);
    },
    async readVotes({ names }) {
      const found = own(names.slice(0, limits.checks.max));
      if (found === null) throw noLeader();
      return { votes: JSON.stringify([...found]) };
    },
    async syncChecks(stated, { hosts = [], labels: bound, forwarded, signal }) {
      hostCheck(hosts)(parseHostId(stated.hostId, 'host_id'));
      checkHostLabels(stated.labels, 'labels');
      // The leader does not see the token of a call that is passed on.
      const request = vedette.v1.SyncChecksRequest.create(stated);
      if (bound !== undefined) request.labels = vouchedLabels(stated.labels, bound);
      const current = roster();
      if (current !== null) return current.hear(request, checks(), clock.monotonic());
      const client = forwarded ? null : leader();
      if (client === null) throw noLeader();
      return client.syncChecks(request, { ...toLeader(), signal });
    },
  };
}
