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

/** Lets a unit log a new kind of failure. @returns the id of its alert, which can be accepted. */
export async function logFailure(broker: Server, hostId: string): Promise<string> {
  const unit = { 'systemd.unit.name': 'importer.service' };
  const columns = [
    { metric: 'log.failing', labels: unit, values: [1] },
    { metric: 'log.failing.part', labels: { ...unit, part: 'duplicate', what: 'duplicate key' }, values: [20] },
  ];
  let id: string | undefined;
  await broker.until('the failure has an alert', async () => {
    await report(broker.grpc, [{ hostId, timestampsMs: [Math.floor((await timeAt(broker)) / 1000) * 1000], columns }]);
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
