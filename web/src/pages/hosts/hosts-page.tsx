// The page "Hosts": cards for a few hosts, a table for many, or a heat map. It shows the present, or a moment of the past.
import { createMemo, createSignal, For, Match, onMount, Show, Switch } from 'solid-js';
import { combine, lastValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { Notice } from '../../parts/problem.tsx';
import './hosts.css';
import { go, link, query, setQuery } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { StateMark } from '../../parts/host-state.tsx';
import { Segmented } from '../../parts/segmented.tsx';
import { MOMENT_KEYS, MomentChooser, MomentNotice } from '../../parts/moment-chooser.tsx';
import { createFleet } from '../../store/fleet.ts';
import type { Host } from '../../store/host.ts';
import { searchHosts } from '../../store/host-search.ts';
import { moment } from '../../store/moment.ts';
import { useTargetLabels } from '../../store/target-labels.ts';
import type { Page } from '../page.ts';
import { TargetViews } from '../targets/target-views.tsx';
import { AddHostButton, AddHostSteps } from './add-host.tsx';
import { commonLabels, type SortKey, sortHosts } from './choose-hosts.ts';
import { createLiveFleet, type FleetView, WITH_ALERTS } from './fleet-view.tsx';
import { HeatMap, heatWindow } from './heat-map.tsx';
import { HostCard } from './host-card.tsx';
import { COLUMNS, HostTable } from './host-table.tsx';
import { createPastFleet, LOOKBACK } from './past-fleet.tsx';
import { CompareBar } from './selection.tsx';
import { TargetTable } from './target-table.tsx';
import { may } from '../../store/session.ts';

const VIEWS = [
  ['cards', 'Cards'],
  ['table', 'Table'],
  ['heat', 'Heat map'],
] as const;
type View = (typeof VIEWS)[number][0];

/** More cards do not fit on the screen of a laptop. */
const CARDS_MAX = 12;
/** A browser cannot draw more cards, or rows of a heat map. The table adds its rows while the user scrolls. */
const DRAWN_MAX = 1_000;
/** The default order of the table: the busiest hosts first. */
const FIRST_SORT: SortKey = 'cpu';

const kind = (): Host['kind'] => (query('kind') === 'target' ? 'target' : 'host');
const ofKind = (all: readonly Host[], wanted: Host['kind']): Host[] => all.filter((host) => host.kind === wanted);

/** Links from the hosts to the other sources of samples. It keeps the search, and counts what that finds there. */
function TargetsLink(props: { all: readonly Host[]; found: readonly Host[] }) {
  const address = () => new URLSearchParams({ kind: 'target', ...(query('q') && { q: query('q') ?? '' }) });
  return (
    <Show when={kind() === 'host' && ofKind(props.all, 'target').length > 0}>
      <a class="other-kind" href={link(`/targets?${address()}`)}>
        {count(ofKind(props.found, 'target').length, 'target')}
      </a>
    </Show>
  );
}

const Title = () => (
  <Show when={kind() === 'target'} fallback={<h1>Hosts</h1>}>
    <h1>Targets</h1>
    <TargetViews />
  </Show>
);

const Notices = (props: { text: string | undefined; listed: number; found: number }) => (
  <>
    <Notice text={props.text} />
    <Show when={props.listed < props.found}>
      <p class="notice">
        Only the first {props.listed} of {count(props.found, 'host')} by name are shown. Search or filter to see others,
        or choose the table.
      </p>
    </Show>
  </>
);

/** A button for each state, with the number of the hosts in it that the search has found. */
function StateFilters(props: { fleet: FleetView; found: readonly Host[]; chosen: string | null }) {
  const totals = createMemo(() => {
    const { states, isIn } = props.fleet;
    return new Map(states.map((name) => [name, props.found.filter((host) => isIn(host, name)).length]));
  });
  return (
    <div class="filters" data-answer={props.fleet.answer().state}>
      <For each={props.fleet.states.filter((name) => totals().get(name) || props.chosen === name)}>
        {(name) => (
          <button
            type="button"
            aria-pressed={props.chosen === name}
            onClick={() => setQuery({ state: props.chosen === name ? null : name })}
          >
            <Show when={name === WITH_ALERTS} fallback={<StateMark state={name} />}>
              <span class="alert-mark">▲</span>
            </Show>
            {'value' in props.fleet.answer() && totals().get(name)} {name}
          </button>
        )}
      </For>
    </div>
  );
}

/** With `kind=target`, it is the view "All sources" of the page "Targets". */
export function Hosts() {
  const at = createMemo(moment);
  // A phone shows the view and the moment only on request, to leave room for the hosts.
  const [showsOptions, setShowsOptions] = createSignal(at() !== null);
  const fleet = createMemo(() => {
    const time = at();
    return time === null ? createLiveFleet(createFleet()) : createPastFleet(time);
  });
  const hosts = createMemo(() => ofKind(fleet().hosts(), kind()));
  const search = () => query('q') ?? '';
  // The present and the past have different states.
  const state = () => fleet().states.find((name) => name === query('state')) ?? null;
  const sort = () => COLUMNS.find(({ key }) => key === query('sort'))?.key ?? FIRST_SORT;
  const isReversed = () => query('order') === 'reversed';
  const view = createMemo((): View => {
    const chosen = VIEWS.find(([name]) => name === query('as'));
    return chosen?.[0] ?? (hosts().length > CARDS_MAX ? 'table' : 'cards');
  });
  const targetLabels = useTargetLabels(search, at, hosts);
  const found = createMemo(() => searchHosts(hosts(), search(), lastValue(targetLabels())));
  const known = createMemo(() => combine({ hosts: fleet().answer(), labels: targetLabels() }));
  const shown = createMemo(() => {
    const name = state();
    return name === null ? found().hosts : found().hosts.filter((host) => fleet().isIn(host, name));
  });
  const byName = createMemo(() =>
    sortHosts(shown(), 'name', () => null).slice(0, kind() === 'host' && view() !== 'table' ? DRAWN_MAX : undefined),
  );

  /** The filters that hide hosts, by their parameter in the address. */
  const filters = () => [
    ...(search() === '' ? [] : [{ name: 'q', says: `the search for “${search()}”`, clear: 'Clear the search' }]),
    ...(state() === null ? [] : [{ name: 'state', says: `the filter “${state()}”`, clear: 'Show all states' }]),
  ];

  return (
    <>
      <div class="head hosts-head">
        <Title />
        <StateFilters fleet={fleet()} found={found().hosts} chosen={state()} />
        <TargetsLink all={fleet().hosts()} found={searchHosts(fleet().hosts(), search()).hosts} />
        <Show when={hosts().length > 0 || at() !== null}>
          <div class="controls">
            <input
              type="search"
              placeholder="Name, db-* or role=db"
              aria-label="Search hosts"
              list="labels"
              value={search()}
              onInput={(event) => setQuery({ q: event.currentTarget.value }, 'replace')}
            />
            <datalist id="labels">
              <For each={commonLabels(hosts())}>{(label) => <option value={label} />}</For>
            </datalist>
            <button
              type="button"
              class="host-options-button"
              aria-expanded={showsOptions()}
              onClick={() => setShowsOptions(!showsOptions())}
            >
              Options
            </button>
            <div class="host-options">
              <Show when={kind() === 'host'}>
                <Segmented label="View" choices={VIEWS} chosen={view()} onChoose={(as) => setQuery({ as })} />
              </Show>
              <MomentChooser step={view() === 'heat' ? heatWindow().seconds / 2 : LOOKBACK} />
              <Show when={may('admin')}>
                <AddHostButton />
              </Show>
            </div>
          </div>
        </Show>
      </div>
      <MomentNotice other={['Top', '/top']}>Alerts and heartbeats of that time are not shown.</MomentNotice>
      <AnswerNote answer={known()} what="the hosts" />
      <Notices text={fleet().notice()} listed={byName().length} found={shown().length} />
      <Show when={known().state === 'fresh' && shown().length > 0 && found().unmatched.length > 0}>
        <p class="muted small unmatched">No host matches {found().unmatched.join(', ')}.</p>
      </Show>
      <CompareBar found={kind() === 'host' ? shown() : []} />
      <div class="answer" data-answer={known().state}>
        <Switch>
          {/* Only a fresh answer can say that there is none. */}
          <Match when={shown().length === 0 && known().state !== 'fresh'}>
            <Show when={known().state === 'loading'}>
              <p class="muted loading">Waiting for the brokers …</p>
            </Show>
          </Match>
          <Match when={kind() === 'target' && (shown().length > 0 || hosts().length === 0)}>
            <TargetTable fleet={fleet()} targets={byName()} />
          </Match>
          <Match when={hosts().length === 0 && at() !== null}>
            <section class="card empty">
              <h2>No host had reported at that time</h2>
            </section>
          </Match>
          <Match when={hosts().length === 0}>
            <section class="card empty">
              <h2>No host has reported yet</h2>
              <AddHostSteps />
            </section>
          </Match>
          <Match when={shown().length === 0}>
            <section class="card empty">
              <h2>No host matches</h2>
              <p class="muted">
                {count(hosts().length, 'host is', 'hosts are')} hidden by{' '}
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
              fleet={fleet()}
              hosts={byName()}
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
              <For each={byName()}>{(host) => <HostCard fleet={fleet()} host={host} />}</For>
            </div>
          </Match>
        </Switch>
      </div>
    </>
  );
}

function ToTargets() {
  onMount(() => go(`/targets${location.search}`, 'replace'));
  return null;
}

export const hostsPage: Page = {
  path: /^\/hosts$/,
  section: 'Hosts',
  manual: 'compare#find-hosts',
  title: () => 'Hosts',
  keys: [['/', 'search'], ...MOMENT_KEYS],
  view: () => (
    <Show when={kind() === 'host'} fallback={<ToTargets />}>
      <Hosts />
    </Show>
  ),
};
