// The chart in the dialog of a rule: the values that the rule watches, and its threshold.
import { createEffect, createMemo, createSignal, on, onCleanup, Show } from 'solid-js';
import { createPageView } from '../charts/time-controls.tsx';
import { hasDerived } from '../panels/derived.ts';
import { Panel } from '../panels/panel.tsx';
import { hostValuesQuery, like } from '../panels/write-query.ts';
import { hostName } from '../store/host.ts';
import { secondsOf } from './format.ts';
import type { Json } from './api.ts';
import { Segmented } from './segmented.tsx';

const WINDOWS = [
  [900, '15 min'],
  [3600, '1 h'],
  [86_400, '24 h'],
] as const;
const DRAW_AFTER_MS = 400;

function queryOf({
  promql,
  metric = '',
  fn = 'avg',
  window = '1m',
  hosts = [],
  together,
  each = 'host',
}: Json<'NewRule'>): string {
  const values = {
    metric,
    fn,
    hosts: like('instance', hosts.map(hostName)),
    seconds: secondsOf(window) || 60,
    hasDerived: hasDerived(),
  };
  return promql ?? hostValuesQuery({ ...values, each: together ? 'all' : each });
}

export function RuleChart(props: { rule: Json<'NewRule'> }) {
  // The range is not in the address, which belongs to the page behind the dialog.
  const [range, setRange] = createSignal<Readonly<Record<string, string | null>>>({ window: '900' });
  const view = createPageView(undefined, {
    query: (name) => range()[name] ?? null,
    setQuery: (changes) => void setRange((before) => ({ ...before, ...changes })),
  });
  const typed = createMemo(() => queryOf(props.rule));
  const [promql, setPromql] = createSignal(typed());
  createEffect(
    on(typed, (text) => {
      const timer = setTimeout(() => setPromql(text), DRAW_AFTER_MS);
      onCleanup(() => clearTimeout(timer));
    }),
  );
  const threshold = () => {
    const { threshold: value, when = 'above' } = props.rule;
    return typeof value === 'number' && Number.isFinite(value) ? { value, text: `alert ${when}` } : undefined;
  };
  const caveats = () =>
    [
      Object.keys(props.rule.labels ?? {}).length > 0 && 'The chart ignores the labels by which the rule selects.',
      props.rule.ahead !== undefined && 'The chart shows the values, but the rule watches their forecast.',
    ].filter(Boolean);
  return (
    <Show when={promql().trim() !== ''}>
      <div class="rule-chart">
        <Segmented
          label="Window"
          choices={WINDOWS}
          chosen={view.isLive() ? view.window() : null}
          onChoose={view.setWindow}
        />
        <Panel title="Its values" queries={[{ promql: promql() }]} view={view} threshold={threshold()} hidesProblems />
        <p class="muted small">{caveats().join(' ')}</p>
      </div>
    </Show>
  );
}
