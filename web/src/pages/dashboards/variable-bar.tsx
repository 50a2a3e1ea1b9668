// The fields in which viewers choose the values of variables.
import { createMemo, createSignal, createUniqueId, For, onMount, Show } from 'solid-js';
import { ALL } from '../../../../src/core/features/saved-dashboards/variables.ts';
import '../../parts/metric-chooser.css';
import './variable-bar.css';
import type { ChosenVariables, VariableState } from './chosen-variables.ts';
import { type Option, textOf } from './variable-options.ts';

/** Drawing more makes typing slow. The search finds the others. */
const DRAWN_MAX = 200;

const labelOf = ({ variable }: VariableState): string => variable.label || variable.name;

export function VariableBar(props: { variables: ChosenVariables }) {
  const shown = () => props.variables.all().filter(({ variable }) => !variable.hidden && variable.kind !== 'constant');
  return (
    <>
      <Show when={shown().length > 0}>
        <div class="variables">
          <For each={shown()}>
            {(state) => (state.variable.kind === 'text' ? <TextField state={state} /> : <Picker state={state} />)}
          </For>
        </div>
      </Show>
      <For each={props.variables.all().filter((state) => state.problem() !== '')}>
        {(state) => (
          <p class="notice" role="alert">
            <b>${state.variable.name}</b>: {state.problem()}
          </p>
        )}
      </For>
    </>
  );
}

function TextField({ state }: { state: VariableState }) {
  return (
    <label class="variable">
      <span class="muted">{labelOf(state)}</span>
      <input
        type="search"
        spellcheck={false}
        value={state.selected()?.[0] ?? ''}
        onChange={(event) => state.choose([event.currentTarget.value])}
      />
    </label>
  );
}

function Picker({ state }: { state: VariableState }) {
  let button!: HTMLButtonElement;
  const [isOpen, setOpen] = createSignal(false);
  const text = () => (state.chosen() ? state.chosen()?.text || 'none' : state.hasFailed() ? 'unknown' : '…');
  const isForeign = createMemo(() => {
    const known = new Set([ALL, ...state.options().map(({ value }) => value)]);
    return state.problem() === '' && state.selected()?.some((value) => !known.has(value));
  });
  return (
    <div class="variable">
      <span class="muted">{labelOf(state)}</span>
      <div
        class="chooser"
        onFocusOut={({ currentTarget, relatedTarget }) =>
          currentTarget.contains(relatedTarget as Node | null) || setOpen(false)
        }
      >
        <button
          type="button"
          ref={button}
          aria-haspopup="listbox"
          aria-expanded={isOpen()}
          aria-label={`${labelOf(state)}: ${text()}`}
          // Safari gives buttons no focus, so the list would close here and open again with the click.
          onMouseDown={(event) => event.preventDefault()}
          onClick={() => setOpen(!isOpen())}
        >
          {text()}
        </button>
        <Show when={isOpen()}>
          <Options
            state={state}
            onClose={() => {
              button.focus();
              setOpen(false);
            }}
          />
        </Show>
      </div>
      <Show when={isForeign()}>
        <span class="pill" data-tone="warn">
          not in the list
        </span>
      </Show>
    </div>
  );
}

function Options({ state, onClose }: { state: VariableState; onClose: () => void }) {
  let field!: HTMLInputElement;
  let list!: HTMLUListElement;
  const id = createUniqueId();
  const { all, multiple } = state.variable;
  const [search, setSearch] = createSignal('');
  const [marked, setMarked] = createSignal(0);
  const selected = createMemo(() => new Set(state.selected()));
  /** The values that were chosen at the start come first if the list would not reach them. They do not move while it is open. */
  const first = state.selected()?.filter((value) => value !== ALL) ?? [];
  const options = createMemo((): Option[] => {
    const near = new Set(state.options().map(({ value }, at) => (at < DRAWN_MAX - 1 ? value : ALL)));
    const far = new Map(first.filter((value) => !near.has(value)).map((value): [string, Option] => [value, { value }]));
    const others = state.options().filter((option) => !far.has(option.value) || !far.set(option.value, option));
    return [...(all ? [{ value: ALL, text: 'All' }] : []), ...far.values(), ...others];
  });
  const matching = createMemo(() => {
    const words = search().toLowerCase().split(/\s+/).filter(Boolean);
    return options().filter((option) => words.every((word) => textOf(option).toLowerCase().includes(word)));
  });
  const drawn = createMemo((): Option[] => {
    const value = search().trim();
    return matching().length > 0 || value === '' ? matching().slice(0, DRAWN_MAX) : [{ value, text: `Use “${value}”` }];
  });
  function mark(at: number): void {
    setMarked(Math.max(0, Math.min(drawn().length - 1, at)));
    list.children[marked()]?.scrollIntoView({ block: 'nearest' });
  }
  onMount(() => {
    field.focus();
    mark(drawn().findIndex(({ value }) => selected().has(value)));
  });

  function choose({ value }: Option): void {
    const others = [...selected()].filter((one) => one !== ALL && one !== value);
    if (!multiple || value === ALL) {
      state.choose([value]);
      onClose();
    } else if (!selected().has(value)) state.choose([...others, value]);
    else if (others.length > 0 || all) state.choose(others.length > 0 ? others : [ALL]);
  }
  function press(event: KeyboardEvent): void {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10 }[event.key];
    const option = drawn()[marked()];
    if (step !== undefined) mark(marked() + step);
    else if (event.key === 'Enter' && option !== undefined) choose(option);
    else if (event.key === 'Escape') onClose();
    else return;
    event.preventDefault();
  }

  return (
    <div class="choices card">
      <input
        ref={field}
        type="search"
        role="combobox"
        aria-expanded="true"
        aria-controls={id}
        aria-activedescendant={`${id}-${marked()}`}
        aria-label={`Search ${labelOf(state)}`}
        placeholder="Search"
        onInput={(event) => {
          setSearch(event.currentTarget.value);
          mark(0);
        }}
        onKeyDown={press}
      />
      {/* The focus stays in the search field. */}
      <ul
        ref={list}
        id={id}
        role="listbox"
        tabIndex={-1}
        aria-multiselectable={multiple === true}
        aria-label={labelOf(state)}
        onMouseDown={(event) => event.preventDefault()}
      >
        <For each={drawn()}>
          {(option, at) => (
            <li
              id={`${id}-${at()}`}
              role="option"
              aria-selected={selected().has(option.value)}
              data-marked={marked() === at()}
              onClick={() => choose(option)}
            >
              {textOf(option)}
            </li>
          )}
        </For>
      </ul>
      <Show when={matching().length > DRAWN_MAX}>
        <p class="muted small">Type to search the other {(matching().length - DRAWN_MAX).toLocaleString('en')}.</p>
      </Show>
    </div>
  );
}
