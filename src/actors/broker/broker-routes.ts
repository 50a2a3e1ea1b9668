// The HTTP API of a broker.
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { AdminService } from '../api/admin-service.ts';
import { alertRoutes } from '../alerts/alert-routes.ts';
import type { Broker } from './broker.ts';
import type { Clock } from '../../streams/clock.ts';
import { accessRoutes } from '../access/access-routes.ts';
import { changeTexts } from '../access/change-text.ts';
import { changed, fieldsOf, reply, type Route, route, versionOf } from '../api/http-route.ts';
import { type AskMachines, answerMachines, gatherMachines } from '../inspector/machine-questions.ts';
import { machineRoutes } from '../inspector/machine-routes.ts';
import { recordingRoutes } from '../promql/recording-rules.ts';
import { protocolRoutes } from '../protocols/protocol-routes.ts';
import { metricsRoute } from '../api/metrics-text.ts';
import { hostRoutes } from '../queries/host-routes.ts';
import { createLocalPool } from '../api/query-client.ts';
import { queryRoutes } from '../promql/query-routes.ts';

export function brokerRoutes(broker: Broker, clock: Clock, inspector: Inspector, metricsText: () => string): Route[] {
  const pool = createLocalPool(broker.service);
  const askOwn: AskMachines = async (question) => answerMachines(inspector, clock, question);
  const askAll = gatherMachines(askOwn, broker.agents);
  return [
    route('GET', '/api/v1/cluster/status', 'viewer', () => broker.view.status()),
    route('GET', '/api/v1/cluster/nodes', 'viewer', () => ({ nodes: broker.view.nodes() })),
    route('GET', '/api/v1/cluster/nodes/{id}', 'viewer', ({ params }) => {
      const id = params['id'] ?? '';
      const node = broker.view.node(id);
      if (node === undefined)
        throw new VedetteError('NOT_FOUND', `no broker ${JSON.stringify(id)} in this cluster`, { field: 'id' });
      return node;
    }),
    route('GET', '/api/v1/cluster/links', 'viewer', () => ({ links: broker.view.links() })),
    route('GET', '/api/v1/cluster/ring', 'viewer', () => broker.view.ring()),
    route('GET', '/api/v1/cluster/metrics', 'viewer', () => broker.figures()),
    route('GET', '/api/v1/cluster/health', 'viewer', () => broker.health()),
    ...configRoutes(broker.admin),
    ...memberRoutes(broker),
    route('DELETE', '/api/v1/hosts/{id}', 'admin', async ({ params }) => {
      const hostId = params['id'] ?? '';
      await broker.admin.forgetHost(hostId);
      return { hostId, state: 'retired' };
    }),
    ...groupRoutes(broker.admin),
    ...alertRoutes(broker.alerts, clock),
    ...accessRoutes(broker.access, clock),
    ...hostRoutes(pool),
    ...queryRoutes(pool, clock),
    ...protocolRoutes(broker.samples),
    ...recordingRoutes(broker.recordingRules),
    // Agents are not asked about `messages`: those are the messages between brokers.
    ...machineRoutes((question) => (question.about === 'messages' ? askOwn(question) : askAll(question))),
    metricsRoute(metricsText),
    route('GET', '/healthz', 'anyone', () => ({ status: 'alive' })),
    route('GET', '/readyz', 'anyone', () => {
      const health = broker.health();
      return reply({ status: health.ready ? 200 : 503, body: health });
    }),
  ];
}

function configRoutes(admin: AdminService): Route[] {
  const path = '/api/v1/cluster/config';
  return [
    route('GET', path, 'viewer', () => admin.config()),
    route('PUT', path, 'admin', async ({ body }) => {
      const { version, config } = fieldsOf(body);
      const before = await admin.config();
      const after = await admin.setConfig(versionOf(version), config);
      return changed(after, changeTexts.configChanged(before.config, after.config));
    }),
  ];
}

/** Adding and removing a broker continue after the response. The status shows the progress. */
function memberRoutes({ admin, view }: Broker): Route[] {
  const path = '/api/v1/cluster/nodes';
  const accepted = (id: string, change: string) => reply({ status: 202, body: view.node(id) ?? { id }, change });
  return [
    route('POST', path, 'admin', async ({ body }) => {
      const fields = fieldsOf(body);
      const id = textOf(fields, 'id');
      const [http, zone] = [optionalTextOf(fields, 'http'), optionalTextOf(fields, 'zone')];
      await admin.addBroker({ id, grpc: textOf(fields, 'grpc'), http, zone });
      return accepted(id, changeTexts.brokerAdded(id));
    }),
    route('DELETE', `${path}/{id}`, 'admin', async ({ params }) => {
      const id = params['id'] ?? '';
      await admin.removeBroker(id);
      return accepted(id, changeTexts.brokerRemoved(id));
    }),
  ];
}

function groupRoutes(admin: AdminService): Route[] {
  return [
    route('POST', '/api/v1/cluster/snapshot', 'admin', async ({ body }) => {
      const group = textOf(fieldsOf(body), 'group');
      return changed({ group, index: await admin.snapshot(group) }, changeTexts.snapshotTaken(group));
    }),
    route('POST', '/api/v1/cluster/transfer', 'admin', async ({ body }) => {
      const fields = fieldsOf(body);
      const [group, to] = [textOf(fields, 'group'), textOf(fields, 'to')];
      await admin.transfer(group, to);
      return changed({ group, leader: to }, changeTexts.leaderChanged(group, to));
    }),
  ];
}

/** @throws VedetteError INVALID_ARGUMENT if the field is missing or empty. */
function textOf(fields: Readonly<Record<string, unknown>>, field: string): string {
  const text = optionalTextOf(fields, field);
  if (text === '') throw invalidArgument(field, `${field} is missing`);
  return text;
}

/** '' if the field is missing. */
function optionalTextOf(fields: Readonly<Record<string, unknown>>, field: string): string {
  const { [field]: value = '' } = fields;
  if (typeof value === 'string') return value;
  throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be a string`);
}
