// A list that may have thousands of items: a search, and only the first results until the user asks for more.
import { createMemo, createSignal, Show } from 'solid-js';

/** @param textOf the text in which every word of the search must occur. */
export function findIn<T>(items: readonly T[], textOf: (item: T) => string, search: string): readonly T[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const isFound = (text: string) => words.every((word) => text.includes(word));
  return words.length === 0 ? items : items.filter((item) => isFound(textOf(item).toLowerCase()));
}

export function createPaging<T>(items: () => readonly T[], pageSize: number) {
  const [limit, setLimit] = createSignal(pageSize);
  return {
    shown: () => items().slice(0, limit()),
    reset: () => setLimit(pageSize),
    More: () => (
      <Show when={items().length > limit()}>
        <button type="button" class="plain" onClick={() => setLimit(limit() + 2 * pageSize)}>
          Show more ({items().length - limit()} left)
        </button>
      </Show>
    ),
  };
}

export function createLongList<T>(items: () => readonly T[], textOf: (item: T) => string, pageSize: number) {
  const [search, setSearch] = createSignal('');
  const found = createMemo(() => findIn(items(), textOf, search()));
  const { shown, reset, More } = createPaging(found, pageSize);
  return {
    search,
    found,
    shown,
    More,
    Search: (props: { label: string }) => (
      <input
        type="search"
        aria-label={props.label}
        placeholder={props.label}
        value={search()}
        onInput={(event) => {
          setSearch(event.currentTarget.value);
          reset();
        }}
      />
    ),
  };
}
