// The further charts of an agent's metrics, as far as the host has them.
import { createMemo, For, Show } from 'solid-js';
import type { TimeView } from '../../charts/time-view.ts';
import { countScale } from '../../charts/value-scale.ts';
import { shortNumber } from '../../parts/format.ts';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { isForeign } from '../../store/agent-series.ts';
import { marksOfMetric } from './alert-marks.ts';
import { type DetailChart, detailCharts, metricIn } from './detail-charts.ts';
import { askLines, SteppedChart } from './stepped-chart.tsx';

/** systemd sets the limit of file handles to the largest number that there is. */
const NO_LIMIT = 1e15;

export function Details(props: {
  hostId: string;
  /** The last value of each metric that the host reports as an agent does. */
  own: ReadonlyMap<string, number>;
  view: TimeView;
  onAlert: (start: RuleDraft) => void;
}) {
  const shown = createMemo(() => detailCharts.filter(({ metrics }) => props.own.has(metricIn(metrics[0]))));
  function titleOf({ title, limit = '' }: DetailChart): string {
    const most = props.own.get(limit) ?? NO_LIMIT;
    return most < NO_LIMIT ? `${title}, of at most ${shortNumber(most)}` : title;
  }
  return (
    <Show when={shown().length > 0}>
      <section class="details">
        <header>
          <h2>Details</h2>
        </header>
        <div class="metric-charts">
          <For each={shown()}>
            {(chart) => {
              const { metrics, fn, compute } = chart;
              const metric = metricIn(metrics[0]);
              return (
                <SteppedChart
                  hostId={props.hostId}
                  metric={metric}
                  title={titleOf(chart)}
                  ask={(range) => askLines(props.hostId, metrics.join(), fn, range)}
                  columns={(all) => (compute ?? ((own) => own))(all.filter(({ series }) => !isForeign(series)))}
                  query={chart.query ?? ((write) => write(fn, metrics[0]))}
                  unit={chart.scale === countScale ? 'none' : undefined}
                  nameOf={chart.nameOf}
                  weightOf={chart.weightOf}
                  scale={chart.scale}
                  top={chart.top}
                  view={props.view}
                  alerts={marksOfMetric(metric, fn === 'rate', props.hostId)}
                  onAlert={compute === undefined ? () => props.onAlert({ metric: metrics[0], fn }) : undefined}
                />
              );
            }}
          </For>
        </div>
      </section>
    </Show>
  );
}
