// A chart with a line for each series of some metrics. It requests its data only while it is on the screen.
import { type Component, createMemo, createSignal, onMount, Show } from 'solid-js';
import { noteOf } from '../../answers/answered.tsx';
import { LineChart } from '../../charts/line-chart.tsx';
import type { AlertMark } from '../../charts/line-marks.ts';
import { watchVisible } from '../../charts/on-screen.ts';
import type { TimeView } from '../../charts/time-view.ts';
import type { ValueScale } from '../../charts/value-scale.ts';
import type { PanelSpec } from '../../panels/panel-spec.ts';
import type { Measure } from '../../panels/promql-names.ts';
import { type Column, NO_TABLE, type Table } from '../../store/host-rows.ts';
import { queryWriter, type WriteQuery } from './host-queries.ts';
import { metricLines, type NameOf } from './metric-lines.ts';
import { askMetric, type PastRange, type StepFunction } from './past.ts';
import { STEP, useStepped } from './stepped.ts';

export interface SteppedLines {
  readonly table: Table;
  /** The lowest and the highest values within the steps. */
  readonly extremes: readonly [low: Table, high: Table] | null;
  readonly asked: PastRange;
  readonly doubt?: string | undefined;
}

/** The values of a chart, for a figure that is no line chart. */
export interface Drawn {
  readonly title: string;
  readonly times: readonly number[];
  readonly columns: readonly Column[];
  readonly step: number;
  /** The time up to which the values are known. */
  readonly end: number;
  readonly view: TimeView;
  readonly explore: PanelSpec;
  readonly onAlert: () => void;
}

/** Averages also have a band, unless the steps are short. */
export async function askLines(
  hostId: string,
  metrics: string,
  fn: StepFunction,
  asked: PastRange,
): Promise<SteppedLines> {
  const ask = (name: StepFunction) => askMetric(hostId, metrics, name, asked);
  const hasBand = fn === 'avg' && asked.step > 2 * STEP;
  const [table, extremes] = await Promise.all([ask(fn), hasBand ? Promise.all([ask('min'), ask('max')]) : null]);
  return { table, extremes, asked, doubt: table.doubt };
}

interface SteppedProps {
  hostId: string;
  /** The name of its metric. */
  metric: string;
  title: string;
  ask: (range: PastRange) => Promise<SteppedLines>;
  /** Chooses or computes the columns to draw. */
  columns: (all: readonly Column[]) => readonly Column[];
  /** The query that draws the same lines in Explore. */
  query: (write: WriteQuery) => string;
  /** The unit of its result, if it does not follow from the query. */
  unit?: string | undefined;
  measure?: Measure;
  nameOf?: NameOf | undefined;
  /** Replaces the line chart. */
  figure?: Component<Drawn> | undefined;
  scale: ValueScale;
  top?: number | undefined;
  leastStep?: number | undefined;
  view: TimeView;
  alerts: readonly AlertMark[];
  /** Gets the chart's query. */
  onAlert: (spec: PanelSpec) => void;
}

export function SteppedChart(props: SteppedProps) {
  let place!: HTMLDivElement;
  const [isVisible, setVisible] = createSignal(false);
  onMount(() =>
    watchVisible(place, (visible) => {
      // The placeholder keeps the chart's height, so that the page does not jump.
      if (!visible && isVisible()) place.style.minHeight = `${place.offsetHeight}px`;
      setVisible(visible);
    }),
  );
  const stepped = useStepped(props.view, (range) => props.ask(range), {
    isWanted: isVisible,
    leastStep: props.leastStep,
    doubt: ({ doubt }) => doubt,
  });
  const answer = stepped.value;
  const note = () => noteOf(stepped.answer(), 'this chart');
  const columns = createMemo(() => props.columns([...(answer()?.table.columns.values() ?? [])]));
  const shown = createMemo(() => {
    const { table = NO_TABLE, extremes = null } = answer() ?? {};
    return metricLines(table.times, columns(), extremes, props.nameOf);
  });
  const title = () => {
    const { lines, series } = shown();
    return series > lines.length && lines.length > 0 ? `${props.title} · ${lines.length} of ${series}` : props.title;
  };
  const explore = (): PanelSpec => {
    const { hostId, measure, unit } = props;
    const drawn = {
      hostId,
      measure,
      columns: columns(),
      times: answer()?.table.times ?? [],
      step: answer()?.asked.step ?? STEP,
    };
    return { queries: [{ promql: props.query(queryWriter(drawn)) }], unit };
  };
  const isSigned = () => shown().lines.some(({ points }) => points.some((value) => value !== null && value < 0));
  const lineChart = () => (
    <LineChart
      title={title()}
      form={isSigned() ? 'signed' : 'lines'}
      scale={props.scale}
      top={props.top}
      times={answer()?.table.times ?? []}
      loaded={answer()?.asked}
      lines={shown().lines}
      bands={shown().bands}
      view={props.view}
      alerts={props.alerts}
      onAlert={() => props.onAlert(explore())}
      explore={explore()}
      notes={note() && <p class="muted small">{note()}</p>}
    />
  );
  return (
    <div
      class="metric"
      classList={{ flat: props.figure !== undefined }}
      ref={place}
      data-metric={props.metric}
      data-answer={stepped.answer().state}
    >
      <Show
        when={isVisible() && shown().lines.length > 0}
        fallback={
          <figure class="card chart-place">
            <figcaption>
              <h2>{props.title}</h2>
            </figcaption>
            <div class="plot-place muted small">
              {note() || (isVisible() && stepped.answer().state === 'fresh' ? 'No values in this time.' : '')}
            </div>
          </figure>
        }
      >
        <Show when={props.figure} keyed fallback={lineChart()}>
          {(Figure) => (
            <Figure
              title={props.title}
              times={answer()?.table.times ?? []}
              columns={columns()}
              step={answer()?.asked.step ?? STEP}
              end={Math.min(answer()?.asked.end ?? 0, props.view.end())}
              view={props.view}
              explore={explore()}
              onAlert={() => props.onAlert(explore())}
            />
          )}
        </Show>
      </Show>
    </div>
  );
}
