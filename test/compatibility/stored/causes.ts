// The documents in the fixtures since release 0.5.0: the meaning of rules, dismissed services, and the causes of alerts. Like those of
// documents.ts, they are stored once before a snapshot, and once after it.
import { json } from '../program.ts';
import { callOnce, report } from '../report.ts';
import { type Broker, type Item, MINUTE, NOW, pick } from './stage.ts';

const MEANING = {
  each: 'series',
  service: 'redis',
  means: 'full',
  replaces: ['redis-connections-full'],
  holdsBack: ['redis-saving-fails'],
  usedUpAt: 20,
  needsSeenUp: true,
  words: 'more than {n} clients wait',
};

const SERVICES = [
  { name: 'haproxy', port: 8404, state: 'found', unit: 'haproxy.service' },
  { name: 'redis', port: 6380, state: 'refused', container: 'cache', downOnly: true },
];

async function dismissServices(broker: Broker, hostId: string): Promise<void> {
  const columns = [{}, { 'systemd.unit.name': 'worker.service' }].map((labels) => ({
    metric: 'orders.late',
    labels,
    values: [1],
  }));
  const frame = { hostId, timestampsMs: [NOW - 6 * MINUTE], columns };
  // A heartbeat may be lost.
  await broker.until('the host has its services', async () => {
    await report(broker.grpc, [frame], { services: SERVICES });
    return (await json<{ services: unknown[] }>(`${broker.api}/hosts/${hostId}`)).services.length > 0;
  });
  const services = SERVICES.map(({ name, port }) => ({ host: hostId, name, port }));
  await json(`${broker.api}/services/dismissals`, 'POST', { services, dismissed: true });
}

/** Stops a unit, and logs a new kind of failure. Then two alerts begin: that of the unit gets the cause, and that of the host the lines. */
async function causeAlert(broker: Broker, hostId: string): Promise<void> {
  const { api, grpc, origin } = broker;
  const { data } = await json<{ data: { result: [number] } }>(`${origin}/prometheus/api/v1/query?query=time()`);
  const atMs = Math.floor(data.result[0] * 1000);
  const things = [{ name: 'worker.service', verb: 'stopped', atMs }];
  await callOnce(grpc, 'SendHostChange', { hostId, kind: 'restart', key: 'a run', atMs, things, count: 1 });
  const lines = [{ atMs, text: 'connection refused: "größe"' }];
  await callOnce(grpc, 'SendLogLines', { hostId, excerpts: [{ unit: 'failures/worker.service', lines }] });
  const rule = { metric: 'orders.late', hosts: [hostId], each: 'series', threshold: 0.5, window: '1h', to: ['ops'] };
  await json(`${api}/alerts/rules/own-${hostId}`, 'PUT', rule);
  await broker.until('both are sent', async () => {
    const { alerts } = await json<{ alerts: { host: string; notified: string[] }[] }>(`${api}/alerts`);
    return alerts.filter(({ host, notified }) => host === hostId && notified.length > 0).length === 2;
  });
}

export async function putCauseDocuments(broker: Broker, name: string): Promise<void> {
  await json(`${broker.api}/alerts/rules/own-${name}-meaning`, 'PUT', { metric: 'clients', threshold: 10, ...MEANING });
  await dismissServices(broker, `${name}-shop`);
  await causeAlert(broker, `${name}-shop`);
}

/** Returns the fields that `documentsOf` leaves out. */
export async function causeDocumentsOf({ api }: Broker): Promise<Item> {
  const { dismissals } = await json<Item>(`${api}/services/dismissals`);
  const { alerts } = await json<{ alerts: Item[] }>(`${api}/alerts?logLines=true`);
  const causes = alerts
    .filter(({ rule }) => String(rule).endsWith('-shop'))
    .map(({ id, cause, logLines }) => ({ id, logLines, cause: cause && pick(cause, 'kind', 'line') }));
  return JSON.parse(JSON.stringify({ dismissals, causes })) as Item;
}
