// The page "Map": the whole system, live. Under `vedette up`, an admin can also break it.
import { createEffect, createMemo, createSignal, on, onCleanup, Show } from 'solid-js';
import { AGENTS, REDIS } from '../../../../src/core/data/cluster/map-faults.ts';
import { lastValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { Headline, Story } from '../../break-it/controls.tsx';
import { narrate, type StoryEvent } from '../../break-it/story.ts';
import { FollowBatch } from '../../follow/follow-batch.tsx';
import { query, setQuery } from '../../frame/address.ts';
import { shortDuration } from '../../parts/format.ts';
import { Problem } from '../../parts/problem.tsx';
import { type Host, hasAgent } from '../../store/host.ts';
import { Diagram } from './diagram.tsx';
import './map.css';
import { Meanwhile, watchHost } from './meanwhile.tsx';
import { MoreFaults } from './more-faults.tsx';
import { PartPanel } from './part-panel.tsx';
import { timeText } from './parts.ts';
import { createSystem, type System } from './system.ts';

const STEP_MS = 2_400;
const STEPS_MAX = 6;

const timeOf = ({ at, after }: StoryEvent): string => (after ? `+${shortDuration(at - after.at)}` : timeText(at));

/** An election is over before the eye can follow, so its recorded events can be shown one by one. */
function createReplay(system: System) {
  const [steps, setSteps] = createSignal<readonly StoryEvent[]>([]);
  const election = (): StoryEvent[] => {
    const events = system.events().toReversed();
    const won = events.findLastIndex(({ outcome }) => outcome === 'elected');
    const began = events.findLastIndex(
      (event, at) => at <= won && (event.isAct || events[at - 1]?.outcome === 'elected'),
    );
    return events.slice(Math.max(0, began), won + 1).slice(-STEPS_MAX);
  };
  createEffect(() => {
    if (steps().length === 0) return;
    const timer = setTimeout(() => setSteps(steps().slice(1)), STEP_MS);
    onCleanup(() => clearTimeout(timer));
  });
  createEffect(
    on(
      createMemo(() => system.faults.acts().at(-1)?.at),
      () => setSteps([]),
    ),
  );
  createEffect(() => query('part') !== null && setSteps([]));
  return {
    event: () => steps()[0],
    isPossible: () => system.members().length > 1 && election().length > 0,
    toggle(): void {
      // The panel of a part shows the present, so it and the replay exclude each other.
      setQuery({ part: null, machine: null }, 'replace');
      setSteps(steps().length > 0 ? [] : election());
    },
  };
}

/** Says what is wrong besides the brokers. */
function otherTroubles({ faults, parts }: System): string[] {
  const redis = parts().get('redis')?.state;
  const troubles: readonly (readonly [boolean, string])[] = [
    [faults.of(REDIS).length > 0, 'Redis is stopped, so its copy falls behind.'],
    [redis === 'no answer', 'Redis does not answer, so its copy falls behind.'],
    [redis === 'degraded', 'The copy in Redis is behind.'],
  ];
  const flood = faults.of(AGENTS).length > 0 ? ['The brokers are flooded with rows.'] : [];
  return [troubles.find(([isSo]) => isSo)?.[1] ?? [], flood].flat();
}

export function SystemMap() {
  const system = createSystem();
  const replay = createReplay(system);
  const chosen = () => system.parts().get(query('part') ?? '');
  /** The first host with an agent that is seen online. Without a majority it may not be listed, but the page keeps it. */
  const watched = createMemo(
    (before: Host | undefined) =>
      before ?? lastValue(system.hosts())?.hosts.find((host) => hasAgent(host) && host.state === 'online'),
  );
  const rows = watchHost(() => watched()?.hostId);
  function sentence(): string {
    const event = replay.event();
    if (event !== undefined) return `Replay, ${timeOf(event)}: ${event.text}`;
    const map = system.map();
    if (map.state === 'fresh') return [narrate(system.members()), ...otherTroubles(system)].join(' ');
    return 'reason' in map && map.reason !== ''
      ? 'The dashboard does not answer, so nothing is known of the system.'
      : 'Loading …';
  }
  return (
    <>
      <div class="break-it map-page" classList={{ open: chosen() !== undefined }}>
        <section class="card stage" data-answer={system.map().state}>
          <Headline cluster={system} title="Map" text={sentence()} />
          <Problem text={system.faults.change.problem()} />
          <Show when={system.isKnown()}>
            <AnswerNote answer={system.faults.answer()} what="the faults" />
            <AnswerNote answer={system.ring()} what="the shards" />
          </Show>
          <Show when={system.parts().size > 0}>
            <Diagram system={system} replayed={replay.event()} />
          </Show>
          <MoreFaults system={system} />
          <footer>Click a part to see its statechart. All flows are measured.</footer>
        </section>
        <div class="map-side">
          <Show when={chosen()}>{(part) => <PartPanel id={query('part') ?? ''} part={part()} />}</Show>
          <Story cluster={system} file="map.yaml" timeOf={timeOf}>
            <Show when={replay.isPossible()}>
              <button type="button" title="Show the last election in slow motion" onClick={replay.toggle}>
                {replay.event() ? 'Back to live' : 'Replay slowly'}
              </button>
            </Show>
          </Story>
        </div>
      </div>
      <Show when={watched()}>
        {(host) => <Meanwhile host={rows} hostId={host().hostId} shard={host().shard} skewMs={host().clockSkewMs} />}
      </Show>
      <section class="card map-follow">
        <h2>The way of one batch</h2>
        <FollowBatch hosts={system.hosts()} />
      </section>
    </>
  );
}
