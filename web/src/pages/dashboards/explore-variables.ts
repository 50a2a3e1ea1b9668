// The variables of the dashboard whose panel Explore edits, so that its queries keep them: `/explore?q=up{job="$job"}&dashboard=NAME`.
import type { Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import { fillVariables } from '../../../../src/core/features/saved-dashboards/variables.ts';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { query } from '../../frame/address.ts';
import { usesHosts } from '../../panels/hosts-variable.ts';
import type { PanelQuery } from '../../panels/panel-spec.ts';
import type { ChosenHosts } from './chosen-hosts.tsx';
import { createChosenVariables } from './chosen-variables.ts';
import { fetchDashboard } from './stored.ts';

export function createExploreVariables(view: TimeView, hosts: ChosenHosts) {
  const name = query('dashboard');
  const stored = createAnswer({ input: () => name, ask: (asked: string, signal) => fetchDashboard(asked, signal) });
  /** Null until they are known. Without the dashboard, the queries run as they are written. */
  function written(): readonly Variable[] | null {
    const found = name === null ? null : lastValue(stored());
    return found === undefined ? null : (found?.variables ?? []);
  }
  const variables = createChosenVariables(() => written() ?? [], view, hosts);
  const fillQuery = (promql: string) => hosts.fillQuery(fillVariables(promql, variables.values(), 'query'));
  return {
    ...variables,
    stored,
    fillQuery,
    fill: (queries: readonly PanelQuery[]): PanelQuery[] =>
      queries.map((one) => ({ ...one, promql: fillQuery(one.promql), written: one.promql })),
    knowsAllIn: (queries: readonly PanelQuery[]): boolean =>
      written() !== null &&
      queries.every(
        ({ promql }) => variables.missingIn(promql).length === 0 && (hosts.isReady() || !usesHosts(promql)),
      ),
  };
}
