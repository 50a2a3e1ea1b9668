// The list of all machines, by process and kind. Many machines of one kind are shown as a heat map.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { groupBy } from '../../../../src/core/base/collections.ts';
import { isOwnSubscription } from './own-subscription.ts';
import { withoutProcess, processOf, toneOf } from './track.ts';

export interface Entry {
  readonly id: string;
  readonly kind: string;
  /** '' if it is not running. */
  readonly state: string;
}

const ROWS_MAX = 12;
const STATES_MAX = 10;

const shortState = (state: string): string =>
  state === '' ? 'not running' : (state.split(',').map((path) => path.split('.')[0])[0] ?? state);

export function MachineTree(props: {
  entries: readonly Entry[];
  /** False while the entries are not known. */
  isKnown: boolean;
  chosen: string | null;
  search: string;
  onSearch: (text: string) => void;
  onChoose: (id: string) => void;
}) {
  const [closed, setClosed] = createSignal<ReadonlySet<string>>(new Set());
  const toggle = (process: string) =>
    setClosed(
      (before) =>
        new Set(before.has(process) ? [...before].filter((other) => other !== process) : [...before, process]),
    );
  const found = createMemo(() => {
    const words = props.search.toLowerCase().split(/\s+/).filter(Boolean);
    return props.entries.filter(({ id, kind, state }) => {
      const text = `${id} ${kind} ${state}`.toLowerCase();
      return words.every((word) => text.includes(word));
    });
  });
  const states = createMemo(() =>
    [...groupBy(found(), ({ state }) => shortState(state))]
      .sort(([, a], [, b]) => b.length - a.length)
      .slice(0, STATES_MAX),
  );
  const processes = createMemo(() => [...groupBy(found(), ({ id }) => processOf(id))]);
  return (
    <nav class="card machine-tree" aria-label="Machines">
      <input
        type="search"
        placeholder="Find a machine or state"
        aria-label="Find a machine or state"
        value={props.search}
        onInput={(event) => props.onSearch(event.currentTarget.value)}
      />
      <p class="state-counts">
        <For each={states()}>
          {([state, { length }]) => (
            <button type="button" class="pill" data-tone={toneOf(state)} onClick={() => props.onSearch(state)}>
              {state} {length}
            </button>
          )}
        </For>
      </p>
      <div class="processes">
        <For
          each={processes().map(([process]) => process)}
          fallback={props.isKnown && <p class="muted nothing">No machine matches.</p>}
        >
          {(process) => {
            const own = createMemo(() => processes().find(([name]) => name === process)?.[1] ?? []);
            const kinds = createMemo(() => [...groupBy(own(), ({ kind }) => kind)]);
            return (
              <>
                <button
                  type="button"
                  class="process"
                  aria-expanded={!closed().has(process)}
                  onClick={() => toggle(process)}
                >
                  <b>{process}</b> <span class="muted">{own().length}</span>
                </button>
                <Show when={!closed().has(process)}>
                  <For each={kinds().map(([kind]) => kind)}>
                    {(kind) => {
                      const all = createMemo(() => kinds().find(([name]) => name === kind)?.[1] ?? []);
                      const single = () => (all().length > ROWS_MAX ? all().filter((entry) => !isNumbered(entry)) : []);
                      const many = () => all().filter((entry) => !single().includes(entry));
                      return (
                        <>
                          <Kind entries={single()} chosen={props.chosen} onChoose={props.onChoose} />
                          <Kind entries={many()} chosen={props.chosen} onChoose={props.onChoose} />
                        </>
                      );
                    }}
                  </For>
                </Show>
              </>
            );
          }}
        </For>
      </div>
    </nav>
  );
}

/** `shard-12` is one of many; `control` and the page's own subscription are not. */
const isNumbered = ({ id }: Entry): boolean => /\d/.test(withoutProcess(id)) && !isOwnSubscription(id);

const nameOf = (id: string): string =>
  isOwnSubscription(id) ? 'this page’s subscription' : withoutProcess(id).replace(/vedette\/(.*)/, '$1 (broker)');

function Kind(props: { entries: readonly Entry[]; chosen: string | null; onChoose: (id: string) => void }) {
  const ids = createMemo(() => props.entries.map(({ id }) => id), [], { equals: (a, b) => String(a) === String(b) });
  const states = createMemo(() => new Map(props.entries.map(({ id, state }) => [id, state])));
  const stateOf = (id: string) => states().get(id) ?? '';
  const summary = () => {
    const [most] = [...groupBy(props.entries, ({ state }) => shortState(state))].sort(
      ([, a], [, b]) => b.length - a.length,
    );
    return most === undefined ? '' : `${most[1].length} ${most[0]}`;
  };
  return (
    <Show
      when={ids().length > ROWS_MAX}
      fallback={
        <For each={ids()}>
          {(id) => (
            <button
              type="button"
              class="machine"
              title={`${id}: ${stateOf(id)}`}
              aria-current={props.chosen === id}
              onClick={() => props.onChoose(id)}
            >
              <span>{nameOf(id)}</span>
              <span class="pill" data-tone={toneOf(stateOf(id))}>
                {shortState(stateOf(id))}
              </span>
            </button>
          )}
        </For>
      }
    >
      <p class="many">
        <span>
          {ids().length} {props.entries[0]?.kind}
        </span>
        <span class="muted">{summary()}</span>
      </p>
      <div class="cells">
        <For each={ids()}>
          {(id) => (
            <button
              type="button"
              title={`${id}: ${stateOf(id)}`}
              aria-label={`${id}: ${stateOf(id)}`}
              aria-current={props.chosen === id}
              data-tone={toneOf(stateOf(id))}
              onClick={() => props.onChoose(id)}
            />
          )}
        </For>
      </div>
    </Show>
  );
}
