// The frame of a chart: title, legend, and the cursor and zoom that all charts of a page share.
import { createSignal, type JSX, onCleanup, Show, useContext } from 'solid-js';
import { AnnotationMarks } from '../annotations/annotation-marks.tsx';
import { PageHosts } from '../annotations/chart-hosts.ts';
import { ExploreLink, whenOf } from '../panels/explore-link.tsx';
import type { PanelSpec } from '../panels/panel-spec.ts';
import { dayAndTime, timeOfDay } from '../parts/format.ts';
import './charts.css';
import type { TimeView } from './time-view.ts';
import { may } from '../store/session.ts';

/** The width of the value axis, in CSS pixels. */
export const AXIS_WIDTH = 60;
const DRAG_MIN_PIXELS = 6;
/** For ranges of at least this many seconds, the cursor also shows the date. It is just under a day, so zooming a little keeps the date. */
const WITH_DATE = 0.9 * 86_400;

const AlertButton = (props: { title: string; onClick: () => void }) => (
  <button
    type="button"
    class="plain small"
    aria-label={`Alert me about ${props.title}`}
    title={`Alert me about ${props.title}`}
    onClick={() => props.onClick()}
  >
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d="M3 11.5c1.5-1.5 1-3.5 1.3-5.2a3.8 3.8 0 0 1 7.4 0c.3 1.7-.2 3.7 1.3 5.2zM6.5 13.5a1.6 1.6 0 0 0 3 0" />
    </svg>
  </button>
);

export interface FrameProps {
  readonly title: string;
  /** False if the page has a title for this chart already. */
  readonly hasHead?: boolean | undefined;
  readonly view: TimeView;
  /** Opens the dialog for a rule about this chart. */
  readonly onAlert?: (() => void) | undefined;
  /** The queries that draw the same in Explore. */
  readonly explore?: PanelSpec | undefined;
  /** The hosts whose annotations it shows; empty for all. By default, those of `PageHosts`. Without both, it shows none. */
  readonly hosts?: readonly string[] | undefined;
  /** Shown after the title. */
  readonly about?: JSX.Element;
  /** Shown below the plot. */
  readonly notes?: JSX.Element;
}

/** Moves the cursor, and zooms. */
function usePointer(view: TimeView, plot: () => HTMLElement) {
  let pressed: { readonly x: number; readonly time: number } | null = null;
  /** Only the chart under the pointer shows the time. */
  const [isHovered, setHovered] = createSignal(false);
  const timeAt = (event: PointerEvent) => {
    const box = plot().getBoundingClientRect();
    const along = (event.clientX - box.left - AXIS_WIDTH) / (box.width - AXIS_WIDTH);
    const [from, to] = view.range();
    return from + Math.min(1, Math.max(0, along)) * (to - from);
  };

  function press(event: PointerEvent): void {
    if (event.button !== 0) return;
    pressed = { x: event.clientX, time: timeAt(event) };
    plot().setPointerCapture(event.pointerId);
    move(event);
  }
  function move(event: PointerEvent): void {
    const time = timeAt(event);
    setHovered(true);
    view.setCursor(time);
    if (pressed === null) return;
    if (view.dragged() !== null || Math.abs(event.clientX - pressed.x) >= DRAG_MIN_PIXELS)
      view.setDragged([Math.min(pressed.time, time), Math.max(pressed.time, time)]);
  }
  function release(): void {
    const range = view.dragged();
    cancel();
    if (range !== null) view.zoom(range);
  }
  function cancel(): void {
    pressed = null;
    view.setDragged(null);
  }
  function leave(): void {
    setHovered(false);
    view.setCursor(null);
  }
  // A finger leaves the chart when it is lifted. So its cursor stays until something else is touched.
  const pressElsewhere = ({ target }: PointerEvent) => isHovered() && !plot().contains(target as Node) && leave();
  document.addEventListener('pointerdown', pressElsewhere, true);
  onCleanup(() => document.removeEventListener('pointerdown', pressElsewhere, true));

  const handlers = {
    onPointerDown: press,
    onPointerMove: move,
    onPointerUp: release,
    onPointerCancel() {
      cancel();
      leave();
    },
    onPointerLeave: ({ pointerType }: PointerEvent) => pointerType !== 'touch' && leave(),
    onDblClick: () => view.goLive(),
  };
  return { isHovered, handlers };
}

/** `children` is the content of the plot area. */
export function ChartFrame(props: FrameProps & { legend: JSX.Element; children: JSX.Element }) {
  let plot!: HTMLDivElement;
  const { view } = props;
  const { isHovered, handlers } = usePointer(view, () => plot);
  const pageHosts = useContext(PageHosts);

  const share = (time: number) => {
    const [from, to] = view.range();
    return (time - from) / (to - from);
  };
  /** The cursor, if it is within the visible range. */
  const cursor = () => {
    const time = view.cursor();
    return time !== null && share(time) >= 0 && share(time) <= 1 ? time : null;
  };
  const isLong = () => view.range()[1] - view.range()[0] > WITH_DATE;
  const left = (time: number) => `calc(${AXIS_WIDTH}px + (100% - ${AXIS_WIDTH}px) * ${share(time)})`;

  return (
    <figure class="card chart">
      <figcaption classList={{ unseen: props.hasHead === false }}>
        <h2 title={props.title}>{props.title}</h2>
        {props.about}
        <Show when={may('admin') && props.onAlert}>
          {(open) => <AlertButton title={props.title} onClick={open()} />}
        </Show>
        <Show when={props.explore}>
          {(spec) => <ExploreLink spec={spec()} when={whenOf(view)} about={props.title} />}
        </Show>
        {props.legend}
      </figcaption>
      <div class="plot" ref={plot} {...handlers}>
        {props.children}
        <Show when={props.hosts ?? pageHosts?.()}>{(hosts) => <AnnotationMarks view={view} hosts={hosts()} />}</Show>
        <Show when={view.dragged()}>
          {(range) => (
            <div
              class="dragged"
              style={{
                left: left(range()[0]),
                width: `calc((100% - ${AXIS_WIDTH}px) * ${share(range()[1]) - share(range()[0])})`,
              }}
            />
          )}
        </Show>
        <Show when={cursor()}>
          {(time) => (
            <div class="cursor" style={{ left: left(time()) }}>
              <Show when={isHovered()}>
                <time>{isLong() ? dayAndTime(time() * 1000) : timeOfDay(time() * 1000)}</time>
              </Show>
            </div>
          )}
        </Show>
      </div>
      {props.notes}
    </figure>
  );
}
