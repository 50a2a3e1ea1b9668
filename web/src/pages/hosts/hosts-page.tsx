// The page "Hosts": cards for a few hosts, a table for many, or a heat map.
import { createMemo, For, Match, Show, Switch } from 'solid-js';
import './hosts.css';
import { query, setQuery } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { StateMark, stateOf } from '../../parts/host-state.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { alertsOf } from '../../store/alerts.ts';
import { createFleet } from '../../store/fleet.ts';
import type { Host } from '../../store/host.ts';
import type { Page } from '../page.ts';
import { AddHostButton, AddHostSteps } from './add-host.tsx';
import { commonLabels, matchesSearch, type SortKey, sortHosts } from './choose-hosts.ts';
import { HeatMap } from './heat-map.tsx';
import { HostCard } from './host-card.tsx';
import { COLUMNS, HostTable } from './host-table.tsx';

const VIEWS = [
  ['cards', 'Cards'],
  ['table', 'Table'],
  ['heat', 'Heat map'],
] as const;
type View = (typeof VIEWS)[number][0];

const WITH_ALERTS = 'with alerts';
const STATES = ['online', 'suspect', 'stale', 'offline', 'unseen', 'removed', 'unknown', WITH_ALERTS];
const isIn = (host: Host, state: string | null): boolean =>
  state === WITH_ALERTS ? alertsOf(host.hostId).length > 0 : stateOf(host) === state;
/** More cards do not fit on the screen of a laptop. */
const CARDS_MAX = 12;
/** The default order of the table: the busiest hosts first. */
const FIRST_SORT: SortKey = 'cpu';

function Hosts() {
  const fleet = createFleet();
  const search = () => query('q') ?? '';
  const state = () => query('state');
  const sort = () => COLUMNS.find(({ key }) => key === query('sort'))?.key ?? FIRST_SORT;
  const isReversed = () => query('order') === 'reversed';
  const view = createMemo((): View => {
    const chosen = VIEWS.find(([name]) => name === query('as'));
    return chosen?.[0] ?? (fleet.hosts.length > CARDS_MAX ? 'table' : 'cards');
  });
  const shown = createMemo(() =>
    fleet.hosts.filter((host) => matchesSearch(host, search()) && (state() === null || isIn(host, state()))),
  );
  const byName = createMemo(() => sortHosts(shown(), 'name', () => null));
  const inState = (name: string) => fleet.hosts.filter((host) => isIn(host, name)).length;

  /** The filters that hide hosts, by their parameter in the address. */
  const filters = () => [
    ...(search() === '' ? [] : [{ name: 'q', says: `the search for “${search()}”`, clear: 'Clear the search' }]),
    ...(state() === null ? [] : [{ name: 'state', says: `the filter “${state()}”`, clear: 'Show all states' }]),
  ];

  return (
    <>
      <div class="head">
        <h1>Hosts</h1>
        <div class="filters">
          <For each={STATES.filter((name) => inState(name) > 0 || state() === name)}>
            {(name) => (
              <button
                type="button"
                aria-pressed={state() === name}
                onClick={() => setQuery({ state: state() === name ? null : name })}
              >
                <Show when={name === WITH_ALERTS} fallback={<StateMark state={name} />}>
                  <span class="alert-mark">▲</span>
                </Show>
                {inState(name)} {name}
              </button>
            )}
          </For>
        </div>
        <Show when={fleet.hosts.length > 0}>
          <div class="controls">
            <input
              type="search"
              placeholder="Search name or label"
              aria-label="Search hosts"
              list="labels"
              value={search()}
              onInput={(event) => setQuery({ q: event.currentTarget.value }, 'replace')}
            />
            <datalist id="labels">
              <For each={commonLabels(fleet.hosts)}>{(label) => <option value={label} />}</For>
            </datalist>
            <Segmented label="View" choices={VIEWS} chosen={view()} onChoose={(as) => setQuery({ as })} />
            <AddHostButton />
          </div>
        </Show>
      </div>
      <Switch>
        <Match when={fleet.problem() !== null && fleet.hosts.length === 0}>
          <section class="card empty">
            <h2>The hosts cannot be listed</h2>
            <p class="muted">{fleet.problem()}</p>
          </section>
        </Match>
        <Match when={!fleet.isLoaded()}>
          <p class="muted">Waiting for the brokers …</p>
        </Match>
        <Match when={fleet.hosts.length === 0}>
          <section class="card empty">
            <h2>No host has reported yet</h2>
            <AddHostSteps />
          </section>
        </Match>
        <Match when={shown().length === 0}>
          <section class="card empty">
            <h2>No host matches</h2>
            <p class="muted">
              {count(fleet.hosts.length, 'host is', 'hosts are')} hidden by{' '}
              {filters()
                .map(({ says }) => says)
                .join(' and ')}
              .
            </p>
            <div class="ways-out">
              <For each={filters().length > 1 ? filters() : []}>
                {({ name, clear }) => (
                  <button type="button" onClick={() => setQuery({ [name]: null })}>
                    {clear}
                  </button>
                )}
              </For>
              <button type="button" onClick={() => setQuery({ q: null, state: null })}>
                Show all
              </button>
            </div>
          </section>
        </Match>
        <Match when={view() === 'table'}>
          <HostTable
            fleet={fleet}
            hosts={shown()}
            sort={sort()}
            isReversed={isReversed()}
            onSort={(key) =>
              setQuery({
                sort: key === FIRST_SORT ? null : key,
                order: key === sort() && !isReversed() ? 'reversed' : null,
              })
            }
          />
        </Match>
        <Match when={view() === 'heat'}>
          <HeatMap hosts={byName()} />
        </Match>
        <Match when={view() === 'cards'}>
          <div class="cards">
            <For each={byName()}>{(host) => <HostCard fleet={fleet} host={host} />}</For>
          </div>
        </Match>
      </Switch>
    </>
  );
}

export const hostsPage: Page = {
  path: /^\/(?:hosts)?$/,
  section: 'Hosts',
  title: () => 'Hosts',
  keys: [['/', 'search']],
  view: Hosts,
};
