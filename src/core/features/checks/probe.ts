// One run of a check. The real probes are in actors/transports/probes, and their twin in scenarios/engine/world/memory-probes.ts.
import type { Millis } from '../../base/ids.ts';
import type { ServiceCheck } from './check.ts';

/** In their order. `wait` ends with the first byte of the answer. A DNS check has only `dns`. */
export const PHASES = ['dns', 'connect', 'tls', 'wait', 'transfer'] as const;
export type Phase = (typeof PHASES)[number];

export type ProbeInput = Pick<
  ServiceCheck,
  'url' | 'timeoutMs' | 'expect' | 'method' | 'body' | 'headers' | 'ca' | 'insecure'
>;

export interface ProbeResult {
  readonly up: boolean;
  /** A few words such as `connection refused`, `status 502` or `no answer within 10s`; '' if it is up. Of a path, a header or a body, it has at most the title of the page. */
  readonly reason: string;
  /** The time of the whole run, also of a failed one. */
  readonly durationMs: Millis;
  /** The phases that took place, summed over redirects. */
  readonly phases: Readonly<Partial<Record<Phase, Millis>>>;
  /** The time at which the certificate expires, also an invalid one. Null if the run saw none. */
  readonly certificateEndMs: Millis | null;
  /** The earliest end of the certificates that count for the alert (renewal.ts). */
  readonly renewalEndMs: Millis | null;
  /** Set if the failure is the agent's own, and says nothing about the service. */
  readonly cannotRun?: true;
}

/** Agents of all releases report an unexpected status of HTTP as the start of `reason`. So these words never change. */
export const statusReason = (status: number): string => `status ${status}`;
/** True if a proxy would fail so because the application behind it is dead, or hangs. */
export const lacksUpstream = ({ reason }: Pick<ProbeResult, 'reason'>): boolean =>
  [statusReason(502), statusReason(504), 'no answer within'].some((start) => reason.startsWith(start));

/** Opens a new connection. Resolves within `timeoutMs`, or soon after `signal` is aborted. A failure is a result, so it never rejects. */
export type Probe = (input: ProbeInput, signal: AbortSignal) => Promise<ProbeResult>;
