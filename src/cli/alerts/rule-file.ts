// Rules and receivers in a YAML or JSON file:
//
//   rules:
//     busy-builds: { metric: system.cpu.utilization, hosts: [build-*], threshold: 60 %, for: 10m }
//   receivers:
//     ops: { url: https://hooks.slack.com/services/… }
//
// Rule files of Prometheus are read, too (prometheus-rules.ts).
import { readFileSync } from 'node:fs';
import { isMap, isPair, isSeq, LineCounter, parseDocument } from 'yaml';
import { BUILT_IN_METRICS, withBuiltIn } from '../../core/alerts/built-in.ts';
import { parseReceiver, warningsAboutReceiver } from '../../core/alerts/receiver.ts';
import { parseRule } from '../../core/alerts/rule.ts';
import { receiverWarnings, ruleWarnings } from '../../core/alerts/warnings.ts';
import { describeError, invalidArgument, VedetteError } from '../../core/errors.ts';
import { hostMetrics } from '../../core/host-metrics.ts';
import { checkConverted, checkGroup, fromPrometheus } from './prometheus-rules.ts';

export interface RuleFile {
  readonly rules: Readonly<Record<string, unknown>>;
  readonly receivers: Readonly<Record<string, unknown>>;
  /** Recording rules, which only files of Prometheus have. */
  readonly recording: Readonly<Record<string, unknown>>;
  /** `FILE:LINE: what is wrong`. */
  readonly problems: readonly string[];
  /** Warnings that brokers would give, too. */
  readonly warnings: readonly string[];
  /** Warnings about fields of Prometheus that have no effect. Brokers do not see these fields. */
  readonly ignored: readonly string[];
}

const SECTIONS = ['rules', 'receivers'] as const;
const MEASURED = { metrics: [...Object.keys(hostMetrics), ...BUILT_IN_METRICS] };

export function readRuleFile(path: string): RuleFile {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw invalidArgument('words', describeError(error));
  }
  return parseRuleFile(text, path);
}

/** @param path the name of the file, used only in messages. */
export function parseRuleFile(text: string, path: string): RuleFile {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, logLevel: 'error' });
  // The first error usually causes the others.
  const problems = document.errors
    .slice(0, 1)
    .map(({ pos, message }) => `${path}:${lines.linePos(pos[0]).line}: ${message}`);
  const warnings: string[] = [];
  let content: Record<string, unknown> | null = null;
  try {
    if (problems.length === 0) content = document.toJS() as typeof content;
  } catch (error) {
    // An alias that does not exist, or too many of them.
    problems.push(`${path}: ${describeError(error)}`);
  }
  if (content !== null && (typeof content !== 'object' || Array.isArray(content))) {
    problems.push(`${path}:1: a file has rules and receivers, or the groups of a Prometheus rule file`);
    content = null;
  }

  /** The line of the deepest key or item on this path that exists. */
  function lineOf(keys: readonly (string | number)[]): number {
    let [node, offset]: [unknown, number] = [document.contents, 0];
    for (const key of keys) {
      const items: readonly unknown[] = isMap(node) || isSeq(node) ? node.items : [];
      const item = isSeq(node) ? items[Number(key)] : items.find((pair) => isPair(pair) && String(pair.key) === key);
      if (item === undefined) break;
      const begin = (isPair(item) ? item.key : item) as { readonly range?: readonly number[] } | null;
      offset = begin?.range?.[0] ?? offset;
      node = isPair(item) ? item.value : item;
    }
    return lines.linePos(offset).line;
  }

  const sectionOf = (section: string) => (content?.[section] ?? {}) as Record<string, unknown>;

  function check(section: string, name: string, written: unknown): void {
    try {
      if (section === 'receivers')
        for (const warning of warningsAboutReceiver(parseReceiver(written)))
          warnings.push(`${path}:${lineOf([section, name])}: ${name}: ${warning}`);
      else {
        const rule = parseRule(name, withBuiltIn(name, written));
        const receivers = Object.keys(sectionOf('receivers'));
        const unknown = receivers.length === 0 ? [] : receiverWarnings(rule, receivers, 'this file has no receiver');
        for (const warning of [...ruleWarnings(rule, MEASURED), ...unknown])
          warnings.push(`${path}:${lineOf([section, name])}: ${name}: ${warning}`);
      }
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      problems.push(`${path}:${lineOf([section, name, error.field ?? ''])}: ${name}: ${error.message}`);
    }
  }

  if (content !== null && 'groups' in content) {
    const groups: unknown = content['groups'];
    const ignored: string[] = [];
    function report(place: readonly (string | number)[], name: string, checkPart: () => readonly string[]): void {
      try {
        for (const field of checkPart())
          ignored.push(`${path}:${lineOf([...place, field])}: ${name}: ${field} is not supported, and has no effect`);
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        problems.push(`${path}:${lineOf([...place, error.field ?? ''])}: ${name}: ${error.message}`);
      }
    }
    if (Array.isArray(groups))
      for (const [at, group] of groups.entries()) report(['groups', at], 'group', () => checkGroup(group));
    const converted = fromPrometheus(groups);
    const recorded = new Set<string>();
    for (const rule of converted)
      report(rule.path, rule.name || 'rule', () => {
        if (rule.kind === 'recording' && recorded.has(rule.name))
          throw invalidArgument('record', 'another rule records this metric, too; join their queries with "or"');
        if (rule.kind === 'recording') recorded.add(rule.name);
        return checkConverted(rule);
      });
    const bodiesOf = (kind: string) =>
      Object.fromEntries(converted.filter((rule) => rule.kind === kind).map(({ name, body }) => [name, body]));
    return { rules: bodiesOf('rules'), recording: bodiesOf('recording'), receivers: {}, problems, warnings, ignored };
  }

  for (const section of Object.keys(content ?? {}))
    if (!SECTIONS.some((known) => known === section))
      problems.push(`${path}:${lineOf([section])}: ${section}: a file has rules and receivers`);
  for (const section of SECTIONS)
    for (const [name, written] of Object.entries(sectionOf(section))) check(section, name, written);
  return {
    rules: Object.fromEntries(
      Object.entries(sectionOf('rules')).map(([name, rule]) => [name, withBuiltIn(name, rule)]),
    ),
    receivers: sectionOf('receivers'),
    recording: {},
    problems,
    warnings,
    ignored: [],
  };
}
