// A dashboard whose only broker sends a row of one host, 20 times a second. It prints "ready" when clients can connect.
import { Subject } from 'rxjs';
import { NO_FIGURES } from '../../src/actors/base/api/metrics-text.ts';
import { createDashboard } from '../../src/actors/dashboard/dashboard.ts';
import { webTransportRoute } from '../../src/actors/transports/http/webtransport-route.ts';
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import type { BrowserConnection } from '../../src/actors/dashboard/live/browser-connection.ts';
import { startHttpServer } from '../../src/actors/transports/http/http-server.ts';
import { startWebTransport } from '../../src/actors/transports/quic/webtransport-server.ts';
import { startWsServer } from '../../src/actors/transports/http/ws-server.ts';
import { vedette } from '../../src/core/data/proto/proto.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';

const [host = '127.0.0.1', port = '8080'] = process.argv.slice(2);
const PATH = '/api/v1/stream';
const EVERY_MS = 50;
const METRICS = 10;
const { SubscribeResponse } = vedette.v1;

const subscribers = new Set<Subject<vedette.v1.SubscribeResponse>>();
let sent = 0;
const rowNow = (): vedette.v1.IHostFrame => ({
  hostId: 'phone',
  schemaId: 1,
  timestampsMs: [Date.now()],
  packed: new Uint8Array(METRICS * 8),
});
setInterval(() => {
  const response = new SubscribeResponse({ cursor: `${++sent}`, frames: [rowNow()] });
  for (const subscriber of subscribers) subscriber.next(response);
}, EVERY_MS);

const broker: Pick<MonitorClient, 'listBrokers' | 'subscribe' | 'close'> = {
  listBrokers: () => new Promise(() => {}),
  subscribe() {
    const inbox = new Subject<vedette.v1.SubscribeResponse>();
    const series = Array.from({ length: METRICS }, (_, at) => ({ metric: `metric.${at}`, labels: {}, unit: '1' }));
    const schemas = [{ schemaId: 1, hostId: 'phone', series }];
    setImmediate(() => {
      inbox.next(new SubscribeResponse({ cursor: `${sent}`, schemas, frames: [rowNow()] }));
      subscribers.add(inbox);
    });
    return { inbox, pause() {}, resume() {}, close: () => subscribers.delete(inbox) };
  },
  close() {},
};

const clock = createRealClock();
const connections = new Subject<BrowserConnection>();
const dashboard = createDashboard({
  seeds: ['broker'],
  clients: () => broker as MonitorClient,
  fetchJson: () => new Promise(() => {}),
  connections,
  processFigures: () => NO_FIGURES,
  askSupervisor: null,
  drawChart: async () => '',
  clock,
  random: createRandom(1),
  inspector: createInspector({ clock }),
  say: console.error,
  warn: console.error,
});
const sessions = startWebTransport({ host, port: Number(port), path: PATH, clock, warn: console.error });
const routes = [...dashboard.routes, webTransportRoute(sessions)];
const http = await startHttpServer({ address: `${host}:${port}`, routes });
startWsServer(http, PATH).connections.subscribe(connections);
sessions.connections.subscribe(connections);
await sessions.offer({});
console.log('ready');
