// Runs checks against services in memory. test/contract/probes.test.ts holds it to the results of the real probes.
import { expectsStatus, textProblem } from '../../../src/core/features/checks/expect.ts';
import type { Phase, Probe, ProbeInput, ProbeResult } from '../../../src/core/features/checks/probe.ts';
import { countedEnds } from '../../../src/core/features/checks/renewal.ts';
import { parseTarget, type Target } from '../../../src/core/features/checks/target.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { durationText } from '../../../src/core/base/text/units.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { whenAborted } from '../../../src/streams/run-work.ts';

export interface MemoryService {
  /** With `never`, a server of HTTP accepts the connection and says nothing. Others do not even accept it. */
  readonly answers: 'yes' | 'refusal' | 'never';
  readonly status: number;
  /** The body of HTTP, or the answer of DNS. */
  readonly body: string;
  readonly certificateEndMs: Millis;
  /** By default, the certificate has a long life. */
  readonly certificateFromMs?: Millis;
  readonly phaseMs?: Millis;
}

const PHASE_MS: Millis = 5;
const PHASES_OF: Readonly<Record<Target['protocol'], readonly Phase[]>> = {
  http: ['connect', 'wait', 'transfer'],
  https: ['connect', 'tls', 'wait', 'transfer'],
  tcp: ['connect'],
  tls: ['connect', 'tls'],
  dns: ['dns'],
  smtp: ['connect', 'wait', 'tls'],
  imap: ['connect', 'wait', 'tls'],
  pop3: ['connect', 'wait', 'tls'],
  smtps: ['connect', 'tls', 'wait'],
  imaps: ['connect', 'tls', 'wait'],
  pop3s: ['connect', 'tls', 'wait'],
  ping: ['wait'],
};

function failureIn(phase: Phase, service: MemoryService, { expect, insecure }: ProbeInput, now: Millis): string {
  const { answers, status, body, certificateEndMs } = service;
  if (answers === 'refusal') return phase === 'dns' ? 'DNS server unreachable' : 'connection refused';
  if (phase === 'tls') return certificateEndMs < now && !insecure ? 'certificate expired' : '';
  if (phase === 'wait') return expectsStatus(expect, status) ? '' : `status ${status}`;
  return phase === 'connect' ? '' : textProblem(expect, (text) => body.includes(text));
}

function resultOf(input: ProbeInput, service: MemoryService, now: Millis): ProbeResult {
  const all = PHASES_OF[parseTarget(input.url).protocol];
  const silentIn = service.answers !== 'never' ? null : all.includes('wait') ? 'wait' : all[0];
  const phases: Partial<Record<Phase, Millis>> = {};
  let [reason, durationMs] = ['', 0];
  for (const phase of all) {
    phases[phase] = phase === silentIn ? Math.max(0, input.timeoutMs - durationMs) : (service.phaseMs ?? PHASE_MS);
    durationMs += phases[phase];
    reason =
      phase === silentIn
        ? `no ${phase === 'connect' ? 'connection' : 'answer'} within ${durationText(input.timeoutMs)}`
        : failureIn(phase, service, input, now);
    if (reason !== '') break;
  }
  const certificateEndMs = phases.tls === undefined ? null : service.certificateEndMs;
  const path = certificateEndMs === null ? [] : [{ fromMs: service.certificateFromMs ?? 0, endMs: certificateEndMs }];
  const [renewalEndMs = null] = countedEnds(path, now);
  return { up: reason === '', reason, durationMs, phases, certificateEndMs, renewalEndMs };
}

/** @param find returns the service of a check as it is now. */
export const createMemoryProbe =
  (clock: Clock, find: (input: ProbeInput) => MemoryService): Probe =>
  (input, signal) =>
    new Promise((resolve) => {
      const result = resultOf(input, find(input), clock.now());
      const timer = clock.after(result.durationMs, () => {
        stopListening();
        resolve(result);
      });
      const stopListening = whenAborted(signal, () => {
        timer.cancel();
        resolve({ ...result, up: false, reason: 'cancelled' });
      });
    });
