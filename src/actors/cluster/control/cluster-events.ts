// The events in the state of the control group, collected again only after the state has changed.
import type { Observable } from 'rxjs';
import { type AgreedEvent, agreedEvents } from '../../../core/features/control/agreed-events.ts';
import { consume } from '../../../streams/channel.ts';
import type { ControlGroup } from './control-group.ts';

export interface ClusterEvents {
  /** Oldest first. */
  readonly all: () => readonly AgreedEvent[];
  readonly changes: Observable<void>;
}

export function createClusterEvents({ state, changes }: Pick<ControlGroup, 'state' | 'changes'>): ClusterEvents {
  let events: readonly AgreedEvent[] | null = null;
  consume(changes, () => {
    events = null;
  });
  return { all: () => (events ??= agreedEvents(state)), changes };
}
