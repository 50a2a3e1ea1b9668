// Decides what the tries of a check or a script mean to one agent. A run is a try, and the tries that repeat it after a failure.
//
//   tries   ✓ ✗✓ ✓ ✓ ✓   ✗✗ ✗ ✓ ✓ ✓   ✗✓ ✓ ✗✓ ✓ ✗✓ ✓ ✓ ✓ ✓ ✓
//   vote    up            down up     up         down      up
//
// Invariant: repeating never hides a service that fails again and again, such as a site with one dead server of two.
import { invalidArgument } from './errors.ts';
import { limits } from './limits.ts';

const { unsteadyFailures, steadyRuns, recoveryRuns, retriesMax } = limits.checks;

/** Files and flags give the number as a text. */
export function retriesOf(written: unknown): number {
  const isWhole = ['number', 'string'].includes(typeof written) && /^\d+$/.test(String(written));
  if (isWhole && Number(written) <= retriesMax) return Number(written);
  throw invalidArgument(
    'retries',
    `retries is ${JSON.stringify(written)}; it must be a whole number from 0 to ${retriesMax}`,
  );
}

export class Tries {
  private readonly retries: number;
  /** The failed tries since the last good one. */
  private failed = 0;
  /** The times that the service has begun to fail since it was last steady. */
  private failures: number;
  /** The runs in a row without a failed try. */
  private goodRuns = 0;
  private isRepeating = false;
  private reason = '';

  constructor(retries: number, isUnsteady = false) {
    this.retries = retries;
    this.failures = isUnsteady && retries > 0 ? unsteadyFailures : 0;
  }

  isUnsteady(): boolean {
    return this.failures >= unsteadyFailures;
  }

  /** Returns the result that counts, or null if the try must be repeated. */
  judge<Try extends { readonly up: boolean; readonly reason: string }>(result: Try): Try | null {
    if (this.retries === 0) return result;
    if (result.up) {
      const needed = this.isUnsteady() ? recoveryRuns : steadyRuns;
      if (!this.isRepeating && ++this.goodRuns >= needed) this.failures = 0;
      this.failed = 0;
    } else {
      if (this.failed++ === 0) this.failures++;
      this.goodRuns = 0;
      this.reason = result.reason;
    }
    this.isRepeating = !result.up && this.failed <= this.retries;
    if (this.isRepeating) return null;
    return result.up && this.isUnsteady()
      ? { ...result, up: false, reason: `${this.reason}, again and again` }
      : result;
  }
}
