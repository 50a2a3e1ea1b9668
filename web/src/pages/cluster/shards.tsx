import { createMemo, For, Show } from 'solid-js';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { count } from '../../parts/format.ts';
import type { Shard, Status } from './cluster-data.ts';

/** If there are more shards than this, they are not drawn. */
const DRAWN_MAX = 64;

function moveText({ id, moving }: Shard): string {
  if (moving === undefined) return '';
  const { to, from, fetching } = moving;
  const parts = [
    ...(from.length === 0 ? [] : [`from ${from.join(', ')}`]),
    ...(to.length === 0 ? [] : [`to ${to.join(', ')}`]),
    ...(fetching.length === 0 ? [] : [`${fetching.join(', ')} is copying its data`]),
  ];
  return `Shard ${id} moves ${parts.join(' ')}`;
}

export function Shards(props: { status: Answer<Status> }) {
  return (
    <section class="card part" data-answer={props.status.state}>
      <Show
        when={lastValue(props.status)}
        fallback={
          <header>
            <h2>Shards</h2>
            <span class="muted small">{props.status.state === 'loading' ? 'Loading…' : 'Not known.'}</span>
          </header>
        }
      >
        {(status) => <Layout status={status()} isFresh={props.status.state === 'fresh'} />}
      </Show>
    </section>
  );
}

/** An old layout still shows which broker has which shard, but not their states. */
function Layout(props: { status: Status; isFresh: boolean }) {
  const shards = () => props.status.shards;
  const moves = createMemo(() => shards().filter(({ moving }) => moving !== undefined));
  const replicas = () => Math.max(0, ...shards().map((shard) => shard.replicas.length));
  /** Yellow tells leaders from followers. With one broker it would only look like a warning. */
  const isAlone = () => props.status.brokers.length === 1;
  const leaderless = () => shards().filter(({ leader }) => leader === null).length;
  const isUp = (id: string) => props.status.brokers.some((broker) => broker.id === id && broker.state === 'up');
  const replicaState = (shard: Shard, id: string) => {
    if (!shard.replicas.includes(id)) return 'none';
    if (!props.isFresh) return 'unknown';
    if (!isUp(id)) return 'down';
    return shard.leader === id ? 'leads' : 'follows';
  };
  return (
    <>
      <header>
        <h2>Shards</h2>
        <span class="muted small">
          {count(shards().length, 'shard')}, each on {count(replicas(), 'broker')}
          {!props.isFresh ? '; their states are unknown' : isAlone() ? '' : '; yellow leads'}
        </span>
      </header>
      <Show
        when={shards().length <= DRAWN_MAX}
        fallback={<p class="muted">The table of brokers shows how many shards each of them leads.</p>}
      >
        <div class="shards" data-alone={isAlone()} style={{ '--shards': shards().length }}>
          <For each={props.status.brokers}>
            {({ id }) => (
              <div
                role="img"
                aria-label={
                  props.isFresh
                    ? `${id} leads ${shards().filter(({ leader }) => leader === id).length} shards`
                    : `${id}: unknown`
                }
              >
                <span>{id}</span>
                <For each={shards()}>
                  {(shard) => (
                    <i
                      data-look={replicaState(shard, id)}
                      title={`shard ${shard.id} on ${id}: ${replicaState(shard, id)}`}
                    />
                  )}
                </For>
              </div>
            )}
          </For>
        </div>
      </Show>
      <Show when={props.isFresh}>
        <ul class="facts small">
          <Show when={leaderless() > 0}>
            <li class="wrong">{count(leaderless(), 'shard')} without a leader: too few of its brokers answer.</li>
          </Show>
          <For each={moves().slice(0, 5)}>{(shard) => <li>{moveText(shard)}</li>}</For>
          <Show when={moves().length > 5}>
            <li>{moves().length - 5} more are moving.</li>
          </Show>
          <Show when={moves().length === 0}>
            <li>No shard is moving.</li>
          </Show>
          <Show when={props.status.storage}>
            {(storage) => (
              <li classList={{ wrong: storage().state !== 'ready' }}>
                Storage: {storage().kind === 'embedded' ? 'on the brokers’ own disks' : storage().kind},{' '}
                {storage().state}
                {storage().reason === '' ? '' : `: ${storage().reason}`}
              </li>
            )}
          </Show>
        </ul>
      </Show>
    </>
  );
}
