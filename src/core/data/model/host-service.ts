// The services that an agent has found on its host. Its heartbeats bring the list to the leader of the shard, which keeps it in the record
// of the host.
import { limits } from '../../base/limits.ts';
import { sameLabels } from './names.ts';
import type { vedette } from '../proto/proto.ts';

/** Spelled as the labels `systemd.unit.name` and `container.name` of alerts. At most one is set, and it stays while the service is down. */
export interface RunsIn {
  readonly unit?: string;
  readonly container?: string;
}

export interface HostService extends RunsIn {
  readonly name: string;
  /** 0 if it listens only on a Unix socket. */
  readonly port: number;
  /** A service that has stopped stays `read`. */
  readonly state: 'found' | 'read' | 'refused';
  /** Set while it has stopped, or does not answer the agent. */
  readonly down?: boolean;
  /** Set if the agent tells when it is down, but does not get its figures. */
  readonly downOnly?: boolean;
  /** One sentence. */
  readonly reason?: string;
  /** A command or a piece of configuration that makes the state `read`. */
  readonly remedy?: string;
  /** Of the file system that has its data. */
  readonly mountpoint?: string;
  /** The ports of this host to which it passes requests. */
  readonly upstreams?: readonly number[];
}

/** An agent forgets only a service that it remembers, and that has stopped or has a problem. */
export type Forgetting = 'forgotten' | 'running' | 'unknown';

/** By port: the systemd unit that listens on it, or did a short while ago. */
export type PortUnits = Readonly<Record<string, string>>;

/** The operating system of a host. A field is missing or '' if it is not known. */
export interface HostSystem {
  readonly distribution?: string;
  readonly kernel?: string;
}

/** What an agent has found on its host. */
export interface ServiceList extends HostSystem {
  readonly services?: readonly HostService[];
  readonly portUnits?: PortUnits;
  readonly addresses?: readonly string[];
  /** The hash of the key in its agent's directory (agent/own-name.ts). */
  readonly directoryId?: string;
}

const { listMax, listBytesMax, nameMax, runsInMax, reasonMax, remedyMax, portsMax, addressesMax } = limits.services;

/** At least its size in a message. */
export const serviceBytes = ({
  name,
  reason = '',
  remedy = '',
  unit = '',
  container = '',
  mountpoint = '',
  upstreams = [],
}: HostService): number =>
  40 + 3 * upstreams.length + new TextEncoder().encode(name + reason + remedy + unit + container + mountpoint).length;

const sameServices = (a: readonly HostService[] = [], b: readonly HostService[] = []): boolean =>
  a === b ||
  (a.length === b.length &&
    a.every((one, at) =>
      (
        [
          'name',
          'port',
          'state',
          'down',
          'downOnly',
          'reason',
          'remedy',
          'unit',
          'container',
          'mountpoint',
          'upstreams',
        ] as const
      ).every((f) => String(one[f]) === String(b[at]?.[f])),
    ));

export const sameLists = (a: ServiceList, b: ServiceList = {}): boolean =>
  sameServices(a.services, b.services) &&
  sameLabels(a.portUnits ?? {}, b.portUnits ?? {}) &&
  String(a.addresses ?? []) === String(b.addresses ?? []) &&
  (a.distribution ?? '') === (b.distribution ?? '') &&
  (a.kernel ?? '') === (b.kernel ?? '') &&
  (a.directoryId ?? '') === (b.directoryId ?? '');

function cut(text: string, max: number): string {
  const characters = Array.from(text.slice(0, 2 * max + 1));
  return characters.length > max ? `${characters.slice(0, max - 1).join('')}…` : text;
}

/** Applies the limits, because any agent may send the list. */
export function servicesFromProto(services: readonly vedette.v1.IHostService[]): HostService[] {
  let bytes = 0;
  return services
    .slice(0, listMax)
    .map(
      ({ name, port, state, down, downOnly, reason, remedy, unit, container, mountpoint, upstreams }): HostService => ({
        name: cut(name ?? '', nameMax),
        port: port ?? 0,
        state: state === 'read' || state === 'refused' ? state : 'found',
        ...(down ? { down } : {}),
        ...(downOnly ? { downOnly } : {}),
        ...(reason ? { reason: cut(reason, reasonMax) } : {}),
        ...(remedy && remedy.length <= remedyMax ? { remedy } : {}),
        ...(unit && unit.length <= runsInMax ? { unit } : {}),
        ...(container && container.length <= runsInMax ? { container } : {}),
        ...(mountpoint && mountpoint.length <= runsInMax ? { mountpoint } : {}),
        ...(upstreams?.length ? { upstreams: upstreams.slice(0, portsMax) } : {}),
      }),
    )
    .filter((service) => (bytes += serviceBytes(service)) <= listBytesMax);
}

export function listFromProto({
  services,
  portUnits,
  addresses,
  distribution,
  kernel,
  directoryId,
}: vedette.v1.IServiceList): HostSystem & {
  directoryId?: string;
  services: HostService[];
  portUnits?: PortUnits;
  addresses?: string[];
} {
  const valid = Object.entries(portUnits ?? {}).filter(
    ([port, unit]) => /^\d{1,5}$/.test(port) && unit.length <= runsInMax,
  );
  const ips = addresses?.filter((address) => /^(?:[\d.]{7,15}|(?=.*:)[\da-f:.]{2,45})$/.test(address)) ?? [];
  return {
    services: servicesFromProto(services ?? []),
    ...(valid.length > 0 && { portUnits: Object.fromEntries(valid.slice(0, portsMax)) }),
    ...(ips.length > 0 && { addresses: ips.slice(0, addressesMax) }),
    ...(distribution ? { distribution: cut(distribution, runsInMax) } : {}),
    ...(kernel ? { kernel: cut(kernel, runsInMax) } : {}),
    ...(directoryId ? { directoryId: cut(directoryId, runsInMax) } : {}),
  };
}

export const listToProto = ({
  services = [],
  portUnits = {},
  addresses = [],
  distribution,
  kernel,
  directoryId,
}: ServiceList): vedette.v1.IServiceList => ({
  services: services.map(({ upstreams = [], ...service }) => ({ ...service, upstreams: [...upstreams] })),
  portUnits,
  addresses: addresses.slice(0, addressesMax),
  ...(distribution ? { distribution } : {}),
  ...(kernel ? { kernel } : {}),
  ...(directoryId ? { directoryId } : {}),
});
