// The fields of the builder: filters by labels, and the labels to group by.
import { createMemo, createSignal, createUniqueId, For, Index } from 'solid-js';
import { type Choice, COMPARISONS, type Filter } from './choice.ts';
import type { Names } from './names.ts';
import { Select } from '../../parts/select.tsx';

const SUGGESTED_MAX = 500;

/** A text field with suggestions, which are asked for when it gets the focus. */
export function Suggesting(props: {
  label: string;
  hint: string;
  title?: string;
  value: string;
  suggest: () => Promise<readonly string[]>;
  onChange: (text: string) => void;
}) {
  const id = createUniqueId();
  const [all, setAll] = createSignal<readonly string[]>([]);
  const [typed, setTyped] = createSignal('');
  // A change of another field must not overwrite what is being typed here.
  const value = createMemo(() => props.value);
  const fitting = () => all().filter((text) => text.toLowerCase().includes(typed()));
  return (
    <>
      <input
        type="text"
        aria-label={props.label}
        placeholder={props.hint}
        title={props.title}
        list={id}
        spellcheck={false}
        autocapitalize="none"
        value={value()}
        onFocus={() => (setTyped(''), void props.suggest().then(setAll))}
        onInput={({ currentTarget }) => setTyped(currentTarget.value.toLowerCase())}
        onChange={({ currentTarget }) => {
          props.onChange(currentTarget.value);
          // The query decides what the field shows, even if it has not changed.
          currentTarget.value = props.value;
        }}
      />
      <datalist id={id}>
        <For each={fitting().slice(0, SUGGESTED_MAX)}>{(text) => <option value={text} />}</For>
      </datalist>
    </>
  );
}

interface FieldProps {
  choice: Choice;
  names: Names;
  onChange: (changes: Partial<Choice>) => void;
}

const labelsOf = async ({ names, choice }: FieldProps): Promise<string[]> =>
  (await names.labels(choice.metric)).filter((label) => label !== '__name__');

export function Filters(props: FieldProps) {
  /** A new filter stays out of the query until it has a label and a value, so that the chart is not empty meanwhile. */
  const [draft, setDraft] = createSignal<Filter | null>(null);
  const rows = () => [...props.choice.filters, draft() ?? []].flat();
  function change(at: number, filter: Filter): void {
    const { filters } = props.choice;
    const isNew = at === filters.length;
    if (isNew && (filter.label === '' || filter.value === '')) return void setDraft(filter);
    // The row keeps its place, and so the focus, if the query has it before the draft goes.
    props.onChange({ filters: filter.label === '' ? filters.toSpliced(at, 1) : filters.toSpliced(at, 1, filter) });
    if (isNew) setDraft(null);
  }
  const remove = (at: number) =>
    at < props.choice.filters.length
      ? props.onChange({ filters: props.choice.filters.toSpliced(at, 1) })
      : setDraft(null);
  function add({ currentTarget }: { currentTarget: HTMLElement }): void {
    setDraft(draft() ?? { label: '', op: '=', value: '' });
    queueMicrotask(() => currentTarget.previousElementSibling?.querySelector('input')?.focus());
  }
  return (
    <>
      <Index each={rows()}>
        {(filter, at) => (
          <span class="label-filter" role="group" aria-label={`Filter ${at + 1}`}>
            <Suggesting
              label="Label"
              hint="label"
              value={filter().label}
              suggest={() => labelsOf(props)}
              onChange={(label) => change(at, { ...filter(), label: label.trim() })}
            />
            <Select
              label="Comparison"
              options={COMPARISONS}
              chosen={filter().op}
              onChoose={(op) => change(at, { ...filter(), op })}
            />
            <Suggesting
              label="Value"
              hint={filter().op.endsWith('~') ? '5..|404' : 'value'}
              title={filter().op.endsWith('~') ? 'A regular expression for the whole value' : 'The exact value'}
              value={filter().value}
              suggest={async () =>
                filter().label === '' ? [] : props.names.values(filter().label, props.choice.metric)
              }
              onChange={(value) => change(at, { ...filter(), value })}
            />
            <button type="button" class="plain" aria-label="Remove filter" title="Remove" onClick={() => remove(at)}>
              ×
            </button>
          </span>
        )}
      </Index>
      <button type="button" title="Filter by a label" onClick={add}>
        Add a filter
      </button>
    </>
  );
}

export function GroupBy(props: FieldProps) {
  function add(text: string): void {
    const { by, aggregation } = props.choice;
    if (text.trim() !== '')
      props.onChange({ by: [...new Set([...by, text.trim()])], aggregation: aggregation || 'sum' });
  }
  return (
    <span class="group-by">
      <For each={props.choice.by}>
        {(label) => (
          <button
            type="button"
            aria-label={`Do not group by ${label}`}
            title="Remove"
            onClick={() => props.onChange({ by: props.choice.by.filter((other) => other !== label) })}
          >
            by {label} ×
          </button>
        )}
      </For>
      <Suggesting
        label="Group by"
        hint="group by …"
        title="Each value of this label gets its own line"
        value=""
        suggest={async () => (await labelsOf(props)).filter((label) => !props.choice.by.includes(label))}
        onChange={add}
      />
    </span>
  );
}
