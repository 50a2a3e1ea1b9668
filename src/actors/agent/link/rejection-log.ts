// Counts the frames that brokers reject, and logs the reasons without flooding the log.
import type { Millis } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';

interface RejectionLogPorts {
  /** The name of the sender, for a rejection that names no host. */
  readonly name: string;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** Rejections with the same code are logged at most once in this time. */
const SILENCE_MS = 60_000;

export class RejectionLog {
  /** The number of rejected frames, logged or not. */
  frames = 0;
  readonly #ports: RejectionLogPorts;
  /** When each code was last logged. */
  readonly #loggedAt = new Map<string, Millis>();

  constructor(ports: RejectionLogPorts) {
    this.#ports = ports;
  }

  /** A rejection whose `sequence` is 0 names no batch. It is only a warning, and is not counted. */
  add({ code, reason, hostId, sequence }: vedette.v1.IRejection): void {
    const { name, clock, warn } = this.#ports;
    const isWarning = (sequence ?? 0) === 0;
    if (!isWarning) this.frames++;
    const now = clock.monotonic();
    const key = code ?? '';
    if (now - (this.#loggedAt.get(key) ?? Number.NEGATIVE_INFINITY) < SILENCE_MS) return;
    this.#loggedAt.set(key, now);
    if (isWarning) warn(reason ?? '');
    else warn(`the broker rejected rows of ${hostId || name} (${key}): ${reason}`);
  }
}
