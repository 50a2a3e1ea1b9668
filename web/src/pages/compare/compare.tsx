// The page "Compare": the main charts of several hosts, with a line for each. The hosts are in the address:
//
//   ?q=db-*                those that a search finds (store/host-search.ts)
//   ?hosts=web-1,web-3     exactly these ids
import { createMemo, For, Match, Show, Switch } from 'solid-js';
import { AnswerNote } from '../../answers/answered.tsx';
import './compare.css';
import { strokeOf } from '../../charts/strokes.ts';
import { createPageView, TimeControls } from '../../charts/time-controls.tsx';
import { WhatChanged } from '../../explain/what-changed.tsx';
import { hostPath, link, query, setQuery } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { troubleOf, TroublePill } from '../../parts/host-state.tsx';
import { createHostStates } from '../../store/fleet.ts';
import { useFoundHosts } from '../../store/found-hosts.ts';
import { hostName } from '../../store/host.ts';
import { mainMetrics } from '../../store/metrics.ts';
import { sortHosts } from '../hosts/choose-hosts.ts';
import { CompareChart } from './compare-chart.tsx';

/** More lines could not be told apart, and their names might not fit into a request. */
const HOSTS_MAX = 50;

/** The query that gives a host's page the same time. */
function ofTime(): string {
  const kept = ['window', 'from', 'to'].flatMap((name) => (query(name) === null ? [] : [[name, query(name) ?? '']]));
  return kept.length === 0 ? '' : `?${new URLSearchParams(kept)}`;
}

export function Compare() {
  const view = createPageView();
  const search = () => query('q') ?? '';
  const named = () => [...new Set(query('hosts')?.split(',').filter(Boolean))];
  const { found: matching, answer } = useFoundHosts(
    () => (named().length > 0 ? '' : search()),
    () => (view.isLive() ? null : view.range()[1]),
  );
  const found = createMemo(() => {
    if (named().length > 0 || search().trim() === '') return { ids: named(), unmatched: [] };
    const result = matching();
    return result && { ...result, ids: sortHosts(result.hosts, 'name', () => null).map(({ hostId }) => hostId) };
  });
  /** Stays while the labels of another time are requested, so that the charts do not vanish with each zoom. */
  const shown = createMemo((before: string[]) => found()?.ids.slice(0, HOSTS_MAX) ?? before, [], {
    equals: (a, b) => a.join() === b.join(),
  });
  // A range of the past has no present states.
  const states = createHostStates(() => (view.isLive() ? shown() : []));
  const isSure = () => named().length > 0 || search().trim() === '' || answer().state === 'fresh';
  const inHosts = (more: Record<string, string> = {}) => {
    const choice = named().length > 0 ? { selected: named().join() } : { q: search() };
    const at = view.isLive() ? {} : { at: query('to') ?? '' };
    return `/hosts?${new URLSearchParams(Object.entries({ ...choice, ...at, ...more }).filter(([, value]) => value !== ''))}`;
  };

  return (
    <>
      <div class="head">
        <a href={link(inHosts())} class="muted">
          Hosts
        </a>
        <span class="muted">/</span>
        <h1>Compare</h1>
        <input
          type="search"
          placeholder="Name, db-* or role=db"
          aria-label="Search hosts"
          value={named().length > 0 ? named().map(hostName).join() : search()}
          onInput={(event) => setQuery({ q: event.currentTarget.value, hosts: null }, 'replace')}
        />
        <div class="controls">
          <TimeControls view={view} />
          <Show when={shown().length > 0}>
            <WhatChanged view={view} hosts={shown()} />
          </Show>
        </div>
      </div>
      <AnswerNote answer={answer()} what="the hosts" />
      <AnswerNote answer={states()} what="the states of the hosts" />
      <Show when={(found()?.ids.length ?? 0) > HOSTS_MAX}>
        <p class="notice" role="status">
          These are the first {HOSTS_MAX} of {count(found()?.ids.length ?? 0, 'host')}. Narrow the search, or see all in
          the <a href={link(inHosts({ as: 'heat' }))}>heat map</a>.
        </p>
      </Show>
      <Switch>
        <Match when={shown().length > 0 && shown()} keyed>
          {(hostIds) => (
            <>
              <ul class="compared" aria-label="Hosts">
                <For each={hostIds}>
                  {(hostId, at) => (
                    <li class="pill" data-host={hostId}>
                      <i data-pattern={strokeOf(at()).pattern} style={{ color: `var(${strokeOf(at()).colour})` }} />
                      <a href={link(hostPath(hostId) + ofTime())}>{hostName(hostId)}</a>
                      <TroublePill trouble={view.isLive() ? troubleOf(states(), hostId) : null} />
                    </li>
                  )}
                </For>
                <Show when={isSure() && found()?.unmatched.length}>
                  <li class="muted small">No host matches {found()?.unmatched.join(', ')}.</li>
                </Show>
              </ul>
              <div class="charts comparison">
                <For each={mainMetrics}>
                  {(metric) => <CompareChart metric={metric} hostIds={hostIds} view={view} />}
                </For>
              </div>
            </>
          )}
        </Match>
        <Match when={!isSure() && answer().state === 'loading'}>
          <p class="muted loading">Waiting for the brokers …</p>
        </Match>
        <Match when={isSure()}>
          <section class="card empty">
            <h2>{search().trim() === '' ? 'Choose the hosts to compare' : `No host matches “${search()}”`}</h2>
            <p class="muted">
              Search for db-*, web-1,web-3 or role=db, or select them on <a href={link('/hosts')}>Hosts</a>.
            </p>
          </section>
        </Match>
      </Switch>
    </>
  );
}
