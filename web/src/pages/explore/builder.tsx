// The builder: a metric, hosts, filters, a function and a grouping, which make a query.
import { createMemo, createSignal, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { hasDerived } from '../../panels/derived.ts';
import { isNativeHistogram } from '../../panels/metadata.ts';
import { readQuery } from '../../panels/read-query.ts';
import { derivedMatchers, selector, translate } from '../../panels/write-query.ts';
import { type MetricChoice, MetricChooser } from '../../parts/metric-chooser.tsx';
import { mainMetrics } from '../../store/metrics.ts';
import { Filters, GroupBy, Suggesting } from './builder-fields.tsx';
import {
  aggregationsFor,
  type Choice,
  choiceOf,
  functionsFor,
  NO_CHOICE,
  queryOf,
  SPANS,
  USUAL_FIGURE,
} from './choice.ts';
import type { Names } from './names.ts';
import { Select } from '../../parts/select.tsx';

const mainChoices = (withDerived: boolean): MetricChoice[] =>
  mainMetrics.map(({ label, selector: written, fn }) => ({
    id: translate(written, ['', ...(withDerived ? derivedMatchers(written) : [])]),
    label,
    fn,
  }));

/** The query for a main metric, such as `cpu`. */
export function exampleQuery(id: string): string {
  const { id: metric = '', fn = '' } = mainChoices(hasDerived())[mainMetrics.findIndex((one) => one.id === id)] ?? {};
  return queryOf({ ...NO_CHOICE, ...usualChoice(metric, fn) });
}

/** The fullest disk is the highest series of each host. Another metric has other labels, so the filters go. */
const usualChoice = (metric: string, fn: string) => ({
  metric,
  filters: [],
  fn: fn === 'rate' ? fn : '',
  aggregation: fn === 'max' ? fn : '',
  by: fn === 'max' ? ['instance'] : [],
});

async function isHistogram(metric: string): Promise<boolean> {
  const [name] = readQuery(metric).metrics;
  return name !== undefined && isNativeHistogram(name);
}

function choicesOf(metrics: readonly string[]): MetricChoice[] {
  const all = new Set(metrics);
  const hasSibling = (name: string) =>
    all.has(name.replace(/_(sum|count)$/, (_, end) => (end === 'sum' ? '_count' : '_sum')));
  const isCounter = (name: string) =>
    /_(?:total|bucket)$/.test(name) || (/_(?:sum|count)$/.test(name) && hasSibling(name));
  return metrics.map((name) => ({ id: selector(name), label: name, fn: isCounter(name) ? 'rate' : 'avg' }));
}

/** A range that was written by hand is one more choice. */
const spansWith = (range: string): readonly (readonly [string, string])[] =>
  SPANS.some(([known]) => known === range) ? SPANS : [...SPANS, [range, `over ${range.slice(1, -1)}`]];

export function Builder(props: {
  promql: string;
  names: Names;
  isChoosing: boolean;
  onChoosing: (isChoosing: boolean) => void;
  onChange: (promql: string) => void;
}) {
  const presets = new Map([...mainChoices(true), ...mainChoices(false)].map(({ id, label }) => [id, label]));
  const choice = createMemo(() => choiceOf(props.promql, [...presets.keys()]));
  const change = (changes: Partial<Choice>) => props.onChange(queryOf({ ...(choice() ?? NO_CHOICE), ...changes }));
  const label = () => presets.get(choice()?.metric ?? '') ?? choice()?.metric ?? 'Choose a metric';
  const isNative = createAnswer({
    input: () => (presets.has(choice()?.metric ?? '') ? null : (choice()?.metric ?? null)),
    ask: isHistogram,
  });
  async function choose(metric: string, fn: string): Promise<void> {
    if (choiceOf(metric) === null) return props.onChange(metric);
    const isFigured = !presets.has(metric) && (await isHistogram(metric));
    change({ ...usualChoice(metric, fn), ...(isFigured && { fn: USUAL_FIGURE, aggregation: 'sum' }) });
  }
  function useChoices() {
    const [others, setOthers] = createSignal<readonly MetricChoice[]>([]);
    void props.names.values('__name__', '').then((metrics) => setOthers(choicesOf(metrics)));
    return () => [...mainChoices(hasDerived()), ...others()];
  }
  return (
    <div class="builder">
      <MetricChooser
        chosen={choice()?.metric ?? ''}
        label={label()}
        useChoices={useChoices}
        isOpen={props.isChoosing}
        onOpen={props.onChoosing}
        onChoose={(id, fn) => void choose(id, fn)}
      />
      <Show
        when={choice()}
        fallback={<span class="muted small">{props.promql === '' ? 'or write PromQL:' : 'to replace this query'}</span>}
      >
        {(chosen) => (
          <>
            <span class="muted">of</span>
            <Suggesting
              label="Hosts"
              hint="all hosts"
              title="A name, several with commas, or web-*"
              value={chosen().hosts.join(', ')}
              suggest={() => props.names.values('instance', chosen().metric)}
              onChange={(text) => change({ hosts: text.split(/[\s,]+/).filter(Boolean) })}
            />
            <Filters choice={chosen()} names={props.names} onChange={change} />
            <Select
              label="Function"
              options={functionsFor(chosen(), lastValue(isNative()) === true)}
              chosen={chosen().fn}
              onChoose={(fn) => change({ fn })}
            />
            <Show when={chosen().fn !== ''}>
              <Select
                label="Span"
                options={spansWith(chosen().range)}
                chosen={chosen().range}
                onChoose={(range) => change({ range })}
              />
            </Show>
            <Select
              label="Lines"
              options={aggregationsFor(chosen().fn)}
              chosen={chosen().aggregation}
              onChoose={(aggregation) => change({ aggregation })}
            />
            <GroupBy choice={chosen()} names={props.names} onChange={change} />
          </>
        )}
      </Show>
    </div>
  );
}
