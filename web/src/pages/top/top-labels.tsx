// The labels by which the rankings select their hosts. They are in the address: `?labels=role=db,rack=r*`.
import { Show } from 'solid-js';
import { query, setQuery } from '../../frame/address.ts';
import { messageOf } from '../../parts/api.ts';
import { labelsIn } from '../../parts/form-dialog.tsx';

export type Labels = Readonly<Record<string, string>>;

function parsed(): { readonly labels: Labels; readonly problem?: string } {
  try {
    return { labels: labelsIn(query('labels') ?? '') };
  } catch (error) {
    return { labels: {}, problem: messageOf(error) };
  }
}

export const chosenLabels = (): Labels => parsed().labels;

/** The parameter `labels` of a route. It has no way to write a comma, but `?` matches one. */
export function labelsParameter(labels: Labels): { readonly labels?: string } {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value.replaceAll(',', '?')}`);
  return pairs.length === 0 ? {} : { labels: pairs.join() };
}

export const LabelChooser = () => (
  <input
    class="top-labels"
    type="search"
    placeholder="Labels: role=db"
    aria-label="Labels"
    autocapitalize="off"
    spellcheck={false}
    value={query('labels') ?? ''}
    onInput={(event) => event.currentTarget.value === '' && setQuery({ labels: null })}
    onChange={(event) => setQuery({ labels: event.currentTarget.value.trim() })}
  />
);

export const LabelNotice = () => (
  <Show when={parsed().problem}>
    <p class="notice" role="alert">
      {parsed().problem} Until then, all hosts are ranked.
    </p>
  </Show>
);
