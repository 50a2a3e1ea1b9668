// Draws the timeline: a bar for each machine, faults as bands, and the messages between the processes.
//
// Bars and bands have fixed positions, in milliseconds. Only the part that is in view changes, so time can pass without drawing anything again.
import { createMemo, For, Show } from 'solid-js';
import { shortDuration, timeOfDay } from '../../parts/format.ts';
import { clockText } from './details.tsx';
import { faultName, faultText, otherFaultRows } from './faults.ts';
import { Messages } from './messages.tsx';
import type { Fault, Source } from './source.ts';
import { timelineTicks } from './ticks.ts';
import { withoutProcess, processOf, toneOf, type Track, UNKNOWN } from './track.ts';

export type Range = readonly [from: number, to: number];

const ROW = 44;
const BAR = 16;
const TOP = 16;
const SHADES = 3;
/** A label is drawn if its bar takes up at least this fraction of the width. */
const LABEL_MIN_SHARE = 0.07;
/** The pointer can grab the line of the picked instant within this many pixels. */
const GRIP = 9;

const yOf = (row: number): number => TOP + row * ROW;

/** A part of a bar: a time in which the machine stayed in one state. */
interface Piece {
  readonly state: string;
  /** Tells apart the states of a bar that have no colour of their own. */
  readonly shade: number;
  /** Null if the piece reaches the start (`from`) or the end (`to`) of the data. */
  readonly from: number | null;
  readonly to: number | null;
}

function piecesOf({ state, transitions }: Track): Piece[] {
  const ends = transitions.map(({ at }) => at);
  const states = [transitions[0]?.from ?? state, ...transitions.map(({ to }) => to)];
  const plain = [...new Set(states)].filter((one) => one !== '' && toneOf(one) === 'plain');
  return states.map((pieceState, at) => ({
    state: pieceState,
    shade: plain.indexOf(pieceState) % SHADES,
    from: ends[at - 1] ?? null,
    to: ends[at] ?? null,
  }));
}

function labelsOf(track: Track, row: number, faults: readonly Fault[]) {
  const ofStates = piecesOf(track).flatMap(({ state, from, to }) => {
    const unknown = from === null || state !== UNKNOWN ? state : `unknown since\u00a0${timeOfDay(from)}`;
    const tone = toneOf(state);
    const hasName = state !== '' && ['lead', 'plain', UNKNOWN].includes(tone);
    return hasName ? [{ row, text: tone === 'lead' ? 'leader' : unknown, tone, from, to }] : [];
  });
  const own = faults.filter(({ on }) => on.includes(processOf(track.id)));
  return [...ofStates, ...own.map((fault) => ({ ...fault, row, text: faultName(fault), tone: 'fault' }))];
}

export function Lanes(props: {
  source: Source;
  tracks: readonly Track[];
  range: Range;
  instant: number | null;
  chosen: string;
  onChoose: (id: string) => void;
  onPick: (instant: number) => void;
  /** Called when the user drags the timeline to another range. */
  onRange: (range: Range) => void;
  onZoom: (factor: number, at: number) => void;
}) {
  const base = props.source.span()[0];
  const length = () => props.range[1] - props.range[0];
  const share = (at: number) => (at - props.range[0]) / length();
  const bars = createMemo(
    () => new Map(props.tracks.map(({ id }, row) => [processOf(id), [yOf(row), yOf(row) + BAR]] as const).reverse()),
  );
  const otherFaults = createMemo(() => otherFaultRows(props.source.faults(), (process) => bars().has(process)));
  const height = () => yOf(props.tracks.length + otherFaults().length) + (props.source.noMajority?.length ? BAR : 0);
  const newest = () => props.source.span()[1];

  let plot!: HTMLDivElement;
  const timeUnder = (event: MouseEvent): number => {
    const box = plot.getBoundingClientRect();
    return props.range[0] + ((event.clientX - box.left) / box.width) * length();
  };
  const isAtInstant = (event: PointerEvent) =>
    props.instant !== null &&
    Math.abs(event.clientX - plot.getBoundingClientRect().left - share(props.instant) * plot.clientWidth) < GRIP;

  let grabbed: { readonly x: number; readonly range: Range; readonly isInstant: boolean; moved: boolean } | null = null;
  function press(event: PointerEvent): void {
    plot.setPointerCapture(event.pointerId);
    grabbed = { x: event.clientX, range: props.range, isInstant: isAtInstant(event), moved: false };
  }
  function drag(event: PointerEvent): void {
    if (grabbed === null) return;
    if (Math.abs(event.clientX - grabbed.x) > 4) grabbed.moved = true;
    if (!grabbed.moved) return;
    if (grabbed.isInstant) return props.onPick(timeUnder(event));
    const [from, to] = grabbed.range;
    const shift = ((event.clientX - grabbed.x) / plot.clientWidth) * (to - from);
    props.onRange([from - shift, to - shift]);
  }
  function release(event: PointerEvent): void {
    if (grabbed !== null && !grabbed.moved) props.onPick(timeUnder(event));
    grabbed = null;
  }

  const labels = createMemo(() => [
    ...props.tracks.flatMap((track, row) => labelsOf(track, row, props.source.faults())),
    ...otherFaults().flatMap((faults, at) =>
      faults.map((fault) => ({ ...fault, row: props.tracks.length + at, text: faultText(fault), tone: 'fault' })),
    ),
  ]);
  const placed = () =>
    labels().flatMap(({ row, text, tone, from, to }) => {
      const start = Math.max(0, share(from ?? 0));
      const end = Math.min(1, share(to ?? newest()));
      return end - start < LABEL_MIN_SHARE ? [] : [{ row, text, tone, start, end }];
    });

  return (
    <div class="rows">
      <div class="names">
        <For each={props.tracks}>
          {({ id }) => (
            <button
              type="button"
              title={`Show ${id}`}
              aria-current={id === props.chosen}
              onClick={() => props.onChoose(id)}
            >
              {processOf(id)}
              <Show when={props.tracks.some((other) => other.id !== id && processOf(other.id) === processOf(id))}>
                <span class="muted"> {withoutProcess(id)}</span>
              </Show>
            </button>
          )}
        </For>
        <Show when={otherFaults().length > 0}>
          <span class="muted">other faults</span>
        </Show>
      </div>
      <div
        class="lanes"
        ref={plot}
        role="img"
        aria-label="States over time"
        style={{ height: `${height()}px` }}
        onWheel={(event) => {
          event.preventDefault();
          props.onZoom(event.deltaY > 0 ? 1.3 : 1 / 1.3, timeUnder(event));
        }}
        onPointerDown={press}
        onPointerMove={drag}
        onPointerUp={release}
      >
        <Messages messages={props.source.messages()} range={props.range} bars={bars()} />
        <svg viewBox={`${props.range[0] - base} 0 ${length()} ${height()}`} preserveAspectRatio="none">
          <For each={props.tracks}>
            {(track, row) => (
              <For each={piecesOf(track)}>
                {(piece) => {
                  const from = () => piece.from ?? base;
                  const to = () => piece.to ?? newest();
                  return (
                    <rect
                      class="piece"
                      data-since={piece.from}
                      data-shade={piece.shade}
                      data-tone={piece.state === '' ? 'none' : toneOf(piece.state)}
                      x={from() - base}
                      y={yOf(row())}
                      width={Math.max(0, to() - from())}
                      height={BAR}
                    >
                      <title>{`${track.id}: ${piece.state || 'not running'} for ${shortDuration(to() - from())}`}</title>
                    </rect>
                  );
                }}
              </For>
            )}
          </For>
          <For each={props.source.faults()}>
            {(fault) => (
              <For each={props.tracks.flatMap(({ id }, row) => (fault.on.includes(processOf(id)) ? [row] : []))}>
                {(row) => <Band fault={fault} row={row} base={base} end={newest()} />}
              </For>
            )}
          </For>
          <For each={otherFaults()}>
            {(faults, at) => (
              <For each={faults}>
                {(fault) => <Band fault={fault} row={props.tracks.length + at()} base={base} end={newest()} />}
              </For>
            )}
          </For>
        </svg>
        <For each={placed()}>
          {({ row, text, tone, start, end }) => (
            <span
              class="bar-label"
              data-tone={tone}
              style={{ left: `${100 * start}%`, width: `${100 * (end - start)}%`, top: `${yOf(row)}px` }}
            >
              {text}
            </span>
          )}
        </For>
        <Marks source={props.source} instant={props.instant} share={share} />
      </div>
      <div class="ticks">
        <For each={timelineTicks(props.range, props.source.began)}>
          {({ at, text }) => <span style={{ left: `${100 * share(at)}%` }}>{text}</span>}
        </For>
      </div>
    </div>
  );
}

/** @param props.share gives the place of a time, from 0 at the left edge to 1 at the right. */
function Marks(props: { source: Source; instant: number | null; share: (at: number) => number }) {
  return (
    <>
      <For each={props.source.noMajority?.filter(({ from }) => props.share(from) < 1)}>
        {({ from, to, group }) => (
          <span
            class="no-majority"
            style={{
              left: `${100 * Math.max(0, props.share(from))}%`,
              right: `${100 * Math.max(0, 1 - props.share(to))}%`,
            }}
          >
            {group ? `${group} has no majority` : 'no majority'}
          </span>
        )}
      </For>
      <For each={props.source.failures?.filter(({ at }) => props.share(at) >= 0 && props.share(at) <= 1)}>
        {({ expectation, at }) => (
          <span class="unmet-mark" title={expectation} style={{ left: `${100 * props.share(at)}%` }} />
        )}
      </For>
      <Show when={props.instant}>
        {(at) => (
          <div class="instant-line" style={{ left: `${100 * props.share(at())}%` }}>
            <time>{clockText(props.source, at())}</time>
          </div>
        )}
      </Show>
    </>
  );
}

function Band(props: { fault: Fault; row: number; base: number; end: number }) {
  const x = () => props.fault.from - props.base;
  const length = () => Math.max(0, (props.fault.to ?? props.end) - props.fault.from);
  // Unlike a rectangle, a path is drawn also for a fault that takes no time.
  return (
    <path class="fault" data-kind={props.fault.kind} d={`M${x()} ${yOf(props.row) - 4}h${length()}v${BAR + 8}H${x()}z`}>
      <title>{faultText(props.fault)}</title>
    </path>
  );
}
