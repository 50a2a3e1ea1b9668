// Decides from the flags and the data directory whether a broker founds a cluster, joins one, or restarts.
import { statSync } from 'node:fs';
import { createAdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import { admissionFromProto } from '../../../actors/transports/grpc/admin-codec.ts';
import type { Credentials } from '../../../actors/transports/credentials.ts';
import { createMonitorClients } from '../../../actors/transports/grpc/grpc-client.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import type { MemberAddress, NewBroker } from '../../../actors/base/api/admin-service.ts';
import type { Identity, StartMode } from '../../../actors/base/stores/identity.ts';
import { storedBrokerId } from '../../../actors/broker/migrations/numeric-ids.ts';
import { failedPrecondition, invalidArgument } from '../../../core/base/errors.ts';
import { type BrokerId, type ClusterId, parseBrokerId } from '../../../core/base/ids.ts';
import { parseAddresses, parseCount, parsePeers, parsePowerOfTwo } from '../../../core/base/text/units.ts';
import { createRandom } from '../../../streams/random.ts';
import { createRealClock } from '../../../streams/time/real-clock.ts';
import type { Values } from '../../common/flags.ts';
import { warn } from '../../common/process/log.ts';
import { randomName } from '../../common/process/process.ts';

export interface KnownDirectory {
  readonly directory: string;
  /** Null if it cannot be read. */
  readonly identity: Identity | null;
}

/** The timeout for addresses that do not answer at all. */
const SAME_CLUSTER_TIMEOUT_MS = 2_000;

export const brokerIdOf = (values: Values, identity: Identity | null): BrokerId =>
  storedBrokerId(parseBrokerId(values.text('id'), 'id'), identity === null ? [] : [identity.broker]) as BrokerId;

/**
 * Checks the flags at once. The returned function may send a request to the running cluster.
 * @param known an existing data directory, or null.
 */
export function chooseStartMode(
  values: Values,
  credentials: Credentials,
  self: NewBroker,
  known: KnownDirectory | null,
): () => Promise<StartMode> {
  const [peers, join] = [values.optional('peers'), values.optional('join')];
  if (peers !== undefined && join !== undefined)
    throw invalidArgument('join', 'use either --peers to create a cluster, or --join to join an existing one');
  if (peers !== undefined) {
    const mode = foundingMode(values, self, peers, Object.keys(known?.identity?.founding.members ?? {}));
    return () => Promise.resolve(mode);
  }
  if (known !== null) {
    const addresses = join === undefined ? [] : parseAddresses(join, 'join');
    return async () => {
      if (addresses.length > 0) await checkSameCluster(addresses, credentials, known);
      return { mode: 'restart' };
    };
  }
  // Throws if the directory cannot be read. Otherwise it would be taken for an empty one.
  statSync(`${values.text('data')}/identity.json`, { throwIfNoEntry: false });
  if (join === undefined)
    throw invalidArgument(
      'peers',
      'a new broker needs --peers id=ADDR,… to create a cluster, or --join ADDR,… to join an existing one',
    );
  const addresses = parseAddresses(join, 'join');
  return () => askToJoin(addresses, credentials, self);
}

function foundingMode(values: Values, { id, grpc }: NewBroker, peers: string, founders: readonly string[]): StartMode {
  const written = Object.entries(parsePeers(peers, 'peers'));
  const members = Object.fromEntries(written.map(([peer, address]) => [storedBrokerId(peer, founders), address]));
  if (members[id] === undefined)
    throw invalidArgument('peers', `--peers must include ${id}; it has only ${Object.keys(members).join(', ')}`);
  if (members[id] !== grpc)
    throw invalidArgument('grpc', `--grpc is ${grpc}, but --peers gives ${id} the address ${members[id]}`);
  return {
    mode: 'found',
    founding: {
      members,
      shards: parsePowerOfTwo(values.text('shards'), 'shards', 1, 4096),
      replicas: parseCount(values.text('replicas'), 'replicas', 1, 7),
    },
  };
}

/** Adds this broker to the cluster, unless `vedette cluster add` has done so. */
async function askToJoin(addresses: readonly string[], credentials: Credentials, self: NewBroker): Promise<StartMode> {
  const admin = createAdminClient({
    addresses,
    clock: createRealClock(),
    random: createRandom(randomName()),
    credentials,
    // Those brokers may still be starting. `warn` logs the same message at most once a minute.
    onUnreachable: (causes) => warn(`no broker of the cluster can be reached yet (${causes})`),
  });
  try {
    const { clusterId, shards, replicas, founders, brokers, membersIndex } = admissionFromProto(
      await admin.ask(adminDefinition.AddBroker, { ...self, call: await admin.call() }),
    );
    return {
      mode: 'join',
      cluster: clusterId as ClusterId,
      founding: { members: byId(founders), shards, replicas },
      memberList: { index: membersIndex, members: byId(brokers) },
    };
  } finally {
    admin.close();
  }
}

/**
 * Checks that --join and the data directory belong to the same cluster. Otherwise the broker would return to its old cluster unnoticed.
 * @throws VedetteError FAILED_PRECONDITION
 */
async function checkSameCluster(
  addresses: readonly string[],
  credentials: Credentials,
  { directory, identity }: KnownDirectory,
): Promise<void> {
  const cluster = identity?.cluster ?? '';
  const clients = createMonitorClients(credentials);
  const requests = addresses.map((address) =>
    clients.get(address).listBrokers({}, { deadlineMs: SAME_CLUSTER_TIMEOUT_MS }),
  );
  // Brokers that do not answer are ignored. This broker already knows its peers.
  const answers = await Promise.allSettled(requests);
  clients.close();
  answers.forEach((answer, at) => {
    const other = answer.status === 'fulfilled' ? (answer.value.clusterId ?? '') : '';
    if (other === '' || cluster === '' || other === cluster) return;
    throw failedPrecondition(
      'data',
      `${directory} belongs to cluster ${cluster}, but ${addresses[at]} belongs to cluster ${other}`,
    );
  });
}

const byId = (members: readonly MemberAddress[]): Record<string, string> =>
  Object.fromEntries(members.map(({ id, grpc }) => [id, grpc]));
