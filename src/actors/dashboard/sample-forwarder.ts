// Passes the bodies of remote write and OTLP to a broker as they came, with the hosts that the sender's token allows.
//
// All go to the same broker until it fails or hangs. That broker knows their labels, and sends the heartbeats of their hosts. If several did, one
// that had missed the last `up` of a host would keep it online.
import { unavailable, VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import { sizeText } from '../../core/units.ts';
import type { ReporterPorts } from '../agent/broker-link.ts';
import type { MonitorClient } from '../api/monitor-client.ts';
import type { SampleIntake } from '../protocols/sample-intake.ts';
import { createSessionIntake } from '../protocols/session-intake.ts';
import { firstAnswer } from './first-answer.ts';

export interface SampleForwarderPorts extends ReporterPorts {
  readonly clients: (address: string) => Pick<MonitorClient, 'write' | 'reportMetrics' | 'listBrokers'>;
  /** The gRPC addresses of the members; none until a broker has answered. */
  readonly members: () => readonly string[];
}

const { forwardSlowMs, forwardBytesPerMs, forwardDeadlineMs, askOldBrokersMs, waitingBytesMax } = limits.protocols;

const codeOf = (error: unknown): string => (error instanceof VedetteError ? error.code : '');
/** After these errors, another broker may succeed. */
const WORTH_ANOTHER_BROKER = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'INTERNAL', 'UNIMPLEMENTED']);

export function createSampleForwarder(ports: SampleForwarderPorts): Pick<SampleIntake, 'write' | 'stop'> {
  const { clock, random } = ports;
  let current = '';
  let waitingBytes = 0;
  /** Exists while no broker that answers has the method `Write`. */
  let session: SampleIntake | null = null;
  let askAgainAt: Millis = Number.NEGATIVE_INFINITY;

  function candidates(): string[] {
    const all = ports.members().length > 0 ? ports.members() : ports.brokers;
    if (!all.includes(current)) current = all[random.integer(0, all.length - 1)] ?? '';
    return [current, ...all.filter((address) => address !== current)];
  }

  /** Resolves with null if no broker took the request, and one of them runs release 0.1.0. */
  async function forward(
    request: vedette.v1.IWriteRequest,
    signal: AbortSignal | undefined,
  ): Promise<vedette.v1.IWriteResponse | null> {
    const addresses = candidates();
    let hasOldBroker = false;
    async function ask(address: string, cancelled: AbortSignal): Promise<vedette.v1.IWriteResponse> {
      try {
        const answer = await ports
          .clients(address)
          .write(request, { deadlineMs: forwardDeadlineMs, signal: cancelled });
        if (current === addresses[0]) current = address;
        return answer;
      } catch (error) {
        hasOldBroker ||= codeOf(error) === 'UNIMPLEMENTED';
        throw error;
      }
    }
    return firstAnswer(addresses, ask, {
      clock,
      signal,
      timeoutMs: forwardSlowMs + (request.body?.length ?? 0) / forwardBytesPerMs,
      isRetryable: (error) => WORTH_ANOTHER_BROKER.has(codeOf(error)),
      nameOf: (address) => address,
      failureMessage: 'no broker could store the samples',
    }).catch((error: unknown) => {
      if (hasOldBroker && codeOf(error) === 'UNAVAILABLE') return null;
      // The brokers refuse the dashboard's own token. The sender must keep its samples until that is repaired.
      throw codeOf(error) === 'UNAUTHENTICATED'
        ? unavailable('the brokers do not accept this dashboard', 1_000)
        : error;
    });
  }

  return {
    async write(request, caller) {
      if (session !== null && clock.monotonic() < askAgainAt) return session.write(request, caller);
      if (waitingBytes >= waitingBytesMax)
        throw unavailable(`requests of ${sizeText(waitingBytesMax)} are waiting for the brokers`, 1_000);
      const bytes = request.body?.length ?? 0;
      waitingBytes += bytes;
      const answer = await forward({ ...request, hosts: [...(caller.hosts ?? [])] }, caller.signal).finally(() => {
        waitingBytes -= bytes;
      });
      if (answer === null) {
        askAgainAt = clock.monotonic() + askOldBrokersMs;
        session ??= createSessionIntake(ports);
        return session.write(request, caller);
      }
      session?.stop();
      session = null;
      return answer;
    },
    stop: () => session?.stop(),
  };
}
