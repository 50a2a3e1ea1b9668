// The rule files of prometheus.yml, and where alerts go: as alertmanager.yml says, or else to the Alertmanagers of prometheus.yml.
import { routeTreeKind, TREE_NAME } from '../../../../core/alerts/alertmanager/route-tree.ts';
import { receiverKind } from '../../../../core/alerts/kinds.ts';
import { isSameJson } from '../../../../core/base/collections.ts';
import type { ServedKind } from '../../../../core/features/control/document-kind.ts';
import { hasCode } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Config } from '../../../../core/host/scrape-targets/config.ts';
import { ageText, MINUTE_MS } from '../../../../core/base/text/units.ts';
import { sleep } from '../../../../streams/time/sleep.ts';
import type { ConfigFile } from '../../../agent/watch/scrape/config-ports.ts';
import {
  type LoadedConfig,
  loadConfig,
  readMatching,
  readTexts,
  type Texts,
} from '../../../agent/watch/scrape/load-config.ts';
import { type ApplyOptions, planChanges } from '../plan-changes.ts';
import { emptyRuleFile, type RuleFile } from '../rule-file.ts';
import { askAbout } from '../stored-documents.ts';
import type { Part, Stack } from './follow.ts';

const LABELS_MS = 22_000;
const FIRST_WAIT_MAX_MS = 2 * MINUTE_MS;
const STAYS = '(the last good file stays in use)';

export async function deleteDocument({ ask, say }: Stack, kind: ServedKind<unknown>, name: string): Promise<void> {
  await askAbout(ask, kind, 'DELETE', name).then(
    () => say(`${name} is deleted`),
    (error: unknown) => {
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    },
  );
}

/** Logs what changes. @throws the first error; with `goesOn`, only after all other steps. */
async function change(
  { ask, say, warn }: Stack,
  file: RuleFile,
  options: Omit<ApplyOptions, 'prunes'>,
  goesOn: boolean,
) {
  const { stages, remarks } = await planChanges(ask, file, { ...options, prunes: true });
  const errors: unknown[] = [];
  for (const { name, run } of stages.flatMap(({ steps }) => steps))
    try {
      // The broker's hints are left out: at the first start, it has none of the metrics that the rules read.
      const { outcome } = await run();
      if (outcome !== 'stored already') say(`${name} is ${outcome}`);
    } catch (error) {
      if (!goesOn) throw error;
      errors.push(error);
    }
  for (const text of [...file.ignored, ...remarks]) warn(text);
  if (errors.length > 0) throw errors[0];
}

/** Returns a function that gives the last good prometheus.yml; null before there is one. The agent logs its mistakes. */
function configReader(file: ConfigFile): () => Promise<{ config: Config | null; isBroken: boolean }> {
  let loaded: LoadedConfig | null = null;
  let config: Config | null = null;
  return async () => {
    const texts = await readTexts(file, loaded?.config?.jobFiles ?? []);
    if (loaded === null || !isSameJson(texts, loaded.texts)) loaded = await loadConfig(file);
    const [[, text] = []] = loaded.texts;
    // A template that fails leaves an empty file.
    const isBroken =
      typeof text !== 'string' || text.trim() === '' || loaded.findings.some(({ kind }) => kind === 'error');
    if (!isBroken) config = loaded.config;
    return { config, isBroken };
  };
}

async function applyRules(stack: Stack, texts: Texts, everyMs: number): Promise<string[]> {
  const { applied, files } = stack;
  const file = emptyRuleFile(everyMs);
  const problems: string[] = [];
  for (const [path, text] of new Map(texts)) {
    const own =
      typeof text === 'string' ? files.parseRuleFile(text, path, emptyRuleFile(everyMs), path, 'in a folder') : null;
    const mistakes = typeof text === 'string' ? (own?.problems ?? []) : [text.problem];
    problems.push(...mistakes.map((mistake) => `${mistake} ${STAYS}`));
    if (own === null || mistakes.length > 0) continue;
    // The file itself counts even if it has no group left.
    for (const source of [path, ...own.sources]) file.sources.add(source);
    for (const rule of own.imported) file.imported.push(rule);
    file.ignored.push(...own.ignored, ...own.warnings);
  }
  const paths = texts.map(([path]) => path);
  // A pattern stands for its files if their folder cannot be read.
  const isUnknown = texts.some(([path, text]) => typeof text !== 'string' && /[*?[]/.test(path));
  const gone = isUnknown ? [] : applied.ruleFiles.filter((path) => !paths.includes(path));
  // A source may also be `FILE#NAMESPACE/NAME`. That is no path, so it would count as gone.
  applied.ruleFiles = [...new Set([...applied.ruleFiles, ...paths.filter((path) => file.sources.has(path))])];
  applied.save();
  const options = { dashboardUrl: '', exists: (path: string) => !gone.includes(path) };
  try {
    await change(stack, file, options, true);
  } finally {
    // This comes second, so that the rules of a renamed file keep their names and their alerts.
    if (gone.length > 0) await change(stack, { ...emptyRuleFile(), sources: new Set(gone) }, options, true);
    applied.ruleFiles = applied.ruleFiles.filter((path) => !gone.includes(path));
    applied.save();
  }
  return problems;
}

/** Replaces the earlier way of alerts, so that nobody is told twice. */
async function applyReceivers(stack: Stack, file: RuleFile, dashboardUrl: string): Promise<string[]> {
  const { applied } = stack;
  const options = { dashboardUrl, exists: () => true };
  if (file.problems.length > 0) return file.problems.map((problem) => `${problem} ${STAYS}`);
  for (const name of applied.receivers) if (!file.receivers.has(name)) await deleteDocument(stack, receiverKind, name);
  if (applied.hasRoutes && file.alertmanager === undefined) {
    await deleteDocument(stack, routeTreeKind, TREE_NAME);
    await change(stack, { ...emptyRuleFile(), alertmanager: { integrations: [], losses: [] } }, options, false);
  }
  applied.receivers = [...file.receivers.keys()];
  applied.hasRoutes = file.alertmanager !== undefined;
  applied.save();
  await change(stack, file, options, false);
  return [];
}

function forwarding({ files }: Stack, { alertmanagers }: Config, dashboard: string): RuleFile {
  const receivers = alertmanagers.map((url, at) => [
    at === 0 ? 'to-alertmanager' : `to-alertmanager-${at + 1}`,
    { url: `${url}/api/v2/alerts`, dashboard },
  ]);
  return files.parseRuleFile(JSON.stringify({ receivers: Object.fromEntries(receivers) }), 'alerting');
}

/**
 * A new server has no samples, so `absent(up{job="shop"})` would fire. And its first alerts would lack the external labels: the agent
 * reports them, and the broker reads them, only every few seconds.
 */
async function awaitFirstScrapes({ clock, say }: Stack, { jobs, externalLabels }: Config): Promise<void> {
  const labelsMs = Object.keys(externalLabels).length > 0 ? LABELS_MS : 0;
  const scrapesMs = Math.max(0, ...jobs.map(({ intervalMs }) => intervalMs)) + limits.scrape.filesEveryMs;
  const ms = Math.min(Math.max(labelsMs, scrapesMs), FIRST_WAIT_MAX_MS);
  say(`the rules begin in ${ageText(ms)}, when the targets have been scraped`);
  await sleep(clock, ms);
}

export function alertParts(stack: Stack, file: ConfigFile, url: string): Part[] {
  const readConfig = configReader(file);
  let isNew = stack.applied.ruleFiles.length === 0;
  const receivers: Part = {
    name: 'the receivers',
    async read() {
      const { config } = await readConfig();
      const read = stack.files.readAlertmanager() ?? (config && forwarding(stack, config, url));
      return {
        key: JSON.stringify(read, (_, value: unknown) => (value instanceof Map ? [...value] : value)),
        apply: async () => (read === null ? [] : applyReceivers(stack, read, url)),
      };
    },
  };
  const rules: Part = {
    name: 'the rules',
    async read() {
      const { config, isBroken } = await readConfig();
      if (isNew && config !== null && config.ruleFiles.length > 0) await awaitFirstScrapes(stack, config);
      isNew &&= config === null;
      const texts = await readMatching(config?.ruleFiles ?? [], file.files);
      return {
        key: JSON.stringify([isBroken, config?.evaluationMs, texts]),
        apply: async () => [
          ...(isBroken ? [`${file.path} has a mistake, so its rule_files are not read anew`] : []),
          ...(config === null ? [] : await applyRules(stack, texts, config.evaluationMs)),
        ],
      };
    },
  };
  // The receivers come first, so that no alert fires before it can be sent.
  return [receivers, rules];
}
