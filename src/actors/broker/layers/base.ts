// The lowest layer of a broker: its ports, a clock that knows how far it can be trusted, and the broker's own chart.
import { BehaviorSubject } from 'rxjs';
import type { BrokerId, ClusterId } from '../../../core/base/ids.ts';
import type { Stops } from '../../../streams/stops.ts';
import { checkFounding } from '../../cluster/control/founding-settings.ts';
import type { BrokerPorts } from '../broker.ts';
import { type CheckedClock, createCheckedClock } from '../checked-clock.ts';
import { createLifecycle, type Lifecycle } from '../lifecycle.ts';

export interface BaseLayer {
  readonly broker: BrokerPorts & { readonly clock: CheckedClock };
  readonly stops: Stops;
  /** The brokers that create the cluster together. */
  readonly founders: readonly BrokerId[];
  /** Null until the cluster is founded. */
  readonly clusterId: BehaviorSubject<ClusterId | null>;
  readonly lifecycle: Lifecycle;
}

export function startBase(ports: BrokerPorts, stops: Stops): BaseLayer {
  const { id, identity, inspector } = ports;
  const clock = stops.add(createCheckedClock(ports));
  const founders = checkFounding(identity.identity.founding);
  const clusterId = new BehaviorSubject<ClusterId | null>(identity.identity.cluster || null);
  const lifecycle = createLifecycle({ id, clusterId: () => clusterId.value, clock, inspector });
  return { broker: { ...ports, clock }, stops, founders, clusterId, lifecycle };
}
