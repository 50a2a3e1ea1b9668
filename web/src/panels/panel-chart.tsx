// The lines of a panel.
import { createMemo, type JSX, Show, useContext } from 'solid-js';
import { PageHosts } from '../annotations/chart-hosts.ts';
import type { FittedAxis } from '../charts/drawn-lines.ts';
import { type Line, LineChart } from '../charts/line-chart.tsx';
import type { AlertMark } from '../charts/line-marks.ts';
import { COLOURS, strokeOf } from '../charts/strokes.ts';
import type { TimeView } from '../charts/time-view.ts';
import { legendFigures } from './legend-figures.ts';
import { type Field, show, type Tone, toneOf } from './look.ts';
import type { PanelSettings, PanelSpec } from './panel-spec.ts';
import { readQuery } from './read-query.ts';
import { type Grid, labelOf } from './results.ts';
import { type Series, timesOf } from './series.ts';
import { scaleOf } from './units.ts';

export interface Threshold {
  readonly value: number;
  /** The words before the value, such as `alert above`. */
  readonly text: string;
}

/** The properties of a chart and of a heat map. */
export interface OverTime {
  readonly title: string;
  readonly panel: PanelSettings;
  readonly grid: Grid;
  readonly series: readonly Series[];
  readonly view: TimeView;
  readonly explore: PanelSpec | undefined;
  readonly about: JSX.Element;
  readonly notes: JSX.Element;
}

/** A mirrored chart has areas, as on the page of a host. More of them would hide each other. */
const AREAS_MAX = 4;

const THRESHOLD_COLOURS: Readonly<Record<Tone, readonly [string, string]>> = {
  ok: ['--ok-dot', '--ok'],
  warn: ['--warn-dot', '--warn'],
  bad: ['--bad-dot', '--bad'],
  blue: ['--series-1', '--accent'],
  purple: ['--stand', '--stand'],
};

/** The places of the tones in `COLOURS`. */
const PLACES: Readonly<Record<Tone, number>> = { blue: 0, warn: 1, ok: 2, bad: 3, purple: 4 };
const GREY = 5;

/** Gives each name a number for its colour and pattern. A line keeps its number while others come and go. */
function numbered(series: readonly Series[], before: ReadonlyMap<string, number>): Map<string, number> {
  const names = new Set(series.map(({ name }) => name));
  const numbers = new Map([...before].filter(([name]) => names.has(name)));
  const taken = new Set(numbers.values());
  for (const { name, field } of series) {
    const tone = toneOf(field.look.color);
    if (tone === undefined || numbers.has(name)) continue;
    // Two areas of one colour would look like one, and another colour would have another meaning.
    const free = [PLACES[tone], GREY, PLACES[tone] + COLOURS.length].find((place) => !taken.has(place));
    if (free === undefined) continue;
    numbers.set(name, free);
    taken.add(free);
  }
  let next = 0;
  for (const name of [...names].filter((one) => !numbers.has(one))) {
    while (taken.has(next)) next++;
    numbers.set(name, next++);
  }
  return numbers;
}

const shareAxis = (a: Field, b: Field): boolean => a.unit === b.unit && !a.look.ownAxis === !b.look.ownAxis;
const isAside = ({ unit, result, look }: Field): number => Number(unit !== result.unit || look.ownAxis === true);

/** The hosts behind a sum are those that its query names, or else those of the page. */
function hostsOf(series: readonly Series[], ofPage: readonly string[]): string[] {
  const instances = series.map(({ field }) => labelOf(field.labels ?? {}, 'instance'));
  const sums = new Set(series.filter((_, at) => instances[at] === '').map(({ field }) => field.result.promql));
  const each = [...sums].map((promql) => readQuery(promql).hosts).map((named) => (named.length > 0 ? named : ofPage));
  return each.some((names) => names.length === 0) ? [] : [...new Set([...instances.filter(Boolean), ...each.flat()])];
}

export function PanelChart(
  props: OverTime & {
    isStacked: boolean;
    threshold: Threshold | undefined;
    alerts: readonly AlertMark[] | undefined;
    onAlert: (() => void) | undefined;
  },
) {
  const times = createMemo(() => timesOf(props.grid));
  const numbers = createMemo((before: ReadonlyMap<string, number>) => numbered(props.series, before), new Map());
  /** The first field of each unit sets its axis. The unit of the panel is on the left. */
  const leaders = createMemo(() =>
    props.series
      .map(({ field }) => field)
      .sort((a, b) => isAside(a) - isAside(b))
      .filter((field, at, all) => all.findIndex((other) => shareAxis(other, field)) === at),
  );
  /** A value beyond the threshold of a rule must not look equal to it. */
  const textOf = (field: Field, value: number): string =>
    props.threshold ? scaleOf(field.unit, { marks: [props.threshold.value] }).format(value) : show(field, value).text;
  const lines = createMemo(() =>
    props.series.map(
      ({ name, field, points }): Line => ({
        name,
        points,
        ...strokeOf(numbers().get(name) ?? 0),
        format: (value) => (value === null || value === undefined ? '–' : textOf(field, value)),
        axis: leaders().findIndex((leader) => shareAxis(leader, field)),
        isMirrored: field.look.mirrored === true,
        isStacked: field.look.stacked ?? props.isStacked,
      }),
    ),
  );
  const figures = createMemo(() => legendFigures(props.series, props.panel));
  const asShares = () => props.isStacked && props.panel.shares;
  const axes = createMemo((): FittedAxis[] =>
    leaders().map(({ scale, look: { min, max } }) =>
      asShares() ? { scale: scaleOf('1') } : { scale, min, max, reach: props.threshold ? [props.threshold.value] : [] },
    ),
  );
  const scale = () => leaders()[0]?.scale ?? scaleOf('');
  const pageHosts = useContext(PageHosts);
  const hosts = createMemo(() => hostsOf(props.series, pageHosts?.() ?? []));
  const marks = createMemo((): AlertMark[] => {
    const mark = (value: number, words: string): AlertMark => ({
      threshold: value,
      text: `${words} ${scale().format(value)}`,
      fired: [0, 0],
    });
    if (props.threshold !== undefined) return [mark(props.threshold.value, props.threshold.text)];
    // The highest comes first, because a label that finds its place taken moves down.
    return ((!asShares() && leaders()[0]?.look.thresholds) || []).toReversed().flatMap(({ from, color }) => {
      const tone = toneOf(color);
      return from === undefined || tone === undefined
        ? []
        : { ...mark(from, 'from'), colours: THRESHOLD_COLOURS[tone] };
    });
  });
  const withoutAxis = () => lines().flatMap(({ name, axis = 0 }) => (axis > 1 ? name : []));
  return (
    <LineChart
      title={props.title}
      form={lines().length <= AREAS_MAX && lines().some((line) => line.isMirrored) ? 'mirrored' : 'lines'}
      scale={scale()}
      axes={axes()}
      asShares={asShares()}
      times={times()}
      isComplete
      lines={lines()}
      figures={figures()}
      view={props.view}
      alerts={props.alerts ?? marks()}
      onAlert={props.onAlert}
      explore={props.explore}
      hosts={hosts()}
      about={props.about}
      notes={
        <>
          {props.notes}
          <Show when={withoutAxis().length > 0}>
            <p class="result-notes muted small">Neither axis is for {withoutAxis().join(', ')}.</p>
          </Show>
        </>
      }
    />
  );
}
