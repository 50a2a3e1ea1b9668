// The lines, oldest first. The list stays at its end while new lines arrive, unless somebody has scrolled up.
import { createEffect, For, type JSX, on, Show } from 'solid-js';
import { ERR, PRIORITIES, WARNING } from '../../../../src/core/host/log-search/priorities.ts';
import { setQuery } from '../../frame/address.ts';
import { day, dayAndSecond, timeOfDay } from '../../parts/format.ts';
import type { Line } from './found-lines.ts';
import { escapeRegExp } from '../../../../src/core/base/text/escapes.ts';

const NEAR_END_PX = 40;

/** The parts of a line. Every second one is the text that was searched. */
const partsOf = (line: string, text: string): string[] =>
  text === '' ? [line] : line.split(new RegExp(`(${escapeRegExp(text)})`, 'i'));

function Row(props: { line: Line; text: string }) {
  const { atMs, host, unit, container, priority, text, isAfterGap } = props.line;
  const time = day(atMs) === day(Date.now()) ? timeOfDay(atMs) : dayAndSecond(atMs);
  return (
    <>
      {isAfterGap && <li class="gap muted">Lines have come too fast. Some are left out here.</li>}
      <li>
        <time class="muted" title={new Date(atMs).toISOString()}>
          {time}.{String(atMs % 1000).padStart(3, '0')}
        </time>
        <button type="button" title={`Only the host ${host}`} onClick={() => setQuery({ host })}>
          {host}
        </button>
        <button
          type="button"
          title={container === '' ? `Only the unit ${unit}` : `Only the container ${container}`}
          disabled={unit + container === ''}
          onClick={() => setQuery({ unit, container })}
        >
          {container || unit || '–'}
        </button>
        <span class="text">
          {priority <= WARNING && (
            <span class="pill" data-tone={priority <= ERR ? 'bad' : 'warn'}>
              {PRIORITIES[priority]}
            </span>
          )}
          {partsOf(text, props.text).map((part, at) => (at % 2 === 0 ? part : <mark>{part}</mark>))}
        </span>
      </li>
    </>
  );
}

export function LineList(props: { lines: readonly Line[]; text: string; before: JSX.Element }) {
  let box: HTMLElement | undefined;
  let isAtEnd = true;
  createEffect(
    on(
      () => props.lines,
      () => isAtEnd && box?.scrollTo(0, box.scrollHeight),
    ),
  );
  return (
    <section
      class="card found-lines"
      aria-label="Log lines"
      ref={(element) => (box = element)}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd = scrollHeight - scrollTop - clientHeight < NEAR_END_PX;
      }}
    >
      <Show when={props.before}>{(before) => <p class="earlier">{before()}</p>}</Show>
      <ol>
        <For each={props.lines}>{(line) => <Row line={line} text={props.text} />}</For>
      </ol>
    </section>
  );
}
