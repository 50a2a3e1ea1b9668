// A failed scrape of a found service sets `up` to 0, and often the service's own metric, too. Then its error names the service, and brokers
// leave the outage to that one's rule. Older agents lack the metric and this text. Brokers and agents of all releases must agree on it.
import { describeError } from '../../base/errors.ts';

export const errorPrefixOf = (service: string): string => `the agent cannot read ${service}: `;

export class ServiceDown extends Error {
  /** The series that are 0 now, as a page would name them. */
  zeros: readonly string[];

  constructor(service: string, error: unknown, zeros: readonly string[]) {
    super(errorPrefixOf(service) + describeError(error));
    this.zeros = zeros;
  }
}
