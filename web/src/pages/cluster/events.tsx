import { createMemo, For } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { timeOfDay } from '../../parts/format.ts';
import type { ClusterData } from './cluster-data.ts';
import { gathered, type RecentEvent, recentEvents } from './recent-events.ts';

export function Events(props: { data: ClusterData }) {
  const events = createMemo(
    (before: RecentEvent[]) =>
      recentEvents(before, {
        links: props.data.links(),
        hosts: props.data.hosts(),
        status: lastValue(props.data.layout())?.status,
        members: lastValue(props.data.map())?.brokers ?? [],
      }),
    [],
  );
  const isKnown = () =>
    [props.data.layout(), props.data.map(), props.data.details()].every(({ state }) => state === 'fresh');
  return (
    <section class="card part">
      <header>
        <h2>Recent events</h2>
      </header>
      <ol class="events" tabindex="0" aria-label="Events of the cluster">
        <For each={gathered(events())} fallback={<li class="muted">{isKnown() ? 'Nothing yet.' : 'Not known.'}</li>}>
          {({ at, text, tone }) => (
            <li data-tone={tone}>
              <time>{timeOfDay(at)}</time>
              {text}
            </li>
          )}
        </For>
      </ol>
    </section>
  );
}
