// Rules, receivers and inhibitions in a YAML or JSON file:
//
//   rules:
//     busy-builds: { metric: system.cpu.utilization, hosts: [build-*], threshold: 60 %, for: 10m }
//   receivers:
//     ops: { url: https://hooks.slack.com/services/… }
//
// A document of the file may also be a rule file of Prometheus (provisioning/prometheus-rules.ts), a PrometheusRule or List of Kubernetes, or an
// alertmanager.yml (alertmanager-file.ts).
import { fromPrometheus, type Reporter } from '../../../actors/features/provisioning/prometheus-rules.ts';
import { KINDS, type Section, type RuleFile, emptyRuleFile } from '../../../actors/features/provisioning/rule-file.ts';
import { type Path, readDocuments, type YamlDocument } from '../../../actors/base/stores/yaml-documents.ts';
import { inhibitionName } from '../../../core/alerts/alertmanager/inhibit-rules.ts';
import { isAlertmanagerFile } from '../../../core/alerts/alertmanager/read-file.ts';
import { routeTreeKind, TREE_NAME } from '../../../core/alerts/alertmanager/route-tree.ts';
import { BUILT_IN_METRICS } from '../../../core/alerts/rules/built-in.ts';
import { inhibitionKind } from '../../../core/alerts/inhibitions/inhibition.ts';
import { receiverKind, ruleKind } from '../../../core/alerts/kinds.ts';
import { warningsAboutReceiver } from '../../../core/alerts/receivers/receiver-fields.ts';
import type { RuleJson } from '../../../core/alerts/rules/rule.ts';
import { formWarnings } from '../../../core/alerts/send/selection-warnings.ts';
import { withBuiltIn } from '../../../core/alerts/rules/stored-rule.ts';
import { receiverWarnings, ruleWarnings } from '../../../core/alerts/rules/warnings.ts';
import { listIn } from '../../../core/data/prometheus/yaml-fields.ts';
import { contentOf } from '../../../core/features/control/document-kind.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import { recordingRuleKind } from '../../../core/alerts/rules/recording-rule.ts';
import type { Mount } from '../../common/files/mounts.ts';
import { checkWritten } from '../../common/files/named-entries.ts';
import { skipWarning } from '../../common/files/neighbours.ts';
import { fromAlertmanager, isOversized, knownZone } from './alertmanager-file.ts';

const SECTIONS = Object.keys(KINDS) as readonly Section[];
const MEASURED = { metrics: [...Object.keys(hostMetrics), ...BUILT_IN_METRICS] };
const EXPECTED = 'a file has rules and receivers, the groups of a Prometheus rule file, or a PrometheusRule';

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
        return add(file.problems)([...path, ...(error.field ?? '').split('.')], name, error.message);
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
  if (section === 'routes') {
    checkWritten(routeTreeKind, name, body);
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

function addAlertmanager(
  file: RuleFile,
  content: RuleJson,
  path: string,
  mounts: readonly Mount[],
  { note }: Reporter,
): void {
  if (file.routes.size > 0)
    throw invalidArgument('route', 'an earlier file has routes, too; a cluster has one tree of them');
  // Each integration that uses a field of `global` reports it.
  const losses = new Map<string, readonly [Path, string]>();
  const notes = new Map(losses);
  const into = (list: typeof losses) => (place: Path, text: string) =>
    list.set(`${place.join()} ${text}`, [place, text]);
  const ports = { lose: into(losses), note: into(notes), localZone: knownZone(file.localZone) };
  const read = fromAlertmanager(content, path, mounts, ports);
  const first = file.ignored.length;
  for (const [place, text] of losses.values()) note(place, '', text);
  const lost = file.ignored.slice(first);
  for (const [place, text] of notes.values()) note(place, '', text);
  file.routes.set(TREE_NAME, read.tree);
  for (const [at, inhibition] of read.inhibitions.entries()) file.inhibitions.set(inhibitionName(at), inhibition);
  file.alertmanager = { integrations: read.integrations, losses: lost };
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
      for (const [at, item] of listIn(content, 'items').entries())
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
 * @param given `alone` if the command got no other file, and `in a folder` if it got only its folder.
 * @param mounts where the files are that an alertmanager.yml names, if it is written for a container.
 */
export function parseRuleFile(
  text: string,
  path: string,
  file = emptyRuleFile(),
  source = path,
  given: 'alone' | 'with others' | 'in a folder' = 'alone',
  mounts: readonly Mount[] = [],
): RuleFile {
  const message = `an alertmanager.yml may have ${limits.alerts.routes.fileLengthMax} characters; this one has ${text.length}`;
  const documents = isOversized(text) ? { line: 1, message } : readDocuments(text);
  if (!Array.isArray(documents)) file.problems.push(`${path}:${documents.line}: ${documents.message}`);
  else
    for (const document of documents) {
      const reporter = reporterFor(file, path, document);
      const content = file.prepare?.(document.content) ?? document.content;
      // Debian keeps it beside the rules. Who applies that folder may still run Alertmanager, and would get every message twice.
      if (isAlertmanagerFile(content) && given !== 'in a folder') {
        reporter.attempt([], '', () => addAlertmanager(file, content, source, mounts, reporter));
        continue;
      }
      const skipped = reporter.attempt([], '', () => skipWarning(content, 'alerts', given === 'alone'));
      const advice = isAlertmanagerFile(content) ? '; to use it, name the file itself' : '';
      if (skipped === '') addDocument(file, content, [], source, reporter);
      else if (skipped) file.ignored.push(`${path}: ${skipped}${advice}`);
    }
  return file;
}
