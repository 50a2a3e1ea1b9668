// The variables of the dashboard whose panel Explore edits, so that its queries keep them: `/explore?q=up{job="$job"}&dashboard=NAME`.
import { createSignal } from 'solid-js';
import type { Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import { fillVariables } from '../../../../src/core/features/saved-dashboards/variables.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { query } from '../../frame/address.ts';
import { usesHosts } from '../../panels/hosts-variable.ts';
import type { PanelQuery } from '../../panels/panel-spec.ts';
import type { ChosenHosts } from './chosen-hosts.tsx';
import { createChosenVariables } from './chosen-variables.ts';
import { fetchDashboard } from './stored.ts';

export function createExploreVariables(view: TimeView, hosts: ChosenHosts) {
  const name = query('dashboard');
  const [written, setWritten] = createSignal<readonly Variable[] | null>(name === null ? [] : null);
  // Without the dashboard, the queries run as they are written. Saving reports the error.
  if (name !== null)
    fetchDashboard(name).then(
      ({ variables = [] }) => setWritten(variables),
      () => setWritten([]),
    );
  const variables = createChosenVariables(() => written() ?? [], view, hosts);
  const fillQuery = (promql: string) => hosts.fillQuery(fillVariables(promql, variables.values(), 'query'));
  return {
    ...variables,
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
