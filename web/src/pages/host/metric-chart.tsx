// The chart of one metric. It requests its data only while it is on the screen.
import { createEffect, createMemo, createSignal, onMount, Show } from 'solid-js';
import { LineChart } from '../../charts/line-chart.tsx';
import { watchVisible } from '../../charts/on-screen.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { messageOf } from '../../parts/api.ts';
import { retention } from '../../store/cluster.ts';
import type { Table } from '../../store/host-rows.ts';
import { serverNow } from '../../stream/connection.ts';
import { marksOfMetric } from './alert-marks.ts';
import { metricLines, type MetricFacts, metricScale } from './metric-lines.ts';
import { askFacts, askMetric, type PastRange, pastRange } from './past.ts';

/** The shortest step of a chart, in seconds. A live chart requests new values once per step. */
const STEP = 5;
/** Also request this many seconds before the range, so that lines start at the left edge. */
const BEFORE = 60;

const EMPTY: Table = { times: [], columns: new Map() };

interface Answer {
  readonly table: Table;
  /** The lowest and the highest values within the steps. */
  readonly extremes: readonly [low: Table, high: Table] | null;
  readonly asked: PastRange;
}

/** Counters are drawn as rates. Gauges also have a band, unless the steps are short. */
async function askAnswer(hostId: string, name: string, isCounter: boolean, asked: PastRange): Promise<Answer> {
  const ask = (fn: Parameters<typeof askMetric>[2]) => askMetric(hostId, name, fn, asked);
  const hasBand = !isCounter && asked.step > 2 * STEP;
  const [table, extremes] = await Promise.all([
    ask(isCounter ? 'rate' : 'avg'),
    hasBand ? Promise.all([ask('min'), ask('max')]) : null,
  ]);
  return { table, extremes, asked };
}

export function MetricChart(props: {
  hostId: string;
  name: string;
  /** True if its name shows that it is a counter, whatever its kind says. */
  isTotal: boolean;
  view: TimeView;
  onAlert: (fn: 'rate' | 'avg') => void;
}) {
  let place!: HTMLDivElement;
  const [isVisible, setVisible] = createSignal(false);
  const [answer, setAnswer] = createSignal<Answer | null>(null);
  const [problem, setProblem] = createSignal('');
  const [reported, setReported] = createSignal<MetricFacts | null>(null);
  const facts = (): MetricFacts => ({
    unit: reported()?.unit ?? '',
    isCounter: props.isTotal || reported()?.isCounter === true,
  });

  onMount(() =>
    watchVisible(place, (visible) => {
      // The placeholder keeps the chart's height, so that the page does not jump.
      if (!visible && isVisible()) place.style.minHeight = `${place.offsetHeight}px`;
      setVisible(visible);
    }),
  );

  const neededRange = createMemo(
    (): PastRange | null => {
      if (!isVisible()) return null;
      const [from, to] = props.view.range();
      const isOld = from * 1000 < serverNow() - (retention()?.samplesMs ?? Number.POSITIVE_INFINITY);
      return pastRange([from - BEFORE, to], isOld, STEP);
    },
    null,
    { equals: (a, b) => JSON.stringify(a) === JSON.stringify(b) },
  );
  let isLoading = false;
  /** Sends one request at a time until the current range is loaded. Ranges that came and went during a request are skipped. */
  async function load(): Promise<void> {
    isLoading = true;
    for (let asked: PastRange | null = null; neededRange() !== asked; ) {
      asked = neededRange();
      if (asked === null) break;
      try {
        if (reported() === null) setReported(await askFacts(props.hostId, props.name, asked));
        if (reported() === null) setAnswer({ table: EMPTY, extremes: null, asked });
        else setAnswer(await askAnswer(props.hostId, props.name, facts().isCounter, asked));
        setProblem('');
      } catch (error) {
        setProblem(messageOf(error));
      }
    }
    isLoading = false;
  }
  createEffect(() => {
    if (neededRange() !== null && !isLoading) void load();
  });

  const shown = createMemo(() => metricLines(answer()?.table ?? EMPTY, answer()?.extremes ?? null));
  const title = () => {
    const { lines, series } = shown();
    return series > lines.length && lines.length > 0 ? `${props.name} · ${lines.length} of ${series}` : props.name;
  };
  const isSigned = () => shown().lines.some(({ points }) => points.some((value) => value !== null && value < 0));
  return (
    <div class="metric" ref={place} data-metric={props.name}>
      <Show
        when={isVisible() && shown().lines.length > 0}
        fallback={
          <figure class="card chart-place">
            <figcaption>
              <h2>{props.name}</h2>
            </figcaption>
            <div class="plot-place muted small">
              {problem() || (isVisible() && answer() !== null ? 'No values in this time.' : '')}
            </div>
          </figure>
        }
      >
        <LineChart
          title={title()}
          form={isSigned() ? 'signed' : 'lines'}
          scale={metricScale(props.name, facts())}
          times={answer()?.table.times ?? []}
          loaded={answer()?.asked}
          lines={shown().lines}
          bands={shown().bands}
          view={props.view}
          alerts={marksOfMetric(props.name, facts().isCounter, props.hostId)}
          onAlert={() => props.onAlert(facts().isCounter ? 'rate' : 'avg')}
        />
      </Show>
    </div>
  );
}
