// Follows the waits that agents report with --connections, from the host or the URL of an alert to their end.
import type { AgreedAlert } from '../../core/alerts/alert-log.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import type { FoundWaits } from '../../core/waits/waited.ts';

export interface Waits {
  /** False if `find` would find nothing, whatever the agents report. It may be true for an alert without a host. */
  mayWait(alert: AgreedAlert, rule: Rule): boolean;
  /** Resolves to null if nothing waits, or if it is unclear for what. Never rejects. */
  find(alert: AgreedAlert, rule: Rule, signal: AbortSignal): Promise<FoundWaits | null>;
}

export const NO_WAITS: Waits = { mayWait: () => false, find: async () => null };
