// Warns if the routes of an alertmanager.yml give built-in alerts to a receiver without integrations. One rule stands for each severity.
import type { AskBrokers } from '../../../actors/base/api/table/json.ts';
import type { RuleFile } from '../../../actors/features/provisioning/rule-file.ts';
import { parseRouteTree, routesFor, TREE_NAME } from '../../../core/alerts/alertmanager/route-tree.ts';
import type { Labels } from '../../../core/alerts/send/selection.ts';

const EXAMPLES = Object.entries({ 'host-offline': 'critical', 'cpu-high': 'warning' });

const warningOf = (rule: string, severity: string): string =>
  `built-in alerts with the severity ${severity}, such as ${rule}, reach nobody. Add a route for them, such as one with the matcher alertname=~"[a-z]+-.+"`;

/** The brokers know the external labels, and the receivers outside the file. */
export async function unroutedInCluster(ask: AskBrokers): Promise<string[]> {
  const warnings: string[] = [];
  for (const [rule] of EXAMPLES) {
    const { alert, receivers, later } = await ask('POST /api/v1/alerts/drill', { body: { rule } });
    const isLost = [...receivers, ...later].every(({ integrations }) => integrations?.length === 0);
    if (receivers.length > 0 && isLost) warnings.push(warningOf(rule, alert.severity));
  }
  return warnings;
}

export function unroutedInFile({ routes, alertmanager }: RuleFile, external: Labels): string[] {
  const { root } = parseRouteTree(routes.get(TREE_NAME));
  const heard = new Set(alertmanager?.integrations.map(({ receiver }) => receiver));
  return EXAMPLES.flatMap(([alertname, severity]) => {
    const ends = routesFor(root, { ...external, alertname, severity });
    return ends.some(({ receiver }) => heard.has(receiver)) ? [] : warningOf(alertname, severity);
  });
}
