// Draws the messages between the lanes of the timeline as arrows.
import { createMemo, For } from 'solid-js';
import { shortDuration } from '../../parts/format.ts';
import { isVote, type Message } from './source.ts';

/** A lost message is a stub at its receiver. A longer line would seem to concern the lanes that it passes. */
const STUB = 9;
/** The approximate number of messages that are drawn of each kind and direction. */
const MESSAGES_ACROSS = 90;
/** In a wider view, only votes have heads, because the others would hide them. */
const HEADS_MS = 1_000;
const TONES = ['vote', 'reply', 'refusal', 'append', 'plain'] as const;

function toneOf(message: Message): (typeof TONES)[number] {
  const { type } = message;
  if (!isVote(message)) return type === 'append' ? type : 'plain';
  return type.endsWith('Reply') ? 'reply' : type.endsWith('Refusal') ? 'refusal' : 'vote';
}

/** Keeps all votes and lost messages. Of the others, it keeps one of each type and direction per `every` milliseconds. */
function thinned(messages: readonly Message[], every: number): Message[] {
  const last = new Map<string, number>();
  return messages.filter((message) => {
    if (isVote(message) || message.arrivedAt === null) return true;
    const key = `${message.from} ${message.to} ${message.type}`;
    const part = Math.floor(message.sentAt / every);
    const isFirst = last.get(key) !== part;
    last.set(key, part);
    return isFirst;
  });
}

function textOf({ from, to, type, term, sentAt, arrivedAt }: Message): string {
  const about = term > 0 ? `, term ${term}` : '';
  return `${from} → ${to}: ${type}${about}${arrivedAt === null ? ', not seen to arrive' : `, ${shortDuration(arrivedAt - sentAt)}`}`;
}

/** The picture is not stretched like that of the lanes, because that would distort the heads of the arrows. */
export function Messages(props: {
  messages: readonly Message[];
  range: readonly [from: number, to: number];
  /** The top and the bottom of the bar of each process that has one. */
  bars: ReadonlyMap<string, readonly [top: number, bottom: number]>;
}) {
  const length = createMemo(() => props.range[1] - props.range[0]);
  /** The arrows are placed from this time. As time passes, only their group moves. */
  const origin = createMemo(() => Math.floor(props.range[0] / length()) * length());
  const xOf = (at: number) => `${(100 * (at - origin())) / length()}%`;
  /** The period, in milliseconds, from which one message is drawn. It changes only with the zoom, so the same messages stay as time passes. */
  const every = createMemo(() => 2 ** Math.ceil(Math.log2(length() / MESSAGES_ACROSS)));
  const drawn = createMemo(() => {
    const all = props.messages.filter(({ from, to }) => props.bars.has(from) && props.bars.has(to));
    return every() < 4 ? all : thinned(all, every());
  });
  const inView = createMemo(() => {
    const [from, to] = props.range;
    return drawn().filter(({ sentAt, arrivedAt }) => sentAt <= to && (arrivedAt ?? sentAt) >= from);
  });
  const isClose = createMemo(() => length() < HEADS_MS);
  const hasHead = (message: Message) => message.arrivedAt !== null && (isVote(message) || isClose());
  function heightsOf({ from, to, arrivedAt }: Message): readonly [start: number, end: number] {
    const [fromTop = 0, fromBottom = 0] = props.bars.get(from) ?? [];
    const [toTop = 0, toBottom = 0] = props.bars.get(to) ?? [];
    if (toTop > fromTop) return [arrivedAt === null ? toTop - STUB : fromBottom, toTop];
    return [arrivedAt === null ? toBottom + STUB : fromTop, toBottom];
  }
  return (
    <svg>
      <For each={TONES}>
        {(tone) => (
          <marker
            id={`head-${tone}`}
            class="message-head"
            data-tone={tone}
            markerUnits="userSpaceOnUse"
            markerWidth="8"
            markerHeight="8"
            refX="7"
            refY="4"
            orient="auto"
          >
            <path d={tone === 'append' || tone === 'plain' ? 'M3 2l4 2l-4 2z' : 'M0 0l8 4l-8 4z'} />
          </marker>
        )}
      </For>
      <g style={{ transform: `translateX(${(100 * (origin() - props.range[0])) / length()}%)` }}>
        <For each={inView()}>
          {(message) => (
            <line
              x1={xOf(message.sentAt)}
              x2={xOf(message.arrivedAt ?? message.sentAt)}
              y1={heightsOf(message)[0]}
              y2={heightsOf(message)[1]}
              class="message"
              data-tone={toneOf(message)}
              data-pre={message.type.startsWith('preVote')}
              data-lost={message.arrivedAt === null}
              marker-end={hasHead(message) ? `url(#head-${toneOf(message)})` : undefined}
            >
              <title>{textOf(message)}</title>
            </line>
          )}
        </For>
      </g>
    </svg>
  );
}
