// The annotations on a chart: a dotted line with the text at its top. Those that are too near to each other share a line.
import { createMemo, createSignal, For, Show } from 'solid-js';
import './annotations.css';
import type { TimeView } from '../charts/time-view.ts';
import { request } from '../parts/api.ts';
import { DeleteButton } from '../parts/delete-button.tsx';
import { dayAndSecond } from '../parts/format.ts';
import { type Annotation, useAnnotations } from './annotation-data.ts';
import { isAbout } from './chart-hosts.ts';

/** The range is cut into this many slots, and each has at most one line. */
const SLOTS = 24;
const LISTED_MAX = 20;
const HOSTS_MAX = 5;

function hostsText({ hosts }: Annotation): string {
  const more = hosts.length > HOSTS_MAX ? ` and ${hosts.length - HOSTS_MAX} more` : '';
  return hosts.slice(0, HOSTS_MAX).join(', ') + more || 'all hosts';
}

/** @param props.hosts names and globs. Empty: all hosts. */
export function AnnotationMarks(props: { view: TimeView; hosts: readonly string[] }) {
  const source = useAnnotations(props.view);
  const hosts = createMemo(() => props.hosts, [], { equals: (a, b) => a.join('\n') === b.join('\n') });
  const own = createMemo(() => {
    const isWanted = isAbout(hosts());
    return source.all().filter((annotation) => isWanted(annotation.hosts));
  });
  /** Slots count from 1970, so that a line keeps its annotations while a live chart moves. */
  const slots = createMemo(() => {
    const [from, to] = props.view.range();
    const slotMs = Math.round(((to - from) * 1000) / SLOTS);
    const found = new Map<number, Annotation[]>();
    for (const one of own().filter(({ atMs }) => atMs >= from * 1000 && atMs <= to * 1000)) {
      const key = Math.floor(one.atMs / slotMs);
      if (!found.has(key)) found.set(key, []);
      found.get(key)?.push(one);
    }
    return found;
  });
  const keys = createMemo(() => [...slots().keys()]);
  /** The place of the annotation that gives a slot its text, from 0 to 1. */
  function placeOf(key: number | undefined): number {
    const [from, to] = props.view.range();
    const all = (key === undefined ? undefined : slots().get(key)) ?? [];
    const newest = all.findLast(({ change }) => !change) ?? all.at(-1);
    return newest === undefined ? 0 : (newest.atMs / 1000 - from) / (to - from);
  }
  return (
    <Show when={keys().length > 0}>
      <div class="annotations">
        <For each={keys()}>
          {(key, at) => (
            <Mark
              annotations={slots().get(key) ?? []}
              place={placeOf(key)}
              before={placeOf(keys()[at() - 1])}
              isLast={at() === keys().length - 1}
            />
          )}
        </For>
      </div>
    </Show>
  );
}

function Mark(props: {
  annotations: readonly Annotation[];
  place: number;
  /** The place of the line to its left. */
  before: number;
  isLast: boolean;
}) {
  const [isHovered, setHovered] = createSignal(false);
  const [isPinned, setPinned] = createSignal(false);
  /** A text is to the left of its line. Only the last one may take the room to its right. */
  const isRight = () => props.isLast && 1 - props.place > props.place - props.before;
  const room = () => (isRight() ? 1 - props.place : props.place - props.before);
  /** Those of people come last, so they give the text and lead the list. */
  const ordered = createMemo(() => props.annotations.toSorted((a, b) => Number(!a.change) - Number(!b.change)));
  const others = () => (props.annotations.length > 1 ? `${props.annotations.length} · ` : '');
  const remove = ({ id }: Annotation) => request('DELETE /api/v1/annotations/{id}', { params: { id } });
  return (
    <div
      class="annotation-mark"
      style={{ '--place': props.place, '--room': room() }}
      data-right={isRight()}
      data-change={ordered().at(-1)?.change}
      onPointerEnter={({ pointerType }) => setHovered(pointerType === 'mouse')}
      onPointerLeave={() => setHovered(false)}
      // The plot would begin to zoom, and take the click.
      onPointerDown={(event) => event.stopPropagation()}
    >
      <button type="button" aria-expanded={isHovered() || isPinned()} onClick={() => setPinned(!isPinned())}>
        <span>{others() + (ordered().at(-1)?.text ?? '')}</span>
      </button>
      <Show when={isHovered() || isPinned()}>
        <ul class="card small">
          <For each={ordered().slice(-LISTED_MAX).reverse()}>
            {(annotation) => (
              <li>
                <div>
                  <p>{annotation.text}</p>
                  <p class="muted">
                    {dayAndSecond(annotation.atMs)} · {hostsText(annotation)}
                  </p>
                </div>
                <DeleteButton
                  needs="operator"
                  label="Delete the annotation"
                  question={`Delete the annotation “${annotation.text}”?`}
                  onDelete={() => remove(annotation)}
                />
              </li>
            )}
          </For>
          <Show when={props.annotations.length > LISTED_MAX}>
            <li class="muted">Zoom in to see {props.annotations.length - LISTED_MAX} more.</li>
          </Show>
        </ul>
      </Show>
    </div>
  );
}
