// The flags of `vedette broker`, and the settings that follow from them.
import { checkHold } from '../../../actors/cluster/control/feature-switch.ts';
import { checkRaftOptions } from '../../../actors/cluster/raft/options.ts';
import type { Disk } from '../../../actors/base/stores/disk/disk.ts';
import { holdsIdentity, type Identity, readIdentity } from '../../../actors/base/stores/identity.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { parseStorageUrl } from '../../../core/base/net/storage-url.ts';
import { parseAddress, parseDuration, parseHostNames, splitAddress } from '../../../core/base/text/units.ts';
import { brokerIdOf, chooseStartMode } from './broker-start.ts';
import { checkExposure, insecureFlag } from '../../common/process/check-exposure.ts';
import { checkNames } from '../../common/process/check-names.ts';
import { certsFlag, credentialsOf } from '../../common/connect.ts';
import { checkFlag, type Command, publicHostFlag, storageFlag, type Values } from '../../common/flags.ts';
import { allowUserFlag, localUsersOf } from '../../common/process/local-users.ts';
import { logFormatFlag } from '../../common/process/log.ts';
import { memoryBytesOf } from './memory-flag.ts';
import { remoteWriteFlags, remoteWriteOf } from './remote-write.ts';
import { chooseRetention } from './retention.ts';

export const brokerFlags: Command['flags'] = {
  id: { value: 'ID', required: true, help: 'broker id' },
  grpc: { value: 'ADDR', required: true, help: 'gRPC address for agents, dashboards and other brokers' },
  http: { value: 'ADDR', required: true, help: 'HTTP address' },
  advertise: { value: 'ADDR', help: 'gRPC address that others use, if it is not the one of --grpc' },
  'advertise-http': { value: 'ADDR', help: 'HTTP address that others use, if it is not the one of --http' },
  certs: certsFlag,
  insecure: insecureFlag,
  'allow-user': allowUserFlag,
  'public-host': publicHostFlag,
  data: { value: 'DIR', required: true, help: 'data directory; created if it does not exist' },
  peers: {
    value: 'id=ADDR,…',
    insteadOf: 'join',
    help: 'create a cluster with these brokers, including this one',
  },
  join: { value: 'ADDR,…', insteadOf: 'peers', help: 'join the cluster of these brokers' },
  shards: {
    value: 'N',
    default: '16',
    help: 'with --peers: number of shards, a power of two; the same on all brokers',
  },
  replicas: { value: 'N', default: '3', help: 'with --peers: replicas per shard; the same on all brokers' },
  zone: { value: 'NAME', help: "the broker's rack or data centre; replicas are spread over the zones" },
  memory: { value: 'SIZE', default: '512M', help: 'the most memory for rows and series' },
  heartbeat: { value: 'DURATION', default: '50ms', help: 'heartbeat interval between brokers' },
  'election-min': {
    value: 'DURATION',
    default: '250ms',
    help: 'minimum election timeout',
  },
  'election-max': { value: 'DURATION', default: '500ms', help: 'maximum election timeout' },
  retention: {
    value: 'DURATION',
    default: '7d',
    defaultHelp: 'as before, or as at the other brokers; at first 7d',
    help: 'time for which the samples of agents, and others that are less than 5 s apart, are kept',
  },
  'retention-rollups': {
    value: 'DURATION',
    default: '400d',
    defaultHelp: 'as before, or as at the other brokers; at first 400d',
    help: 'time for which their summaries of each minute, and the samples of exporters, are kept',
  },
  'retention-bytes': {
    value: 'SIZE',
    help: 'disk space for both, such as 20G, or 50% of the disk; the oldest samples go first. It is remembered, and 100% lifts it',
  },
  'default-retention-bytes': {
    value: 'SIZE',
    help: 'the --retention-bytes of a broker that is given none, and has stored none',
  },
  'hold-formats': {
    help: 'keep the cluster from turning on new formats, so that you can return to the older version',
  },
  storage: storageFlag,
  ...remoteWriteFlags,
  'log-format': logFormatFlag,
  check: checkFlag,
  'allow-faults': { help: 'let scenarios break its links, disk, clock and memory; only for tests' },
};

/** The hold is checked this early, so that `vedette install` refuses the flag before it replaces the older version. */
function storedIdentity(values: Values, disk: Disk, directory: string): Identity | null {
  const stored = readIdentity(disk, directory);
  if (values.switch('hold-formats')) checkHold(directory, stored);
  return stored;
}

function raftOptionsOf(values: Values) {
  const raft = {
    heartbeatMs: parseDuration(values.text('heartbeat'), 'heartbeat'),
    electionMinMs: parseDuration(values.text('election-min'), 'election-min'),
    electionMaxMs: parseDuration(values.text('election-max'), 'election-max'),
    closedConnectionHint: true,
  };
  checkRaftOptions(raft);
  return raft;
}

function addressesOf(values: Values, id: BrokerId) {
  const grpcAddress = parseAddress(values.text('grpc'), 'grpc');
  const httpAddress = parseAddress(values.text('http'), 'http');
  // Behind NAT and in containers, others reach this broker at other addresses than it listens on.
  const advertised = {
    grpc: parseAddress(values.optional('advertise') ?? grpcAddress, 'advertise'),
    http: parseAddress(values.optional('advertise-http') ?? httpAddress, 'advertise-http'),
  };
  const publicHosts = [
    splitAddress(advertised.http).host,
    ...parseHostNames(values.optional('public-host') ?? '', 'public-host'),
  ];
  const self = { id, ...advertised, zone: values.optional('zone') ?? '' };
  if (grpcAddress === httpAddress)
    throw invalidArgument('http', `--grpc and --http both use ${grpcAddress}; change one of them`);
  checkExposure(values, { grpc: grpcAddress, http: httpAddress });
  return { grpcAddress, httpAddress, publicHosts, self, localUsers: localUsersOf(values) };
}

/** Checks all flags, and writes nothing. @throws VedetteError */
export async function settingsOf(values: Values, disk: Disk) {
  const directory = values.text('data');
  const stored = storedIdentity(values, disk, directory);
  const id = brokerIdOf(values, stored);
  const addresses = addressesOf(values, id);
  const { self } = addresses;
  const isKnown = holdsIdentity(disk, directory);
  const credentials = credentialsOf(values, 'broker');
  const { certificates } = credentials;
  const chooseMode = chooseStartMode(values, credentials, self, isKnown ? { directory, identity: stored } : null);
  // Check the certificate before joining. Otherwise the cluster could add a member that it cannot reach.
  if (certificates !== null && !isKnown && values.optional('join') !== undefined) checkNames(certificates, [self.grpc]);
  return {
    ...addresses,
    directory,
    stored,
    credentials,
    chooseMode,
    storage: parseStorageUrl(values.text('storage')),
    remoteWriteTarget: await remoteWriteOf(values),
    memoryBytes: memoryBytesOf(values),
    retention: chooseRetention(values, directory, isKnown),
    raft: raftOptionsOf(values),
  };
}

export type Settings = Awaited<ReturnType<typeof settingsOf>>;
