// Takes the heartbeats of a shard's hosts on its leader. Each becomes a `beat` for the session of its host. What else it says goes into the
// host's record: the services, the agent's version, the reason for rejected rows, and other agents with the same host id.
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { AgentAddress, HostRecord } from '../../../../core/data/model/frame.ts';
import { sameLists } from '../../../../core/data/model/host-service.ts';
import { isProtocolForwarder } from '../../../../core/data/protocols/reporting-hosts.ts';
import type { HostHeartbeat } from '../../../../streams/envelope.ts';
import { createHostAgents, sameAgents } from './host-agents.ts';
import type { HostUpdate } from './host-records.ts';
import { createHostRejections } from './host-rejections.ts';
import { type HostSessionPorts, lostTimeOf } from './host-session.ts';
import type { SampleWatch } from './sample-watch.ts';
import type { SessionRouter } from './session-router.ts';
import type { TargetStates } from './target-states.ts';

interface HeartbeatIntake {
  /** @returns the agents that report under the host's id at the same time: none, or at least two. */
  take(beat: HostHeartbeat): readonly AgentAddress[];
  /** Call this when the host has a record. Takes the heartbeat that came before its first samples, if there is one. */
  takeEarly(host: HostId): void;
  /** Drops the heartbeats that still wait for the first samples of their source. */
  dropEarly(): void;
  /** Updates the duplicate agents in the host's record, such as when one of them has fallen silent. */
  checkAgents(host: HostId): void;
  /** Continues with the duplicate agents that an earlier leader has found. */
  restoreAgents(record: HostRecord): void;
  forget(host: HostId): void;
  clear(): void;
}

const { staleAfterMs, staleAfterRows } = limits.shard;

/** What an agent says about itself and its host, as far as the record lacks it. */
function* newsIn(beat: HostHeartbeat, record: HostRecord | undefined): Iterable<HostUpdate> {
  const { host, services, portUnits = {}, addresses = [], distribution = '', kernel = '', directoryId = '' } = beat;
  const { agentVersion } = beat;
  if (services !== undefined && !sameLists(beat, record))
    yield { host, services, portUnits, addresses, distribution, kernel, directoryId };
  if (agentVersion !== undefined && agentVersion !== record?.agentVersion) yield { host, agentVersion };
}

export function createHeartbeatIntake(
  ports: HostSessionPorts,
  sessions: SessionRouter,
  targets: Pick<TargetStates, 'beat'>,
  samples: Pick<SampleWatch, 'storedAt'>,
): HeartbeatIntake {
  const { hosts, clock, announce } = ports;
  /** Heartbeats that came before the first samples of their source. */
  const early = new Map<HostId, HostHeartbeat>();
  const agents = createHostAgents();
  const rejections = createHostRejections();

  function take(beat: HostHeartbeat): readonly AgentAddress[] {
    const { host } = beat;
    // The broker that took the samples of an exporter goes on with its heartbeats.
    if (beat.agent === '' && sessions.stateOf(host) === 'removed') return [];
    const record = hosts.get(host);
    const isForwarded = isProtocolForwarder(beat);
    // Only its samples tell whether a new source is a host or a target.
    if (isForwarded && (record === undefined || record.kind === 'target')) {
      if (record === undefined) early.set(host, beat);
      else targets.beat(record);
      return [];
    }
    if (record?.kind === 'target') announce({ host, kind: 'host' });
    takeForHost(beat, record, isForwarded);
    return checkAgents(host);
  }

  function takeForHost(beat: HostHeartbeat, record: HostRecord | undefined, isForwarded: boolean): void {
    const { host, agent, ageMs, intervalMs, clockSkewMs, rowsEveryMs } = beat;
    const at = clock.monotonic();
    const withoutRowsMs = at - samples.storedAt(host);
    // If a host has no agent, a broker keeps sending heartbeats for some minutes after its last report. So use the time of its rows.
    const silentMs = agent === '' ? withoutRowsMs : ageMs;
    const lastSeenMs = Number.isFinite(silentMs) ? clock.now() - silentMs : (record?.lastSeenMs ?? clock.now());
    const rowsTimeoutMs = Math.max(staleAfterMs, staleAfterRows * rowsEveryMs);
    sessions.open(host).noteSeen({ lastSeenMs, clockSkewMs, isForwarded });
    const lost = lostTimeOf(ports, host);
    sessions.send({ type: 'beat', host, ageMs, intervalMs, withoutRowsMs, rowsTimeoutMs, isForwarded, lost, at });
    const shown = record?.rejection ?? '';
    const quietMs = Math.max(rowsTimeoutMs, 2 * intervalMs);
    const rejection = rejections.after(beat, shown, { at, withoutRowsMs, quietMs });
    if (rejection !== shown) announce({ host, rejection });
    for (const news of newsIn(beat, record)) announce(news);
    agents.receive(beat, at);
  }

  function checkAgents(host: HostId): readonly AgentAddress[] {
    const duplicates = agents.duplicates(host, clock.monotonic());
    if (!sameAgents(duplicates, hosts.get(host)?.duplicates ?? [])) announce({ host, duplicates });
    return duplicates;
  }

  return {
    take,
    takeEarly(host) {
      const beat = early.get(host);
      early.delete(host);
      if (beat !== undefined) take(beat);
    },
    dropEarly: () => early.clear(),
    checkAgents,
    restoreAgents({ host, duplicates = [] }) {
      if (duplicates.length > 0) agents.restore(host, duplicates, ports.heartbeatMs(), clock.monotonic());
    },
    forget(host) {
      agents.forget(host);
      rejections.forget(host);
    },
    clear() {
      early.clear();
      agents.clear();
    },
  };
}
