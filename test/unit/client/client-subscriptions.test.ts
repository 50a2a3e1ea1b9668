// A client that pulls gets the dashboard's last result of a query, whether it is new or not.
import type { Observable } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Queries } from '../../../src/client/queries.ts';
import { createSubscriptions } from '../../../src/client/subscriptions.ts';
import type { OpenTransport, TransportEvents } from '../../../src/client/transport.ts';

function connect() {
  let dashboard!: TransportEvents;
  const pull: OpenTransport = (events) => {
    dashboard = events;
    return { send() {}, close() {} };
  };
  const transports = { pull, websocket: undefined, webtransport: undefined };
  const client = createSubscriptions({} as Queries, { transports, forced: 'pull' });
  client.keepOpen();
  dashboard.opened();
  return { client, dashboard };
}

function timesOf(results: Observable<{ readonly atMs: number }>): number[] {
  const times: number[] = [];
  results.subscribe(({ atMs }) => times.push(atMs));
  return times;
}

test('each subscriber gets a result of PromQL once, also after the clock was set back', () => {
  const { client, dashboard } = connect();
  const first = timesOf(client.watchPromql('up'));
  const second = timesOf(client.watchPromql('up'));
  for (const atMs of [10, 10, 20, 20, 5]) for (const id of ['s1', 's2']) dashboard.message({ op: 'promql', id, atMs });
  client.close();
  assert.equal(first, [10, 20, 5]);
  assert.equal(second, first);
});

test('a list of alerts is repeated only on request', () => {
  const { client, dashboard } = connect();
  const changes = timesOf(client.watchAlerts());
  const all = timesOf(client.watchAlerts({ repeats: true }));
  for (const atMs of [10, 10, 20])
    for (const id of ['s1', 's2']) dashboard.message({ op: 'alerts', id, atMs, alerts: [] });
  client.close();
  assert.equal(changes, [10]);
  assert.equal(all, [10, 10, 20]);
});

test.run();
