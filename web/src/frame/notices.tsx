// Notices above every page when its data is outdated or incomplete.
import { Match, Switch } from 'solid-js';
import { count, duration, timeOfDay } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { clusterHealth, hasMajority, isOverloaded } from '../store/cluster.ts';
import { lastArrival, linkState, newestRow } from '../stream/connection.ts';
import { refusal } from './status-corner.tsx';

export function Notices() {
  const asOf = () => (newestRow() === 0 ? '' : ` These are the last known values, as of ${timeOfDay(newestRow())}.`);
  const noQuorum = () => {
    const { brokers, brokersUp } = clusterHealth();
    const missing = Math.floor(brokers / 2) + 1 - brokersUp;
    const down = `${brokers - brokersUp} of ${count(brokers, 'broker')} ${brokers - brokersUp === 1 ? 'is' : 'are'} down`;
    return `${down}: nothing can be stored until ${missing === 1 ? 'one is' : `${missing} are`} back.`;
  };
  return (
    <Switch>
      <Match when={refusal()}>
        {(reason) => (
          <p class="notice" data-tone="bad" role="alert">
            The connection for live data is refused: {reason()}.
          </p>
        )}
      </Match>
      <Match when={linkState() === 'lost'}>
        <p class="notice" data-tone="bad" role="alert">
          Connection lost, trying again.
          {lastArrival() === 0 ? '' : ` Last row ${duration(browserNow() - lastArrival())} ago.`}
        </p>
      </Match>
      <Match when={isOverloaded()}>
        <p class="notice" role="status">
          The brokers are overloaded ({clusterHealth().overloaded.join(', ')}). They wait for the processors, which
          other programs may be using. Rows and alerts may be late, but the hosts keep their rows.
        </p>
      </Match>
      <Match when={clusterHealth().state === 'silent'}>
        <p class="notice" data-tone="bad" role="alert">
          No broker answers.{asOf()} The hosts keep their rows until one is back.
        </p>
      </Match>
      <Match when={clusterHealth().state === 'none'}>
        <p class="notice" data-tone="bad" role="alert">
          {hasMajority() ? 'The brokers are electing a leader.' : noQuorum()} The hosts keep their rows until then.
          {asOf()}
        </p>
      </Match>
      <Match when={clusterHealth().state === 'partial'}>
        <p class="notice" role="status">
          {clusterHealth().shards - clusterHealth().shardsLed} of {clusterHealth().shards} shards without a leader just
          now. Their hosts are shown with the last known values.
        </p>
      </Match>
      <Match when={clusterHealth().missing}>
        {(reason) => (
          <p class="notice" role="status">
            Some hosts are shown with the last known values: {reason()}.
          </p>
        )}
      </Match>
      <Match when={clusterHealth().storage?.state === 'degraded'}>
        <p class="notice" role="status">
          The copy in Redis is behind; vedette itself keeps every row. {clusterHealth().storage?.reason}
        </p>
      </Match>
    </Switch>
  );
}
