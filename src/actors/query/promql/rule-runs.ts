// The latest evaluation of each rule. Only the broker that evaluates the rules has them; the others ask it (rule-errors.ts).
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { doing } from '../../../streams/activity.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { cutText } from '../../../core/base/text/cut-text.ts';

interface NamedRule {
  readonly name: string;
  readonly off?: boolean;
}

export interface RuleRun {
  /** A changed rule is a new object. */
  readonly rule: NamedRule;
  /** The time for which the rule was evaluated. */
  readonly atMs: Millis;
  readonly tookMs: Millis;
  /** '' if the evaluation succeeded. */
  readonly error: string;
}

export interface RuleRuns {
  /** The latest run of the rule with this name, perhaps of an earlier version of it. */
  get(name: string): RuleRun | undefined;
  /** The error of each rule that is on and not idle: '' if it works, and null if it has not been evaluated here since it was changed. */
  errors(): ReadonlyMap<string, string | null>;
  /** The names of the rules that are not evaluated, because nobody runs their service. */
  idle(): string[];
  /** The evaluations that have failed since this broker started. */
  failures(): number;
}

export interface RuleRunner<Rule> {
  readonly runs: RuleRuns;
  /** Evaluates a rule, and records its error. It never rejects, or a rule that triggers a bug would crash one leader after another. */
  run(rule: Rule, atMs: Millis, evaluate: () => Promise<unknown>): Promise<void>;
  clear(): void;
}

export interface RuleRunnerPorts<Rule> {
  readonly kind: 'alert rule' | 'recording rule';
  readonly rules: () => ReadonlyMap<string, Rule>;
  /** Those that are not idle; by default, all. */
  readonly inUse?: () => ReadonlyMap<string, Rule>;
  readonly isLeading: () => boolean;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly onFailure?: (rule: Rule) => void;
}

export function createRuleRunner<Rule extends NamedRule>(ports: RuleRunnerPorts<Rule>): RuleRunner<Rule> {
  const { kind, rules, inUse = rules, isLeading, clock, warn, onFailure } = ports;
  const runs = new Map<string, RuleRun>();
  let failures = 0;

  function errors(): ReadonlyMap<string, string | null> {
    const all = inUse();
    for (const name of runs.keys()) if (!all.has(name)) runs.delete(name);
    const found = new Map<string, string | null>();
    for (const [name, rule] of all) {
      const run = runs.get(name);
      if (rule.off !== true) found.set(name, run?.rule === rule ? run.error : null);
    }
    return found;
  }

  function idle(): string[] {
    const used = isLeading() ? inUse() : rules();
    return [...rules().keys()].filter((name) => !used.has(name));
  }

  return {
    runs: { get: (name) => runs.get(name), errors, idle, failures: () => failures },
    async run(rule, atMs, evaluate) {
      const [{ name }, began] = [rule, clock.monotonic()];
      let error = '';
      doing('rules');
      try {
        await evaluate();
      } catch (failure) {
        const text = failure instanceof VedetteError ? failure.message : `internal error: ${describeError(failure)}`;
        error = cutText(text || 'unknown error', limits.alerts.textMax);
      }
      if (!isLeading()) return;
      if (error !== (runs.get(name)?.error ?? ''))
        warn(error === '' ? `${kind} ${name} works again` : `${kind} ${name} fails: ${error}`);
      runs.set(name, { rule, atMs, tookMs: clock.monotonic() - began, error });
      if (error === '') return;
      failures++;
      onFailure?.(rule);
    },
    clear: () => runs.clear(),
  };
}

/** The names and errors of the rules that fail. */
export const failingRules = (runs: RuleRuns): [name: string, error: string][] =>
  [...runs.errors()].flatMap(([name, error]) => (error ? [[name, error] as [string, string]] : []));
