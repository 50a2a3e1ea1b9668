// The page "Cluster": brokers, shards and recent events.
import { createMemo, Show } from 'solid-js';
import './cluster.css';
import type { Host } from '../../store/host.ts';
import { AlertsHere } from '../alerts/alerts-here.tsx';
import { BreakIt } from './break-it/break-it.tsx';
import { createFaults } from './break-it/faults.ts';
import { Brokers } from './brokers.tsx';
import { createClusterData } from './cluster-data.ts';
import { pollControlMembers } from './control-group.ts';
import { Events } from './events.tsx';
import { MissingHistory } from './missing-history.tsx';
import { Shards } from './shards.tsx';
import { may } from '../../store/session.ts';

const POLL_MS = 1_000;
/** The polling interval if users can crash or freeze brokers. */
const FAST_POLL_MS = 250;

export function Cluster() {
  const { data, problem } = createClusterData();
  const faults = createFaults();
  const mayBreak = () => faults.conditions().size > 0 && may('admin');
  /** Brokers that cannot respond are skipped, because the request would take seconds to fail. */
  const isDown = (id: string) => !['well', undefined].includes(faults.conditions().get(id));
  const ids = () => data.brokers.map(({ id }) => id).filter((id) => !isDown(id));
  const control = pollControlMembers(ids, () => (mayBreak() ? FAST_POLL_MS : POLL_MS));
  /** The first host that is seen online. Without a majority it may not be listed, but the page keeps it. */
  const watched = createMemo((before: Host | undefined) => {
    const isWatched = ({ hostId, state }: Host) =>
      before === undefined ? state === 'online' : hostId === before.hostId;
    return data.hosts.find(isWatched) ?? before;
  });
  // The alerts that the user causes by breaking the cluster must not move the scene.
  const openedMs = Date.now();
  return (
    <>
      <AlertsHere path="/cluster" firedBeforeMs={mayBreak() ? openedMs : undefined} />
      <Show
        when={mayBreak()}
        fallback={
          <div class="head">
            <h1>Cluster</h1>
            <span class="muted small">{data.status?.clusterId}</span>
          </div>
        }
      >
        <BreakIt faults={faults} members={control.members()} host={watched()} />
      </Show>
      <Show when={problem()}>
        {(message) => (
          <p class="notice" role="status">
            {message()}
          </p>
        )}
      </Show>
      <MissingHistory data={data} />
      <div class="cluster">
        <Brokers data={data} />
        <Shards data={data} />
        <Events data={data} members={control.members()} />
      </div>
    </>
  );
}
