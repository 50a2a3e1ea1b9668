// The page "Top": the hosts with the highest or lowest values of a metric, or the busiest programs; live, or at a moment of the past.
import { createMemo, createSignal, For, Match, Show, Switch } from 'solid-js';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import { lastValue } from '../../answers/answer.ts';
import { Answered, AnswerNote } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import { createOnScreen } from '../../charts/on-screen.ts';
import { Notice } from '../../parts/problem.tsx';
import './top.css';
import { link, query, setQuery } from '../../frame/address.ts';
import { useKeys } from '../../frame/keyboard.ts';
import { ExploreLink } from '../../panels/explore-link.tsx';
import { metricLines } from '../../panels/fleet-queries.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { count } from '../../parts/format.ts';
import { isPromql, MetricChooser } from '../../parts/metric-chooser.tsx';
import { MOMENT_KEYS, MomentChooser } from '../../parts/moment-chooser.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { functionFor, isOfGrowth, metricOf, suits } from '../../store/metrics.ts';
import { LONG_PATIENCE_MS, moment } from '../../store/moment.ts';
import { useSeries } from '../../store/series-names.ts';
import type { Page } from '../page.ts';
import { Race } from './race.tsx';
import {
  chosenCount,
  chosenWindow,
  CountChooser,
  FUNCTIONS,
  PastNotice,
  rankedTime,
  ranksPrograms,
  SubjectChooser,
  WindowChooser,
  WINDOWS,
} from './top-controls.tsx';
import { TopPrograms } from './top-programs.tsx';
import { chosenLabels, LabelChooser, LabelNotice } from './top-labels.tsx';
import { askTop, createTop, placesOf, SPARK_SECONDS, type Terms } from './top-data.ts';
import { Select } from '../../parts/select.tsx';

const ORDERS = [
  ['desc', 'Highest'],
  ['asc', 'Lowest'],
] as const;

function NoHosts(props: { terms: Terms; onChoose: () => void }) {
  const terms = createMemo(() => props.terms);
  // Live results have no warnings.
  const answer = createAnswer({
    name: 'top',
    input: () => (isPromql(terms().metric.id) ? null : terms()),
    ask: askTop,
    patienceMs: LONG_PATIENCE_MS,
  });
  const labels = () => labelsText(terms().labels);
  return (
    <section class="card empty">
      <h2>
        No host {labels() && `with ${labels()} `}reports {terms().metric.label}
      </h2>
      <For each={lastValue(answer())?.warnings}>{(warning) => <p>Note: {warning}</p>}</For>
      <p class="muted">
        None did in {terms().at === null ? 'the last' : 'those'}{' '}
        {WINDOWS.find(([seconds]) => seconds === terms().window)?.[1]}. The page <a href={link('/hosts')}>Hosts</a>{' '}
        lists all hosts, and shows how to add one.
      </p>
      <button type="button" onClick={() => props.onChoose()}>
        Choose another metric
      </button>
    </section>
  );
}

/** The lines of the small charts. */
function linesOf({ metric, series, fn, window }: Terms, hostIds: readonly string[]) {
  const rate = window > SPARK_SECONDS ? 'rate' : 'irate';
  return metricLines(metric, hostIds, { fn: isOfGrowth(fn) ? rate : '', measure: series });
}

/** Says why the function in the address is not used; '' if it is. */
function functionNote({ metric, fn }: Terms): string {
  if ((query('fn') ?? fn) === fn) return '';
  return isOfGrowth(fn)
    ? `${metric.label} is a counter, so hosts are ranked by its rate.`
    : `${metric.label} is not a counter, so it has no rate or increase.`;
}

function Top() {
  const [isChoosing, setChoosing] = createSignal(false);
  useKeys({ '/': () => setChoosing(true) });

  const metric = createMemo(() => metricOf(query('metric') ?? 'cpu'));
  const kind = useSeries(metric, chosenWindow);
  const terms = createMemo(
    (): Terms => {
      const series = lastValue(kind()) ?? undefined;
      return {
        metric: metric(),
        series,
        fn: functionFor(query('fn'), metric(), series),
        labels: chosenLabels(),
        window: chosenWindow(),
        k: chosenCount(),
        order: query('order') === 'asc' ? 'asc' : 'desc',
        at: moment(),
      };
    },
    undefined,
    { equals: isSameJson },
  );
  // Before that, a counter would be ranked by its total.
  const isKindKnown = createMemo(() => 'value' in kind() && lastValue(kind()) !== null);
  const onScreen = createOnScreen();
  const top = createTop(() => (isKindKnown() ? terms() : null), onScreen.ids);
  const ranking = () => (isKindKnown() ? lastValue(top().answer()) : undefined);
  const places = createMemo(() => placesOf(top().answer()));
  const functions = createMemo(() => FUNCTIONS.filter(([fn]) => suits(fn, metric(), terms().series)), [], {
    equals: isSameJson,
  });

  return (
    <>
      <div class="head">
        <h1>Top</h1>
        <SubjectChooser />
        <Show when={places().length > 0 && ranking()}>
          {(result) => (
            <>
              <span class="muted">
                {places().length} of {count(result().hostsConsidered, 'host')}
              </span>
              <ExploreLink spec={linesOf(result().terms, places())} when={rankedTime()} />
            </>
          )}
        </Show>
        <div class="controls">
          <MetricChooser
            chosen={terms().metric.id}
            isOpen={isChoosing()}
            onOpen={setChoosing}
            onChoose={(id, fn) =>
              setQuery({ metric: id === 'cpu' ? null : id, fn: fn === metricOf(id).fn ? null : fn })
            }
          />
          <Select label="Function" options={functions()} chosen={terms().fn} onChoose={(fn) => setQuery({ fn })} />
          <LabelChooser />
          <WindowChooser />
          <Segmented
            label="Order"
            choices={ORDERS}
            chosen={terms().order}
            onChoose={(order) => setQuery({ order: order === 'desc' ? null : order })}
          />
          <CountChooser label="Hosts" />
          <MomentChooser step={terms().window} />
        </div>
      </div>
      <PastNotice />
      <LabelNotice />
      <Show when={isPromql(metric().id)}>
        <p class="notice" role="status">
          Top takes the name of a metric, but this looks like PromQL.{' '}
          <ExploreLink spec={{ queries: [{ promql: metric().id }] }} when={rankedTime()} />
        </p>
      </Show>
      <Notice text={isKindKnown() ? functionNote(terms()) : ''} />
      <Notice text={ranking()?.estimateReason && `This is an estimate: ${ranking()?.estimateReason}`} />
      <Switch fallback={<AnswerNote answer={kind()} what="the ranking" />}>
        <Match when={kind().state === 'fresh' && !isKindKnown()}>
          <NoHosts terms={terms()} onChoose={() => setChoosing(true)} />
        </Match>
        <Match when={kind().state === 'loading'}>
          <p class="muted loading">Loading…</p>
        </Match>
        <Match when={isKindKnown()}>
          <Answered
            answer={top().answer()}
            what="the ranking"
            isNone={({ rows }) => rows.length === 0}
            none={<NoHosts terms={terms()} onChoose={() => setChoosing(true)} />}
          >
            {(result, isFresh) => (
              <>
                <Notice text={isFresh() ? top().note() : ''} />
                <Race ranking={result()} places={places()} top={top()} onScreen={onScreen} />
              </>
            )}
          </Answered>
        </Match>
      </Switch>
    </>
  );
}

export const topPage: Page = {
  path: /^\/top$/,
  section: 'Top',
  manual: 'compare',
  title: () => `Top ${ranksPrograms() ? 'programs' : metricOf(query('metric') ?? 'cpu').label}`,
  keys: [['/', 'choose a metric'], ...MOMENT_KEYS],
  view: () => (
    <Show when={ranksPrograms()} fallback={<Top />}>
      <TopPrograms />
    </Show>
  ),
};
