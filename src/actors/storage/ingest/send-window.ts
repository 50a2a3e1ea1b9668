// Limits the number of unacknowledged batches of an agent. Like the congestion window of TCP, the limit grows while acknowledgements are
// fast, and shrinks when they are slow. So under overload, rows wait on the agents and not in the queues of the brokers.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';

const { windowBatches, windowStart, windowMin, quickAckMs, slowAckMs, floodBytes } = limits.ingest;
const SHRINK = 0.7;

export class SendWindow {
  #size: number = windowStart;
  /** Batches up to this one were sent before the window last shrank, so slow acknowledgements of them do not count again. */
  #lastBeforeShrink = 0;

  get batches(): number {
    return Math.floor(this.#size);
  }

  /**
   * @param newest the last batch that was received.
   * @param waitingBytes the unacknowledged bytes of this session. If there are few, this session is not the cause of the delay.
   */
  acknowledged(sequence: number, newest: number, afterMs: Millis, waitingBytes: number): void {
    if (afterMs < quickAckMs) this.#size = Math.min(windowBatches, this.#size + 1 / this.#size);
    else if (afterMs > slowAckMs && waitingBytes > floodBytes && sequence > this.#lastBeforeShrink) {
      this.#size = Math.max(windowMin, this.#size * SHRINK);
      this.#lastBeforeShrink = newest;
    }
  }
}
