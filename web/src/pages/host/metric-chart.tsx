// The chart of any metric, as it was sent.
import { createMemo, createSignal } from 'solid-js';
import type { TimeView } from '../../charts/time-view.ts';
import type { PanelSpec } from '../../panels/panel-spec.ts';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { countPartOf, isDerived } from '../../store/agent-series.ts';
import { NO_TABLE } from '../../store/host-rows.ts';
import { marksOfMetric } from './alert-marks.ts';
import { type MetricFacts, metricScale } from './metric-lines.ts';
import { askFacts, type PastRange } from './past.ts';
import { draftOf } from './shown-host.ts';
import { FactList, FlagBands } from './state-figure.tsx';
import { FACTS, fits, stateKindOf, TIMES } from './state-metrics.ts';
import { askLines, type Drawn, SteppedChart, type SteppedLines } from './stepped-chart.tsx';

const countDraft = (spec: PanelSpec): RuleDraft => ({ promql: `histogram_count(${draftOf(spec).promql})` });

export function MetricChart(props: {
  hostId: string;
  name: string;
  title?: string;
  /** True if its name shows that it is a counter, whatever its kind says. */
  isTotal: boolean;
  view: TimeView;
  onAlert: (start: RuleDraft) => void;
}) {
  const [reported, setReported] = createSignal<MetricFacts | null>(null);
  const isHistogram = () => reported()?.isHistogram === true;
  const facts = (): MetricFacts => ({
    unit: reported()?.unit ?? '',
    isCounter: props.isTotal || isHistogram() || reported()?.isCounter === true,
    isHistogram: isHistogram(),
  });
  const fn = () => (facts().isCounter ? 'rate' : 'avg');
  const [state, setState] = createSignal(stateKindOf(props.name));
  const figure = createMemo(() => {
    const kind = state();
    if (kind === null) return undefined;
    const Figure = kind === FACTS || kind === TIMES ? FactList : FlagBands;
    return (drawn: Drawn) => <Figure {...drawn} kind={kind} />;
  });
  async function ask(asked: PastRange): Promise<SteppedLines> {
    if (reported() === null) setReported(await askFacts(props.hostId, props.name, asked));
    if (reported() === null) return { table: NO_TABLE, extremes: null, asked };
    const kind = state();
    if (kind !== null && !facts().isCounter) {
      const lines = await askLines(props.hostId, props.name, kind.fn, asked);
      if (fits(kind, lines.table.columns.values())) return lines;
    }
    const lines = await askLines(props.hostId, isHistogram() ? countPartOf(props.name) : props.name, fn(), asked);
    setState(null);
    return lines;
  }
  return (
    <SteppedChart
      hostId={props.hostId}
      metric={props.name}
      title={props.title ?? (isHistogram() ? `${props.name} · observations` : props.name)}
      ask={ask}
      columns={(all) => all.filter(({ series }) => !isDerived(series))}
      query={(write) => write(fn(), props.name)}
      figure={figure()}
      measure={reported() ?? facts()}
      scale={metricScale(props.name, facts())}
      view={props.view}
      alerts={marksOfMetric(props.name, facts().isCounter, props.hostId)}
      onAlert={(spec) => props.onAlert(isHistogram() ? countDraft(spec) : { metric: props.name, fn: fn() })}
    />
  );
}
