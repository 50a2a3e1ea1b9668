// The handshake between two brokers: each checks the other's hello before it sends anything else. In a hello (streams/envelope.ts),
// `incarnation` identifies the data directory, `runId` the process, and `founding` the flags with which the cluster was founded.
import { REQUIRED_FEATURES, unreadable } from '../../../core/features/control/features.ts';
import type { ErrorCode } from '../../../core/base/errors.ts';
import type { BrokerId, ClusterId } from '../../../core/base/ids.ts';
import type { PeerHello } from '../../../streams/envelope.ts';

export const PEER_PROTOCOL = 1;

export interface RefusalReason {
  readonly code: ErrorCode;
  readonly reason: string;
}

export interface HelloContext {
  readonly mine: PeerHello;
  readonly members: ReadonlyMap<BrokerId, string>;
  /** The broker that was dialled; null if the other side opened the stream. */
  readonly dialled: BrokerId | null;
  /** The hello of the broker that is connected under the same id, if it was heard recently. */
  readonly connected: Pick<PeerHello, 'incarnation' | 'runId'> | null;
}

/** The codes of refusals that may be temporary. They count only after some time (refusals.ts). */
export const TEMPORARY_CODES: ReadonlySet<ErrorCode> = new Set(['UNAVAILABLE', 'NOT_FOUND', 'RESOURCE_EXHAUSTED']);

/** The code of the refusal of a member that has a new address. It waits until the control group has agreed on that. */
export const MOVING: ErrorCode = 'ABORTED';

/** The reason to refuse the hello, or null. */
export function refusalFor(
  hello: PeerHello,
  { mine, members, dialled, connected }: HelloContext,
): RefusalReason | null {
  const self = mine.broker;
  const refuse = (reason: string, code: ErrorCode = 'FAILED_PRECONDITION'): RefusalReason => ({ code, reason });
  if (hello.protocol !== mine.protocol)
    return refuse(`${hello.broker} uses peer protocol ${hello.protocol}, but ${self} uses ${mine.protocol}`);
  if (hello.broker === self && hello.incarnation === mine.incarnation)
    return refuse(`${self} connected to itself: --peers gives ${dialled ?? 'another broker'} the address of ${self}`);
  if (hello.broker === self)
    return refuse(`two brokers have the id ${self}: ${mine.grpcAddress} and ${hello.grpcAddress}`, 'ALREADY_EXISTS');
  if (dialled !== null && hello.broker !== dialled)
    return refuse(`expected ${dialled} at ${members.get(dialled)}, but found ${hello.broker}: check --peers`);
  if (differ(hello.cluster, mine.cluster))
    return refuse(
      `${hello.broker} belongs to cluster ${hello.cluster}, but ${self} belongs to cluster ${mine.cluster}`,
    );
  const inCluster = hello.cluster !== '' && hello.cluster === mine.cluster;
  // The broker with the newer member list is right, and it counts itself as a member.
  const knowsBetter = hello.membersIndex > mine.membersIndex && (inCluster || mine.cluster === '');
  if (!members.has(hello.broker) && !knowsBetter) {
    // The cluster may have added it, and this broker has not heard of that yet.
    if (inCluster)
      return refuse(`${hello.broker} is not a member of the cluster, as far as ${self} knows`, 'NOT_FOUND');
    return refuse(`${hello.broker} is not among the peers of ${self}: ${[...members.keys()].join(', ')}`);
  }
  if (connected !== null && connected.incarnation !== hello.incarnation)
    return refuse(
      `two brokers have the id ${hello.broker}: another one, with a different data directory, is already connected to ${self}`,
      'ALREADY_EXISTS',
    );
  // Either an earlier process whose end was not noticed yet, or a broker with a copy of the directory.
  if (connected !== null && connected.runId !== hello.runId)
    return refuse(
      `another process with the same data directory, or a copy of it, is connected to ${self} as ${hello.broker}`,
      'UNAVAILABLE',
    );
  if (hello.founding !== mine.founding && !inCluster)
    return refuse(`${hello.broker} and ${self} were started with different --peers, --shards or --replicas`);
  const agreedAddress = members.get(hello.broker) ?? '';
  if (agreedAddress === '' || agreedAddress === hello.grpcAddress || knowsBetter) return outdatedRefusal(hello, mine);
  const elsewhere = `${self} knows ${hello.broker} at ${agreedAddress}, not at ${hello.grpcAddress}`;
  if (!inCluster)
    return refuse(
      `${elsewhere}. Without its data, run "vedette cluster remove ${hello.broker}", and then start it with an empty directory and --join`,
      'ALREADY_EXISTS',
    );
  return refuse(
    `${elsewhere}. The new address counts when the old one is down, and the other brokers have a majority. If they have none, correct their --peers`,
    MOVING,
  );
}

/** The reason to refuse a broker that cannot read the formats of the cluster, or null. */
export function outdatedRefusal(hello: Pick<PeerHello, 'broker' | 'features'>, mine: PeerHello): RefusalReason | null {
  const missing = unreadable(mine.features?.enabled ?? [], hello.features);
  if (missing.length === 0) return null;
  const { broker } = hello;
  if (unreadable(REQUIRED_FEATURES, hello.features).length > 0)
    return {
      code: 'FAILED_PRECONDITION',
      reason: `${broker} runs vedette 0.6.0 or older, which cannot be in one cluster with the version of ${mine.broker}. Stop all brokers that are so old, upgrade them, and start them again with the same data directories. To upgrade without a stop, go to 0.7.0 first`,
    };
  return {
    code: 'FAILED_PRECONDITION',
    reason: `${broker} runs an older version of vedette, which cannot read the formats of this cluster (${missing.join(', ')}). Upgrade ${broker} and start it again with the same data directory, or run "vedette cluster remove ${broker}"`,
  };
}

/** '' means that the cluster is not known yet. */
function differ(a: ClusterId | '', b: ClusterId | ''): boolean {
  return a !== '' && b !== '' && a !== b;
}
