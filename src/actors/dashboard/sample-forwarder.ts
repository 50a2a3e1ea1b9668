// Passes the bodies of remote write and OTLP to a broker as they came, with the hosts that the sender's token allows.
//
// All go to the same broker until it fails or hangs. That broker knows their labels, and sends the heartbeats of their hosts. If several did, one
// that had missed the last `up` of a host would keep it online.
import { unavailable, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import type { vedette } from '../../core/data/proto/proto.ts';
import { sizeText } from '../../core/base/text/units.ts';
import type { ReporterPorts } from '../agent/link/broker-link.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import { createRequestIds } from '../storage/protocols/request-ids.ts';
import type { SampleIntake } from '../storage/protocols/sample-intake.ts';
import { firstAnswer } from './brokers/first-answer.ts';

export interface SampleForwarderPorts extends Pick<ReporterPorts, 'brokers' | 'clock' | 'random'> {
  readonly clients: (address: string) => Pick<MonitorClient, 'write'>;
  /** The gRPC addresses of the members; none until a broker has answered. */
  readonly members: () => readonly string[];
}

const { forwardSlowMs, forwardBytesPerMs, forwardDeadlineMs, waitingBytesMax } = limits.protocols;

const codeOf = (error: unknown): string => (error instanceof VedetteError ? error.code : '');
/** After these errors, another broker may succeed. */
const WORTH_ANOTHER_BROKER = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'INTERNAL', 'UNIMPLEMENTED']);

export function createSampleForwarder(ports: SampleForwarderPorts): Pick<SampleIntake, 'write'> {
  const { clock, random } = ports;
  const withId = createRequestIds(clock, random.fork('requests'));
  let current = '';
  let waitingBytes = 0;

  function candidates(): string[] {
    const all = ports.members().length > 0 ? ports.members() : ports.brokers;
    if (!all.includes(current)) current = all[random.integer(0, all.length - 1)] ?? '';
    return [current, ...all.filter((address) => address !== current)];
  }

  async function forward(
    request: vedette.v1.IWriteRequest,
    signal: AbortSignal | undefined,
  ): Promise<vedette.v1.IWriteResponse> {
    const addresses = candidates();
    async function ask(address: string, cancelled: AbortSignal): Promise<vedette.v1.IWriteResponse> {
      const attempt = request.requestId && address !== addresses[0] ? { ...request, isRepeat: true } : request;
      const answer = await ports.clients(address).write(attempt, { deadlineMs: forwardDeadlineMs, signal: cancelled });
      if (current === addresses[0]) current = address;
      return answer;
    }
    return firstAnswer(addresses, ask, {
      clock,
      signal,
      timeoutMs: forwardSlowMs + (request.body?.length ?? 0) / forwardBytesPerMs,
      isRetryable: (error) => WORTH_ANOTHER_BROKER.has(codeOf(error)),
      nameOf: (address) => address,
      failureMessage: 'no broker could store the samples',
    }).catch((error: unknown) => {
      // The brokers refuse the dashboard's own token. The sender must keep its samples until that is repaired.
      throw codeOf(error) === 'UNAUTHENTICATED'
        ? unavailable('the brokers do not accept this dashboard', 1_000)
        : error;
    });
  }

  return {
    async write(request, caller) {
      if (waitingBytes >= waitingBytesMax)
        throw unavailable(`requests of ${sizeText(waitingBytesMax)} are waiting for the brokers`, 1_000);
      const bytes = request.body?.length ?? 0;
      waitingBytes += bytes;
      return withId({ ...request, hosts: [...(caller.hosts ?? [])] }, (whole) => forward(whole, caller.signal)).finally(
        () => {
          waitingBytes -= bytes;
        },
      );
    },
  };
}
