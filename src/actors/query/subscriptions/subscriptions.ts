// All subscriptions of a broker.
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import type { ClusterEvents } from '../../cluster/control/cluster-events.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Reader } from '../reader/reader.ts';
import { createSelections } from './selection.ts';
import { withWarnings } from './stream-warnings.ts';
import { openSubscription } from './subscription.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface Subscriptions extends Pick<MonitorService, 'subscribe'> {
  readonly count: number;
  /** Ends all subscriptions with UNAVAILABLE, and refuses new ones. */
  stop(): void;
}

export interface SubscriptionsPorts extends ActorPorts {
  readonly directory: Directory;
  readonly readers: ShardReaders;
  readonly reader: Pick<Reader, 'frames'>;
  readonly schemas: SchemaCache;
  readonly clusterEvents: ClusterEvents;
  readonly config: () => ClusterConfig;
  readonly queries: () => QueryPool;
}

export function createSubscriptions(ports: SubscriptionsPorts): Subscriptions {
  const { directory, readers, schemas, clusterEvents, clock, random, inspector, config } = ports;
  const subscriptions = new Map<number, { close(error: VedetteError): void }>();
  const selections = createSelections(schemas.intern);
  let lastId = 0;
  let stopped = false;

  function startSubscription(...[request, sink, { forwarded }]: Parameters<Subscriptions['subscribe']>): void {
    const cluster = directory.clusterId;
    if (stopped) throw unavailable('this broker is stopping');
    if (cluster === null) throw unavailable('the cluster is not founded yet');
    const perBrokerMax = config()['subscriptions.perBrokerMax'];
    if (subscriptions.size >= perBrokerMax)
      throw new VedetteError(
        'RESOURCE_EXHAUSTED',
        `${directory.self} has ${subscriptions.size} subscriptions; the limit is ${perBrokerMax}`,
      );
    const id = ++lastId;
    let ended = false;
    const subscription = openSubscription({
      machineId: `${directory.self}/subscription/${id}`,
      request,
      sink: request.warnings ? withWarnings(ports.queries(), clock, request, sink) : sink,
      forwarded,
      directory,
      cluster,
      readers,
      reader: ports.reader,
      selections,
      schemas,
      clusterEvents,
      clock,
      random,
      inspector,
      backfillMaxMs: config()['subscriptions.backfillMaxMs'],
      ended: () => {
        ended = true;
        subscriptions.delete(id);
      },
    });
    if (!ended) subscriptions.set(id, subscription);
  }

  return {
    subscribe(request, sink, context) {
      try {
        startSubscription(request, sink, context);
      } catch (error) {
        if (!(error instanceof VedetteError)) throw error;
        sink.close(error);
      }
    },
    get count() {
      return subscriptions.size;
    },
    stop() {
      stopped = true;
      for (const subscription of [...subscriptions.values()])
        subscription.close(unavailable('this broker is stopping'));
    },
  };
}
