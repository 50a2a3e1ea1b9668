// The samples that were not stored, counted by their cause. The sender is told the first reason, and an alert tells each cause.
import type { vedette } from '../proto/proto.ts';

/** `request` counts whole requests. `rows` and `computed` have all refused samples of rows and of recording rules. */
export const CAUSES = ['too-old', 'too-new', 'labels', 'value', 'series-limit', 'request', 'rows', 'computed'] as const;
export type Cause = (typeof CAUSES)[number];

export interface Refused {
  readonly cause: Cause;
  readonly count: number;
  /** Why one of them was refused. */
  readonly reason: string;
}

/** A later release may have further causes. They must raise an alert, too. */
export const refusedFromProto = ({ cause, count, reason }: vedette.v1.IRefusedSamples): Refused => ({
  cause: CAUSES.find((known) => known === cause) ?? 'value',
  count: count ?? 0,
  reason: reason ?? '',
});

export class Refusals {
  readonly #byCause = new Map<Cause, { readonly cause: Cause; count: number; readonly reason: string }>();

  /** @param reason counts only if it is the first of its cause. */
  add(cause: Cause, count: number, reason: string): void {
    const known = this.#byCause.get(cause);
    if (known !== undefined) known.count += count;
    else if (count > 0) this.#byCause.set(cause, { cause, count, reason });
  }

  has(cause: Cause): boolean {
    return this.#byCause.has(cause);
  }

  get all(): Refused[] {
    return [...this.#byCause.values()];
  }

  get count(): number {
    return this.all.reduce((sum, { count }) => sum + count, 0);
  }

  /** The first reason; '' if there is none. */
  get reason(): string {
    return this.all[0]?.reason ?? '';
  }
}
