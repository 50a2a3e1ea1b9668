// Rules, receivers and inhibitions in a YAML or JSON file:
//
//   rules:
//     busy-builds: { metric: system.cpu.utilization, hosts: [build-*], threshold: 60 %, for: 10m }
//   receivers:
//     ops: { url: https://hooks.slack.com/services/… }
//
// A document of the file may also be a rule file of Prometheus (prometheus-rules.ts), or a PrometheusRule or List of Kubernetes.
import { BUILT_IN_METRICS, withBuiltIn } from '../../core/alerts/built-in.ts';
import { inhibitionKind } from '../../core/alerts/inhibitions/inhibition.ts';
import { receiverKind, ruleKind } from '../../core/alerts/kinds.ts';
import { warningsAboutReceiver } from '../../core/alerts/receiver.ts';
import type { RuleJson } from '../../core/alerts/rule.ts';
import { formWarnings } from '../../core/alerts/selection-warnings.ts';
import { receiverWarnings, ruleWarnings } from '../../core/alerts/warnings.ts';
import { contentOf } from '../../core/control/document-kind.ts';
import { didYouMean } from '../../core/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { hostMetrics } from '../../core/host-metrics.ts';
import { isObject } from '../../core/is-object.ts';
import { recordingRuleKind } from '../../core/promql/recording-rule.ts';
import { checkWritten } from '../common/named-entries.ts';
import { skipWarning } from '../common/neighbours.ts';
import { fromPrometheus, type ImportedRule, itemsOf, type Reporter } from './prometheus-rules.ts';
import { type Path, readDocuments, type YamlDocument } from '../../actors/stores/yaml-documents.ts';

/** The kind of each section of a file. */
export const KINDS = {
  receivers: receiverKind,
  rules: ruleKind,
  recording: recordingRuleKind,
  inhibitions: inhibitionKind,
};
export type Section = keyof typeof KINDS;
const SECTIONS = Object.keys(KINDS) as readonly Section[];

/** The contents of one or more files. */
export interface RuleFile extends Readonly<Record<Section, Map<string, RuleJson>>> {
  readonly imported: ImportedRule[];
  /** The interval of recording rules whose group has none. */
  readonly recordEveryMs: number;
  /** The files and resources with groups of Prometheus, as the stored rules name them. */
  readonly sources: Set<string>;
  /** `FILE:LINE: what is wrong`. */
  readonly problems: string[];
  /** Warnings that brokers would give, too. */
  readonly warnings: string[];
  /** Warnings about parts that brokers do not see. */
  readonly ignored: string[];
}

const MEASURED = { metrics: [...Object.keys(hostMetrics), ...BUILT_IN_METRICS] };
const EXPECTED = 'a file has rules and receivers, the groups of a Prometheus rule file, or a PrometheusRule';

export const emptyRuleFile = (recordEveryMs = 60_000): RuleFile => ({
  recordEveryMs,
  inhibitions: new Map(),
  ...{ rules: new Map(), receivers: new Map(), recording: new Map(), imported: [], sources: new Set() },
  ...{ problems: [], warnings: [], ignored: [] },
});

function reporterFor(file: RuleFile, shownPath: string, { lineOf }: YamlDocument): Reporter {
  const add = (list: string[]) => (path: Path, name: string, text: string) =>
    void list.push(`${shownPath}:${lineOf(path)}: ${name === '' ? '' : `${name}: `}${text}`);
  return {
    note: add(file.ignored),
    warn: add(file.warnings),
    attempt(path, name, read) {
      try {
        return read();
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        return add(file.problems)([...path, error.field ?? ''], name, error.message);
      }
    },
  };
}

/** Returns the warnings. @throws VedetteError */
function checkEntry(file: RuleFile, section: Section, name: string, body: unknown): readonly string[] {
  if (file[section].has(name))
    throw invalidArgument('name', 'an earlier file or document has this name, too; rename one of them');
  if (section === 'receivers') {
    const receiver = checkWritten(receiverKind, name, body).value;
    return [...warningsAboutReceiver(receiver), ...formWarnings(receiver.match ?? {})];
  }
  if (section === 'inhibitions') {
    const { source, target } = checkWritten(inhibitionKind, name, body).value;
    return [source, target].flatMap((matchers) => formWarnings({ matchers }));
  }
  if (section === 'recording') {
    checkWritten(recordingRuleKind, name, body);
    return [];
  }
  const rule = checkWritten(ruleKind, name, body).value;
  const receivers = [...file.receivers.keys()];
  const unknown = receivers.length === 0 ? [] : receiverWarnings(rule, receivers, 'this file has no receiver');
  return [...ruleWarnings(rule, MEASURED), ...unknown];
}

function addSections(file: RuleFile, content: RuleJson, { attempt, warn }: Reporter): void {
  for (const section of SECTIONS) {
    const entries = content[section] ?? {};
    attempt([], section, () => {
      if (isObject(entries) || (Array.isArray(entries) && entries.length === 0)) return;
      throw invalidArgument(
        section,
        `it must have an entry for each name. The rules of Prometheus belong into "groups"`,
      );
    });
    for (const [name, written] of isObject(entries) ? Object.entries(entries) : [])
      attempt([section, name], name, () => {
        const body = section === 'rules' ? withBuiltIn(name, written) : written;
        for (const warning of checkEntry(file, section, name, body)) warn([section, name], name, warning);
        file[section].set(name, contentOf(KINDS[section], body as RuleJson));
      });
  }
}

function addDocument(file: RuleFile, content: unknown, base: Path, source: string, reporter: Reporter): void {
  const { attempt, note } = reporter;
  function addGroups(holder: RuleJson, path: Path, name: string): void {
    file.sources.add(name);
    for (const rule of fromPrometheus(holder, path, name, reporter, file.recordEveryMs)) file.imported.push(rule);
  }
  if (content === null) return;
  attempt(base, '', () => {
    if (!isObject(content)) throw invalidArgument('', EXPECTED);
    const { kind, metadata, spec } = content;
    if (typeof kind !== 'string') {
      const known: readonly string[] = [...SECTIONS, 'groups'];
      // Beside `groups`, people keep anchors, and Grafana Mimir a namespace.
      for (const key of Object.keys(content).filter((name) => !known.includes(name)))
        if ('groups' in content) note([...base, key], key, `this is skipped${didYouMean(key, known, '')}`);
        else throw invalidArgument(key, `${key}: ${EXPECTED}${didYouMean(key, known, '')}`);
      if ('groups' in content) addGroups(content, base, source);
      return addSections(file, content, reporter);
    }
    if (kind.endsWith('List')) {
      for (const [at, item] of itemsOf(content, 'items').entries())
        addDocument(file, item, [...base, 'items', at], source, reporter);
      return;
    }
    if (kind !== 'PrometheusRule') return note(base, kind, 'this document is skipped, because it is no PrometheusRule');
    const { namespace, name } = isObject(metadata) ? metadata : {};
    const resource = [namespace, name].filter((part) => typeof part === 'string').join('/');
    if (!isObject(spec) || Object.keys(spec).some((key) => key !== 'groups'))
      throw invalidArgument('spec', 'the spec of a PrometheusRule has only "groups"');
    addGroups(spec, [...base, 'spec'], `${source}#${resource}`);
  });
}

/**
 * Adds the contents of a file to `file`.
 * @param path the name of the file in messages. @param source its name in the stored rules.
 * @param isAlone true if the command got no other file.
 */
export function parseRuleFile(
  text: string,
  path: string,
  file = emptyRuleFile(),
  source = path,
  isAlone = true,
): RuleFile {
  const documents = readDocuments(text);
  if (!Array.isArray(documents)) file.problems.push(`${path}:${documents.line}: ${documents.message}`);
  else
    for (const document of documents) {
      const reporter = reporterFor(file, path, document);
      const skipped = reporter.attempt([], '', () => skipWarning(document.content, 'alerts', isAlone));
      if (skipped === '') addDocument(file, document.content, [], source, reporter);
      else if (skipped) file.ignored.push(`${path}: ${skipped}`);
    }
  return file;
}
