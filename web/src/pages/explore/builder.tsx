// The builder: a metric, hosts and a function, which make a query.
import { createMemo, createSignal, createUniqueId, For, Show } from 'solid-js';
import { hasDerived } from '../../panels/derived.ts';
import { derivedMatchers, selector, translate } from '../../panels/write-query.ts';
import { type MetricChoice, MetricChooser } from '../../parts/metric-chooser.tsx';
import { mainMetrics } from '../../store/metrics.ts';
import { type Choice, choiceOf, FUNCTIONS, GROUPINGS, NO_CHOICE, queryOf, SPANS } from './choice.ts';
import type { Names } from './names.ts';

const SUGGESTED_HOSTS = 500;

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

/** The fullest disk is the highest series of each host. */
const usualChoice = (metric: string, fn: string) => ({
  metric,
  fn: fn === 'rate' ? fn : '',
  grouping: fn === 'max' ? 'max by (instance) ' : '',
});

function choicesOf(metrics: readonly string[]): MetricChoice[] {
  const all = new Set(metrics);
  const hasSibling = (name: string) =>
    all.has(name.replace(/_(sum|count)$/, (_, end) => (end === 'sum' ? '_count' : '_sum')));
  const isCounter = (name: string) =>
    /_(?:total|bucket)$/.test(name) || (/_(?:sum|count)$/.test(name) && hasSibling(name));
  return metrics.map((name) => ({ id: selector(name), label: name, fn: isCounter(name) ? 'rate' : 'avg' }));
}

export function Builder(props: {
  promql: string;
  names: Names;
  isChoosing: boolean;
  onChoosing: (isChoosing: boolean) => void;
  onChange: (promql: string) => void;
}) {
  const choice = createMemo(() => choiceOf(props.promql));
  const change = (changes: Partial<Choice>) => props.onChange(queryOf({ ...(choice() ?? NO_CHOICE), ...changes }));
  const label = () => {
    const metric = choice()?.metric;
    return (
      [...mainChoices(true), ...mainChoices(false)].find(({ id }) => id === metric)?.label ??
      metric ??
      'Choose a metric'
    );
  };
  function useChoices() {
    const [others, setOthers] = createSignal<readonly MetricChoice[]>([]);
    void props.names.values('__name__', '').then((metrics) => setOthers(choicesOf(metrics)));
    return () => [...mainChoices(hasDerived()), ...others()];
  }
  const [hosts, setHosts] = createSignal<readonly string[]>([]);
  const listId = createUniqueId();
  const select = <Value extends string | number>(
    name: string,
    options: readonly (readonly [Value, string])[],
    chosen: () => string | number,
    onChoose: (value: Value) => void,
  ) => (
    <select
      aria-label={name}
      onChange={({ currentTarget }) =>
        options[currentTarget.selectedIndex] && onChoose(options[currentTarget.selectedIndex]?.[0] as Value)
      }
    >
      <For each={options}>{([value, text]) => <option selected={chosen() === value}>{text}</option>}</For>
    </select>
  );
  return (
    <div class="builder">
      <MetricChooser
        chosen={choice()?.metric ?? ''}
        label={label()}
        useChoices={useChoices}
        isOpen={props.isChoosing}
        onOpen={props.onChoosing}
        onChoose={(id, fn) => (choiceOf(id) === null ? props.onChange(id) : change(usualChoice(id, fn)))}
      />
      <Show
        when={choice()}
        fallback={<span class="muted small">{props.promql === '' ? 'or write PromQL:' : 'to replace this query'}</span>}
      >
        {(chosen) => (
          <>
            <span class="muted">of</span>
            <input
              type="text"
              aria-label="Hosts"
              placeholder="all hosts"
              title="A name, several with commas, or web-*"
              list={listId}
              spellcheck={false}
              value={chosen().hosts.join(', ')}
              onFocus={() => void props.names.values('instance', chosen().metric).then(setHosts)}
              onChange={({ currentTarget }) => change({ hosts: currentTarget.value.split(/[\s,]+/).filter(Boolean) })}
            />
            <datalist id={listId}>
              <For each={hosts().slice(0, SUGGESTED_HOSTS)}>{(host) => <option value={host} />}</For>
            </datalist>
            {select(
              'Function',
              FUNCTIONS,
              () => chosen().fn,
              (fn) => change({ fn }),
            )}
            <Show when={chosen().fn !== ''}>
              {select(
                'Span',
                SPANS,
                () => chosen().seconds,
                (seconds) => change({ seconds }),
              )}
            </Show>
            {select(
              'Lines',
              GROUPINGS,
              () => chosen().grouping,
              (grouping) => change({ grouping }),
            )}
          </>
        )}
      </Show>
    </div>
  );
}
