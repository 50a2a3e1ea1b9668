// Decides when the reason for a host's rejected rows is shown. Heartbeats bring the reasons from the brokers that rejected the rows.
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import type { HostHeartbeat } from '../../../../streams/envelope.ts';

export interface HostRejections {
  /**
   * Returns the reason to show from now on, or ''. It ends when rows were stored after the last rejection, and `quietMs` have passed without
   * another one. So it stays while only some rows are rejected.
   * @param shown the reason in the host's record.
   */
  after(beat: HostHeartbeat, shown: string, times: { at: Millis; withoutRowsMs: Millis; quietMs: Millis }): string;
  forget(host: HostId): void;
}

/** A reason may have a timestamp. Each change would be an entry in the log. */
const withoutNumbers = (reason: string): string => reason.replace(/\d+/g, '');

export function createHostRejections(): HostRejections {
  const rejectedAt = new Map<HostId, Millis>();
  return {
    after({ host, rejection = '' }, shown, { at, withoutRowsMs, quietMs }) {
      // A new leader does not know when the last one heard of it.
      if (rejection !== '' || (shown !== '' && !rejectedAt.has(host))) rejectedAt.set(host, at);
      if (rejection !== '') return withoutNumbers(rejection) === withoutNumbers(shown) ? shown : rejection;
      const sinceMs = at - (rejectedAt.get(host) ?? at);
      return sinceMs >= quietMs && withoutRowsMs < sinceMs ? '' : shown;
    },
    forget: (host) => void rejectedAt.delete(host),
  };
}
