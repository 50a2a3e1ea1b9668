// The name, the title and the description of a dashboard, and the hosts and the window that it opens with.
import { createSignal } from 'solid-js';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import type { Attempt } from '../../answers/change.ts';
import { go } from '../../frame/address.ts';
import { ApiError } from '../../parts/api.ts';
import { Field, FormDialog } from '../../parts/form-dialog.tsx';
import { listIn } from './chosen-hosts.tsx';
import { changed } from './fill-panel.ts';
import { type Dashboard, dashboardPath, deleteDashboard, fetchDashboard, saveDashboard } from './stored.ts';

export function SettingsDialog(props: { before: Dashboard; onClose: () => void }) {
  const { before } = props;
  const [name, setName] = createSignal(before.name);
  const [title, setTitle] = createSignal(before.title ?? '');
  const [description, setDescription] = createSignal(before.description);
  const [hosts, setHosts] = createSignal(before.hosts.join(', '));
  const [window, setWindow] = createSignal(before.window);

  async function save({ isRepeat }: Attempt): Promise<string[]> {
    const settings = { description: description(), hosts: listIn(hosts()), window: window() };
    const bodyOf = (old: Dashboard): Dashboard => ({ ...changed(old, { title: title().trim() }), ...settings });
    const newName = name().trim();
    if (newName === before.name) return saveDashboard(newName, bodyOf(before)).then(() => []);
    // The old one is deleted, so the new one gets all that it has now.
    const renamed = { ...bodyOf((await fetchDashboard(before.name)) ?? before), name: newName, version: 0 };
    await saveDashboard(newName, renamed).catch(async (error: unknown) => {
      if (!(error instanceof ApiError && error.code === 'ABORTED')) throw error;
      const isOwnCopy = isRepeat && isSameJson((await fetchDashboard(newName))?.panels, renamed.panels);
      if (!isOwnCopy) throw new Error(`There is a dashboard ${newName} already.`);
    });
    await deleteDashboard(before.name);
    go(dashboardPath(newName));
    return [];
  }

  return (
    <FormDialog title="Settings of the dashboard" action="Save" save={save} onClose={props.onClose}>
      <Field label="Name" required value={name()} onInput={setName} />
      <Field label="Title" hint="By default, its name" value={title()} onInput={setTitle} />
      <Field label="Description" value={description()} onInput={setDescription} />
      <div class="pair">
        <Field label="Opens with the hosts" hint="all, or db-*, role=db" value={hosts()} onInput={setHosts} />
        <Field label="Opens with the window" hint="15m, 6h or 7d" required value={window()} onInput={setWindow} />
      </div>
    </FormDialog>
  );
}
