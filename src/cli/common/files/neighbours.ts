// Recognizes the files that people keep beside those of a command. Only known ones are skipped, so a misspelt section is still a mistake.
import { invalidArgument } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';

/** A document is of a kind if it has all these keys. */
const FOREIGN: readonly (readonly [keys: readonly string[], what: string])[] = [
  [['rule_files', 'tests'], 'a test of rules for promtool'],
  [['route', 'receivers'], 'the configuration of Alertmanager'],
  [['providers'], 'a file that only tells Grafana where its dashboards are'],
  ...['datasources', 'deleteDatasources'].map((key) => [[key], 'a list of data sources for Grafana'] as const),
  ...['contactPoints', 'policies', 'notifiers', 'muteTimes', 'templates', 'apps'].map(
    (key) => [['apiVersion', key], 'a file that provisions Grafana'] as const,
  ),
  ...['scrape_configs', 'scrape_config_files', 'rule_files', 'remote_write'].map(
    (key) => [[key], 'a configuration of Prometheus'] as const,
  ),
  [['modules'], 'the configuration of an exporter'],
  [['services'], 'a file of Docker Compose'],
];

/** The sections of each command's files. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  alerts: ['rules', 'recording', 'receivers', 'inhibitions', 'groups'],
  checks: ['checks'],
  dashboards: ['dashboards', 'panels'],
  'status-pages': ['status-pages'],
};

function kindOf(content: unknown, command: string): string | undefined {
  const isGroup = (item: unknown) => isObject(item) && ('targets' in item || 'Targets' in item);
  if (Array.isArray(content)) return content.length > 0 && content.every(isGroup) ? 'a list of targets' : undefined;
  if (!isObject(content)) return undefined;
  const has = (key: string) => Object.hasOwn(content, key);
  // The receivers of Alertmanager are not ours.
  if (SECTIONS[command]?.some((key) => has(key) && !(key === 'receivers' && has('route')))) return undefined;
  const [other] = Object.entries(SECTIONS).find(([, keys]) => keys.some(has)) ?? [];
  return FOREIGN.find(([keys]) => keys.every(has))?.[1] ?? (other && `a file for "vedette ${other}"`);
}

/**
 * Returns the warning for a document that the command skips, or ''.
 * @param isAlone true if the command got only this file. Skipping it would look like a success.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function skipWarning(content: unknown, command: string, isAlone: boolean): string {
  const kind = kindOf(content, command);
  if (kind === undefined) return '';
  if (isAlone) throw invalidArgument('', `this is ${kind}, which "vedette ${command}" does not read`);
  return `skipped, because it is ${kind}`;
}
