// Tells components whether they are on the screen, or close to it, so that charts are drawn only while somebody can see them.
import { type Accessor, createSignal, onCleanup } from 'solid-js';

const listeners = new WeakMap<Element, (isVisible: boolean) => void>();
const observer = new IntersectionObserver(
  (entries) => {
    for (const { target, isIntersecting } of entries) listeners.get(target)?.(isIntersecting);
  },
  { rootMargin: '100px' },
);

/** Calls `listener` soon after this call, and then at every change, until the calling component is removed. */
export function watchVisible(element: Element, listener: (isVisible: boolean) => void): void {
  listeners.set(element, listener);
  observer.observe(element);
  onCleanup(() => observer.unobserve(element));
}

export interface OnScreen {
  readonly ids: Accessor<readonly string[]>;
  /** Call it in the component that draws the element. */
  watch(element: Element, id: string): void;
}

/** So few cost little, and should not have to be loaded when the user scrolls. */
const FEW = 12;
/** What only passes by during a scroll is not loaded. */
const SETTLE_MS = 100;

/** Collects the ids of the rows or cards that are worth loading. */
export function createOnScreen(): OnScreen {
  const watched = new Set<{ readonly id: string; isVisible: boolean }>();
  const [ids, setIds] = createSignal<readonly string[]>([]);
  let timer: ReturnType<typeof setTimeout> | undefined;
  function changed(): void {
    clearTimeout(timer);
    const wanted = () => [...watched].filter(({ isVisible }) => isVisible || watched.size <= FEW);
    timer = setTimeout(() => setIds(wanted().map(({ id }) => id)), SETTLE_MS);
  }
  return {
    ids,
    watch(element, id) {
      const entry = { id, isVisible: false };
      watched.add(entry);
      watchVisible(element, (isVisible) => {
        entry.isVisible = isVisible;
        changed();
      });
      onCleanup(() => {
        watched.delete(entry);
        changed();
      });
    },
  };
}
