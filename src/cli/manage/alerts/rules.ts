// The actions of `vedette alerts` that check, store, print, test and delete rules.
import { existsSync, statSync } from 'node:fs';
import type { Json } from '../../../actors/base/api/table/json.ts';
import {
  type Kind,
  isMissing,
  readSection,
  planFor,
  planChanges,
} from '../../../actors/features/provisioning/plan-changes.ts';
import { KINDS, type RuleFile, type Section } from '../../../actors/features/provisioning/rule-file.ts';
import { askAbout, checkCurrent } from '../../../actors/features/provisioning/stored-documents.ts';
import { builtInRules } from '../../../core/alerts/rules/built-in.ts';
import type { RuleJson } from '../../../core/alerts/rules/rule.ts';
import { testedText } from '../../../core/alerts/rules/tested-text.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { hideSecrets } from '../../../core/base/net/secrets.ts';
import { ageText, countText, parseDuration } from '../../../core/base/text/units.ts';
import { runSteps } from '../../common/apply-steps.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { printList } from '../../common/document-actions.ts';
import type { Values } from '../../common/flags.ts';
import { NOT_EXPORTED, printExport, warnAbout } from '../../common/print/print-documents.ts';
import { jsonLine } from '../../common/print/printable.ts';
import { hint, hintWarnings } from '../../common/process/process.ts';
import { periodOf } from '../../common/time-range.ts';
import { warnOfFailingRules } from './active.ts';
import { warnOfGaps } from './on-call.ts';
import { print, printAnswer, timeText } from '../../common/print/output.ts';
import { readRuleFiles } from './rule-files.ts';
import { unroutedInCluster } from './unrouted.ts';

/** Prints what people have stored, as a file for `apply`. */
async function printSections(values: Values, sections: readonly Section[]): Promise<number> {
  const ask = await findBrokers(values);
  const file: Record<string, ReadonlyMap<string, RuleJson>> = {};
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
  const losses = new Set(file.alertmanager?.losses);
  for (const text of file.ignored) hint(losses.has(text) ? text : `${text} (warning)`);
  return file;
}

function countsText(file: RuleFile): string {
  const count = (kind: Kind) => file[kind].size + file.imported.filter((rule) => rule.kind === kind).length;
  const recording = count('recording') === 0 ? '' : `, ${countText(count('recording'), 'recording rule')}`;
  const inhibitions = file.inhibitions.size === 0 ? '' : `, ${countText(file.inhibitions.size, 'inhibition')}`;
  const { integrations = [] } = file.alertmanager ?? {};
  const receivers = countText(
    file.receivers.size + integrations.filter(({ body }) => body !== null).length,
    'receiver',
  );
  const routes = file.routes.size === 0 ? '' : ", Alertmanager's routes";
  return `${countText(count('rules'), 'alert rule')}${recording}, ${receivers}${inhibitions}${routes}`;
}

/** '' if nothing is lost. */
function lossText({ alertmanager }: RuleFile): string {
  const count = alertmanager?.losses.length ?? 0;
  if (count === 0) return '';
  return `${countText(count, 'part')} of Alertmanager's file cannot be kept, so messages would be missing or wrong. Change the file, or keep Alertmanager.`;
}

export async function check(values: Values, words: readonly string[]): Promise<number> {
  const file = filesOf(values, words, 'check');
  // The other actions print the warnings of the brokers, which know more.
  for (const warning of file.warnings) hint(`${warning} (warning)`);
  const lost = lossText(file);
  if (lost !== '') hint(lost);
  if (file.problems.length > 0 || lost !== '') return 1;
  print(`Valid: ${countsText(file)}.\n`);
  return 0;
}

export async function apply(values: Values, words: readonly string[]): Promise<number> {
  const file = filesOf(values, words, 'apply');
  if (file.problems.length > 0) return 1;
  if (file.imported.length === 0 && (Object.keys(KINDS) as Section[]).every((section) => file[section].size === 0))
    hint(`${words.join(', ')}: there is no rule and no receiver (warning)`);
  const ask = await findBrokers(values);
  const options = {
    prunes: values.switch('prune'),
    dashboardUrl: values.optional('dashboard-url') ?? '',
    exists: existsSync,
  };
  const { remarks, ...plan } = await planChanges(ask, file, options);
  await runSteps(values, plan);
  if (file.receivers.size + file.rules.size > 0) await warnOfGaps(ask);
  // All is stored by now, so a drill that fails is no failure of the command.
  if (file.routes.size > 0) remarks.push(...(await unroutedInCluster(ask).catch(() => ['the routes were not tried'])));
  hintWarnings(remarks);
  if (file.imported.length > 1 || file.alertmanager) hint(`Applied: ${countsText(file)}. ${lossText(file)}`.trimEnd());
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
  const rules = file === null ? new Map([[name, await stored()]]) : planFor(file, 'rules', new Map(), existsSync).named;
  const { since } = periodOf(values);
  const results: Record<string, Json<'RuleTest'>> = {};
  for (const [rule, written] of rules) {
    const body = { ...(written as object), name: rule, since };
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
  printAnswer(values, answer, `${name} is ${builtInRules.has(name) ? 'the built-in rule again' : 'deleted'}\n`);
  return 0;
}
