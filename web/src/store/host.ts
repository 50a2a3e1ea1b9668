// A host in the response to `GET /api/v1/hosts`.
import type { Json } from '../parts/api.ts';

export type Host = Json<'Host'>;

/** The id of a broker, which reports itself as the host `vedette/ID`; '' for other hosts. */
export const brokerOf = (hostId: string): string => /^vedette\/(.+)$/.exec(hostId)?.[1] ?? '';

/** The name under which a host reports. Its id has escapes as in a URL, but with `~` for `%`. */
export function hostName(hostId: string): string {
  if (!hostId.includes('~')) return hostId;
  try {
    return decodeURIComponent(hostId.replaceAll('~', '%'));
  } catch {
    return hostId;
  }
}
