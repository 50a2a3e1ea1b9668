// The page "Top": the hosts with the highest or lowest values of a metric, or the busiest programs; live, or at a moment of the past.
import { createEffect, createMemo, createSignal, For, on, Show } from 'solid-js';
import { Problem } from '../../parts/problem.tsx';
import './top.css';
import { Sparkline } from '../../charts/sparkline.tsx';
import { nextTop, shareScale } from '../../charts/value-scale.ts';
import { link, query, setQuery } from '../../frame/address.ts';
import { useKeys } from '../../frame/keyboard.ts';
import { ExploreLink } from '../../panels/explore-link.tsx';
import { metricLines } from '../../panels/fleet-queries.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { count, timeOfDay } from '../../parts/format.ts';
import { isPromql, MetricChooser } from '../../parts/metric-chooser.tsx';
import { MOMENT_KEYS, MomentChooser } from '../../parts/moment-chooser.tsx';
import { browserNow } from '../../parts/now.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { isClusterUnavailable } from '../../store/cluster.ts';
import { metricOf, metricScale } from '../../store/metrics.ts';
import { moment, usePastAnswer } from '../../store/moment.ts';
import { useSeries } from '../../store/series-names.ts';
import { serverNow } from '../../stream/connection.ts';
import type { Page } from '../page.ts';
import { hostName } from '../../store/host.ts';
import {
  chosenCount,
  chosenWindow,
  CountChooser,
  PastNotice,
  rankedHostPath,
  rankedTime,
  ranksPrograms,
  SubjectChooser,
  WindowChooser,
  WINDOWS,
} from './top-controls.tsx';
import { TopPrograms } from './top-programs.tsx';
import { chosenLabels, LabelChooser, LabelNotice } from './top-labels.tsx';
import { askTop, createTop, refreshMs, SPARK_SECONDS, type Terms } from './top-data.ts';
import { Select } from '../../parts/select.tsx';

const FUNCTIONS = [
  ['avg', 'Mean'],
  ['max', 'Maximum'],
  ['min', 'Minimum'],
  ['p50', 'Median'],
  ['p95', '95th percentile'],
  ['p99', '99th percentile'],
  ['last', 'Latest'],
  ['stddev', 'Standard deviation'],
  ['rate', 'Rate per second'],
  ['increase', 'Increase'],
] as const;
const ORDERS = [
  ['desc', 'Highest'],
  ['asc', 'Lowest'],
] as const;
/** A result is no longer live when the next one is this late. */
const OLD_MS = 6_000;
const GLIDE = { duration: 550, easing: 'cubic-bezier(.3,.8,.3,1)' };

function NoHosts(props: { terms: Terms; onChoose: () => void }) {
  const terms = createMemo(() => props.terms);
  // Live results have no warnings.
  const { answer } = usePastAnswer(() => (isPromql(terms().metric.id) ? null : askTop(terms())));
  const labels = () => labelsText(terms().labels);
  return (
    <section class="card empty">
      <h2>
        No host {labels() && `with ${labels()} `}reports {terms().metric.label}
      </h2>
      <For each={answer()?.warnings}>{(warning) => <p>Note: {warning}</p>}</For>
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

function Top() {
  let list!: HTMLOListElement;
  const [isChoosing, setChoosing] = createSignal(false);
  useKeys({ '/': () => setChoosing(true) });

  const metric = createMemo(() => metricOf(query('metric') ?? 'cpu'));
  const chosen = useSeries(metric, chosenWindow);
  const terms = createMemo((): Terms => {
    const usual = chosen()?.isCounter === true ? 'rate' : metric().fn;
    return {
      metric: metric(),
      fn: query('fn') ?? usual,
      labels: chosenLabels(),
      window: chosenWindow(),
      k: chosenCount(),
      order: query('order') === 'asc' ? 'asc' : 'desc',
      at: moment(),
    };
  });
  const { answer, problem, history } = createTop(terms);
  const series = useSeries(
    createMemo(() => answer()?.terms.metric ?? metric()),
    chosenWindow,
  );
  const places = createMemo(() => answer()?.places ?? []);
  const values = createMemo(() => new Map(answer()?.rows.map(({ hostId, value }) => [hostId, value])));
  const others = () => answer()?.rows.find(({ other }) => other);
  const isSummed = () => ['rate', 'increase'].includes(answer()?.terms.fn ?? '');
  const scale = createMemo(() =>
    metricScale(answer()?.terms.metric ?? terms().metric, series(), answer()?.terms.fn === 'rate'),
  );
  const top = createMemo((before: number) => {
    const highest = Math.max(0, ...places().map((hostId) => values().get(hostId) ?? 0));
    return scale() === shareScale ? 1 : nextTop({ ...scale(), least: 1e-9 }, before, highest);
  }, 0);
  const isOld = () =>
    terms().at === null &&
    browserNow() > 0 &&
    serverNow() - (answer()?.atMs ?? 0) > refreshMs(answer()?.terms.window ?? 0) + OLD_MS;

  /** The lines of the sparklines. */
  function lines(shown: Terms) {
    const isCounter = series()?.isCounter ?? ['rate', 'increase'].includes(shown.fn);
    const rate = shown.window > SPARK_SECONDS ? 'rate' : 'irate';
    return metricLines(shown.metric, places(), { fn: isCounter ? rate : '', measure: series() });
  }

  // Animates bars that change their places.
  createEffect(
    on(places, (now, before = []) => {
      if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
      now.forEach((hostId, at) => {
        const lane = list?.children[at] as HTMLElement | undefined;
        const from = before.indexOf(hostId);
        if (lane === undefined || from < 0 || from === at) return;
        lane.animate([{ transform: `translateY(${(from - at) * lane.offsetHeight}px)` }, { transform: 'none' }], GLIDE);
      });
      return now;
    }),
  );

  return (
    <>
      <div class="head">
        <h1>Top</h1>
        <SubjectChooser />
        <Show when={answer()}>
          {(result) => (
            <span class="muted">
              {places().length} of {count(result().hostsConsidered, 'host')}
              {isOld() ? `, as of ${timeOfDay(result().atMs)}` : ''}
            </span>
          )}
        </Show>
        <Show when={places().length > 0 && answer()}>
          {(result) => <ExploreLink spec={lines(result().terms)} when={rankedTime()} />}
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
          <Select label="Function" options={FUNCTIONS} chosen={terms().fn} onChoose={(fn) => setQuery({ fn })} />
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
      <Problem text={problem()} />
      <Show when={answer()?.complete === false && !isClusterUnavailable()}>
        <p class="notice" role="status">
          Some hosts are missing: {answer()?.incompleteReason}
        </p>
      </Show>
      <Show when={answer()?.estimateReason}>
        <p class="notice" role="status">
          This is an estimate: {answer()?.estimateReason}
        </p>
      </Show>
      <Show
        when={places().length > 0}
        fallback={
          <Show when={answer()} fallback={problem() === null && <p class="muted">Waiting for the brokers …</p>}>
            {(result) => <NoHosts terms={result().terms} onChoose={() => setChoosing(true)} />}
          </Show>
        }
      >
        <section class="card race" data-old={isOld()}>
          <ol ref={list}>
            <For each={places()}>
              {(hostId, at) => (
                <li data-host={hostId}>
                  <a class="lane" href={link(rankedHostPath(hostId))}>
                    <span class="rank">{at() + 1}</span>
                    <b>{hostName(hostId)}</b>
                    <span class="track">
                      <i
                        style={{
                          transform: `scaleX(${Math.min(1, Math.max(0, (values().get(hostId) ?? 0) / top()))})`,
                        }}
                      />
                    </span>
                    <span class="figure">{scale().format(values().get(hostId))}</span>
                    <Sparkline
                      data={() => history(hostId)}
                      seconds={SPARK_SECONDS}
                      {...(scale() === shareScale ? { top: 1 } : {})}
                      isOld={isOld()}
                      label={`${terms().metric.label} of ${hostId}, 5 minutes`}
                    />
                  </a>
                </li>
              )}
            </For>
          </ol>
          <Show when={others()}>
            {(rest) => (
              <div class="lane muted others">
                <span />
                <span>the others</span>
                <span class="track">
                  <Show when={!isSummed()}>
                    <i style={{ transform: `scaleX(${Math.min(1, Math.max(0, (rest().value ?? 0) / top()))})` }} />
                  </Show>
                </span>
                <span class="figure">{scale().format(rest().value)}</span>
                <span class="small">
                  {isSummed() ? 'sum' : FUNCTIONS.find(([name]) => name === answer()?.terms.fn)?.[1].toLowerCase()} of{' '}
                  {(answer()?.hostsConsidered ?? 0) - places().length}
                </span>
              </div>
            )}
          </Show>
        </section>
      </Show>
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
