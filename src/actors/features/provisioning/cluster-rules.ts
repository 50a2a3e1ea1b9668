// Makes the stored rules equal to the PrometheusRules of a cluster.
//
// Invariants
//   1. Only rules that came from such an object are replaced or deleted. Any other rule keeps its name.
//   2. The rules of an object with a mistake stay as they are, and so do those of a namespace that cannot be read.
import { isDeepStrictEqual } from 'node:util';
import type { RuleJson } from '../../../core/alerts/rules/rule.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { withTexts } from '../../../core/host/kubernetes/monitors/spec.ts';
import { keyOf } from '../../../core/host/kubernetes/objects.ts';
import { CLUSTER_SOURCE, objectBehind, sourceOf } from '../../../core/host/kubernetes/rule-source.ts';
import { type Json, objectOf } from '../../../core/base/text/loose-json.ts';
import type { AskBrokers } from '../../base/api/table/json.ts';
import type { Path } from '../../base/stores/yaml-documents.ts';
import { readSection } from './plan-changes.ts';
import { fromPrometheus, type ImportedRule, type Reporter } from './prometheus-rules.ts';
import { KINDS } from './rule-file.ts';
import { nameRules } from './rule-names.ts';
import { askAbout, checkCurrent, leavesOutcomeOpen } from './stored-documents.ts';

export interface RuleObject {
  /** `NAMESPACE/NAME`. */
  readonly key: string;
  /** Null if it has a mistake. */
  readonly rules: readonly ImportedRule[] | null;
  readonly problem: string;
}

/** One rule may keep timing out. If this many do so in a row, the brokers are in trouble. */
const FAILURES_MAX = 3;

const pathText = (path: Path): string =>
  path.map((part) => (typeof part === 'number' ? `[${part}]` : part && `.${part}`)).join('');

export function readRuleObject({ metadata, spec }: Json, recordEveryMs: number): RuleObject {
  const key = keyOf(objectOf(metadata)['namespace'], objectOf(metadata)['name']);
  const errors: string[] = [];
  const warnings: string[] = [];
  const add = (list: string[]) => (path: Path, name: string, text: string) =>
    void list.push(`spec${pathText(path)} (${name}): ${text}`);
  const reporter: Reporter = {
    note: add(warnings),
    warn: add(warnings),
    attempt(path, name, read) {
      try {
        return read();
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        return add(errors)(path, name, error.message);
      }
    },
  };
  const rules = fromPrometheus(objectOf(withTexts(spec)) as RuleJson, [], sourceOf(key), reporter, recordEveryMs);
  const unknown = Object.keys(objectOf(spec)).filter((name) => name !== 'groups');
  if (unknown.length > 0) warnings.push(`vedette does not support spec.${unknown.join(', spec.')}`);
  if (errors.length > 0)
    return { key, rules: null, problem: `PrometheusRule ${key} is not applied: ${errors.join('; ')}` };
  const problem = warnings.length === 0 ? '' : `PrometheusRule ${key} is applied, but ${warnings.join('; ')}`;
  return { key, rules, problem };
}

/**
 * Returns the rules that the brokers have not taken, as problems.
 * @param unread the namespaces whose objects are not known.
 * @throws VedetteError if the brokers cannot be asked.
 */
export async function applyRuleObjects(
  ask: AskBrokers,
  objects: readonly RuleObject[],
  unread: readonly string[],
  say: (message: string) => void,
): Promise<string[]> {
  const broken = new Set(objects.flatMap(({ key, rules }) => (rules === null ? key : [])));
  const problems: string[] = [];
  let failures = 0;
  function isOwn(rule: unknown): boolean {
    const key = objectBehind(rule);
    return key !== null && !broken.has(key) && !unread.some((namespace) => key.startsWith(`${namespace}/`));
  }
  for (const section of ['recording', 'rules'] as const) {
    const { answer, items, contents } = await readSection(ask, section);
    checkCurrent(answer, 'no rule is changed');
    async function change(method: 'PUT' | 'DELETE', name: string, rule: RuleJson | undefined): Promise<void> {
      // With the version, a rule that somebody has stored meanwhile is not replaced.
      const body = method === 'PUT' ? { ...rule, version: items.get(name)?.['version'] ?? 0 } : undefined;
      const verb = method === 'PUT' ? 'stored' : 'deleted';
      try {
        await askAbout(ask, KINDS[section], method, name, body);
        say(`${name} of ${objectBehind(rule)} is ${verb}`);
        failures = 0;
      } catch (error) {
        if (!(error instanceof VedetteError) || (leavesOutcomeOpen(error) && ++failures >= FAILURES_MAX)) throw error;
        problems.push(`PrometheusRule ${objectBehind(rule)}: ${name} is not ${verb}: ${error.message}`);
      }
    }
    const { named, leftOver } = nameRules(
      objects.flatMap(({ rules }) => rules?.filter(({ kind }) => kind === section) ?? []),
      {
        stored: contents,
        reserved: [...contents].flatMap(([name, rule]) => (isOwn(rule) ? [] : name)),
        sources: new Set([CLUSTER_SOURCE]),
        exists: () => true,
      },
    );
    for (const [name, rule] of named) if (!isDeepStrictEqual(rule, contents.get(name))) await change('PUT', name, rule);
    for (const name of leftOver) await change('DELETE', name, contents.get(name));
  }
  return problems;
}
