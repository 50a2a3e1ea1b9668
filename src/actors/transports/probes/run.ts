// What the steps of one run share: its end, its sockets, the time of its phases, and the certificates that it has seen.
import type { Socket } from 'node:net';
import type { Phase } from '../../../core/features/checks/probe.ts';
import { countedEnds, type Validity } from '../../../core/features/checks/renewal.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { whenAborted } from '../../../streams/run-work.ts';

export class Run {
  /** Aborted when the run ends, for whatever reason. */
  readonly signal: AbortSignal;
  phase: Phase = 'dns';
  certificateEndMs: Millis | null = null;
  renewalEndMs: Millis | null = null;
  /** Gives the reason if the time ends now; '' if the service is up then. With null, the phase gives the reason. */
  missing: () => string | null = () => null;
  /** Ends the time of the run within so many milliseconds, unless it ends sooner anyway. */
  readonly endWithin: (ms: Millis) => void;
  /** The origin of the current request, if a redirect has led away from that of the check. */
  elsewhere = '';
  private readonly phases: Partial<Record<Phase, Millis>> = {};
  private readonly sockets: Socket[] = [];
  private began = performance.now();
  private phaseBegan: Millis | null = null;
  private ended: Millis | null = null;

  constructor(signal: AbortSignal, endWithin: (ms: Millis) => void) {
    this.endWithin = endWithin;
    this.signal = signal;
    // Newest first: Node.js 20 crashes if a socket is destroyed before the TLS on top of it, at the end of a handshake.
    whenAborted(signal, () => this.sockets.toReversed().forEach((socket) => socket.destroy()));
  }

  /** Closes the socket at the end of the run. Its errors do not end the process while no step listens. */
  own<Kind extends Socket>(socket: Kind): Kind {
    this.sockets.push(socket.on('error', () => {}));
    return socket;
  }

  /** Ends the current phase, and begins this one. It throws after the end of the run, so that a late step opens nothing. */
  enter(phase: Phase): void {
    this.signal.throwIfAborted();
    const now = performance.now();
    this.count(now);
    this.phase = phase;
    this.phaseBegan = now;
  }

  /** Ends the current phase with a time that was measured more exactly. */
  correctPhase(ms: Millis): void {
    this.phases[this.phase] = ms;
    this.began = performance.now() - Object.values(this.phases).reduce((sum, each) => sum + each);
    this.phaseBegan = null;
  }

  sawCertificates(path: readonly Validity[]): void {
    for (const { endMs } of path) this.certificateEndMs = Math.min(endMs, this.certificateEndMs ?? endMs);
    for (const endMs of countedEnds(path, Date.now())) this.renewalEndMs = Math.min(endMs, this.renewalEndMs ?? endMs);
  }

  /** Stops the run's clock. A second call gives the same times. */
  finish(): { readonly durationMs: Millis; readonly phases: Partial<Record<Phase, Millis>> } {
    const now = (this.ended ??= performance.now());
    this.count(now);
    this.phaseBegan = null;
    return { durationMs: now - this.began, phases: { ...this.phases } };
  }

  private count(now: Millis): void {
    if (this.phaseBegan !== null) this.phases[this.phase] = (this.phases[this.phase] ?? 0) + now - this.phaseBegan;
  }
}
