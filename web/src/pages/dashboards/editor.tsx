// Edit: the buttons that change a dashboard, its panels and its variables. Each change is saved at once, and keeps all other fields.
import { type Accessor, createMemo, createSignal, For, type JSX, Show } from 'solid-js';
import type { Panel, Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { go, link, path, query, setQuery } from '../../frame/address.ts';
import { whenOf } from '../../panels/explore-link.tsx';
import { explorePath } from '../../panels/panel-spec.ts';
import { DeleteButton } from '../../parts/delete-button.tsx';
import { may } from '../../store/session.ts';
import type { ChosenHosts } from './chosen-hosts.tsx';
import type { ChosenVariables } from './chosen-variables.ts';
import { changed } from './fill-panel.ts';
import { moved, replaced } from './layout.ts';
import { PanelDialog } from './panel-dialog.tsx';
import { SettingsDialog } from './settings-dialog.tsx';
import { type Dashboard, deleteDashboard, type Stored, saveDashboard } from './stored.ts';
import { VariableDialog } from './variable-dialog.tsx';

interface Shown {
  readonly view: TimeView;
  readonly hosts: ChosenHosts;
  readonly variables: ChosenVariables;
}

/** Gets the dashboard as it was when the dialog opened, so that saving fails if somebody has changed it since. */
type Dialog = (props: { before: Dashboard; onClose: () => void }) => JSX.Element;

interface Editing {
  readonly dashboard: Accessor<Dashboard>;
  readonly save: (changes: Partial<Dashboard>) => Promise<void>;
  readonly open: (dialog: Dialog) => void;
  readonly inExplore: (panel?: Panel) => string;
}

export function createEditor(dashboard: Accessor<Dashboard>, stored: Stored, { view, hosts, variables }: Shown) {
  const [{ name }, ownPath] = [dashboard(), path()];
  const isOn = createMemo(() => query('edit') !== null && may('operator'));
  const [opened, setOpened] = createSignal<{ Dialog: Dialog; before: Dashboard } | null>(null);
  const editing: Editing = {
    dashboard,
    save: (changes) => stored.change(() => saveDashboard(name, { ...dashboard(), ...changes })),
    open: (Dialog) => setOpened({ Dialog, before: dashboard() }),
    // The queries keep their variables. save-panel.tsx reads the further parameters.
    inExplore(panel) {
      const { panels, version } = dashboard();
      const place = panel && { panel: `${panels.indexOf(panel)}`, version: `${version}`, title: panel.title };
      const more = new URLSearchParams([...Object.entries({ dashboard: name, ...place }), ...variables.parameters()]);
      return `${explorePath({ queries: [], ...panel, hosts: hosts.text() }, whenOf(view))}&${more}`;
    },
  };
  const remove = () =>
    confirm(`Delete the dashboard ${name}?`) &&
    void stored.change(() => deleteDashboard(name).then(() => go('/dashboards')));
  const editVariable = (variable?: Variable) =>
    editing.open((props) => (
      <VariableDialog {...props} variable={variable} chosen={variables.get(variable?.name ?? '')?.selected() ?? []} />
    ));
  function removeVariable(variable: Variable): Promise<void> {
    const next = changed(dashboard(), { variables: dashboard().variables?.filter((one) => one !== variable) });
    return stored.change(() => saveDashboard(name, next));
  }
  function close(): void {
    setOpened(null);
    // After a new name, the page is that of another dashboard.
    if (path() === ownPath) void stored.load();
  }

  const Bar = () => (
    <>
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
                  onDelete={() => removeVariable(variable)}
                />
              </span>
            )}
          </For>
          <button type="button" onClick={() => editing.open(SettingsDialog)}>
            Settings
          </button>
          <button type="button" onClick={remove}>
            Delete the dashboard
          </button>
          <span class="muted small">Each change is saved at once.</span>
        </div>
      </Show>
      <Show when={opened()} keyed>
        {({ Dialog, before }) => <Dialog before={before} onClose={close} />}
      </Show>
    </>
  );
  return {
    Bar,
    isOn,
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
