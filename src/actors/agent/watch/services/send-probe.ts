// Sends one probe to a server.
import { setMaxListeners } from 'node:events';
import type { Duplex } from 'node:stream';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type Verdict, verdictOf, type Way } from '../../../../core/host/services/probe.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { whenAborted } from '../../../../streams/run-work.ts';
import { isClosedUnread, type Network } from './reader.ts';

export interface ProbePorts extends Pick<Network, 'connect'> {
  readonly clock: Clock;
}

export type Outcome =
  | Verdict
  | { readonly kind: 'silent' | 'unreachable'; readonly cause: string }
  /** It has begun an answer that the probe does not know, and keeps the connection open. */
  | { readonly kind: 'stalled' }
  /** It has closed the connection without a byte. */
  | { readonly kind: 'closed' }
  /** It speaks TLS, but not with the agent, which has no certificate. */
  | { readonly kind: 'guarded' }
  /** The probe does not know its answer, or may not use its socket. */
  | { readonly kind: 'unfit' };

const { answerBytesMax } = limits.services.probe;

function outcomeOfError(error: unknown): Outcome {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (/SSL.*alert/is.test(`${code} ${String(error)}`)) return { kind: 'guarded' };
  if (/^(?:ERR_SSL|EPROTO|EACCES|EMFILE)/.test(code)) return { kind: 'unfit' };
  return isClosedUnread(error) ? { kind: 'closed' } : { kind: 'unreachable', cause: describeError(error) };
}

function exchange(socket: Duplex, { probe, hasTls }: Way, timeout: AbortSignal, silent: Outcome): Promise<Outcome> {
  return new Promise((resolve) => {
    let answer = '';
    const end = (outcome: Outcome): void => resolve(answer === '' ? outcome : { kind: 'unfit' });
    // With TLS 1.3, a server rejects a client after the handshake.
    const closed = (): void => end({ kind: probe.expect === undefined ? 'up' : hasTls ? 'guarded' : 'closed' });
    socket.on('end', closed).on('error', closed);
    socket.on('data', (piece: Buffer) => {
      answer += piece.toString('latin1');
      const verdict = verdictOf(probe, answer);
      if (verdict !== undefined) resolve(verdict);
      if (answer.length > answerBytesMax) socket.destroy(new Error('its answer is too long'));
    });
    // This comes before the error with which the timeout closes the socket.
    whenAborted(timeout, () => resolve(answer === '' ? silent : { kind: 'stalled' }));
    if (probe.send !== undefined) socket.write(probe.send, 'latin1');
    if (probe.expect === undefined) socket.end();
  });
}

/** @param connections are opened in turn and held, until one gets another outcome than `up`. */
export async function sendProbe(ports: ProbePorts, way: Way, waitMs: Millis, connections = 1): Promise<Outcome> {
  const closing = new AbortController();
  setMaxListeners(2 * connections, closing.signal);
  const timer = ports.clock.after(waitMs, () => closing.abort());
  const silent: Outcome = { kind: 'silent', cause: `no answer in ${waitMs / 1000} s` };
  const sockets: Duplex[] = [];
  let outcome: Outcome = { kind: 'up' };
  try {
    while (sockets.length < connections && outcome.kind === 'up') {
      const socket = await ports.connect(way.address, closing.signal, way.hasTls);
      sockets.push(socket);
      outcome = await exchange(socket, way, closing.signal, silent);
    }
  } catch (error) {
    outcome = closing.signal.aborted ? silent : outcomeOfError(error);
  }
  // The server closes first, because it may log a reset. If it does not, the timer closes the connection.
  const ends = sockets
    .filter((socket) => !socket.destroyed)
    .map((socket) => new Promise((resolve) => socket.once('close', resolve)));
  for (const socket of sockets) if (socket.writable) socket.end(way.probe.goodbye, 'latin1');
  void Promise.all(ends).then(() => timer.cancel());
  return outcome;
}
