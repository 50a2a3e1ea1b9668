// Charts of the metrics that have no chart of their own on this page: those of exporters, of scraped services, and of programs that report by
// remote write or OTLP.
import { createMemo, createSignal, For, Show } from 'solid-js';
import type { TimeView } from '../../charts/time-view.ts';
import { query, setQuery } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import type { RuleDraft } from '../../parts/rule-dialog.tsx';
import { MetricChart } from './metric-chart.tsx';
import { stateKindOf } from './state-metrics.ts';

/** Most exporters also report these metrics about themselves. They come last. */
const ABOUT_EXPORTER = /^(?:go|process|promhttp|scrape)_/;

/** More metrics than these are folded, unless the page has nothing else. The kubelet and cAdvisor alone bring hundreds. */
const UNFOLDED_MAX = 40;
/** The series of node_exporter and cAdvisor mostly repeat the other charts, so they are folded first. */
const REPEATS_AGENT = /^(?:node|container|machine|cadvisor)_/;

/** States and facts come first. They are flat, so they should share their rows. */
const rankOf = (name: string): number => (ABOUT_EXPORTER.test(name) ? 2 : 0) + (stateKindOf(name) === null ? 1 : 0);

type MetricList = ReadonlySet<string>;

/** Remote write does not say that the sum and the count of a histogram or summary are counters. */
function isTotal(metric: string, names: MetricList): boolean {
  const base = /^(.+)_(?:sum|count)$/.exec(metric)?.[1];
  return base !== undefined && names.has(`${base}_count`) && (names.has(base) || names.has(`${base}_bucket`));
}

export function OtherMetrics(props: {
  hostId: string;
  /** '' in a group that has the title. */
  title: 'Other metrics' | 'All metrics' | '';
  metrics: MetricList;
  view: TimeView;
  onAlert: (start: RuleDraft) => void;
}) {
  const search = () => query('metric') ?? '';
  const names = createMemo(() => [...props.metrics].sort().sort((a, b) => rankOf(a) - rankOf(b)));
  const [isOpened, setOpened] = createSignal(false);
  const canFold = () => props.title !== 'All metrics' && names().length > UNFOLDED_MAX && search().trim() === '';
  const shown = createMemo(() => {
    if (canFold() && !isOpened()) {
      const few = names().filter((name) => !REPEATS_AGENT.test(name));
      return few.length > UNFOLDED_MAX ? [] : few;
    }
    const words = search().toLowerCase().split(/\s+/);
    return names().filter((name) => words.every((word) => name.toLowerCase().includes(word)));
  });
  return (
    <section class="other-metrics">
      <header>
        <Show when={props.title}>
          <h2>{props.title}</h2>
        </Show>
        <span class="muted small">
          {shown().length < names().length ? `${shown().length} of ${names().length}` : names().length}
        </span>
        <Show when={canFold()}>
          <button type="button" aria-expanded={isOpened()} onClick={() => setOpened(!isOpened())}>
            {isOpened() ? 'Hide' : 'Show all'}
          </button>
        </Show>
        <input
          type="search"
          placeholder="Search metrics"
          aria-label="Search metrics"
          value={search()}
          onInput={(event) => setQuery({ metric: event.currentTarget.value }, 'replace')}
        />
      </header>
      <Show when={shown().length === 0 && !canFold()}>
        <p class="muted">
          No metric matches. {count(names().length, 'metric is', 'metrics are')} hidden by the search.{' '}
          <button type="button" onClick={() => setQuery({ metric: null })}>
            Clear the search
          </button>
        </p>
      </Show>
      <div class="metric-charts">
        <For each={shown()}>
          {(name) => (
            <MetricChart
              hostId={props.hostId}
              name={name}
              isTotal={isTotal(name, props.metrics)}
              view={props.view}
              onAlert={props.onAlert}
            />
          )}
        </For>
      </div>
    </section>
  );
}
