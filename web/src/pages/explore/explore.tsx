// The page "Explore": queries, and their results. The address has all of it (panels/panel-spec.ts), and `apart=1` for a chart for each query.
import { createEffect, createMemo, createSignal, For, Index, on, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { createPageView, TimeControls } from '../../charts/time-controls.tsx';
import type { TimeView } from '../../charts/time-view.ts';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { link, query, setQuery } from '../../frame/address.ts';
import { useKeys } from '../../frame/keyboard.ts';
import { whenOf } from '../../panels/explore-link.tsx';
import { usesHosts } from '../../panels/hosts-variable.ts';
import { PanelCards } from '../../panels/panel.tsx';
import { createPanelData, type PanelResults } from '../../panels/panel-data.ts';
import {
  explorePath,
  KINDS,
  type PanelQuery,
  type PanelSpec,
  QUERIES_MAX,
  queriesFrom,
  queryParameters,
} from '../../panels/panel-spec.ts';
import { hostsOf, readQuery } from '../../panels/read-query.ts';
import { withMacros } from '../../panels/steps.ts';
import { UNITS } from '../../panels/units.ts';
import { withoutSteps } from '../../panels/write-query.ts';
import { Checkbox } from '../../parts/checkbox.tsx';
import { duration } from '../../parts/format.ts';
import { Notice, Problem } from '../../parts/problem.tsx';
import { RuleDialog, type RuleDraft } from '../../parts/rule-dialog.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { may } from '../../store/session.ts';
import { createChosenHosts, HostsField } from '../dashboards/chosen-hosts.tsx';
import { createExploreVariables } from '../dashboards/explore-variables.ts';
import { SavePanel } from '../dashboards/save-panel.tsx';
import { VariableBar } from '../dashboards/variable-bar.tsx';
import { Builder, exampleQuery } from './builder.tsx';
import { choiceOf } from './choice.ts';
import { Download } from './download.tsx';
import './explore.css';
import { HistogramOffers } from './histogram-offers.tsx';
import { createNames } from './names.ts';
import { asWrittenError } from './problems.ts';
import { QueryField } from './query-field.tsx';
import { UnknownMetrics } from './unknown-metrics.tsx';
import { Select } from '../../parts/select.tsx';

const EXAMPLES = [
  ['cpu', 'CPU of each host'],
  ['disk', 'The fullest disks'],
  ['in', 'Traffic into each host'],
] as const;

const draftOf = (promql: string, [from, to]: readonly [number, number]): RuleDraft => ({
  promql: withoutSteps(promql),
  isFilter: readQuery(promql).isFilter,
  rangeSeconds: to - from,
});

/** @param filled the query with the values of its variables. */
const resultIn = (answer: PanelResults | undefined, filled: string) =>
  answer?.results.find(({ promql }) => promql === filled);

function errorIn(answer: PanelResults | undefined, written: string, filled: string): string {
  const result = resultIn(answer, filled);
  return answer && result ? asWrittenError(written, withMacros(result, answer.grid), result.problem) : '';
}

function Examples(props: { view: TimeView }) {
  /** An example must not lose the dashboard to which a panel is being added. */
  const ofDashboard = () =>
    query('dashboard') === null ? '' : `&dashboard=${encodeURIComponent(query('dashboard') ?? '')}`;
  return (
    <section class="card empty">
      <h2>Choose a metric, or write a query</h2>
      <p class="ways-out">
        <For each={EXAMPLES}>
          {([id, text]) => (
            <a
              href={link(explorePath({ queries: [{ promql: exampleQuery(id) }] }, whenOf(props.view)) + ofDashboard())}
            >
              {text}
            </a>
          )}
        </For>
      </p>
    </section>
  );
}

const KindAndUnit = (props: { spec: PanelSpec }) => (
  <>
    <Segmented
      label="Show as"
      choices={KINDS}
      chosen={props.spec.kind ?? null}
      onChoose={(kind) => setQuery({ as: kind === 'chart' ? null : kind })}
    />
    <Select
      label="Unit"
      options={[['', 'Automatic unit'], ...UNITS]}
      chosen={props.spec.unit ?? ''}
      onChoose={(unit) => setQuery({ unit })}
    />
  </>
);

export function Explore() {
  const view = createPageView();
  const names = createNames(view);
  const spec = createMemo(
    (): PanelSpec => ({
      queries: queriesFrom(query),
      kind: KINDS.find(([kind]) => kind === query('as'))?.[0] ?? 'chart',
      unit: UNITS.find(([unit]) => unit === query('unit'))?.[0],
    }),
  );
  const hosts = createChosenHosts();
  const variables = createExploreVariables(view, hosts);
  const hasVariable = () => spec().queries.some(({ promql }) => usesHosts(promql));
  const filled = createMemo(() => ({ ...spec(), queries: variables.fill(spec().queries) }));
  const data = createPanelData(
    filled,
    view,
    createMemo(() => variables.knowsAllIn(spec().queries)),
  );
  const last = () => lastValue(data.answer());
  const [isSaving, setSaving] = createSignal(false);
  /** Empty queries at the end are not in the address. */
  const [rowsWanted, setRowsWanted] = createSignal(1);
  const rows = createMemo(() =>
    Array.from(
      { length: Math.max(rowsWanted(), spec().queries.length) },
      (_, at) => spec().queries[at] ?? { promql: '' },
    ),
  );
  const asked = () => spec().queries.filter(({ promql }) => promql.trim() !== '');
  const [choosing, setChoosing] = createSignal<number | null>(null);
  const [rule, setRule] = createSignal<RuleDraft | null>(null);
  const [notes, setNotes] = createSignal<readonly string[]>([]);
  createEffect(on(spec, () => setNotes([])));
  useKeys({ '/': () => setChoosing(rows().length - 1) });

  function change(at: number, changes: Partial<PanelQuery>): void {
    setRowsWanted(rows().length);
    setQuery(queryParameters(rows().map((row, place) => (place === at ? { ...row, ...changes } : row))));
  }
  function run(at: number, promql: string): void {
    if (promql !== rows()[at]?.promql) change(at, { promql });
    else if (!data.isOutdated()) data.reload();
  }
  function remove(at: number): void {
    const others = rows().toSpliced(at, 1);
    setQuery(queryParameters(others));
    setRowsWanted(Math.max(1, others.length));
  }
  const errorOf = (text: string) => errorIn(last(), text, variables.fillQuery(text));
  /** The lines of another page's chart take one row each, so that the chart stays in sight. */
  const isCompact = ({ promql, name }: PanelQuery) =>
    rows().length > 2 && Boolean(promql && name) && choiceOf(promql) === null;
  const step = () => last()?.grid.step ?? 0;

  return (
    <div class="explore">
      <Show when={rule()}>{(start) => <RuleDialog start={start()} onClose={() => setRule(null)} />}</Show>
      <Show when={isSaving()}>
        <SavePanel spec={spec()} view={view} variables={variables} onClose={() => setSaving(false)} />
      </Show>
      <div class="head">
        <h1>Explore</h1>
        <Show when={hasVariable()}>
          <HostsField label="$hosts" hosts={hosts} />
        </Show>
        <div class="controls">
          <TimeControls view={view} />
          <Show when={asked().length > 0}>
            <WhatChanged view={view} hosts={hostsOf(last()?.results ?? [])} />
          </Show>
        </div>
      </div>
      <AnswerNote answer={variables.stored()} what="the variables of the dashboard" />
      <VariableBar variables={variables} />
      <section class="card queries" aria-label="Queries">
        <Index each={rows()}>
          {(row, at) => (
            <div class="query" data-compact={isCompact(row())}>
              <Builder
                promql={row().promql}
                names={names}
                isChoosing={choosing() === at}
                onChoosing={(isChoosing) => setChoosing(isChoosing ? at : null)}
                onChange={(promql) => change(at, { promql })}
              />
              <div class="query-acts">
                <input
                  type="text"
                  aria-label={`Name of series ${at + 1}`}
                  placeholder="Name"
                  title="The name in the legend. {{instance}} stands for the value of that label."
                  value={row().name ?? ''}
                  onChange={(event) => change(at, { name: event.currentTarget.value })}
                />
                <Show when={may('admin')}>
                  <button
                    type="button"
                    disabled={row().promql.trim() === ''}
                    onClick={() => setRule(draftOf(variables.fillQuery(row().promql), view.range()))}
                  >
                    Alert me about this
                  </button>
                </Show>
                <Show when={rows().length > 1}>
                  <button
                    type="button"
                    class="plain"
                    aria-label={`Remove query ${at + 1}`}
                    title="Remove"
                    onClick={() => remove(at)}
                  >
                    ×
                  </button>
                </Show>
              </div>
              <div class="query-text">
                <QueryField
                  label={`Query ${at + 1}`}
                  promql={row().promql}
                  error={errorOf(row().promql)}
                  names={names}
                  onRun={(promql) => run(at, promql)}
                />
              </div>
              <Problem tone="bad" text={errorOf(row().promql)} />
              <HistogramOffers
                promql={row().promql}
                result={resultIn(last(), variables.fillQuery(row().promql))}
                onChange={(promql) => change(at, { promql })}
              />
            </div>
          )}
        </Index>
      </section>
      <div class="head">
        <button type="button" disabled={rows().length >= QUERIES_MAX} onClick={() => setRowsWanted(rows().length + 1)}>
          Add a query
        </button>
        <Show when={step() > 0 && asked().length > 0}>
          <span class="muted small">a value every {duration(step() * 1000)}</span>
        </Show>
        <div class="controls">
          <Show when={asked().length > 1}>
            <Checkbox
              label="Each query apart"
              value={query('apart') !== null}
              onInput={(isOn) => setQuery({ apart: isOn ? '1' : null })}
            />
          </Show>
          <KindAndUnit spec={spec()} />
          <Download answer={data.isOutdated() ? undefined : last()} onNotes={setNotes} />
          <Show when={may('operator')}>
            <button
              type="button"
              classList={{ primary: query('dashboard') !== null }}
              title="Save in a dashboard"
              disabled={asked().length === 0}
              onClick={() => setSaving(true)}
            >
              Save
            </button>
          </Show>
        </div>
      </div>
      <For each={notes()}>{(text) => <Notice text={text} />}</For>
      <Show when={asked().length > 0} fallback={<Examples view={view} />}>
        <UnknownMetrics answer={data.answer()} names={names} />
        <PanelCards
          {...filled()}
          title=""
          view={view}
          data={data}
          isApart={query('apart') !== null}
          isInExplore
          hidesProblems
        />
      </Show>
    </div>
  );
}
