// The page "Cluster": brokers, shards and recent events.
import { Show } from 'solid-js';
import { lastValue, mapAnswer } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import './cluster.css';
import { AlertsHere } from '../alerts/alerts-here.tsx';
import { Brokers } from './brokers.tsx';
import { createClusterData } from './cluster-data.ts';
import { Events } from './events.tsx';
import { MissingHistory } from './missing-history.tsx';
import { Shards } from './shards.tsx';

export function Cluster() {
  const data = createClusterData();
  const status = () => mapAnswer(data.layout(), (layout) => layout.status);
  return (
    <>
      <AlertsHere path="/cluster" />
      <div class="head">
        <h1>Cluster</h1>
        <span class="muted small">{lastValue(status())?.clusterId}</span>
      </div>
      <AnswerNote answer={status()} what="the state of the cluster" />
      <Show when={status().state === 'fresh'}>
        <AnswerNote answer={data.details()} what="the connections and the hosts" />
      </Show>
      <MissingHistory status={lastValue(status())} />
      <div class="cluster">
        <Brokers data={data} />
        <Shards status={status()} />
        <Events data={data} />
      </div>
    </>
  );
}
