// Asks the brokers for all that `coverageOf` needs.
import { describeError } from '../../../core/base/errors.ts';
import { type Covered, coverageOf } from '../../../core/host/services/coverage.ts';
import type { AskBrokers } from '../../common/ask-brokers.ts';

export interface Coverage {
  readonly services: readonly Covered[];
  readonly hostIds: readonly string[];
  /** Why the list is incomplete; '' if it is not. */
  readonly lacking: string;
}

export async function fetchCoverage(ask: AskBrokers): Promise<Coverage> {
  const { hosts, reason } = await ask('GET /api/v1/hosts');
  const { alerts, complete } = await ask('GET /api/v1/alerts');
  const { dismissals, incompleteReason } = await ask('GET /api/v1/services/dismissals').catch((error: unknown) => ({
    dismissals: [],
    incompleteReason: describeError(error),
  }));
  return {
    services: coverageOf(hosts, dismissals, alerts),
    hostIds: hosts.map(({ hostId }) => hostId),
    lacking: reason || incompleteReason || (complete ? '' : 'the alerts are not all known'),
  };
}
