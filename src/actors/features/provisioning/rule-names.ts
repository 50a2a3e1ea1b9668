// Gives the rules of Prometheus their names in the cluster. There a name is unique, while Prometheus allows any number of equal ones.
//
// Invariants
//   1. A rule replaces a stored one only if it is a new version of it. Any other rule with the same name stays, and the new one gets a suffix.
//   2. A rule keeps its name when its file changes, because the ids of alerts and the silences have that name.
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { PrometheusFields } from '../../../core/alerts/rules/prometheus-fields.ts';
import { DECLARED_FIELDS, type RuleJson } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { objectBehind } from '../../../core/host/kubernetes/rule-source.ts';
import { isImportOfFirstRelease } from '../../../core/migrations/rules.ts';
import type { ImportedRule } from './prometheus-rules.ts';

export interface Naming {
  readonly named: ReadonlyMap<string, RuleJson>;
  /** Stored rules of these files that the files no longer have. */
  readonly leftOver: readonly string[];
  readonly warnings: readonly string[];
}

export interface Known {
  /** The stored and the built-in rules of one kind. */
  readonly stored: ReadonlyMap<string, RuleJson>;
  /** Other names that are being applied. */
  readonly reserved: Iterable<string>;
  /** The files and resources that are being applied. */
  readonly sources: ReadonlySet<string>;
  readonly exists: (path: string) => boolean;
}

interface Version {
  readonly body: RuleJson;
  readonly origin: Partial<PrometheusFields> | undefined;
}

const originOf = ({ prometheus }: RuleJson): Version['origin'] => (isObject(prometheus) ? prometheus : undefined);
const labelsOf = ({ body, origin }: Version): unknown => origin?.labels ?? body['labels'] ?? {};
/** A resource is `FILE#NAMESPACE/NAME`. */
const pathOf = (source = ''): string => source.replace(/#[\w./-]*$/, '');
const resourceOf = (source = ''): string => source.slice(pathOf(source).length);

function nameFrom(text: string): string {
  const name = text.replaceAll(/[^\p{L}\p{N}\p{M}._:-]+/gu, '-').replace(/^[\p{M}.-]+|-$/gu, '');
  return Array.from(name).slice(0, 90).join('');
}

/** @param rules of one kind. */
export function nameRules(rules: readonly ImportedRule[], { stored, reserved, sources, exists }: Known): Naming {
  const taken = new Set(reserved);
  /** The stored rules that nothing has replaced yet, by their name in Prometheus; under '' those without one. */
  const free = new Map<string, Map<string, Version>>();
  for (const [name, body] of stored)
    if (!taken.has(name))
      cached(free, originOf(body)?.name ?? '', () => new Map()).set(name, { body, origin: originOf(body) });
  const names = new Map<ImportedRule, string>();
  const warnings: string[] = [];

  type Test = (rule: ImportedRule, old: Version, name: string) => boolean;
  const sameQuery: Test = (rule, old) => rule.body['promql'] === old.body['promql'];
  const sameLabels: Test = ({ body }, old) =>
    isDeepStrictEqual(labelsOf({ body, origin: originOf(body) }), labelsOf(old));
  const sameFile: Test = ({ prometheus }, { origin }) => prometheus.file === origin?.file;
  const sameGroup: Test = ({ prometheus }, { origin }) => prometheus.group === origin?.group;
  const isGone: Test = (_, { origin }) => !sources.has(origin?.file ?? '') && !exists(pathOf(origin?.file));
  const isMoved: Test = (rule, old, name) =>
    sameGroup(rule, old, name) &&
    resourceOf(rule.prometheus.file) === resourceOf(old.origin?.file) &&
    (basename(pathOf(rule.prometheus.file)) === basename(pathOf(old.origin?.file)) || sameQuery(rule, old, name)) &&
    isGone(rule, old, name);
  const isOfFirstRelease: Test = (rule, old, name) => isImportOfFirstRelease(rule, name, old.body);

  function pair(tests: readonly Test[], key = (rule: ImportedRule) => rule.prometheus.name): void {
    for (const rule of rules) {
      const candidates = names.has(rule) ? undefined : free.get(key(rule));
      const [name, old] =
        [...(candidates ?? [])].find((entry) => tests.every((test) => test(rule, entry[1], entry[0]))) ?? [];
      if (name === undefined || old === undefined) continue;
      names.set(rule, name);
      candidates?.delete(name);
      if (old.origin !== undefined && !sameFile(rule, old, name) && !sameQuery(rule, old, name))
        warnings.push(
          `${name} replaces the rule from ${old.origin.file}, which seems to be an older copy of ${rule.prometheus.file}`,
        );
    }
  }
  // The closest matches come first, because a group may have a name several times, such as once for each severity.
  for (const place of [[sameFile, sameGroup], [isMoved]])
    for (const content of [[sameQuery, sameLabels], [sameLabels], [sameQuery], []]) pair([...place, ...content]);
  pair([sameFile, sameQuery]);
  pair([sameQuery, isOfFirstRelease], () => '');

  for (const name of stored.keys()) taken.add(name);
  const holders = new Map([...stored, ...[...names].map(([rule, name]) => [name, rule.body] as const)]);
  const named = new Map<string, RuleJson>();
  for (const rule of rules) {
    let name = names.get(rule);
    if (name === undefined) {
      const { file, group, labels } = rule.prometheus;
      const base = nameFrom(rule.prometheus.name) || 'rule';
      const holder = holders.get(base);
      const other = originOf(holder ?? {});
      const suffixes = [
        holder?.['severity'] !== rule.body['severity'] && labels['severity'],
        other?.group !== group && group,
      ];
      const choices = [base, ...suffixes.map((suffix) => (suffix ? nameFrom(`${base}-${suffix}`) : base))];
      name = choices.find((choice) => !taken.has(choice));
      for (let number = 2; name === undefined; number++)
        if (!taken.has(`${base}-${number}`)) name = `${base}-${number}`;
      if (stored.has(base) && !sources.has(other?.file ?? ''))
        warnings.push(
          `${base} of ${file} is stored as ${name}, because there is another ${base}${other?.file ? `, from ${other.file}` : ''}. Both are evaluated`,
        );
      taken.add(name);
      holders.set(name, rule.body);
    }
    // The file of Prometheus says nothing about these, so what somebody has set in vedette stays.
    const kept = ['to', 'off', ...(objectBehind(rule.body) === null ? DECLARED_FIELDS : [])];
    const fields = Object.entries(stored.get(name) ?? {}).filter(([field]) => kept.includes(field));
    named.set(name, { ...rule.body, ...Object.fromEntries(fields) });
  }
  const paths = new Set([...sources].map((source) => pathOf(source)));
  const unpaired = [...free.values()].flatMap((versions) => [...versions]);
  const leftOver = unpaired.flatMap(([name, { origin }]) =>
    origin !== undefined && paths.has(pathOf(origin.file)) ? [name] : [],
  );
  return { named, leftOver, warnings };
}
