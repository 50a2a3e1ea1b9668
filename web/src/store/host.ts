// A host in the response to `GET /api/v1/hosts`.
import type { Json } from '../parts/api.ts';

export type Host = Json<'Host'>;

/** The id of a broker, which reports itself as the host `vedette/ID`; '' for other hosts. */
export const brokerOf = (hostId: string): string => /^vedette\/(.+)$/.exec(hostId)?.[1] ?? '';

/** Only such a host sends rows. The others have series of exporters, or are brokers. */
export const hasAgent = ({ hostId, labels }: Host): boolean =>
  brokerOf(hostId) === '' && Object.keys(labels).length > 0;

export { instanceName as hostName } from '../../../src/core/base/instances.ts';
