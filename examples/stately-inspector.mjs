// Sends the Raft statecharts of a cluster to Stately's inspector (docs/statecharts.md).
//
//   node examples/stately-inspector.mjs [DASHBOARD] [INSPECTOR]
import { createWebSocketInspector } from '@statelyai/inspect';
import { concatMap } from 'rxjs';
import { connect } from 'vedette/client';
import { pathToStateValue } from 'xstate';

const [dashboard = 'http://127.0.0.1:8080', url = 'ws://127.0.0.1:8081'] = process.argv.slice(2);
const vedette = connect(dashboard, { token: process.env.VEDETTE_TOKEN });
// All members have the same chart, so the inspector names them by their ids.
const inspector = createWebSocketInspector({ url, serialize: (event) => ({ ...event, name: event.sessionId }) });

// Raft has no parallel states, so its state is one path.
const snapshotOf = (state) => ({ value: pathToStateValue(state.split('.')), status: state ? 'active' : 'stopped' });
const known = new Set();

async function introduce(id, state) {
  if (known.has(id)) return;
  const { definition } = await vedette.request('GET /api/v1/machines/{id}', { params: { id } });
  inspector.actor({ sessionId: id, logic: { config: definition } }, snapshotOf(state));
  known.add(id);
}

async function show({ machine, event, from, to }) {
  await introduce(machine, from || to);
  inspector.event(machine, event);
  inspector.snapshot(machine, snapshotOf(to), { event: { type: event } });
  console.log(`${machine}: ${from} → ${to}`);
}

vedette
  .watchTransitions({ machines: '*/raft/*', backfillMs: 15 * 60_000 })
  .pipe(concatMap((transition) => show(transition).catch(({ message }) => console.warn(message))))
  .subscribe();
