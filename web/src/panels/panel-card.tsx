// One card of a panel. Its results become tables (frames.ts), these are transformed, and the kind of the panel draws them.
import { createMemo, Index, type JSX, Match, Show, Switch } from 'solid-js';
import { Dynamic } from 'solid-js/web';
import { isOverTime } from '../../../src/core/features/saved-dashboards/model.ts';
import { type Answer, lastValue } from '../answers/answer.ts';
import { noteOf } from '../answers/answered.tsx';
import type { AlertMark } from '../charts/line-marks.ts';
import { StateBands } from '../charts/state-bands.tsx';
import type { TimeView } from '../charts/time-view.ts';
import { dayAndSecond } from '../parts/format.ts';
import { ExploreLink, whenOf } from './explore-link.tsx';
import { figuresOf } from './figures.ts';
import { framesOf, joinedFrame, lengthOf } from './frames.ts';
import { withBuckets } from './heat/bucket-results.ts';
import { PanelHeat } from './heat/panel-heat.tsx';
import { patternProblems, show } from './look.ts';
import { type Note, notesOf } from './notes.ts';
import { rangeProblems } from './own-range.ts';
import { type OverTime, PanelChart, type Threshold } from './panel-chart.tsx';
import type { PanelResults } from './panel-data.ts';
import { PanelBars, PanelGauges, PanelNumbers, PanelPie, ToneMark } from './panel-figures.tsx';
import { asWritten, KINDS, type PanelSettings, type PanelSpec } from './panel-spec.ts';
import { PanelTable } from './panel-table.tsx';
import { Description, Markdown } from './panel-text.tsx';
import type { Result } from './results.ts';
import { repeatsTime, seriesOf } from './series.ts';
import { bandsOf } from './states.ts';
import { titleWithMacros } from './steps.ts';
import { transform } from './transform.ts';
import { scaleOf } from './units.ts';

export interface PanelProps extends PanelSettings {
  readonly title: string;
  /** True if the panel is one card that is as high as its parent, which must have a definite height. */
  readonly fills?: boolean;
  readonly view: TimeView;
  /** Names the range of a panel that has its own. */
  readonly ownRange?: () => string;
  readonly threshold?: Threshold | undefined;
  readonly alerts?: readonly AlertMark[];
  /** Gives a chart a bell. */
  readonly onAlert?: () => void;
  /** True if the caller shows the errors of the queries itself. */
  readonly hidesProblems?: boolean;
  readonly isInExplore?: boolean;
}

const PanelStates = (props: OverTime) => <StateBands {...props} bands={bandsOf(props.series, props.grid)} />;

const FIGURES = { number: PanelNumbers, gauge: PanelGauges, bars: PanelBars, pie: PanelPie };
const OVER_TIME = { chart: PanelChart, heatmap: PanelHeat, states: PanelStates };

const MIXED: Note = {
  kind: 'problem',
  text: 'A table with several rows for one time is not drawn. Remove "format: table" from its query, or the transformation that merges its series.',
};

/** Returns what a card draws, as a `form` with its data. */
function contentOf(given: readonly Result[], answer: PanelResults, panel: PanelSettings) {
  const { likeGrafana, transformations } = panel;
  const type = given.find(({ series }) => series.length > 0)?.type;
  const isRaw = type === 'samples' && !likeGrafana;
  const kind = isRaw || answer.kind === 'table' ? 'table' : type === 'string' ? 'number' : answer.kind;
  const results = withBuckets(given, { ...panel, kind });
  const isOwn = kind === 'table' && !likeGrafana && results.every(({ format }) => format === undefined);
  const { frames, notes } = transform(isOwn ? [joinedFrame(results)] : framesOf(results, likeGrafana), transformations);
  const series = isOverTime(kind) ? seriesOf(frames, panel, answer.grid) : [];
  const figures = isOverTime(kind) || kind === 'table' ? [] : figuresOf(frames, panel);
  const isEmpty =
    kind === 'table' ? frames.every((frame) => lengthOf(frame) === 0) : series.length + figures.length === 0;
  const form = isEmpty ? 'empty' : kind === 'stack' ? 'chart' : kind;
  const all: Note[] = [
    ...notesOf(given, { ...panel, kind: answer.kind }),
    ...notes.map((text) => ({ text, kind: 'remark' }) as const),
    ...(isOverTime(kind) && frames.some(repeatsTime) ? [MIXED] : []),
  ];
  return { form, frames, series, figures, isOwn, notes: all, grid: answer.grid, isStacked: kind === 'stack' } as const;
}

const exploreOf = ({ queries, kind, unit, hosts }: PanelSettings): PanelSpec => ({
  queries,
  kind: KINDS.find(([known]) => known === kind)?.[0],
  unit,
  hosts,
});

/** The doubts of the brokers are among the warnings of the results. */
function doubtsOf(answer: Answer<PanelResults>): Note[] {
  const text = answer.state === 'old' && answer.sinceMs === null ? '' : noteOf(answer, 'the values');
  return text === '' ? [] : [{ text, kind: 'warning' }];
}

const Notes = (props: { notes: readonly Note[]; range: string | undefined }) => (
  <div class="result-notes small">
    <Show when={props.range}>
      <p class="result-range">{props.range}</p>
    </Show>
    <Index each={props.notes}>
      {(note) => (
        <p
          class={note().kind === 'remark' || note().kind === 'none' ? 'muted' : 'notice'}
          data-tone={note().kind === 'problem' ? 'bad' : undefined}
          role={note().kind === 'problem' ? 'alert' : undefined}
        >
          {note().text}
        </p>
      )}
    </Index>
  </div>
);

/** A mapping may say what it means that there is no value. */
function Nothing(props: { panel: PanelSettings }) {
  const { mappings = [] } = props.panel;
  const shown = show({ look: { mappings }, scale: scaleOf(''), type: 'text', unit: '' }, null);
  return (
    <p class="result-nothing muted" data-tone={shown.tone}>
      <ToneMark shown={shown} />
      {shown.text || 'No data'}
    </p>
  );
}

export function Card(props: { panel: PanelProps; results: readonly Result[]; answer: Answer<PanelResults> }) {
  const { panel } = props;
  const last = createMemo(() => lastValue(props.answer));
  const isFresh = createMemo(() => props.answer.state === 'fresh');
  const content = createMemo(() => {
    const found = last();
    return found && contentOf(props.results, found, panel);
  });
  const form = createMemo(() => (panel.undrawn ? 'undrawn' : panel.kind === 'text' ? 'text' : content()?.form));
  function written(): string {
    const grid = last()?.grid;
    return grid ? titleWithMacros(panel.title, panel.queries, grid) : panel.title;
  }
  const title = createMemo(() =>
    panel.title || panel.likeGrafana
      ? written()
      : (props.results.length > 0 ? props.results : panel.queries)
          .map((result) => (result.name?.includes('{{') === false ? result.name : asWritten(result)))
          .join(', '),
  );
  const explore = () => (panel.isInExplore || panel.queries.length === 0 ? undefined : exploreOf(panel));
  const notes = (): Note[] => [
    ...doubtsOf(props.answer),
    ...(content()?.notes.filter(({ kind }) =>
      kind === 'problem' ? !panel.hidesProblems : kind !== 'none' || isFresh(),
    ) ?? []),
    ...[...patternProblems(panel), ...rangeProblems(panel)].map((text) => ({ text, kind: 'problem' }) as const),
  ];
  const about = (): JSX.Element => (
    <Show when={panel.description}>{(text) => <Description title={title()} text={text()} />}</Show>
  );
  const figures = () => FIGURES[form() as keyof typeof FIGURES] as typeof PanelPie | undefined;
  const overTime = () => OVER_TIME[form() as keyof typeof OVER_TIME] as typeof PanelChart | undefined;
  return (
    <Show
      when={overTime() && content()}
      fallback={
        <figure class="card chart-place result" data-form={form() ?? 'empty'}>
          <figcaption>
            <h2 title={title()}>{title()}</h2>
            {about()}
            <Show when={explore()}>
              {(spec) => <ExploreLink spec={spec()} when={whenOf(panel.view)} about={title()} />}
            </Show>
            <Show when={form() !== 'empty' && !panel.view.isLive() && !panel.fills && last()?.grid}>
              {(grid) => <span class="muted small">at {dayAndSecond(grid().end * 1000)}</span>}
            </Show>
          </figcaption>
          <Switch>
            <Match when={form() === 'undrawn'}>
              <p class="result-nothing muted">Not drawn: it {panel.undrawn}.</p>
            </Match>
            <Match when={form() === 'text'}>
              <Markdown text={panel.text ?? ''} />
            </Match>
            <Match when={form() === 'table' && content()}>
              {(found) => <PanelTable frames={found().frames} panel={panel} isOwn={found().isOwn} />}
            </Match>
            <Match when={figures()}>
              <Dynamic component={figures()} figures={content()?.figures ?? []} panel={panel} />
            </Match>
            <Match when={props.answer.state === 'loading'}>
              <p class="result-nothing muted small">Waiting for the brokers …</p>
            </Match>
            <Match when={isFresh() && props.results.length > 0 && content()?.notes.length === 0}>
              <Nothing panel={panel} />
            </Match>
          </Switch>
          <Notes notes={notes()} range={panel.ownRange?.()} />
        </figure>
      }
    >
      {(found) => (
        <Dynamic
          component={overTime()}
          title={title()}
          panel={panel}
          grid={found().grid}
          series={found().series}
          isStacked={found().isStacked}
          view={panel.view}
          threshold={panel.threshold}
          alerts={panel.alerts}
          onAlert={panel.onAlert}
          explore={explore()}
          about={about()}
          notes={<Notes notes={notes()} range={panel.ownRange?.()} />}
        />
      )}
    </Show>
  );
}
