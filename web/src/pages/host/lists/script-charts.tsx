// A chart for each figure of a host's scripts. Load this file on demand: panels bring the parser of PromQL.
import { createMemo, For } from 'solid-js';
import { Panel } from '../../../panels/panel.tsx';
import { equals, selector } from '../../../panels/write-query.ts';
import { hostName } from '../../../store/host.ts';
import { draftOf, type ShownHost } from '../shown-host.ts';

const UNITS = new Map(Object.entries({ seconds: 's', bytes: 'By', ratio: '1', counter: '/s' }));

function Figure(props: { host: ShownHost; script: string; label: string; unit: string }) {
  const { host, script, label, unit } = props;
  const matchers = [equals('instance', hostName(host.id)), equals('script', script), equals('label', label)];
  const series = selector('script_value', ...matchers);
  // A counter changes only with a run, so a shorter range would draw a spike for each.
  const queries = [{ name: 'value', promql: unit === 'counter' ? `rate(${series}[max_of(step(), 5m)])` : series }];
  return (
    <Panel
      title={`${script}: ${label}${unit === '' || UNITS.has(unit) ? '' : ` (${unit})`}`}
      unit={UNITS.get(unit) ?? 'none'}
      view={host.view}
      queries={queries.map((query) => ({ ...query, stepMin: '15s' }))}
      onAlert={() => host.setDraft(draftOf({ queries }))}
      expectsGaps
    />
  );
}

export function ScriptCharts({ host }: { host: ShownHost }) {
  /** As texts, so that a chart stays while its figure does. */
  const figures = createMemo(() =>
    host.states
      .values()
      .filter(({ metric }) => metric === 'script_value_info')
      .map(({ labels: { script = '', label = '', unit = '' } }) => JSON.stringify({ script, label, unit }))
      .sort(),
  );
  return (
    <div class="metric-charts">
      <For each={figures()}>{(figure) => <Figure host={host} {...JSON.parse(figure)} />}</For>
    </div>
  );
}
