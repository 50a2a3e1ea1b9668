// The errors of rules, at any broker. Only the leader of the control group evaluates rules, so the others ask it.
import { describeError } from '../../../core/base/errors.ts';
import type { Leader } from '../../base/api/leader.ts';
import { failingRules, type RuleRuns } from './rule-runs.ts';

/** A path of the method `Prometheus` that only brokers ask for. */
export const RULE_ERRORS_PATH = 'vedette/rule-errors';

export interface RunsByKind {
  readonly alerts: { readonly runs: RuleRuns };
  readonly recordingRules: { readonly runs: RuleRuns };
}

type Kind = 'alert' | 'recording';

interface AllErrors extends Record<Kind, ReturnType<typeof failingRules>> {
  /** The idle alert rules. */
  readonly idle: readonly string[];
}

export const ownRuleErrors = ({ alerts, recordingRules }: RunsByKind): AllErrors => ({
  alert: failingRules(alerts.runs),
  recording: failingRules(recordingRules.runs),
  idle: alerts.runs.idle(),
});

/** Gives the fields that an answer about a rule gains. It has none while the rule works. */
export type HealthOf = (name: string) => {
  readonly error?: string;
  readonly errorUnknown?: string;
  readonly idle?: true;
};

/** Never rejects: without a leader, the rules can still be listed. */
export type AskRuleErrors = (kind: Kind) => Promise<HealthOf>;

export function createRuleErrors(leader: Leader, own: () => RunsByKind): AskRuleErrors {
  /** Resolves to a text if the errors are not known. */
  async function ask(): Promise<AllErrors | string> {
    if (leader.isLeading()) return ownRuleErrors(own());
    if (!leader.isElsewhere()) return 'this broker reaches no leader';
    const { status, body } = await leader.ask.prometheus({ path: RULE_ERRORS_PATH });
    if (status !== 200) return `the leader answers with status ${status}`;
    return (JSON.parse(new TextDecoder().decode(body)) as { data: AllErrors }).data;
  }

  return async (kind) => {
    const all = await ask().catch((error: unknown) => `the leader does not answer: ${describeError(error)}`);
    if (typeof all === 'string') return () => ({ errorUnknown: all });
    const errors = new Map(all[kind]);
    const idle = new Set(kind === 'alert' ? all.idle : []);
    return (name) => ({
      ...(errors.has(name) && { error: errors.get(name) ?? '' }),
      ...(idle.has(name) && { idle: true }),
    });
  };
}

/** Lists rules with their errors. */
export async function withHealth<Rule extends { readonly name: string }>(
  list: () => readonly Rule[],
  health: Promise<HealthOf>,
): Promise<{ readonly items: (Rule & ReturnType<HealthOf>)[] }> {
  const healthOf = await health;
  return { items: list().map((rule) => ({ ...rule, ...healthOf(rule.name) })) };
}
