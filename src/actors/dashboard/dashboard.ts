// The dashboard's service: browsers on one side, all brokers on the other.
//
//   browser ◀─ WebSocket ─ session ─ subscription ─▶ shared stream ─▶ one broker's stream, resumed at another by cursor
//   browser ◀─ REST ─ routes ─▶ any broker that answers
import type { Observable } from 'rxjs';
import { consume } from '../../streams/channel.ts';
import type { Random } from '../../streams/random.ts';
import type { Route } from '../base/api/http-route.ts';
import type { MonitorClient } from '../base/api/monitor-client.ts';
import type { ProcessFigures } from '../base/api/metrics-text.ts';
import { hostRoutes } from '../query/queries/host-routes.ts';
import { queryRoutes } from '../query/promql/query-routes.ts';
import { createBatchSteps } from './batch-steps.ts';
import type { BrowserConnection } from './live/browser-connection.ts';
import { type BrokerPool, createBrokerPool } from './brokers/broker-pool.ts';
import { type BrowserSession, serveBrowser } from './live/browser-session.ts';
import { machineRoutes } from '../base/inspector/machine-routes.ts';
import { clusterRoutes, createAskBrokers, linkRoutes } from './cluster-routes.ts';
import { dashboardRoute } from '../base/api/route.ts';
import { keepLanes } from './lanes.ts';
import { askAllProcesses, type MachinePorts } from './machines.ts';
import { createLiveQueries } from './live/live-queries.ts';
import { createSharedStreams } from './live/shared-streams.ts';
import { mapRoute } from './system-map.ts';
import { processRoutes } from './process-routes.ts';
import { pullRoutes } from './live/pull.ts';

export interface DashboardPorts extends Omit<MachinePorts, 'pool'> {
  /** gRPC addresses of brokers, at least one. */
  readonly seeds: readonly string[];
  readonly clients: (address: string) => MonitorClient;
  readonly connections: Observable<BrowserConnection>;
  readonly processFigures: () => ProcessFigures;
  /** True to follow the control group while no page is open. */
  readonly keepsLanes?: boolean;
  readonly random: Random;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export interface Dashboard {
  readonly routes: readonly Route[];
  readonly pool: BrokerPool;
  readonly browsers: number;
  stop(): void;
}

export function createDashboard(ports: DashboardPorts): Dashboard {
  const { clock, random, inspector } = ports;
  const pool = createBrokerPool({
    seeds: ports.seeds,
    clients: ports.clients,
    clock,
    random: random.fork('pool'),
    reportOutage(reasons) {
      if (reasons === null) ports.say('the brokers answer again');
      else ports.warn(`no broker answers, trying again (${reasons})`);
    },
  });
  const queries = createLiveQueries({ pool, clock, askBrokers: createAskBrokers(pool, clock, ports.fetchJson) });
  const askMachines = askAllProcesses({ ...ports, pool });
  const lanes = ports.keepsLanes ? keepLanes({ ...ports, pool }, askMachines) : null;
  const steps = createBatchSteps(pool, ports.fetchJson, clock);
  const streams = createSharedStreams({ pool: steps.pool, clock, random: random.fork('streams'), inspector });
  const sessions = new Set<BrowserSession>();
  let subscriptionNumber = 0;
  let pushed = 0;

  const connectionSubscription = consume(ports.connections, (connection) => {
    const session = serveBrowser({
      connection,
      pool,
      queries,
      streams,
      clock,
      random: random.fork('browser'),
      inspector,
      nextNumber: () => ++subscriptionNumber,
      countPush: () => pushed++,
    });
    sessions.add(session);
    // The connection may be closed already.
    connection.closed.subscribe(() => sessions.delete(session));
  });

  const viewers = () => ({
    browsers: sessions.size,
    subscriptions: [...sessions].reduce((sum, session) => sum + session.subscriptions, 0),
    streams: streams.count,
    liveQueries: queries.count,
    received: pool.received(),
    pushed,
  });

  return {
    routes: [
      ...hostRoutes(pool),
      steps.route,
      ...pullRoutes({ pool: steps.pool, problem: pool.problem, queries, clock }),
      ...queryRoutes(pool, clock),
      ...clusterRoutes(pool, clock, ports.fetchJson),
      mapRoute({ pool, lanes, fetchJson: ports.fetchJson, clock, viewers }),
      ...linkRoutes(pool, ports.fetchJson),
      ...machineRoutes(askMachines),
      dashboardRoute('GET /api/v1/lanes', () => ({ lanes: lanes?.list() ?? [] })),
      ...processRoutes({ pool, fetchJson: ports.fetchJson, processFigures: ports.processFigures, viewers }),
    ],
    pool,
    get browsers() {
      return sessions.size;
    },
    stop() {
      connectionSubscription.unsubscribe();
      for (const session of sessions) session.close();
      queries.stop();
      streams.stop();
      lanes?.stop();
      steps.stop();
      pool.stop();
    },
  };
}
