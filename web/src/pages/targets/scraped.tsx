// The targets of agents, with a card for each job. Failing jobs and targets come first, and long lists show only their beginning.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { cached } from '../../../../src/core/base/cached.ts';
import { coverageOf, namesOfServices } from '../../../../src/core/host/services/coverage.ts';
import { Answered } from '../../answers/answered.tsx';
import { link, query, setQuery } from '../../frame/address.ts';
import { count, inOrder } from '../../parts/format.ts';
import { Notice } from '../../parts/problem.tsx';
import { createFleet } from '../../store/fleet.ts';
import { SERVICES_PATH } from '../overview/watched.ts';
import { HealthMark, TargetRow } from './target-row.tsx';
import { targetView, TargetViews } from './target-views.tsx';
import { createTargetsData, HEALTHS, kubernetesName, searchText, type Target } from './targets-data.ts';
import './targets.css';

/** Thousands of rows at once would take seconds. */
const [JOBS_SHOWN, ROWS_SHOWN, ROWS_MORE] = [30, 10, 100];
/** A longer list of problems would push the targets off the screen, so it begins closed. */
const OBJECTS_SHOWN = 8;

const rankOf = ({ active }: Target): number => HEALTHS.indexOf(active?.health ?? 'up');
const withHealth = (targets: readonly Target[], health: string) =>
  targets.filter(({ active }) => active?.health === health);

function Job(props: { name: string; targets: readonly Target[]; isFresh: boolean }) {
  const [limit, setLimit] = createSignal(ROWS_SHOWN);
  // Rows are kept by their ids, so that an open one stays open when the next answer comes.
  const shown = createMemo(() => new Map(props.targets.slice(0, limit()).map((target) => [target.id, target])));
  const counts = () =>
    HEALTHS.map((health) => [health, withHealth(props.targets, health).length] as const).filter(([, all]) => all > 0);
  return (
    <section class="card job" data-job={props.name}>
      <header>
        <h2>{props.name}</h2>
        <Show when={props.isFresh}>
          <For each={counts()} fallback={<span class="pill">{props.targets.length} dropped</span>}>
            {([health, all]) => (
              <span class="pill" data-tone={health === 'down' ? 'bad' : ''}>
                {all} {health}
              </span>
            )}
          </For>
        </Show>
      </header>
      <For each={[...shown().keys()]}>
        {(id) => <Show when={shown().get(id)}>{(target) => <TargetRow target={target()} />}</Show>}
      </For>
      <Show when={props.targets.length > limit()}>
        <button type="button" class="plain" onClick={() => setLimit(limit() + ROWS_MORE)}>
          Show more ({props.targets.length - limit()} left)
        </button>
      </Show>
    </section>
  );
}

/** Each text begins with its object, such as `ServiceMonitor shop/web`. */
const ObjectProblems = (props: { texts: readonly string[] }) => (
  <details class="notice object-problems" open={props.texts.length <= OBJECTS_SHOWN}>
    <summary>{count(props.texts.length, 'problem')} with objects of Kubernetes</summary>
    <ul>
      <For each={props.texts}>
        {(text) => {
          const [name = ''] = /^[A-Z]\w+ \S+\/[^\s:]+/.exec(text) ?? [];
          return (
            <li>
              <strong>{name}</strong>
              {text.slice(name.length)}
            </li>
          );
        }}
      </For>
    </ul>
  </details>
);

function Nothing(props: { isDropped: boolean }) {
  const fleet = createFleet();
  const found = createMemo(() => coverageOf(fleet.hosts));
  return (
    <section class="card empty">
      <h2>{props.isDropped ? 'Relabelling drops no target' : 'No agent scrapes a target'}</h2>
      <Show when={!props.isDropped && found().length > 0}>
        <p class="muted">
          Agents have found {namesOfServices(found())}. <a href={link(SERVICES_PATH)}>Services</a> says how to watch
          them.
        </p>
      </Show>
      <Show when={!props.isDropped && fleet.list().state === 'fresh' && found().length === 0}>
        <p class="muted">
          Targets that send their samples by remote write or OTLP are under{' '}
          <a href={link('/targets?kind=target')}>All sources</a>. To scrape those of a Prometheus, give an agent its
          file:
        </p>
        <code>vedette agent --scrape-config prometheus.yml</code>
      </Show>
    </section>
  );
}

function List(props: { state: 'active' | 'dropped' }) {
  const data = createTargetsData(props.state);
  const [limit, setLimit] = createSignal(JOBS_SHOWN);
  const isFresh = () => data.answer().state === 'fresh';
  const search = () => query('q') ?? '';
  const health = () => HEALTHS.find((name) => name === query('state')) ?? null;
  const found = createMemo(() => {
    const words = search().toLowerCase().split(/\s+/).filter(Boolean);
    return data.targets().filter((target) => words.every((word) => searchText(target).includes(word)));
  });
  const jobs = createMemo(() => {
    const [byJob, wanted] = [new Map<string, Target[]>(), health()];
    const shown = wanted === null ? found() : withHealth(found(), wanted);
    const named = shown.map((target) => [target, `${kubernetesName(target)} ${target.name}`] as const);
    for (const [target] of named.sort(([a, one], [b, other]) => rankOf(a) - rankOf(b) || inOrder(one, other)))
      cached(byJob, target.scrapePool, () => []).push(target);
    return byJob;
  });
  return (
    <>
      <div class="head">
        <h1>Targets</h1>
        <TargetViews />
        <div class="filters" data-answer={data.answer().state}>
          <For each={HEALTHS.filter((name) => withHealth(found(), name).length > 0 || health() === name)}>
            {(name) => (
              <button
                type="button"
                aria-pressed={health() === name}
                onClick={() => setQuery({ state: health() === name ? null : name })}
              >
                <HealthMark health={name} />
                {isFresh() ? `${withHealth(found(), name).length} ${name}` : `last seen ${name}`}
              </button>
            )}
          </For>
        </div>
        <div class="controls">
          <input
            type="search"
            placeholder="Scrape job, URL or env=prod"
            aria-label="Search targets"
            value={search()}
            onInput={(event) => setQuery({ q: event.currentTarget.value }, 'replace')}
          />
        </div>
      </div>
      <For each={data.notices()}>{(text) => <Notice text={text} />}</For>
      <Show when={data.objectProblems().length > 0}>
        <ObjectProblems texts={data.objectProblems()} />
      </Show>
      <Answered
        answer={data.answer()}
        what="the targets"
        isNone={() => data.targets().length === 0}
        none={<Nothing isDropped={props.state === 'dropped'} />}
      >
        {() => (
          <>
            <Show when={jobs().size === 0}>
              <section class="card empty">
                <h2>No target matches</h2>
                <p class="muted">{count(data.targets().length, 'target is', 'targets are')} hidden.</p>
                <button type="button" onClick={() => setQuery({ q: null, state: null })}>
                  Show all
                </button>
              </section>
            </Show>
            <div class="jobs">
              <For each={[...jobs().keys()].slice(0, limit())}>
                {(name) => <Job name={name} targets={jobs().get(name) ?? []} isFresh={isFresh()} />}
              </For>
              <Show when={jobs().size > limit()}>
                <button type="button" onClick={() => setLimit(limit() + JOBS_SHOWN)}>
                  Show more scrape jobs ({jobs().size - limit()} left)
                </button>
              </Show>
            </div>
          </>
        )}
      </Answered>
    </>
  );
}

export const Scraped = () => (
  <Show when={targetView() === 'dropped'} fallback={<List state="active" />}>
    <List state="dropped" />
  </Show>
);
