// The buttons below a query whose result has native histograms. They turn it into a query for numbers, or draw its buckets.
import { For, Show } from 'solid-js';
import { query, setQuery } from '../../frame/address.ts';
import { hasHistograms } from '../../panels/histograms.ts';
import type { Result } from '../../panels/results.ts';
import { FIGURES, withFigure } from './choice.ts';

export function HistogramOffers(props: {
  promql: string;
  result: Result | undefined;
  onChange: (promql: string) => void;
}) {
  function choose(fn: string): void {
    props.onChange(withFigure(props.promql, fn));
    if (query('as') === 'heatmap') setQuery({ as: null }, 'replace');
  }
  return (
    <Show when={props.result?.type === 'values' && props.result.series.some(hasHistograms)}>
      <div class="query-offers" role="group" aria-label="Show the histogram as">
        <span class="muted small">The result is a histogram. Show its</span>
        <Show when={query('as') !== 'heatmap'}>
          <button type="button" onClick={() => setQuery({ as: 'heatmap' })}>
            Buckets
          </button>
        </Show>
        <For each={FIGURES}>
          {([fn, label]) => (
            <button type="button" onClick={() => choose(fn)}>
              {label}
            </button>
          )}
        </For>
      </div>
    </Show>
  );
}
