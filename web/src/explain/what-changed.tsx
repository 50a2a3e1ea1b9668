// The buttons "What changed?", with its answer, and "Logs", for any page with a `TimeView`. They appear when the charts are held or zoomed,
// at the lower edge of the window, in reach from every chart. The address has the range (time-view.ts), and `explain=1` while it is open.
import { createEffect, createSignal, For, Show } from 'solid-js';
import { logSearch } from '../../../src/core/base/limits/log-search.ts';
import { Answered } from '../answers/answered.tsx';
import { createRouteAnswer } from '../answers/read.ts';
import type { TimeView } from '../charts/time-view.ts';
import { go, query, setQuery } from '../frame/address.ts';
import type { Json } from '../parts/api.ts';
import { count, dayAndTime, day, timeOfDay } from '../parts/format.ts';
import { Notice } from '../parts/problem.tsx';
import { may } from '../store/session.ts';
import { ChangeList } from './change-list.tsx';
import { RecentChanges } from './recent-changes.tsx';
import './explain.css';

const SERIES = 30;
const PATIENCE_MS = 30_000;
/** A change with a lower score is within the usual spread. */
const SHOWN_SCORE = 1;
/** Proxies accept addresses of about 8,000 characters. */
const HOSTS_LENGTH_MAX = 7_000;

const momentText = (ms: number): string => (day(ms) === day(Date.now()) ? timeOfDay(ms) : dayAndTime(ms));
const rangeText = (fromMs: number, toMs: number): string => `${momentText(fromMs)} to ${momentText(toMs)}`;

export function WhatChanged(props: {
  view: TimeView;
  /** Names or globs. Empty for all hosts. */
  hosts: readonly string[];
  /** Selectors, with commas. By default all series but probes. */
  metric?: string;
}) {
  const isOpen = () => query('explain') !== null;
  const range = () => props.view.range().map((seconds) => Math.round(seconds * 1000)) as [number, number];
  function showLogs(): void {
    const [from, to] = range();
    const host =
      props.hosts.length === 0 || props.hosts.length > logSearch.namesMax ? {} : { host: props.hosts.join() };
    go(`/logs?${new URLSearchParams({ ...host, from: String(from), to: String(to) })}`);
  }
  createEffect(() => {
    if (props.view.isLive()) setQuery({ explain: null }, 'replace');
  });
  return (
    <Show when={!props.view.isLive()}>
      <Show
        when={isOpen()}
        fallback={
          <div class="ask-changes">
            <button
              type="button"
              class="primary"
              title={`Compare ${rangeText(...range())} with the time before`}
              onClick={() => setQuery({ explain: '1' })}
            >
              What changed?
            </button>
            <Show when={may('operator')}>
              <button type="button" title={`Show the log lines from ${rangeText(...range())}`} onClick={showLogs}>
                Logs
              </button>
            </Show>
          </div>
        }
      >
        <Answer
          range={range()}
          hosts={props.hosts}
          metric={props.metric ?? ''}
          onClose={() => setQuery({ explain: null })}
        />
      </Show>
    </Show>
  );
}

function Answer(props: {
  range: readonly [number, number];
  hosts: readonly string[];
  metric: string;
  onClose: () => void;
}) {
  const isTooMany = () => encodeURIComponent(props.hosts.join()).length > HOSTS_LENGTH_MAX;
  const outcome = createRouteAnswer('GET /api/v1/explain', {
    call() {
      const [start, end] = props.range;
      const hosts = isTooMany() ? '' : props.hosts.join();
      return { query: { start: String(start), end: String(end), hosts, metric: props.metric, k: String(SERIES) } };
    },
    patienceMs: PATIENCE_MS,
  });
  const isOneHost = () => props.hosts.length === 1 && !/[*?]/.test(props.hosts.join());
  return (
    <section class="card changes" aria-label="Changes" aria-busy={outcome().state === 'loading'}>
      <header>
        <h2>Changes from {rangeText(...props.range)}</h2>
        <button type="button" class="plain" onClick={() => props.onClose()}>
          Close
        </button>
      </header>
      <div class="comparison">
        <Show when={isTooMany()}>
          <p class="notice" role="status">
            These are the changes of all hosts, because {count(props.hosts.length, 'host')} are too many to name.
          </p>
        </Show>
        <RecentChanges range={props.range} hosts={isTooMany() ? [] : props.hosts} timeText={momentText} />
        <Answered answer={outcome()} what="the changes" loading={<p class="muted">Comparing …</p>}>
          {(value, isFresh) => (
            <Show when={value()} keyed>
              {(answer) => <Ranking answer={answer} showsHosts={!isOneHost()} isFresh={isFresh()} />}
            </Show>
          )}
        </Answered>
      </div>
    </section>
  );
}

function Ranking(props: { answer: Json<'Explanation'>; showsHosts: boolean; isFresh: boolean }) {
  const { changes, seriesCompared, beforeMs, startMs, warnings = [] } = props.answer;
  const [showsAll, setShowsAll] = createSignal(false);
  const notable = changes.filter((change) => change.notable);
  const moved = changes.filter(({ score }) => score >= SHOWN_SCORE);
  const shown = () => (showsAll() || notable.length === 0 ? moved : notable);
  return (
    <>
      <For each={warnings}>{(text) => <Notice text={text} />}</For>
      <Show when={notable.length === 0 && props.isFresh}>
        <p>
          {seriesCompared === 0 ? 'No series has samples both in this range and before it.' : 'Nothing stands out.'}
        </p>
      </Show>
      <Show when={shown().length > 0}>
        <ChangeList changes={shown()} showsHosts={props.showsHosts} />
      </Show>
      <p class="muted small">
        {count(seriesCompared, 'series', 'series')} compared with {rangeText(beforeMs, startMs)}. A change stands out
        from a score of 5.{' '}
        <Show when={shown().length < moved.length}>
          <button type="button" class="plain" onClick={() => setShowsAll(true)}>
            Show {count(moved.length - notable.length, 'smaller change')}
          </button>
        </Show>
      </p>
    </>
  );
}
