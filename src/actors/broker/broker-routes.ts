// The HTTP API of a broker.
import { notFound } from '../../core/base/errors.ts';
import { parseHostName } from '../../core/base/ids.ts';
import { recordingRuleKind } from '../../core/alerts/rules/recording-rule.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import type { AdminService } from '../base/api/admin-service.ts';
import { alertRoutes } from '../alerts/api/alert-routes.ts';
import { checkRoutes } from '../features/checks/check-routes.ts';
import type { Broker } from './broker.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { accessRoutes } from '../cluster/access/access-routes.ts';
import { changeTexts } from '../cluster/access/change-text.ts';
import { changed, reply, type Route } from '../base/api/http-route.ts';
import {
  type AskMachines,
  answerMachines,
  concernsAgents,
  gatherMachines,
} from '../base/inspector/machine-questions.ts';
import { machineRoutes } from '../base/inspector/machine-routes.ts';
import { annotationRoutes } from '../features/annotations/annotation-routes.ts';
import { dashboardRoutes } from '../features/saved-dashboards/dashboard-routes.ts';
import { documentRoutes } from '../cluster/control/document-routes.ts';
import { protocolRoutes } from '../storage/protocols/protocol-routes.ts';
import { commonRoutes } from '../base/api/common-routes.ts';
import { logRoutes } from '../features/logs/log-routes.ts';
import { hostRoutes } from '../query/queries/host-routes.ts';
import { createLocalPool } from '../base/api/query-client.ts';
import { queryRoutes } from '../query/promql/query-routes.ts';
import { serviceRoutes } from '../features/services/service-routes.ts';
import { statusPageRoutes } from '../features/status-pages/status-page-routes.ts';
import { upkeepRoutes } from '../features/upkeep/upkeep-routes.ts';
import { route } from '../base/api/route.ts';

export function brokerRoutes(broker: Broker, clock: Clock, inspector: Inspector, metricsText: () => string): Route[] {
  const pool = createLocalPool(broker.service);
  const askOwn: AskMachines = async (question) => answerMachines(inspector, clock, question);
  const askAll = gatherMachines(askOwn, broker.agents);
  return [
    route('GET /api/v1/cluster/status', () => broker.view.status()),
    route('GET /api/v1/cluster/nodes', () => ({ nodes: broker.view.nodes() })),
    route('GET /api/v1/cluster/nodes/{id}', ({ params: { id } }) => {
      const node = broker.view.node(id);
      if (node === undefined) throw notFound('id', `no broker ${JSON.stringify(id)} in this cluster`);
      return node;
    }),
    route('GET /api/v1/cluster/links', () => ({ links: broker.view.links() })),
    route('GET /api/v1/cluster/ring', () => broker.view.ring()),
    route('GET /api/v1/cluster/metrics', () => {
      const redis = broker.storage();
      if (redis === null) return broker.figures();
      const { rowsWritten, lagMs } = redis;
      return { ...broker.figures(), redis: { rowsWritten, lagMs: Number.isNaN(lagMs) ? null : lagMs } };
    }),
    route('GET /api/v1/cluster/health', () => broker.health()),
    ...configRoutes(broker.admin),
    ...memberRoutes(broker),
    route('DELETE /api/v1/hosts/{id}', async ({ params: { id: hostId } }) => {
      await broker.admin.forgetHost(hostId);
      return { hostId, state: 'retired' };
    }),
    ...groupRoutes(broker.admin),
    ...alertRoutes(broker.alerts, clock),
    ...checkRoutes(broker.checks),
    ...upkeepRoutes(broker.upkeep, clock),
    ...statusPageRoutes(broker.documents, broker.checks),
    ...accessRoutes(broker.access, clock),
    ...hostRoutes(pool),
    ...serviceRoutes(broker.documents, pool, broker.forgetService),
    ...logRoutes({ search: broker.searchLogs, record: broker.access.record, clock }),
    ...queryRoutes(pool, clock),
    ...protocolRoutes({
      write: (request, caller) => broker.service.write(request, { ...caller, forwarded: false, remoteAddress: 'HTTP' }),
    }),
    ...documentRoutes(recordingRuleKind, broker.recordingRules),
    ...dashboardRoutes(broker.documents),
    ...annotationRoutes(broker.documents, pool),
    // Agents are not asked about `messages`: those are the messages between brokers.
    ...machineRoutes((question) => (concernsAgents(question) ? askAll(question) : askOwn(question))),
    route('GET /api/v1/batch-steps', ({ query }) => ({
      processes: [broker.stepsOf(parseHostName(query.get('host') ?? '', 'host'))],
    })),
    ...commonRoutes(metricsText),
    route('GET /readyz', async () => {
      const health = await broker.readiness();
      return reply({ status: health.ready ? 200 : 503, body: health });
    }),
  ];
}

function configRoutes(admin: AdminService): Route[] {
  return [
    route('GET /api/v1/cluster/config', () => admin.config()),
    route('PUT /api/v1/cluster/config', async ({ body: { version, config } }) => {
      const before = await admin.config();
      const after = await admin.setConfig(version, config);
      return changed(after, changeTexts.configChanged(before.config, after.config));
    }),
  ];
}

/** Adding and removing a broker continue after the response. The status shows the progress. */
function memberRoutes({ admin, view }: Broker): Route[] {
  const accepted = (id: string, change: string) => reply({ status: 202, body: view.node(id) ?? { id }, change });
  return [
    route('POST /api/v1/cluster/nodes', async ({ body: { id, grpc, http = '', zone = '' } }) => {
      await admin.addBroker({ id, grpc, http, zone });
      return accepted(id, changeTexts.brokerAdded(id));
    }),
    route('DELETE /api/v1/cluster/nodes/{id}', async ({ params: { id } }) => {
      await admin.removeBroker(id);
      return accepted(id, changeTexts.brokerRemoved(id));
    }),
  ];
}

function groupRoutes(admin: AdminService): Route[] {
  return [
    route('POST /api/v1/cluster/snapshot', async ({ body: { group } }) => {
      return changed({ group, index: await admin.snapshot(group) }, changeTexts.snapshotTaken(group));
    }),
    route('POST /api/v1/cluster/accept-loss', async ({ body: { broker } }) => {
      return changed({ broker, files: await admin.acceptLoss(broker) }, changeTexts.lossAccepted(broker));
    }),
    route('POST /api/v1/cluster/transfer', async ({ body: { group, to } }) => {
      await admin.transfer(group, to);
      return changed({ group, leader: to }, changeTexts.leaderChanged(group, to));
    }),
  ];
}
