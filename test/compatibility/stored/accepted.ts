// The documents in the fixtures since release 0.6.0: an alert that is accepted as normal, an announced installation, and a reload.
// They are stored once before a snapshot, and once after it.
import { json } from '../program.ts';
import { callOnce, report } from '../report.ts';
import type { Broker, Item } from './stage.ts';

type Server = Pick<Broker, 'api' | 'grpc' | 'origin' | 'until'>;

async function timeAt({ origin }: Server): Promise<number> {
  const { data } = await json<{ data: { result: [number] } }>(`${origin}/prometheus/api/v1/query?query=time()`);
  return Math.floor(data.result[0] * 1000);
}

/** Reports that a unit of each of these hosts logs a new kind of failure now. */
export async function reportFailures(broker: Server, hostIds: readonly string[]): Promise<void> {
  const unit = { 'systemd.unit.name': 'importer.service' };
  const columns = [
    { metric: 'log.failing', labels: unit, values: [1] },
    { metric: 'log.failing.part', labels: { ...unit, part: 'duplicate', what: 'duplicate key' }, values: [20] },
  ];
  const timestampsMs = [Math.floor((await timeAt(broker)) / 1000) * 1000];
  await report(
    broker.grpc,
    hostIds.map((hostId) => ({ hostId, timestampsMs, columns })),
  );
}

/** Reports the failure until it has an alert. @returns the id of that alert, which can be accepted. */
export async function logFailure(broker: Server, hostId: string): Promise<string> {
  let id: string | undefined;
  await broker.until('the failure has an alert', async () => {
    await reportFailures(broker, [hostId]);
    const { alerts } = await json<{ alerts: { id: string; host: string; rule: string }[] }>(`${broker.api}/alerts`);
    id = alerts.find(({ host, rule }) => host === hostId && rule === 'logs-failures')?.id;
    return id !== undefined;
  });
  return id ?? '';
}

export const announceInstallation = ({ grpc }: Server, hostId: string) =>
  callOnce(grpc, 'AnnounceChange', { hostId, event: 'installing', key: 'an installation' });

export async function putAcceptedDocuments(broker: Server, name: string): Promise<void> {
  const hostId = `${name}-importer`;
  await json(`${broker.api}/alerts/accept`, 'POST', { id: await logFailure(broker, hostId), by: name });
  await announceInstallation(broker, hostId);
  const atMs = await timeAt(broker);
  const things = [{ name: 'importer.service', verb: 'reloaded', atMs }];
  await callOnce(broker.grpc, 'SendHostChange', { hostId, kind: 'restart', key: 'a reload', atMs, things, count: 1 });
}

export async function acceptedDocumentsOf({ api }: Server): Promise<Item> {
  const { accepted } = await json<Item>(`${api}/alerts/accepted`);
  return { accepted };
}
