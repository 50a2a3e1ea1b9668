// The state that all charts of a page share: the visible range, the cursor, and the selection while zooming. The range is in the address:
//
//   ?window=900              live, the last 15 minutes
//   ?from=…&to=…             paused or zoomed: exactly this range, in milliseconds since 1970
//
// All times here are in seconds since 1970.
import { type Accessor, createMemo, createSignal } from 'solid-js';
import { query as fromAddress, setQuery as toAddress } from '../frame/address.ts';

export type Range = readonly [from: number, to: number];

export interface TimeView {
  readonly range: Accessor<Range>;
  /** The right end of a live range. */
  readonly end: Accessor<number>;
  readonly isLive: Accessor<boolean>;
  /** The length of the live range. */
  readonly window: Accessor<number>;
  /** For a panel with a range of its own: the length of that range, or null if no window stands for it. */
  readonly liveWindow?: Accessor<number | null>;
  readonly cursor: Accessor<number | null>;
  readonly setCursor: (time: number | null) => void;
  readonly dragged: Accessor<Range | null>;
  readonly setDragged: (range: Range | null) => void;
  readonly setWindow: (seconds: number) => void;
  readonly zoom: (range: Range) => void;
  /** Shows earlier or later times, by half the length of the range. Moving past the present makes the charts live again. */
  readonly move: (where: 'earlier' | 'later') => void;
  /** Pauses the charts, or continues live. */
  readonly toggle: () => void;
  readonly goLive: () => void;
}

/** The last time of the range that can have a value. The link in a message may end in the future. */
export const visibleEnd = (view: Pick<TimeView, 'range' | 'end'>): number => Math.min(view.range()[1], view.end());

const SHORTEST_SECONDS = 4;

/** Holds the parameters of the range. */
export interface RangeStore {
  readonly query: (name: string) => string | null;
  readonly setQuery: (changes: Readonly<Record<string, string | null>>, entry?: 'push' | 'replace') => void;
}
const ADDRESS: RangeStore = { query: fromAddress, setQuery: toAddress };

function millis(text: string | null): number | null {
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) / 1000 : null;
}

/** @param end the right end of a live range. */
export function createTimeView(
  windows: readonly number[],
  defaultWindow: number,
  end: Accessor<number>,
  { query, setQuery }: RangeStore = ADDRESS,
): TimeView {
  const [cursor, setCursor] = createSignal<number | null>(null);
  const [dragged, setDragged] = createSignal<Range | null>(null);
  const window = createMemo(() => windows.find((seconds) => String(seconds) === query('window')) ?? defaultWindow);
  const fixedRange = createMemo((): Range | null => {
    const [from, to] = [millis(query('from')), millis(query('to'))];
    return from !== null && to !== null && to > from ? [from, to] : null;
  });
  const range = createMemo((): Range => fixedRange() ?? [end() - window(), end()]);
  const hold = ([from, to]: Range, entry: 'push' | 'replace') =>
    setQuery({ from: String(Math.round(from * 1000)), to: String(Math.round(to * 1000)) }, entry);
  /** True if the range is as long as the window, so it was not zoomed. Going live then adds no step for the back button. */
  const isPaused = ([from, to]: Range) => Math.abs(to - from - window()) < 0.01;
  const goLive = () => setQuery({ from: null, to: null }, isPaused(range()) ? 'replace' : 'push');
  return {
    range,
    end,
    isLive: () => fixedRange() === null,
    window,
    cursor,
    setCursor,
    dragged,
    setDragged,
    setWindow: (seconds) =>
      setQuery({ window: seconds === defaultWindow ? null : String(seconds), from: null, to: null }),
    zoom([from, to]) {
      const spare = Math.max(0, SHORTEST_SECONDS - (to - from)) / 2;
      hold([from - spare, to + spare], 'push');
    },
    move(where) {
      const [from, to] = range();
      const by = (where === 'earlier' ? -0.5 : 0.5) * (to - from);
      if (to + by > end()) goLive();
      else hold([from + by, to + by], 'replace');
    },
    toggle: () => (fixedRange() === null ? hold(range(), 'replace') : goLive()),
    goLive,
  };
}
