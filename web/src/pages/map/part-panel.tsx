// The figures and the statecharts of the part that the user has clicked. Only this panel asks all processes for their charts.
import { createEffect, createMemo, For, Index, on, Show } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { link, query, setQuery } from '../../frame/address.ts';
import { inOrder } from '../../parts/format.ts';
import { ManualLink } from '../../parts/manual-link.tsx';
import { createLiveSource } from '../inspector/live-source.ts';
import { MachineCard } from '../inspector/machine-card.tsx';
import { isOwnSubscription } from '../inspector/own-subscription.ts';
import { processOf, type Track } from '../inspector/track.ts';
import type { Part } from './parts.ts';

/** The inspector has a search for the rest. */
const CHOICES_MAX = 50;
const RANKING_MS = 1_000;

/** The ids of a part's statecharts, the most telling first. */
const CHARTS: Readonly<Record<string, readonly RegExp[]>> = {
  agents: [/^agent\/[^/]+$/, /^[^/]+\/host\/(?!vedette\/)/],
  broker: [/\/raft\/control$/, /^[^/]+\/(broker|memory|overload|pace|peer\/.*)$/, /^[^/]+\/raft\//],
  redis: [/^[^/]+\/storage/, /^[^/]+\/writer\//],
  pool: [/^(?!agent\/)[^/]+\/pool$/],
  dashboard: [/^dashboard\/stream\//, /^up\/dashboard$/],
  subscribers: [/^dashboard\/subscription\//],
};

function chartsOf(part: string, tracks: readonly Track[]): string[] {
  const [kind = '', broker] = part.split('/');
  const own = tracks.filter(({ id, state }) => (broker === undefined ? state !== '' : processOf(id) === broker));
  const ids = (CHARTS[kind] ?? []).flatMap((pattern) =>
    own.flatMap(({ id }) => (pattern.test(id) ? id : [])).sort(inOrder),
  );
  return [...new Set([...ids.filter(isOwnSubscription), ...ids])].slice(0, CHOICES_MAX);
}

function Charts(props: { id: string }) {
  const source = createLiveSource();
  const ids = createMemo(() => chartsOf(props.id, [...source.tracks().values()]));
  const track = () => source.tracks().get(query('machine') ?? '') ?? source.tracks().get(ids()[0] ?? '');
  const reason = () =>
    source.problem() ?? (source.answer().state !== 'fresh' ? 'Loading …' : 'It runs no statechart now.');
  return (
    <Show when={track()} fallback={<p class="muted">{reason()}</p>}>
      {(shown) => (
        <>
          <MachineCard source={source} track={shown()} />
          <footer>
            <select aria-label="Statechart" onChange={(event) => setQuery({ machine: event.currentTarget.value })}>
              <For each={ids()}>
                {(id) => (
                  <option value={id} selected={id === shown().id}>
                    {isOwnSubscription(id) ? 'this page’s subscription' : id}
                  </option>
                )}
              </For>
            </select>
            <a class="as-button" href={link(`/inspector?machine=${encodeURIComponent(shown().id)}`)}>
              Open in the inspector
            </a>
          </footer>
        </>
      )}
    </Show>
  );
}

/** The threads run only while somebody asks for a ranking, so the pool's panel does. */
function Ranking() {
  const ranking = createRouteAnswer('GET /api/v1/topk', {
    call: () => ({ query: { metric: 'system.cpu.utilization', k: 3, start: '-1m' } }),
    everyMs: RANKING_MS,
  });
  return (
    <Answered
      answer={ranking()}
      what="the ranking"
      isNone={({ rows }) => rows.length === 0}
      none={<p>No host has rows of the last minute.</p>}
    >
      {(top) => (
        <p>
          The busiest hosts of the last minute, ranked in this pool:{' '}
          {top()
            .rows.map(({ hostId }) => hostId)
            .join(', ')}
        </p>
      )}
    </Answered>
  );
}

export function PartPanel(props: { id: string; part: Part }) {
  let panel!: HTMLElement;
  // On a narrow screen, the panel is below the map.
  createEffect(
    on(
      createMemo(() => props.id),
      () => panel.scrollIntoView({ block: 'nearest' }),
    ),
  );
  return (
    <section class="card map-panel" ref={panel}>
      <header>
        <h2>{props.part.name}</h2>
        <button type="button" class="plain" onClick={() => setQuery({ part: null, machine: null })}>
          Close
        </button>
      </header>
      <dl>
        <Index each={Object.entries(props.part.figures)}>
          {(figure) => (
            <div>
              <dt>{figure()[0]}</dt>
              <dd>{figure()[1]}</dd>
            </div>
          )}
        </Index>
      </dl>
      <Show when={props.id === 'pool'}>
        <Ranking />
      </Show>
      <Show when={props.part.tone === 'absent'}>
        <p>
          Brokers can copy every row to Redis, for other programs to read. To try it, run{' '}
          <code>npm start -- --redis</code>. For your own server, give each broker the flag <code>--storage</code>.{' '}
          <ManualLink page="redis" />
        </p>
      </Show>
      <Show when={props.part.tone !== 'absent'}>
        <Charts id={props.id} />
      </Show>
    </section>
  );
}
