// Gives the integrations of an alertmanager.yml their names as receivers, and finds those of an earlier file that they replace.
import type { Integration } from '../../../core/alerts/alertmanager/integration.ts';
import type { ReadIntegration } from '../../../core/alerts/alertmanager/read-receivers.ts';
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import type { Json } from '../../../core/base/text/loose-json.ts';

type Stored = ReadonlyMap<string, Json>;

const integrationOf = (receiver: Json | undefined) => receiver?.['alertmanager'] as Integration | undefined;
/** Leaves room for a type and a number. */
const NAME_LENGTH_MAX = 48;

function freeName({ receiver, type }: ReadIntegration, isFree: (name: string) => boolean): string {
  const base =
    receiver
      .replace(/[^\w.-]+/g, '-')
      .replace(/^[_.-]+|-+$/g, '')
      .slice(0, NAME_LENGTH_MAX) || 'receiver';
  for (let count = 0; ; count++) {
    const name = count === 0 ? base : `${base}-${type}${count === 1 ? '' : `-${count}`}`;
    if (isFree(name)) return name;
  }
}

export interface ReceiverPlan {
  readonly named: Stored;
  /** The receivers of integrations that the file no longer has. */
  readonly leftOver: readonly string[];
  readonly remarks: readonly string[];
}

/**
 * An integration keeps its name, because the deliveries of active alerts are recorded under it. It never replaces another receiver.
 * @param reserved the names that other files use. @param dashboard '' keeps the stored address.
 */
export function planReceivers(
  integrations: readonly ReadIntegration[],
  stored: Stored,
  reserved: Stored,
  dashboard: string,
): ReceiverPlan {
  const earlier = new Set([...stored.keys()].filter((name) => integrationOf(stored.get(name)) && !reserved.has(name)));
  const address = dashboard || [...earlier].map((name) => stored.get(name)?.['dashboard']).find(Boolean) || '';
  const byName = new Intl.Collator('en', { numeric: true }).compare;
  const named = new Map<string, Json>();
  const remarks: string[] = [];
  for (const integration of integrations) {
    const { receiver, type, body } = integration;
    const [before] = [...earlier]
      .filter((name) => integrationOf(stored.get(name))?.receiver === receiver)
      .filter((name) => integrationOf(stored.get(name))?.type === type)
      .sort(byName);
    if (before !== undefined) earlier.delete(before);
    // A file with a secret may be unreadable only now, such as without sudo.
    if (body === null && before !== undefined) remarks.push(`${before} stays as it is, because its item is left out`);
    if (body === null) continue;
    const isFree = (name: string): boolean => !stored.has(name) && !reserved.has(name) && !named.has(name);
    named.set(before ?? freeName(integration, isFree), { ...body, dashboard: address });
  }
  if (address === '' && named.size > 0) remarks.push('messages have no links: add --dashboard-url https://HOST:8080');
  for (const [name, { kind }] of stored)
    if (kindOf({ kind: String(kind) }).managesAlerts)
      remarks.push(`${name} still sends alerts to an Alertmanager: delete that receiver, or people are told twice`);
  return { named, leftOver: [...earlier], remarks };
}
