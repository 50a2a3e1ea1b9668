// The actions of `vedette alerts` that check, store, print, test and delete rules.
import { existsSync, statSync } from 'node:fs';
import { dependsOnOthers } from '../../core/alerts/on-call/warnings.ts';
import { isFromInhibitRules } from '../../core/alerts/alertmanager/inhibit-rules.ts';
import { testedText } from '../../core/alerts/tested-text.ts';
import { hideSecrets } from '../../core/secrets.ts';
import type { Json } from '../../actors/api/table/json.ts';
import type { RuleJson } from '../../core/alerts/rule.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { CLUSTER_SOURCE } from '../../core/kubernetes/rule-source.ts';
import { ageText, countText, parseDuration } from '../../core/units.ts';
import { type Done, runSteps, type Step } from '../common/apply-steps.ts';
import { type AskBrokers, findBrokers } from '../common/ask-brokers.ts';
import { printList } from '../common/document-actions.ts';
import type { Values } from '../common/flags.ts';
import { jsonLine } from '../common/printable.ts';
import { hint } from '../common/process.ts';
import {
  askAbout,
  checkCurrent,
  contentsOf,
  NOT_EXPORTED,
  printExport,
  readList,
  storeDocument,
  type StoredList,
  warnAbout,
  warningsAbout,
} from '../common/stored-documents.ts';
import { periodOf } from '../common/time-range.ts';
import { warnOfFailingRules } from './active.ts';
import { planReceivers } from './alertmanager-file.ts';
import { matchingText } from './matching.ts';
import { rotationsFirst, warnOfGaps } from './on-call.ts';
import { print, timeText } from './output.ts';
import { KINDS, type RuleFile, type Section } from './rule-file.ts';
import { readRuleFiles } from './rule-files.ts';
import { type Naming, nameRules } from './rule-names.ts';

type Kind = Exclude<Section, 'receivers' | 'inhibitions' | 'routes'>;
type Stored = ReadonlyMap<string, RuleJson>;

/** A broker runs the query of each rule that it stores. More at a time would only delay its own rules. */
const STORED_AT_ONCE = 3;

const isMissing = (error: unknown): boolean => error instanceof VedetteError && error.code === 'NOT_FOUND';

/** Returns the list of a section, and its documents as a file has them. */
export async function readSection(ask: AskBrokers, section: Section) {
  const list = await readList(ask, KINDS[section]).catch((error: unknown): StoredList => {
    // Brokers of release 0.3.0 have neither.
    if ((section === 'inhibitions' || section === 'routes') && isMissing(error))
      return { answer: {}, items: new Map() };
    throw error;
  });
  const contents = contentsOf(KINDS[section], list, (item) =>
    section === 'rules' ? (item['rule'] as RuleJson) : item,
  );
  return { ...list, section, contents };
}

/** Prints what people have stored, as a file for `apply`. */
async function printSections(values: Values, sections: readonly Section[]): Promise<number> {
  const ask = await findBrokers(values);
  const file: Record<string, Stored> = {};
  for (const section of sections) {
    const { answer, items, contents } = await readSection(ask, section);
    checkCurrent(answer, NOT_EXPORTED);
    const own = new Map([...contents].filter(([name]) => items.get(name)?.['builtIn'] !== true));
    if (own.size > 0 || section === 'rules') file[section] = own;
  }
  printExport(values, file);
  await warnOfFailingRules(ask);
  return 0;
}

/** Leaves out the receivers, so that the file can be applied to any cluster. */
export const printRules = (values: Values): Promise<number> =>
  values.switch('json') ? printList(values, KINDS.rules, () => {}) : printSections(values, ['rules', 'recording']);

export async function exportAll(values: Values, words: readonly string[]): Promise<number> {
  if (words.length > 0) throw invalidArgument('words', 'vedette alerts export takes no name');
  return printSections(values, ['rules', 'recording', 'receivers', 'inhibitions', 'routes']);
}

function filesOf(values: Values, words: readonly string[], action: string): RuleFile {
  if (words.length === 0) throw invalidArgument('words', `vedette alerts ${action} takes files or folders with rules`);
  const file = readRuleFiles(words, parseDuration(values.text('evaluation-interval'), 'evaluation-interval'));
  for (const problem of file.problems) hint(hideSecrets(problem));
  for (const warning of file.ignored) hint(`${warning} (warning)`);
  return file;
}

/** All rules of a kind in the files, under the names that they get. */
function planFor(file: RuleFile, kind: Kind, stored: Stored, exists: (path: string) => boolean = existsSync): Naming {
  const imported = file.imported.filter((rule) => rule.kind === kind);
  const naming = nameRules(imported, {
    stored,
    reserved: file[kind].keys(),
    sources: file.sources,
    exists: (path) => path === CLUSTER_SOURCE || exists(path),
  });
  return { ...naming, named: new Map([...file[kind], ...naming.named]) };
}

function countsText(file: RuleFile): string {
  const count = (kind: Kind) => file[kind].size + file.imported.filter((rule) => rule.kind === kind).length;
  const recording = count('recording') === 0 ? '' : `, ${countText(count('recording'), 'recording rule')}`;
  const inhibitions = file.inhibitions.size === 0 ? '' : `, ${countText(file.inhibitions.size, 'inhibition')}`;
  const { integrations = [], losses = 0 } = file.alertmanager ?? {};
  const receivers = countText(
    file.receivers.size + integrations.filter(({ body }) => body !== null).length,
    'receiver',
  );
  const routes = file.routes.size === 0 ? '' : ", Alertmanager's routes";
  const lost = losses === 0 ? '' : `. ${countText(losses, 'part')} of Alertmanager's file cannot be kept`;
  return `${countText(count('rules'), 'alert rule')}${recording}, ${receivers}${inhibitions}${routes}${lost}`;
}

export async function check(values: Values, words: readonly string[]): Promise<number> {
  const file = filesOf(values, words, 'check');
  // The other actions print the warnings of the brokers, which know more.
  for (const warning of file.warnings) hint(`${warning} (warning)`);
  if (file.problems.length > 0) return 1;
  print(`Valid: ${countsText(file)}.\n`);
  return 0;
}

type StoredSection = Awaited<ReturnType<typeof readSection>>;

async function store(ask: AskBrokers, stored: StoredSection, name: string, body: RuleJson): Promise<Done> {
  const before = stored.contents.get(name);
  const { outcome, warnings, answer } = await storeDocument(ask, KINDS[stored.section], stored, { name, body, before });
  const hints: string[] = [];
  const matching = answer?.['matching'] as Json<'Matching'> | undefined;
  // The routes that choose the alerts of an integration are stored after it.
  if (matching !== undefined && matching.of > 0 && body['alertmanager'] === undefined)
    hints.push(matchingText(name, matching));
  const watched = (rule: RuleJson) => rule['promql'] ?? rule['metric'];
  // The name alone decides what a rule in vedette's own form replaces.
  if (before !== undefined && body['prometheus'] === undefined && watched(before) !== watched(body))
    hints.push(`warning: ${name}: it replaces a rule with this name that watched ${String(watched(before))}`);
  return {
    outcome,
    hints: [
      ...hints,
      ...warningsAbout(
        name,
        warnings.filter((text) => !dependsOnOthers(text)),
      ),
    ],
  };
}

export interface ApplyOptions {
  /** Deletes the rules that their files no longer have. */
  readonly prunes: boolean;
  readonly dashboardUrl: string;
  /** Tells a file that has moved from a copy of it. */
  readonly exists?: (path: string) => boolean;
}

/** The changes after which the cluster has what the files say, and the warnings about them. */
export async function planChanges(ask: AskBrokers, file: RuleFile, { prunes, dashboardUrl, exists }: ApplyOptions) {
  const stored = {
    receivers: await readSection(ask, 'receivers'),
    inhibitions: await readSection(ask, 'inhibitions'),
    routes: await readSection(ask, 'routes'),
    recording: await readSection(ask, 'recording'),
    rules: await readSection(ask, 'rules'),
  };
  // The rules of Prometheus get their names from these lists. With an old one, they could replace other rules. So could integrations.
  if (file.sources.size > 0 || file.alertmanager)
    for (const { answer } of Object.values(stored)) checkCurrent(answer, 'nothing is stored');
  const stores = (section: Section, named: Stored): Step[] =>
    [...named].map(([name, body]) => ({ section, name, run: () => store(ask, stored[section], name, body) }));
  const deletions = (section: Section, names: Iterable<string>): Step[] =>
    [...names].map((name) => ({
      section,
      name,
      isDeletion: true,
      async run() {
        const { warnings = [] } = (await askAbout(ask, KINDS[section], 'DELETE', name)) as Json<'DeletedName'>;
        // The file itself has dropped the integration from its routes.
        return {
          outcome: 'deleted',
          hints: warningsAbout(
            name,
            warnings.filter((text) => !text.startsWith('alertmanager.yml')),
          ),
        };
      },
    }));
  const replaced =
    file.alertmanager &&
    planReceivers(file.alertmanager.integrations, stored.receivers.contents, file.receivers, dashboardUrl);
  const isGone = (name: string) => replaced !== undefined && isFromInhibitRules(name) && !file.inhibitions.has(name);
  // In this order, the routes never name a receiver that is not stored.
  const steps = [
    ...stores('receivers', new Map([...rotationsFirst(file), ...(replaced?.named ?? [])])),
    ...stores('inhibitions', file.inhibitions),
    ...stores('routes', file.routes),
    ...deletions('receivers', replaced?.leftOver ?? []),
    ...deletions('inhibitions', [...stored.inhibitions.contents.keys()].filter(isGone)),
  ];
  const stages = [{ steps, atOnce: 1 }];
  const remarks = [...(replaced?.remarks ?? [])];
  for (const section of ['recording', 'rules'] as const) {
    const { named, leftOver, warnings } = planFor(file, section, stored[section].contents, exists);
    stages.push({ steps: stores(section, named), atOnce: STORED_AT_ONCE });
    remarks.push(...warnings);
    if (prunes) stages.push({ steps: deletions(section, leftOver), atOnce: 1 });
    else
      for (const name of leftOver)
        remarks.push(`${name} is no longer in its file, but is still evaluated; --prune deletes it`);
  }
  return { sections: Object.keys(stored), stages, remarks };
}

export async function apply(values: Values, words: readonly string[]): Promise<number> {
  const file = filesOf(values, words, 'apply');
  if (file.problems.length > 0) return 1;
  if (file.imported.length === 0 && (Object.keys(KINDS) as Section[]).every((section) => file[section].size === 0))
    hint(`${words.join(', ')}: there is no rule and no receiver (warning)`);
  const ask = await findBrokers(values);
  const options = { prunes: values.switch('prune'), dashboardUrl: values.text('dashboard-url') };
  const { remarks, ...plan } = await planChanges(ask, file, options);
  await runSteps(values, plan);
  if (file.receivers.size + file.rules.size > 0) await warnOfGaps(ask);
  for (const remark of remarks) hint(`warning: ${remark}`);
  if (file.imported.length > 1 || file.alertmanager) hint(`Applied: ${countsText(file)}.`);
  return 0;
}

export async function test(values: Values, words: readonly string[]): Promise<number> {
  const [name] = words;
  if (name === undefined)
    throw invalidArgument('words', 'vedette alerts test takes a file with rules, or the name of a rule');
  // If a directory has this name, the rule is meant.
  const isFile = statSync(name, { throwIfNoEntry: false })?.isDirectory() === false;
  const file = isFile ? filesOf(values, words, 'test') : null;
  if (file !== null && file.problems.length > 0) return 1;
  const ask = await findBrokers(values);
  const stored = async () => (await ask('GET /api/v1/alerts/rules/{name}', { params: { name } })).rule;
  const rules = file === null ? new Map([[name, await stored()]]) : planFor(file, 'rules', new Map()).named;
  const { since } = periodOf(values);
  const results: Record<string, Json<'RuleTest'>> = {};
  for (const [rule, written] of rules) {
    const body = { ...(written as object), since };
    const result = await ask('POST /api/v1/alerts/test', { body });
    results[rule] = result;
    warnAbout(rule, result.warnings);
    if (values.switch('json')) continue;
    const { promql, together } = written as Json<'NewRule'>;
    const text = testedText(result, { promql, together, period: since, durationText: ageText });
    print(`${rule}: ${text}${result.fired.length === 0 ? '.' : ':'}\n`);
    for (const { hostId, firedMs } of result.fired) print(`  ${timeText(firedMs)}  ${hostId}\n`);
  }
  if (values.switch('json')) print(jsonLine(results));
  return 0;
}

export async function deleteRule(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined)
    throw invalidArgument('words', 'vedette alerts delete takes the name of a rule');
  const ask = await findBrokers(values);
  const remove = (kind: Kind) => askAbout(ask, KINDS[kind], 'DELETE', name);
  const answer = await remove('rules').catch((error: unknown) =>
    isMissing(error)
      ? remove('recording').catch((other: unknown) => Promise.reject(isMissing(other) ? error : other))
      : Promise.reject(error),
  );
  print(values.switch('json') ? jsonLine(answer) : `${name} is deleted\n`);
  return 0;
}
