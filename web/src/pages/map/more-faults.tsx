// The buttons of the faults that only a real cluster has: those of Redis, and a row below the map.
import { Show } from 'solid-js';
import { AGENTS, REDIS } from '../../../../src/core/data/cluster/map-faults.ts';
import { busy, hit, WORDS } from '../../break-it/controls.tsx';
import { leaderOf } from '../../break-it/story.ts';
import type { System } from './system.ts';

export function RedisButtons(props: { system: System }) {
  const { faults, offered, act } = props.system;
  const isStopped = () => faults.of(REDIS).length > 0;
  const label = () => WORDS.stop[isStopped() ? 'end' : 'begin'];
  const isDown = () => faults.stateOf(REDIS) !== 'ready';
  return (
    <Show when={offered().length > 0 && faults.stateOf(REDIS)}>
      <div class="do">
        <button
          type="button"
          aria-label={`${label()} Redis`}
          {...busy(props.system)}
          onClick={() => act({ kind: isStopped() ? 'run' : 'stop', id: REDIS })}
        >
          {label()}
        </button>
        <button
          type="button"
          aria-label="Empty Redis"
          disabled={isDown()}
          {...busy(props.system)}
          onClick={() => act({ kind: 'empty', id: REDIS })}
        >
          Empty
        </button>
      </div>
    </Show>
  );
}

export function MoreFaults(props: { system: System }) {
  const { system } = props;
  const { faults } = system;
  const isFlooded = () => faults.of(AGENTS).length > 0;
  const cannotHit = () => !faults.areAllowedInside() || leaderOf(system.members())?.faults.length !== 0;
  return (
    <Show when={system.offered().length > 0}>
      <footer>
        <button
          type="button"
          {...busy(system)}
          onClick={() => system.act({ kind: isFlooded() ? 'ebb' : 'flood', id: AGENTS })}
        >
          {WORDS.flood[isFlooded() ? 'end' : 'begin']}
        </button>
        <Show when={system.members().length > 1}>
          <button type="button" disabled={cannotHit()} {...busy(system)} onClick={() => hit(system, 'cut')}>
            Cut the leader off
          </button>
        </Show>
        <button type="button" disabled={cannotHit()} {...busy(system)} onClick={() => hit(system, 'memory')}>
          Take the leader’s memory
        </button>
        <Show when={!faults.areAllowedInside()}>
          <span>
            The last two need <code>npm start -- --allow-faults</code>
          </span>
        </Show>
      </footer>
    </Show>
  );
}
