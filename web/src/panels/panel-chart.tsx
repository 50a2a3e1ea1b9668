// The lines of a panel.
import { createMemo, type JSX, useContext } from 'solid-js';
import { PageHosts } from '../annotations/chart-hosts.ts';
import { type Line, LineChart } from '../charts/line-chart.tsx';
import type { AlertMark } from '../charts/line-marks.ts';
import { strokeOf } from '../charts/strokes.ts';
import type { TimeView } from '../charts/time-view.ts';
import type { PanelSpec } from './panel-spec.ts';
import { readQuery } from './read-query.ts';
import { type Grid, labelOf, namedSeries, numberOf, type Result } from './results.ts';
import { scaleOf } from './units.ts';

export interface Threshold {
  readonly value: number;
  /** The words before the value, such as `alert above`. */
  readonly text: string;
}

/** Gives each name a number for its colour and pattern. A line keeps its number while others come and go. */
function numbered(names: readonly string[], before: ReadonlyMap<string, number>): Map<string, number> {
  const numbers = new Map([...before].filter(([name]) => names.includes(name)));
  const taken = new Set(numbers.values());
  let next = 0;
  for (const name of names.filter((one) => !numbers.has(one))) {
    while (taken.has(next)) next++;
    numbers.set(name, next++);
  }
  return numbers;
}

export function PanelChart(props: {
  title: string;
  grid: Grid;
  /** They have the same unit. */
  results: readonly Result[];
  isStacked: boolean;
  view: TimeView;
  top: number | undefined;
  threshold: Threshold | undefined;
  explore: PanelSpec | undefined;
  onAlert: (() => void) | undefined;
  notes: JSX.Element;
}) {
  const times = createMemo(() => {
    const { start, end, step } = props.grid;
    return Array.from({ length: Math.round((end - start) / step) + 1 }, (_, at) => start + at * step);
  });
  const series = createMemo(() => namedSeries(props.results));
  const numbers = createMemo(
    (before: ReadonlyMap<string, number>) =>
      numbered(
        series().map(({ name }) => name),
        before,
      ),
    new Map(),
  );
  const lines = createMemo(() =>
    series().map(({ name, samples }): Line => {
      const { start, step } = props.grid;
      const points = new Array<number | null>(times().length).fill(null);
      for (const [time, text] of samples) {
        const value = numberOf(text);
        if (Number.isFinite(value)) points[Math.round((time - start) / step)] = value;
      }
      return { name, points, ...strokeOf(numbers().get(name) ?? 0) };
    }),
  );
  const unit = createMemo(() => series()[0]?.result.unit ?? '');
  const scale = createMemo(() => scaleOf(unit()));
  const isSigned = createMemo(
    () => (props.threshold?.value ?? 0) < 0 || lines().some(({ points }) => points.some((value) => (value ?? 0) < 0)),
  );
  const pageHosts = useContext(PageHosts);
  /** The hosts behind a sum are those that its query names, or else those of the page. */
  const hosts = createMemo(() => {
    const each = series().map(({ labels, result }) => {
      const instance = labelOf(labels, 'instance');
      const named = instance === '' ? readQuery(result.promql).hosts : [instance];
      return named.length > 0 ? named : (pageHosts?.() ?? []);
    });
    return each.some((names) => names.length === 0) ? [] : [...new Set(each.flat())];
  });
  const marks = (): AlertMark[] => {
    if (props.threshold === undefined) return [];
    const { value, text } = props.threshold;
    return [{ threshold: value, text: `${text} ${scale().format(value)}`, fired: [0, 0] }];
  };
  return (
    <LineChart
      title={props.title}
      form={isSigned() ? 'signed' : props.isStacked ? 'stacked' : 'lines'}
      scale={scale()}
      top={props.top}
      reach={Math.abs(props.threshold?.value ?? 0)}
      times={times()}
      isComplete
      lines={lines()}
      view={props.view}
      alerts={marks()}
      explore={props.explore}
      onAlert={props.onAlert}
      hosts={hosts()}
      notes={props.notes}
    />
  );
}
