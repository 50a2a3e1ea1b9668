// The chart of a machine, with its active state and the last transition highlighted.
import { createEffect, createMemo, Show } from 'solid-js';
import { freshValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { createAnswer } from '../../answers/read.ts';
import type { Shown } from './paced.ts';
import type { Source } from './source.ts';
import { arrowsTaken, withOuter } from './arrows-taken.ts';

/** The first request for a chart waits for its layout. */
const DRAWING_MS = 30_000;

function mark(root: Element, selector: string, name: string, isMarked: (element: SVGElement) => boolean): void {
  for (const element of root.querySelectorAll<SVGElement>(selector)) element.toggleAttribute(name, isMarked(element));
}

export function MachineChart(props: { source: Source; machine: string; shown: Shown | null }) {
  const chart = createAnswer({
    name: 'chart',
    input: () => props.machine,
    ask: (name) => props.source.chart(name),
    patienceMs: DRAWING_MS,
  });
  let place!: HTMLDivElement;

  createEffect(() => {
    const drawn = freshValue(chart());
    if (drawn === undefined) return;
    if (place.dataset['chart'] !== drawn.machine) {
      place.innerHTML = drawn.svg;
      place.dataset['chart'] = drawn.machine;
      place.style.setProperty('--chart-width', `${place.querySelector('svg')?.getAttribute('width')}px`);
    }
    const active = props.shown?.state.split(',') ?? [];
    const outer = new Set(active.flatMap(withOuter));
    const last = props.shown?.last;
    const way = last ? arrowsTaken(drawn, last.from, last.to, last.event) : [];
    const stateOf = (element: SVGElement) => element.dataset['state'] ?? '';
    mark(place, '[data-state]', 'data-active', (element) => active.includes(stateOf(element)));
    mark(place, '[data-state]', 'data-within', (element) => stateOf(element) !== '' && outer.has(stateOf(element)));
    mark(place, '[data-from]', 'data-last', ({ dataset }) =>
      way.some(({ from, to }) => from === dataset['from'] && to === dataset['to']),
    );
  });

  // Only a change scrolls, so that the user can look around. The chart must be visible by then.
  const view = createMemo(() => (chart().state !== 'fresh' ? '' : `${props.machine} ${props.shown?.state}`));
  createEffect(() => view() !== '' && requestAnimationFrame(showActive));

  /** Scrolls to the active state, because on a narrow screen the chart is wider than its frame. */
  function showActive(): void {
    const active = place.querySelector('[data-active] > rect')?.getBoundingClientRect();
    const frame = place.parentElement;
    if (active === undefined || frame === null || frame.scrollWidth <= frame.clientWidth) return;
    const box = frame.getBoundingClientRect();
    const left = frame.scrollLeft + active.left + active.width / 2 - box.left - box.width / 2;
    frame.scrollTo({ left });
  }

  return (
    <div class="machine-chart" tabindex="0">
      <AnswerNote answer={chart()} what="the chart" />
      <Show when={chart().state === 'loading'}>
        <p class="muted drawing">Drawing the chart of {props.machine} …</p>
      </Show>
      <div ref={place} hidden={chart().state !== 'fresh'} />
    </div>
  );
}
