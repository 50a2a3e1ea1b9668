// The synthetic hosts: the hosts of a small company in three regions. Host n is the same in a fleet of any size.
import type { HostId } from '../../../core/base/ids.ts';
import { createRandom, type Random } from '../../../streams/random.ts';

export interface Role {
  readonly name: string;
  readonly cores: number;
  readonly memoryGiB: number;
  /** The mean CPU utilization, and the increase during a burst. */
  readonly busy: number;
  readonly burst: number;
  /** The share of memory that is used when the host is idle. */
  readonly resident: number;
  /** The mean rates in megabytes per second. */
  readonly disk: { readonly read: number; readonly write: number };
  readonly network: { readonly receive: number; readonly transmit: number };
  /** The containers, with their shares of the work. */
  readonly containers?: Readonly<Record<string, number>>;
  readonly dataDisk?: { readonly mountpoint: string; readonly gib: number };
}

/** The behaviour of a host: normal, overloaded, or failing from time to time. */
export type Behaviour = 'steady' | 'hot' | 'failing';

export interface SyntheticHost {
  readonly id: HostId;
  readonly labels: Readonly<Record<string, string>>;
  readonly role: Role;
  readonly behaviour: Behaviour;
  /** The busiest hour of its region, in seconds since midnight UTC. */
  readonly peakAt: number;
  readonly random: Random;
}

const web: Role = {
  name: 'web',
  cores: 4,
  memoryGiB: 8,
  busy: 0.3,
  burst: 0.2,
  resident: 0.35,
  disk: { read: 0.02, write: 0.09 },
  network: { receive: 3, transmit: 14 },
  containers: { nginx: 0.25, shop: 0.65, 'log-shipper': 0.05 },
};
const api: Role = {
  name: 'api',
  cores: 4,
  memoryGiB: 16,
  busy: 0.26,
  burst: 0.24,
  resident: 0.4,
  disk: { read: 0.015, write: 0.12 },
  network: { receive: 5, transmit: 4 },
  containers: { orders: 0.5, payments: 0.35, 'log-shipper': 0.05 },
};
const db: Role = {
  name: 'db',
  cores: 8,
  memoryGiB: 64,
  busy: 0.34,
  burst: 0.16,
  resident: 0.7,
  disk: { read: 18, write: 9 },
  network: { receive: 2, transmit: 6 },
  dataDisk: { mountpoint: '/var/lib/postgresql', gib: 1000 },
};
const cache: Role = {
  name: 'cache',
  cores: 2,
  memoryGiB: 32,
  busy: 0.12,
  burst: 0.1,
  resident: 0.8,
  disk: { read: 0.002, write: 0.03 },
  network: { receive: 8, transmit: 22 },
};
const queue: Role = {
  name: 'queue',
  cores: 2,
  memoryGiB: 8,
  busy: 0.16,
  burst: 0.12,
  resident: 0.45,
  disk: { read: 1, write: 6 },
  network: { receive: 4, transmit: 4 },
  dataDisk: { mountpoint: '/var/lib/kafka', gib: 400 },
};
const build: Role = {
  name: 'build',
  cores: 8,
  memoryGiB: 32,
  busy: 0.1,
  burst: 0.7,
  resident: 0.2,
  disk: { read: 4, write: 12 },
  network: { receive: 1, transmit: 0.5 },
};
const edge: Role = {
  name: 'edge',
  cores: 2,
  memoryGiB: 4,
  busy: 0.22,
  burst: 0.15,
  resident: 0.3,
  disk: { read: 0.002, write: 0.02 },
  network: { receive: 18, transmit: 18 },
};
const backup: Role = {
  name: 'backup',
  cores: 2,
  memoryGiB: 8,
  busy: 0.05,
  burst: 0.5,
  resident: 0.15,
  disk: { read: 2, write: 16 },
  network: { receive: 16, transmit: 1 },
  dataDisk: { mountpoint: '/srv/backup', gib: 8000 },
};

/** The hosts of one rack. A fleet consists of as many racks as necessary. */
const RACK: readonly Role[] = [web, web, web, api, api, db, db, cache, queue, build, edge, backup];
const REGIONS = [
  { region: 'eu-west', peakAt: 13 * 3_600 },
  { region: 'us-east', peakAt: 19 * 3_600 },
  { region: 'ap-south', peakAt: 8 * 3_600 },
];
/** In each group of this many hosts, one is overloaded, and one fails from time to time. */
const TROUBLE_EVERY = 10 * RACK.length;
const FAILING_INDEX = 1;
const HOT_INDEX = 2;

export function createRoster(count: number): readonly SyntheticHost[] {
  const countByRole = new Map<Role, number>();
  return Array.from({ length: count }, (_, at) => {
    const role = RACK[at % RACK.length] ?? web;
    const number = (countByRole.get(role) ?? 0) + 1;
    countByRole.set(role, number);
    const id = `${role.name}-${number}` as HostId;
    const { region, peakAt } = REGIONS[number % REGIONS.length] ?? { region: '', peakAt: 0 };
    const trouble = at % TROUBLE_EVERY;
    return {
      id,
      labels: { 'host.arch': 'x64', 'host.name': id, 'os.type': 'linux', region, role: role.name },
      role,
      behaviour: trouble === FAILING_INDEX ? 'failing' : trouble === HOT_INDEX ? 'hot' : 'steady',
      peakAt,
      random: createRandom(id),
    };
  });
}
