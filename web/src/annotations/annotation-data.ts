// The annotations in the range of a view. All its charts share one request, which is repeated every few seconds.
import { type Accessor, createEffect, createMemo, createRoot, createSignal, onCleanup, untrack } from 'solid-js';
import type { TimeView } from '../charts/time-view.ts';
import { createLoader } from '../parts/loader.ts';
import { poll } from '../parts/poll.ts';
import { type Json, request } from '../parts/api.ts';

export type Annotation = Json<'Annotation'>;

export interface AnnotationSource {
  /** Oldest first. Some may be outside of the range. */
  readonly all: Accessor<readonly Annotation[]>;
  readonly reload: () => Promise<void>;
}

const EVERY_MS = 3_000;
/** The wait grows by this for each annotation, because a long range may have thousands. */
const PER_ANNOTATION_MS = 5;
/** A cluster keeps no more, so an answer has all. */
const LIMIT = '20000';
/** A live range moves on between two requests. */
const AHEAD_SECONDS = 120;

function createSource(view: TimeView): AnnotationSource {
  const idsOf = (list: readonly Annotation[]) => list.map(({ id }) => id).join();
  const [all, setAll] = createSignal<readonly Annotation[]>([], { equals: (a, b) => idsOf(a) === idsOf(b) });

  function ask() {
    const [from, to] = untrack(view.range);
    const [start, end] = [Math.max(0, Math.floor(from * 1000)), Math.ceil((to + AHEAD_SECONDS) * 1000)];
    return request('GET /api/v1/annotations', { query: { start: `${start}`, end: `${end}`, limit: LIMIT } });
  }
  // After a failure, the marks stay.
  const { load: reload } = createLoader(ask, ({ annotations }) => setAll(annotations.toReversed()));

  const chosen = createMemo(() => String(view.isLive() ? view.window() : view.range()));
  createEffect(() => {
    chosen();
    const everyMs = () => EVERY_MS + PER_ANNOTATION_MS * all().length;
    poll(everyMs, async () => (document.hidden ? undefined : reload()));
  });
  return { all, reload };
}

const shared = new WeakMap<TimeView, { readonly source: AnnotationSource; readonly stop: () => void; users: number }>();

export function useAnnotations(view: TimeView): AnnotationSource {
  const found = shared.get(view) ?? createRoot((stop) => ({ source: createSource(view), stop, users: 0 }));
  shared.set(view, found);
  found.users++;
  onCleanup(() => {
    if (--found.users > 0) return;
    shared.delete(view);
    found.stop();
  });
  return found.source;
}
