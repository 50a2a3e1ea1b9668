// The annotations in the range of a view. All its charts share one request, which is repeated every few seconds.
import { type Accessor, createMemo, createRoot, onCleanup } from 'solid-js';
import { lastValue } from '../answers/answer.ts';
import { createAnswer } from '../answers/read.ts';
import type { TimeView } from '../charts/time-view.ts';
import { type Json, request } from '../parts/api.ts';

export type Annotation = Json<'Annotation'>;

export interface AnnotationSource {
  /** Oldest first. Some may be outside of the range. */
  readonly all: Accessor<readonly Annotation[]>;
}

const EVERY_MS = 3_000;
/** The wait grows by this for each annotation, because a long range may have thousands. */
const PER_ANNOTATION_MS = 5;
/** A cluster keeps no more, so an answer has all. */
const LIMIT = '20000';
/** A live range moves on between two requests. */
const AHEAD_SECONDS = 120;

function createSource(view: TimeView): AnnotationSource {
  const answer = createAnswer<Json<'AnnotationList'>, string>({
    name: 'annotations',
    input: createMemo(() => String(view.isLive() ? [view.window()] : view.range())),
    ask(_range, signal) {
      const [from, to] = view.range();
      const start = Math.max(0, Math.floor(from * 1000));
      const end = Math.ceil((to + AHEAD_SECONDS) * 1000);
      return request('GET /api/v1/annotations', { query: { start, end, limit: LIMIT }, signal });
    },
    everyMs: (last) => EVERY_MS + PER_ANNOTATION_MS * (last?.annotations.length ?? 0),
    keepsPrevious: true,
  });
  // A mark is about the past, so it stays true when the answer is old.
  const newestFirst = createMemo(() => lastValue(answer())?.annotations);
  return { all: createMemo(() => newestFirst()?.toReversed() ?? []) };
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
