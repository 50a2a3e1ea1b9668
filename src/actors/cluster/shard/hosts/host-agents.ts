// Detects cloned hosts, where two agents report under one host id. An agent gets a new id each time it starts, so a restart looks similar:
//
//   restart   a a a │ b b b        a is never heard again
//   clone     a a a b a b a b      a continues after b has started
//
// An overlap of less than one heartbeat interval is allowed, because a deployment may start the new agent before it stops the old one.
import type { AgentAddress } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import type { HostHeartbeat } from '../../../../streams/envelope.ts';

export interface HostAgents {
  /** Records a heartbeat. Those without an agent, for hosts that report by remote write or OTLP, are ignored. */
  receive(beat: HostHeartbeat, at: Millis): void;
  /** The agents that report under this host id at the same time: none, or at least two. */
  duplicates(host: HostId, at: Millis): readonly AgentAddress[];
  /** Restores the duplicates that an earlier leader of the shard had found. */
  restore(host: HostId, duplicates: readonly AgentAddress[], intervalMs: Millis, at: Millis): void;
  forget(host: HostId): void;
  clear(): void;
}

interface SeenAgent extends AgentAddress {
  readonly firstAt: Millis;
  readonly lastAt: Millis;
  readonly intervalMs: Millis;
}

/** An agent counts as gone after this many heartbeat intervals of silence. */
const GONE_AFTER = 3.1;
const OVERLAP_ALLOWED = 1;
/** The number of agents to remember for one host. An agent that keeps crashing gets a new id each time. */
const AGENTS_MAX = 16;
const NONE: readonly AgentAddress[] = [];

export function createHostAgents(): HostAgents {
  /** In the order in which they were last heard. */
  const byHost = new Map<HostId, readonly SeenAgent[]>();

  const activeAgents = (host: HostId, at: Millis): readonly SeenAgent[] =>
    (byHost.get(host) ?? []).filter(({ lastAt, intervalMs }) => at - lastAt < GONE_AFTER * intervalMs);

  return {
    receive({ host, agent, address, ageMs, intervalMs }, now) {
      if (agent === '') return;
      const known = byHost.get(host);
      const heardAt = now - ageMs;
      const before = known?.find((other) => other.agent === agent);
      const lastAt = Math.max(heardAt, before?.lastAt ?? heardAt);
      const updated = { agent, address, firstAt: before?.firstAt ?? heardAt, lastAt, intervalMs };
      // The usual case: one agent.
      if (known === undefined || (known.length === 1 && before !== undefined)) byHost.set(host, [updated]);
      else
        byHost.set(host, [...activeAgents(host, now).filter((other) => other !== before), updated].slice(-AGENTS_MAX));
    },
    duplicates(host, at) {
      if ((byHost.get(host)?.length ?? 0) < 2) return NONE;
      const agents = activeAgents(host, at);
      const overlap = (a: SeenAgent, b: SeenAgent) =>
        a !== b && Math.min(a.lastAt, b.lastAt) - Math.max(a.firstAt, b.firstAt) >= OVERLAP_ALLOWED * a.intervalMs;
      return agents
        .filter((candidate) => agents.some((other) => overlap(candidate, other)))
        .map(({ agent, address }) => ({ agent, address }))
        .sort((a, b) => (a.agent < b.agent ? -1 : 1));
    },
    restore(host, duplicates, intervalMs, at) {
      byHost.set(
        host,
        duplicates.map((known) => ({ ...known, firstAt: Number.NEGATIVE_INFINITY, lastAt: at, intervalMs })),
      );
    },
    forget: (host) => void byHost.delete(host),
    clear: () => byHost.clear(),
  };
}

export const sameAgents = (a: readonly AgentAddress[], b: readonly AgentAddress[]): boolean =>
  a.length === b.length && a.every(({ agent, address }, at) => agent === b[at]?.agent && address === b[at].address);
