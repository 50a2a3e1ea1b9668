// A failed scrape of a found service sets `up` to 0, and often the service's own metric, too. Then its error names the service.
// Brokers go by this text when they leave the outage to that one's rule, so it must not change.
import { describeError } from '../../base/errors.ts';

export class ServiceDown extends Error {
  /** The series that are 0 now, as a page would name them. */
  zeros: readonly string[];

  constructor(service: string, error: unknown, zeros: readonly string[]) {
    super(`the agent cannot read ${service}: ${describeError(error)}`);
    this.zeros = zeros;
  }
}
