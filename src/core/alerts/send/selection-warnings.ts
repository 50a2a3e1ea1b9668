// Warnings about the labels and matchers with which silences and receivers select alerts. They are no errors, because a host with such a
// label may come later.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { foreignLabelHint } from '../../base/text/foreign-patterns.ts';
import { instanceName } from '../../base/instances.ts';
import { spellingsOf, splitValues } from '../../data/model/labels.ts';
import { compileGlob } from '../../data/model/names.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { builtInAlerts } from '../rules/built-in.ts';
import { type LabelMatcher, matcherText, nameText, parseMatchers } from './matchers.ts';
import type { Match } from './routing.ts';
import type { Rule } from '../rules/rule.ts';
import type { Labels, Selectable } from './selection.ts';
import { foreignNameWarnings, type KnownNames, USE_MATCHERS, WARNINGS_MAX } from '../rules/warnings.ts';

export interface LabelSources {
  /** Null if the brokers cannot be asked. */
  readonly names: KnownNames | null;
  /** Null without a cluster. */
  readonly rules: readonly Rule[] | null;
  readonly alerts: readonly Selectable[];
}

/** The values that alerts have, or may get, in a label. Null if a template can give it any value, or if the hosts are not known. */
function valuesOf({ names, rules, alerts }: LabelSources, label: string): string[] | null {
  if (rules === null) return null;
  const isLabel = spellingsOf(label);
  const within = (labels: Labels) => Object.entries(labels).flatMap(([name, value]) => (isLabel(name) ? value : []));
  const ofRules = rules.flatMap(({ name, severity, prometheus }) =>
    within({ alertname: prometheus?.name ?? name, severity, ...prometheus?.labels }),
  );
  if (ofRules.some((value) => value.includes('{{'))) return null;
  if (names === null && !isLabel('severity') && !isLabel('alertname')) return null;
  return [
    ...ofRules,
    ...alerts.flatMap(({ labels, hostLabels }) => [...within(labels), ...within(hostLabels).flatMap(splitValues)]),
    ...[...(names?.labels ?? [])].flatMap(([name, values]) => (isLabel(name) ? [...values] : [])),
    ...(isLabel('alertname') ? builtInAlerts : []),
    ...(isLabel('instance') ? (names?.hosts ?? []).flatMap((host) => [instanceName(host), shownName(host)]) : []),
  ];
}

const labelNamesOf = ({ names, alerts }: LabelSources): string[] => [
  ...new Set([
    ...['alertname', 'instance', 'severity', ...(names?.labels?.keys() ?? [])],
    ...alerts.flatMap(({ labels, hostLabels }) => Object.keys({ ...labels, ...hostLabels })),
  ]),
];

function labelWarning(name: string, pattern: string, sources: LabelSources): string[] {
  const values = valuesOf(sources, name);
  const hint = foreignLabelHint(name, pattern, USE_MATCHERS);
  if (values === null) return hint === '' ? [] : [`labels has ${name}=${pattern}: ${hint}`];
  if (hint === '' && pattern === '') return [];
  if (values.some(compileGlob(pattern))) return [];
  const advice = hint === '' ? didYouMean(pattern, values, '') : `: ${hint}`;
  return [`no host and no active alert has the label ${name}=${pattern}${advice}`];
}

/** Says how the value of a matcher is misread; '' if nothing points to that. */
function matcherHint({ op, value }: LabelMatcher): string {
  if (/^(['`]).*\1$/s.test(value)) return 'only double quotes are quotes';
  if (/^[=~!]/.test(value)) return 'the operators are = != =~ and !~';
  if (op.endsWith('~'))
    return /[\w-]\*/.test(value.replace(/\\./g, '.'))
      ? 'in a regular expression, any text is .*'
      : /,(?!\d*\})/.test(value)
        ? 'in a regular expression, | separates the choices'
        : '';
  return /[|*^$,\\[(]|\.\+/.test(value) ? `${op} compares the exact text; ${op[0]}~ takes a regular expression` : '';
}

function matcherWarning(matcher: LabelMatcher, sources: LabelSources): string[] {
  const { label, op, value, matches } = matcher;
  const values = valuesOf(sources, label);
  const [text, hint] = [matcherText(matcher), matcherHint(matcher)];
  if (values === null) return hint === '' ? [] : [`matchers has ${text}: ${hint}`];
  // To exclude a label or a value that does not exist yet is usual. It is worth a warning only if it looks misread or misspelt.
  const meant = values.length === 0 && matches('') ? didYouMean(label, labelNamesOf(sources), '') : '';
  if (meant !== '') return [`${text} excludes nothing: no host and no active alert has the label ${label}${meant}`];
  if (op.startsWith('!')) {
    const advice = hint === '' ? didYouMean(value, values, '') : `: ${hint}`;
    return advice !== '' && values.every(matches) ? [`${text} excludes nothing${advice}`] : [];
  }
  if (matches('') || values.some(matches)) return [];
  return [`no host and no active alert has ${text}${hint === '' ? didYouMean(value, values, '') : `: ${hint}`}`];
}

/** All matchers must fit, but two with different values for one label are often meant as a choice. */
function conflictWarnings(matchers: readonly LabelMatcher[]): string[] {
  return matchers.flatMap((one, at) => {
    const conflicts = (other: LabelMatcher, otherAt: number) =>
      other.label === one.label && !other.matches(one.value) && (other.op !== '=' || otherAt > at);
    const other = one.op === '=' ? matchers.find(conflicts) : undefined;
    return other === undefined
      ? []
      : `no alert can have both ${matcherText(one)} and ${matcherText(other)}; for a choice, write ${nameText(one.label)}=~"a|b"`;
  });
}

export function selectorWarnings(
  { labels = {}, matchers: texts = [] }: { readonly labels?: Labels; readonly matchers?: readonly string[] },
  sources: LabelSources,
): string[] {
  const matchers = parseMatchers(texts);
  return [
    ...conflictWarnings(matchers),
    ...Object.entries(labels)
      .slice(0, 10 * WARNINGS_MAX)
      .flatMap(([name, pattern]) => labelWarning(name, pattern, sources)),
    ...matchers.flatMap((matcher) => matcherWarning(matcher, sources)),
  ].slice(0, WARNINGS_MAX);
}

/** A label that no alert has is equal in all of them. So a misspelt one makes an inhibition hold back too much. */
export const equalWarnings = (equal: readonly string[], sources: LabelSources): string[] =>
  equal
    .filter((label) => valuesOf(sources, label)?.length === 0)
    .map(
      (label) =>
        `equal: no host and no active alert has the label ${label}, and alerts that both lack it count as equal${didYouMean(label, labelNamesOf(sources), '')}`,
    );

/** The warnings about a receiver's `match` that need no cluster. */
export const formWarnings = (match: Match): string[] => [
  ...foreignNameWarnings('severity', match.severity ?? [], USE_MATCHERS),
  ...foreignNameWarnings('hosts', match.hosts ?? [], USE_MATCHERS),
  ...selectorWarnings(match, { names: null, rules: null, alerts: [] }),
];
