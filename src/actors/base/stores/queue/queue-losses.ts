// Counts the rows that a queue has lost, and keeps the last reason for the agent's alert.

/** Each loss is a new object. */
export interface QueueLoss {
  readonly reason: string;
}

export class QueueLosses {
  rows = 0;
  last: QueueLoss | null;
  readonly #warn: (message: string) => void;

  /** @param damage the reason why rows of an earlier run are lost, or ''. */
  constructor(damage: string, warn: (message: string) => void) {
    this.last = damage === '' ? null : { reason: damage };
    this.#warn = warn;
  }

  add(rows: number, reason: string): void {
    this.rows += rows;
    if (rows > 0) this.last = { reason };
    this.#warn(`dropped ${rows} unsent rows: ${reason}`);
  }
}
