// Saves what Explore shows as a panel of a dashboard. The address says which panel is being edited, if any:
//
//   /explore?q=…&dashboard=NAME&panel=2&version=17&title=…
import { createSignal, For, Show } from 'solid-js';
import type { Panel } from '../../../../src/core/features/saved-dashboards/model.ts';
import { lastValue } from '../../answers/answer.ts';
import type { Attempt } from '../../answers/change.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { go, query } from '../../frame/address.ts';
import { usesHosts, withHostsVariable } from '../../panels/hosts-variable.ts';
import { type PanelSpec, QUERIES_MAX } from '../../panels/panel-spec.ts';
import { readQuery } from '../../panels/read-query.ts';
import { Checkbox } from '../../parts/checkbox.tsx';
import { Field, FormDialog } from '../../parts/form-dialog.tsx';
import { listIn } from './chosen-hosts.tsx';
import type { ChosenVariables } from './chosen-variables.ts';
import { changed, withKind, withQueries } from './fill-panel.ts';
import { added, replaced } from './layout.ts';
import { dashboardPath, fetchDashboard, saveDashboard } from './stored.ts';

/** Explore shows a kind or a unit that it does not offer as its default, but leaves it in the address. */
function withLook(old: Panel, { kind = 'chart', unit }: PanelSpec): Panel {
  const panel = query('unit') === old.unit ? old : changed(old, { unit });
  return query('as') === old.kind ? panel : withKind(panel, kind);
}

/** Tells a panel again after the brokers have stored it, and filled in its defaults. */
const markOf = ({ title, queries }: Panel): string =>
  JSON.stringify([title.trim(), ...queries.map(({ promql }) => promql.trim())]);

export function SavePanel(props: { spec: PanelSpec; view: TimeView; variables: ChosenVariables; onClose: () => void }) {
  const queries = props.spec.queries.filter(({ promql }) => promql.trim() !== '');
  const texts = queries.map(({ promql }) => promql);
  const origin = query('dashboard') ?? '';
  const edited = /^\d+$/.test(query('panel') ?? '') ? Number(query('panel')) : null;
  const hasVariable = texts.some(usesHosts);
  const namesHosts = texts.some((text) => /\binstance\s*=/.test(text));

  const listed = createRouteAnswer('GET /api/v1/dashboards', { everyMs: 10_000 });
  const names = () => lastValue(listed())?.dashboards.map((one) => one.name);
  const [name, setName] = createSignal(origin);
  const [title, setTitle] = createSignal(query('title') ?? '');
  const [follows, setFollows] = createSignal(!namesHosts && edited === null && props.variables.all().length === 0);
  const [replaces, setReplaces] = createSignal(true);
  const [hosts, setHosts] = createSignal(
    query('hosts') ?? [...new Set(texts.flatMap((text) => readQuery(text).hosts))].join(', '),
  );
  const isNew = () => name().trim() !== '' && names()?.includes(name().trim()) === false;
  const mayReplace = () => edited !== null && name().trim() === origin && !isNew();

  let sent: { target: string; version: number; mark: string } | undefined;

  async function save({ isRepeat }: Attempt): Promise<string[]> {
    const drawn = queries.map(({ promql, name: seriesName }) => ({
      promql: follows() ? withHostsVariable(promql) : promql,
      ...(seriesName && { name: seriesName }),
    }));
    const panelFrom = (old: Panel): Panel => ({
      ...withLook(withQueries(old, drawn, QUERIES_MAX), props.spec),
      title: title(),
    });
    const target = name().trim();
    const before = isNew() && !isRepeat ? null : await fetchDashboard(target);
    // If the answer to an earlier attempt was lost, its panel may be there already.
    const isSaved = isRepeat && sent?.target === target && sent.version !== (before?.version ?? 0);
    const own = isSaved ? before?.panels.findLast((one) => markOf(one) === sent?.mark) : undefined;
    const at = own === undefined && mayReplace() && replaces() ? edited : null;
    if (before !== null && at !== null && `${before.version}` !== query('version'))
      throw new Error(
        `${target} has changed since you opened this panel. Save it as a further panel, and then remove the one that you do not need.`,
      );
    const old = own ?? before?.panels[at ?? -1];
    const panel = panelFrom(old ?? { title: '', kind: 'chart', queries: [] });
    if (own === undefined) sent = { target, version: before?.version ?? 0, mark: markOf(panel) };
    if (before === null) {
      const preset = follows() || hasVariable ? listIn(hosts()) : [];
      const variables = props.variables.all().map(({ variable }) => variable);
      await saveDashboard(target, {
        hosts: preset,
        window: `${props.view.window()}s`,
        panels: [panel],
        ...(variables.length > 0 && { variables }),
        version: 0,
      });
    } else {
      const panels = old === undefined ? added(before.panels, panel) : replaced(before.panels, old, panel);
      await saveDashboard(target, { ...before, panels });
    }
    const chosen = new URLSearchParams(target === origin ? props.variables.parameters() : []);
    go(dashboardPath(target) + (chosen.size > 0 ? `?${chosen}` : ''));
    return [];
  }

  return (
    <FormDialog title="Save in a dashboard" action="Save" save={save} onClose={props.onClose}>
      <Field
        label="Dashboard"
        hint="A new name, or a saved one"
        list="dashboards"
        required
        value={name()}
        onInput={setName}
      />
      <datalist id="dashboards">
        <For each={names()}>{(known) => <option value={known} />}</For>
      </datalist>
      <Field label="Title of the panel" hint="By default, its query" value={title()} onInput={setTitle} />
      <Show when={mayReplace()}>
        <Checkbox label="Replace the panel that you opened" value={replaces()} onInput={setReplaces} />
      </Show>
      <Show when={!hasVariable}>
        <Checkbox label="Show the hosts that are chosen on the dashboard" value={follows()} onInput={setFollows} />
      </Show>
      <Show when={isNew() && (follows() || hasVariable)}>
        <Field
          label="The new dashboard opens with the hosts"
          hint="all, or db-*, role=db"
          value={hosts()}
          onInput={setHosts}
        />
      </Show>
    </FormDialog>
  );
}
