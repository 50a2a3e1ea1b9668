// Takes the heartbeats of one agent's session, and passes on one for each host that they name. It adds what only the session knows: how far
// the agent's clock is off, and why rows of the host were rejected.
import { clockSkew } from '../../../core/base/clock-skew.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { type HostId, type Millis, parseReportedHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { listFromProto } from '../../../core/data/model/host-service.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { HostHeartbeat } from '../../../streams/envelope.ts';
import { type Clock, isInDoubt } from '../../../streams/time/clock.ts';
import type { CallContext } from '../../base/api/monitor-service.ts';
import type { SessionAnswers } from './session-answers.ts';
import { shortReason } from './session-schemas.ts';

export type ReceivedHeartbeat = Omit<HostHeartbeat, 'ageMs'>;

export interface SessionHeartbeats {
  /** A Hello that names a host counts as a heartbeat. */
  takeHello(host: HostId, hello: vedette.v1.IHello): void;
  /** @param isPaused true while this broker does not read the stream. @throws VedetteError if the heartbeat is invalid. */
  take(heartbeat: vedette.v1.IHeartbeat, hello: vedette.v1.IHello, isPaused: boolean): void;
  /** Keeps the reasons for the next heartbeats of their hosts. */
  noteRejections(rejections: readonly vedette.v1.IRejection[], hello: vedette.v1.IHello): void;
  /** Call this when the stream is paused. The time that a heartbeat waits then must not count as an error of the agent's clock. */
  notePause(): void;
  /** True if the agent has sent heartbeats, and the next one is overdue. */
  isOverdue(at: Millis): boolean;
}

export interface SessionHeartbeatsPorts {
  readonly context: CallContext;
  readonly clock: Clock;
  /** Called for each host in a heartbeat. A Hello that names a host counts as a heartbeat. */
  readonly beat: (beat: ReceivedHeartbeat) => void;
  /** The longest time that a request may have waited for this broker's processor. */
  readonly recentWaitMs: () => Millis;
}

const { hostsPerHeartbeatMax } = limits.ingest;

/** Any program may report, so only a text that looks like a version is kept. */
const versionIn = ({ version }: vedette.v1.IHello): { readonly agentVersion?: string } =>
  version && /^[\w.+~-]{1,40}$/.test(version) ? { agentVersion: version } : {};

/** @param checkHost throws if the agent may not report for this host. */
export function createSessionHeartbeats(
  ports: SessionHeartbeatsPorts,
  answers: Pick<SessionAnswers, 'heartbeatMs' | 'heldMs' | 'answerHeartbeat'>,
  checkHost: (host: HostId) => void,
): SessionHeartbeats {
  const { clock } = ports;
  /** For each host with rejected rows: the last reason, until its next heartbeat takes it along. */
  const rejected = new Map<string, string>();
  let heartbeatAt: Millis = Number.POSITIVE_INFINITY;
  /** The time at which the stream was first paused since the last heartbeat. */
  let pausedAt: Millis = Number.POSITIVE_INFINITY;
  /** How far the agent's clock is ahead. */
  let skewMs: Millis = 0;

  function passOn(
    host: HostId,
    clockSkewMs: Millis,
    hello: vedette.v1.IHello,
    list?: vedette.v1.IServiceList | null,
  ): void {
    const { agentId, hostId, intervalMs } = hello;
    const address = ports.context.remoteAddress;
    // A session without a host id in its Hello forwards samples of other hosts. Its agent id is left out, so that it is not reported as a
    // duplicate of the host's own agent.
    const agent = hostId ? (agentId ?? '') : '';
    const rejection = rejected.get(host);
    rejected.delete(host);
    const rowsEveryMs = Math.max(intervalMs ?? 0, Math.ceil(answers.heldMs()));
    const own = host === hostId ? { ...(list && listFromProto(list)), ...versionIn(hello) } : {};
    const beat = { host, agent, address, clockSkewMs, intervalMs: answers.heartbeatMs(), rowsEveryMs, ...own };
    ports.beat(rejection === undefined ? beat : { ...beat, rejection });
  }

  function measureSkew({ sentAtMs, serverTimeMs }: vedette.v1.IHeartbeat): void {
    // The agent cannot have sent the heartbeat before `server_time_ms`. Without that field, only the waiting at this broker is known.
    const earliestMs = serverTimeMs || clock.now() - Math.max(ports.recentWaitMs(), heartbeatAt - pausedAt);
    const skew = sentAtMs ? Math.round(clockSkew(sentAtMs, earliestMs, clock.now())) : 0;
    // While this broker doubts its own clock, the host's `skewMs` may shrink, but not grow.
    if (Math.abs(skew) <= Math.abs(skewMs) || !isInDoubt(clock)) skewMs = skew;
  }

  return {
    takeHello: (host, hello) => passOn(host, 0, hello),
    take(heartbeat, hello, isPaused) {
      const hostIds = heartbeat.hostIds ?? [];
      if (hostIds.length > hostsPerHeartbeatMax)
        throw invalidArgument(
          'heartbeat.host_ids',
          `a heartbeat has ${hostIds.length} hosts; the limit is ${hostsPerHeartbeatMax}. Send the others in another heartbeat`,
        );
      heartbeatAt = clock.monotonic();
      measureSkew(heartbeat);
      pausedAt = isPaused ? heartbeatAt : Number.POSITIVE_INFINITY;
      const sessionHost = hello.hostId ?? '';
      for (const id of sessionHost === '' ? hostIds : [sessionHost, ...hostIds]) {
        const host = parseReportedHostId(id, 'heartbeat.host_ids');
        checkHost(host);
        passOn(host, skewMs, hello, heartbeat.services);
      }
      answers.answerHeartbeat(heartbeat.sentAtMs ?? 0);
    },
    noteRejections(rejections, hello) {
      for (const { hostId, code, reason } of rejections) {
        const host = hello.hostId || (code === 'bad_host_id' ? '' : hostId);
        if (host && rejected.size < hostsPerHeartbeatMax) rejected.set(host, shortReason(reason ?? ''));
      }
    },
    notePause() {
      pausedAt = Math.min(pausedAt, clock.monotonic());
    },
    isOverdue: (at) => at - heartbeatAt > answers.heartbeatMs() + limits.overload.stallMs,
  };
}
