// Describes the changes that people make, for the audit log.
import { jsonWithoutSecrets } from '../../../core/base/net/secrets.ts';
import { decoded } from '../../../core/base/net/http-url.ts';

const THINGS: Readonly<Record<string, string>> = { hosts: 'host', faults: 'fault' };
const VERBS: Readonly<Record<string, string>> = { POST: 'saved', PUT: 'saved', DELETE: 'deleted' };

/** Describes the change that an HTTP request made, if its route does not. */
export function changeText(method: string, path: string, body: unknown): string {
  const [, folder = '', name = ''] = /^\/api\/v1\/([^/]+)(?:\/([^/]+))?$/.exec(path) ?? [];
  const [verb, thing] = [VERBS[method], THINGS[folder]];
  const what =
    verb === undefined || thing === undefined ? `${method} ${path}` : `${verb} the ${thing} ${decoded(name) ?? name}`;
  return typeof body === 'object' && body !== null ? `${what.trimEnd()} ${jsonWithoutSecrets(body)}` : what;
}

/** Descriptions of the changes that can be made over both HTTP and gRPC. */
export const changeTexts = {
  brokerAdded: (id: string) => `added the broker ${id}`,
  brokerRemoved: (id: string) => `removed the broker ${id}`,
  leaderChanged: (group: string, to: string) => `made ${to} the leader of ${group}`,
  lossAccepted: (broker: string) => `accepted the loss of history at ${broker}`,
  snapshotTaken: (group: string) => `took a snapshot of ${group}`,
  /** `before` and `after` both have the values of all keys. */
  configChanged(before: Readonly<Record<string, number>>, after: Readonly<Record<string, number>>): string {
    const changes = Object.entries(after).filter(([key, value]) => before[key] !== value);
    if (changes.length === 0) return 'saved the configuration without a change';
    return `changed ${changes.map(([key, value]) => `${key} from ${before[key]} to ${value}`).join(', ')}`;
  },
} as const;
