// Switches built-in rules off. A simulated broker spends most of its time on their queries, even on those that find no series.
import type { World } from '../../scenarios/engine/world/world.ts';
import { ruleKind } from '../../src/core/alerts/kinds.ts';
import { builtInRules, isBuiltInMetric } from '../../src/core/alerts/rules/built-in.ts';
import { metricsInQuery } from '../../src/core/alerts/rules/parsed-query.ts';
import type { Rule } from '../../src/core/alerts/rules/rule.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { parseSelector, splitSelectors } from '../../src/core/data/model/names.ts';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import { answerOf } from './scenes.ts';

const OFF = JSON.stringify({ changes: { off: true } });

/** Leaves the rules that the test has changed. It stores the documents itself, because `putRule` runs queries for its warnings. */
export async function switchOff(world: World, isMeant: (rule: Rule) => boolean): Promise<void> {
  const { documents } = world.broker(world.ids.find((id) => world.isRunning(id)) as BrokerId);
  const kind = ruleKind.name;
  const rules = [...builtInRules.values()].filter(
    (rule) => isMeant(rule) && documents.state.documents.get(kind, rule.name) === undefined,
  );
  // A broker refuses more than 100 waiting changes.
  const stored = forEachConcurrently(rules, 50, async ({ name }) => {
    await documents.change({ documentChanged: { kind, name, body: OFF } });
  });
  await answerOf(world, 'the rules are off', stored);
}

const inPromql = (metric: string): string => metric.replaceAll('.', '_');

const metricsOf = (rule: Rule): string[] =>
  rule.promql === '' ? splitSelectors(rule.metric).map((text) => parseSelector(text).name) : metricsInQuery(rule);

/**
 * Switches off the rules that cannot fire, because nothing in the story sends their metrics. The rules about what the brokers know
 * themselves stay on, such as `host-offline`. So do those of a service whose `up` metric is not named: they are idle without its series.
 * @param sent the metrics that the story sends, or the beginnings of their names.
 */
export function switchOffRulesWithoutData(world: World, sent: readonly string[] = []): Promise<void> {
  const isSent = (metric: string) => sent.some((start) => inPromql(metric).startsWith(inPromql(start)));
  return switchOff(
    world,
    (rule) =>
      !isBuiltInMetric(rule.metric) && (rule.upMetric === '' || isSent(rule.upMetric)) && !metricsOf(rule).some(isSent),
  );
}
