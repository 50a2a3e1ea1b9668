// The page "Logs". The address has the search, with the parameters of GET /api/v1/logs.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { PRIORITIES } from '../../../../src/core/host/log-search/priorities.ts';
import { type Answer, freshValue, lastValue } from '../../answers/answer.ts';
import { Answered } from '../../answers/answered.tsx';
import { query, setQuery } from '../../frame/address.ts';
import { count, dayAndSecond } from '../../parts/format.ts';
import { Segmented } from '../../parts/segmented.tsx';
import { may, ownToken } from '../../store/session.ts';
import { findLines, type FoundLines, type Line } from './found-lines.ts';
import { LineList } from './line-list.tsx';
import './logs.css';

const FIELDS = [
  ['text', 'Text'],
  ['host', 'Host, or web-*'],
  ['unit', 'Unit'],
  ['container', 'Container'],
] as const;
const RANGES = [
  ['-15m', '15 min'],
  ['-1h', '1 h'],
  ['-1d', '1 day'],
  ['-7d', '7 days'],
] as const;
const PARAMETERS = ['text', 'host', 'unit', 'container', 'priority', 'from', 'to'];

const from = () => query('from') ?? (query('to') === null ? '-1h' : '');
const isFollowing = () => query('follow') !== null && query('to') === null;
const momentText = (text: string) => (/^\d{1,15}$/.test(text) ? dayAndSecond(Number(text)) : text);

export function Logs() {
  return (
    <Show
      when={may('operator')}
      fallback={
        <Show when={ownToken() !== null}>
          <div class="card empty">
            <h2>Only admins and operators search logs</h2>
            <p class="muted">Log lines may hold secrets.</p>
          </div>
        </Show>
      }
    >
      <Search />
    </Show>
  );
}

export function Filters(props: { hasHost: boolean; onRepeat: () => void }) {
  function submit(form: HTMLFormElement): void {
    const before = location.search;
    setQuery(Object.fromEntries(new FormData(form)) as Record<string, string>);
    if (location.search === before) props.onRepeat();
  }
  return (
    <form
      class="log-filters"
      onSubmit={(event) => {
        event.preventDefault();
        submit(event.currentTarget);
      }}
    >
      <For each={FIELDS.filter(([name]) => props.hasHost || name !== 'host')}>
        {([name, placeholder]) => (
          <input
            type="search"
            name={name}
            aria-label={name}
            placeholder={placeholder}
            value={query(name) ?? ''}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
          />
        )}
      </For>
      <select
        name="priority"
        aria-label="priority"
        onChange={({ currentTarget }) => currentTarget.form?.requestSubmit()}
      >
        <option value="">Any priority</option>
        <For each={PRIORITIES.slice(0, -1)}>
          {(name, at) => (
            <option value={name} selected={[name, String(at())].includes(query('priority') ?? '')}>
              {name} or worse
            </option>
          )}
        </For>
      </select>
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}

/** The earlier range ends with the oldest line, so that the other lines of its millisecond are not lost. */
function earlierEndOf(lines: readonly Line[]): number {
  const oldestMs = lines[0]?.atMs ?? 0;
  return oldestMs === lines.at(-1)?.atMs ? oldestMs - 1 : oldestMs;
}

function Search() {
  const [repeats, setRepeats] = createSignal(0);
  const found = findLines(
    createMemo(() => {
      repeats();
      const search = Object.fromEntries(PARAMETERS.map((name) => [name, query(name) ?? '']));
      return { ...search, follow: isFollowing() ? 'start' : '' };
    }),
  );
  const lines = () => freshValue(found())?.lines;
  const range = () => (query('to') === null ? (RANGES.find(([value]) => value === from())?.[0] ?? null) : null);
  const rangeText = () => `${from() === '' ? 'the hour' : momentText(from())} to ${momentText(query('to') ?? 'now')}`;
  return (
    <>
      <div class="head">
        <h1>Logs</h1>
        <span class="muted" role="status">
          {[lines() && count(lines()?.length ?? 0, 'line'), range() === null && rangeText()].filter(Boolean).join(', ')}
        </span>
        <div class="controls">
          <Segmented
            label="Range"
            choices={RANGES}
            chosen={range()}
            onChoose={(value) => setQuery({ from: value, to: null })}
          />
          <button
            type="button"
            aria-pressed={isFollowing()}
            onClick={() => setQuery({ follow: isFollowing() ? null : '1', to: null })}
          >
            Follow
          </button>
        </div>
      </div>
      <Filters hasHost onRepeat={() => setRepeats(repeats() + 1)} />
      <Found
        found={found()}
        isFollowing={isFollowing()}
        onEarlier={(toMs) => setQuery({ from: from(), to: String(toMs), follow: null })}
      />
    </>
  );
}

export function Found(props: { found: Answer<FoundLines>; isFollowing: boolean; onEarlier: (toMs: number) => void }) {
  const warnings = () => lastValue(props.found)?.warnings ?? [];
  const NoLines = () => (
    <div class="card empty">
      <h2>{props.isFollowing && warnings().length === 0 ? 'Waiting for lines' : 'No lines found'}</h2>
      <p class="muted">An agent searches only the units and containers that its flag --logs allows.</p>
      <Show when={warnings().some((warning) => warning.includes('no --logs'))}>
        <code>sudo vedette install agent --logs '*'</code>
      </Show>
    </div>
  );
  return (
    <>
      <Show when={warnings().length > 0}>
        <ul class="notice log-warnings" aria-live="polite">
          <For each={warnings()}>{(warning) => <li>{warning}</li>}</For>
        </ul>
      </Show>
      <Answered
        answer={props.found}
        what="the log lines"
        isNone={({ lines }) => lines.length === 0}
        none={<NoLines />}
        loading={<p class="muted">Searching …</p>}
      >
        {(found) => (
          <LineList
            lines={found().lines}
            text={query('text') ?? ''}
            before={
              found().hasMore && (
                <button type="button" onClick={() => props.onEarlier(earlierEndOf(found().lines))}>
                  Show earlier lines
                </button>
              )
            }
          />
        )}
      </Answered>
    </>
  );
}
