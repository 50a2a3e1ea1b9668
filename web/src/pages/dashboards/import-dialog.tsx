// Shows what the dropped files hold, and saves it. A saved dashboard is replaced only if the user says so.
import { createSignal, For, onCleanup, Show } from 'solid-js';
import { problemOf } from '../../answers/words.ts';
import { go } from '../../frame/address.ts';
import { ApiError, isTransient, type Json } from '../../parts/api.ts';
import { Checkbox } from '../../parts/checkbox.tsx';
import { Field, FormDialog } from '../../parts/form-dialog.tsx';
import { count } from '../../parts/format.ts';
import { Problem } from '../../parts/problem.tsx';
import { type Dropped, readDropped } from './dropped-files.ts';
import { dashboardPath, saveDashboard } from './stored.ts';

type Listed = Json<'DashboardList'>['dashboards'];

function createItem(dropped: Dropped, listed: () => Listed) {
  const [name, setName] = createSignal(dropped.name);
  /** The stored dashboard that the user has agreed to replace. Saving fails if it has changed since. */
  const [agreed, setAgreed] = createSignal<Listed[number]>();
  const [problem, setProblem] = createSignal('');
  const [isSaved, setSaved] = createSignal(false);
  let isRepeat = false;
  const existing = () => listed().find((one) => one.name === name().trim());
  const replaces = () => agreed()?.name === name().trim();

  async function save(): Promise<void> {
    const version = replaces() ? (agreed()?.version ?? 0) : 0;
    try {
      await saveDashboard(name().trim(), { ...dropped.dashboard, version });
      setSaved(true);
    } catch (error) {
      const isTaken = version === 0 && !isRepeat && error instanceof ApiError && error.code === 'ABORTED';
      setProblem(
        isTaken ? 'This name is taken. Choose another one, or replace that dashboard.' : problemOf(error, {}, isRepeat),
      );
      isRepeat ||= isTransient(error);
    }
  }
  const View = () => (
    <section class="dropped">
      <Show when={!isSaved()} fallback={<p>{name()} is saved.</p>}>
        <Field label="Name" required value={name()} onInput={setName} />
        <p>
          {dropped.drawn} of {count(dropped.panels, 'panel')} will be drawn.
        </p>
        <Show when={dropped.notes.length > 0}>
          <ul class="small" tabIndex={0}>
            <For each={dropped.notes}>
              {({ panel, text }) => (
                <li>
                  <b>{panel && `${panel}: `}</b>
                  {text}
                </li>
              )}
            </For>
          </ul>
        </Show>
        <Show when={existing()}>
          <Checkbox
            label="Replace the saved dashboard of this name"
            value={replaces()}
            onInput={(isOn) => setAgreed(isOn ? existing() : undefined)}
          />
        </Show>
        <Problem text={problem()} />
      </Show>
    </section>
  );
  return { name, isSaved, save, View };
}

export function ImportDialog(props: { files: readonly File[]; listed: Listed; onClose: () => void }) {
  const [items, setItems] = createSignal<readonly ReturnType<typeof createItem>[]>([]);
  const [problems, setProblems] = createSignal<readonly string[]>([]);
  const [left, setLeft] = createSignal(props.files.length);
  onCleanup(() => setLeft(0));

  async function read(): Promise<void> {
    for (const file of props.files) {
      const { found, problem } = await readDropped(file);
      if (left() === 0) return;
      setItems([...items(), ...found.map((one) => createItem(one, () => props.listed))]);
      if (problem !== '') setProblems([...problems(), problem]);
      setLeft(left() - 1);
    }
  }
  void read();

  async function save(): Promise<string[]> {
    if (left() > 0) throw new Error('Some files are still being read.');
    const [only, ...others] = items();
    if (only === undefined) throw new Error('There is nothing to import.');
    for (const item of items()) if (!item.isSaved()) await item.save();
    const failed = items().filter((item) => !item.isSaved()).length;
    if (failed > 0) throw new Error(`${count(failed, 'dashboard is', 'dashboards are')} not saved.`);
    if (others.length === 0) go(dashboardPath(only.name().trim()));
    return [];
  }

  return (
    <FormDialog title="Import dashboards" action="Import" save={save} onClose={props.onClose}>
      <For each={problems()}>
        {(text) => (
          <p class="notice" data-tone="bad" role="alert">
            {text}
          </p>
        )}
      </For>
      <For each={items()}>{({ View }) => <View />}</For>
      <Show when={left() > 0}>
        <p class="muted" role="status">
          Reading {count(left(), 'file')} …
        </p>
      </Show>
    </FormDialog>
  );
}
