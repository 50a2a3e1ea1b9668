// Edit: the buttons that change a dashboard, its panels and its variables. Each change is saved at once, and keeps all other fields.
import { type Accessor, createMemo, createSignal, For, type JSX, Show } from 'solid-js';
import type { Panel, Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import { variablesIn } from '../../../../src/core/features/saved-dashboards/variables.ts';
import { confirmDeletion, createChange } from '../../answers/change.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { go, link, query, setQuery } from '../../frame/address.ts';
import { whenOf } from '../../panels/explore-link.tsx';
import { explorePath } from '../../panels/panel-spec.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';
import type { ChosenHosts } from './chosen-hosts.tsx';
import type { ChosenVariables } from './chosen-variables.ts';
import { changed } from './fill-panel.ts';
import { moved, replaced } from './layout.ts';
import { PanelDialog } from './panel-dialog.tsx';
import { SettingsDialog } from './settings-dialog.tsx';
import { type Dashboard, deleteDashboard, saveDashboard } from './stored.ts';
import { VariableDialog } from './variable-dialog.tsx';
import { namesUsedBy } from './variable-options.ts';

interface Shown {
  readonly view: TimeView;
  readonly hosts: ChosenHosts;
  readonly variables: ChosenVariables;
}

/** Gets the dashboard as it was when the dialog opened, so that saving fails if somebody has changed it since. */
type Dialog = (props: { before: Dashboard; onClose: () => void }) => JSX.Element;

interface Editing {
  readonly dashboard: Accessor<Dashboard>;
  readonly save: (changes: Partial<Dashboard>) => Promise<unknown>;
  readonly open: (dialog: Dialog) => void;
  readonly inExplore: (panel?: Panel) => string;
}

/** Says why a variable cannot be removed yet; undefined if nothing uses it. */
function refusalOf({ name }: Variable, { panels, variables = [] }: Dashboard): string | undefined {
  const users = [
    ...panels.flatMap((panel, at) =>
      panel.repeat === name || variablesIn(JSON.stringify(panel)).includes(name)
        ? panel.title || `panel ${at + 1}`
        : [],
    ),
    ...variables.flatMap((other) => (namesUsedBy(other).includes(name) ? `$${other.name}` : [])),
  ];
  return users.length === 0 ? undefined : `First change or remove what uses $${name}: ${users.join(', ')}.`;
}

export function createEditor(dashboard: Accessor<Dashboard>, { view, hosts, variables }: Shown) {
  const { name } = dashboard();
  // All buttons share one change, because a second one would have the old version.
  const saving = createChange(
    (next: Dashboard) => saveDashboard(name, next),
    undefined,
    (sent) => dashboard().version !== sent.version,
  );
  const isOn = createMemo(() => query('edit') !== null && may('operator'));
  const [opened, setOpened] = createSignal<{ Dialog: Dialog; before: Dashboard } | null>(null);
  const editing: Editing = {
    dashboard,
    save: (changes) => saving.run({ ...dashboard(), ...changes }),
    open: (Dialog) => setOpened({ Dialog, before: dashboard() }),
    // The queries keep their variables. save-panel.tsx reads the further parameters.
    inExplore(panel) {
      const { panels, version } = dashboard();
      const place = panel && { panel: `${panels.indexOf(panel)}`, version: `${version}`, title: panel.title };
      const more = new URLSearchParams([...Object.entries({ dashboard: name, ...place }), ...variables.parameters()]);
      return `${explorePath({ queries: [], ...panel, hosts: hosts.text() }, whenOf(view))}&${more}`;
    },
  };
  const deletion = createChange(() => deleteDashboard(name).then(() => go('/dashboards')));
  const remove = () =>
    !deletion.isUnderWay() && confirmDeletion(`Delete the dashboard ${name}?`) && void deletion.run();
  const editVariable = (variable?: Variable) =>
    editing.open((props) => (
      <VariableDialog {...props} variable={variable} chosen={variables.get(variable?.name ?? '')?.selected() ?? []} />
    ));
  const removeVariable = (variable: Variable) =>
    saving.run(changed(dashboard(), { variables: dashboard().variables?.filter((one) => one !== variable) }));

  const Bar = () => (
    <>
      <Problem text={saving.problem() ?? deletion.problem()} />
      <Show when={isOn()}>
        <div class="card dashboard-tools">
          <a href={link(editing.inExplore())}>Add a panel</a>
          <button type="button" onClick={() => editVariable()}>
            Add a variable
          </button>
          <For each={dashboard().variables}>
            {(variable) => (
              <span>
                <button type="button" class="plain" onClick={() => editVariable(variable)}>
                  <span class="unseen">Edit </span>${variable.name}
                </button>
                <DeleteButton
                  needs="operator"
                  label={`Remove $${variable.name}`}
                  question={`Remove the variable $${variable.name}?`}
                  refusal={refusalOf(variable, dashboard())}
                  onDelete={() => removeVariable(variable)}
                />
              </span>
            )}
          </For>
          <button type="button" onClick={() => editing.open(SettingsDialog)}>
            Settings
          </button>
          <button type="button" aria-busy={deletion.isUnderWay()} onClick={remove}>
            Delete the dashboard
          </button>
          <span class="muted small">Each change is saved at once.</span>
        </div>
      </Show>
      <Show when={opened()} keyed>
        {({ Dialog, before }) => <Dialog before={before} onClose={() => setOpened(null)} />}
      </Show>
    </>
  );
  return {
    Bar,
    isOn,
    isChanging: saving.isUnderWay,
    inExplore: editing.inExplore,
    toggle: () => setQuery({ edit: isOn() ? null : '1' }, 'replace'),
    tools: (panel: Accessor<Panel>) => (
      <Show when={isOn()}>
        <Tools panel={panel()} editing={editing} />
      </Show>
    ),
  };
}

function Tools(props: { panel: Panel; editing: Editing }) {
  const { dashboard, save, open, inExplore } = props.editing;
  const about = () => props.panel.title || `panel ${dashboard().panels.indexOf(props.panel) + 1}`;
  const Tool = (tool: { label: string; isOff?: boolean; onClick: () => void; children: string }) => (
    <button
      type="button"
      class="plain"
      aria-label={`${tool.label}: ${about()}`}
      title={tool.label}
      disabled={tool.isOff}
      onClick={() => tool.onClick()}
    >
      {tool.children}
    </button>
  );
  function Move(move: { by: 1 | -1; label: string; children: string }) {
    const panels = createMemo(() => moved(dashboard().panels, props.panel, move.by));
    return <Tool {...move} isOff={panels() === null} onClick={() => void save({ panels: panels() ?? [] })} />;
  }
  function change(): void {
    const { panel } = props;
    const to = inExplore(panel);
    open((dialog) => <PanelDialog {...dialog} panel={panel} inExplore={to} />);
  }
  return (
    <div class="panel-tools small">
      <Move by={-1} label="Move up">
        ↑
      </Move>
      <Move by={1} label="Move down">
        ↓
      </Move>
      <Tool label="Change" onClick={change}>
        ✎
      </Tool>
      <Show when={props.panel.queries.length > 0}>
        <a href={link(inExplore(props.panel))} aria-label={`Edit in Explore: ${about()}`}>
          Edit in Explore
        </a>
      </Show>
      <DeleteButton
        needs="operator"
        label={`Remove ${about()}`}
        question={`Remove ${about()} from the dashboard?${props.panel.kind === 'row' ? ' Its panels stay.' : ''}`}
        onDelete={() => save({ panels: replaced(dashboard().panels, props.panel) })}
      />
    </div>
  );
}
