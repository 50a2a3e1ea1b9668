// Counts the samples that this broker has refused for good, by whatever way they came. Its report to the other brokers has the recent
// ones (broker/overload-watch.ts), and the leader raises `samples-refused` from all reports.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { hideSecrets } from '../../../core/base/net/secrets.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';
import { type Cause, CAUSES, type Refused } from '../../../core/data/protocols/refusals.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface RefusalLog {
  /** Its reason begins with the way by which the samples came, as in `of OTLP: …`. */
  readonly note: (refused: Refused) => void;
  /** For each cause, the count since its last long pause, and the last reason. */
  recent(): Refused[];
  /** For each cause, the count since the start of the broker. */
  readonly totals: ReadonlyMap<Cause, number>;
}

const { refusedForMs, reasonLengthMax } = limits.protocols;

export function createRefusalLog(clock: Clock): RefusalLog {
  const totals = new Map(CAUSES.map((cause) => [cause, 0]));
  const recent = new Map<Cause, { readonly refused: Refused; readonly at: Millis }>();

  function forgetOld(): void {
    for (const [cause, { at }] of recent) if (clock.monotonic() - at >= refusedForMs) recent.delete(cause);
  }

  return {
    totals,
    note({ cause, count, reason }) {
      forgetOld();
      totals.set(cause, (totals.get(cause) ?? 0) + count);
      // A reason may quote any bytes of a request.
      const text = hideSecrets(cutText(reason, reasonLengthMax)).replace(/[\p{Cc}\p{Cs}]/gu, '?');
      const refused = { cause, count: count + (recent.get(cause)?.refused.count ?? 0), reason: text };
      recent.set(cause, { refused, at: clock.monotonic() });
    },
    recent() {
      forgetOld();
      return Array.from(recent.values(), ({ refused }) => refused);
    },
  };
}
