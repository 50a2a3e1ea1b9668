// Says how a running service stands in the list of its host.
import type { SnapshotFrom } from 'xstate';
import type { HostService } from '../../../../core/data/model/host-service.ts';
import type { serviceMachine } from '../../../../machines/service.ts';
import type { PlannedService } from './plan.ts';

export type ServiceSnapshot = SnapshotFrom<typeof serviceMachine>;

export function shownOf(plan: PlannedService, { value, context }: ServiceSnapshot): HostService {
  const { name, port, found } = plan;
  const { failure, trouble } = context;
  const isProbed = value.watch === 'probed';
  const state = value.watch === 'read' ? 'read' : 'found';
  const service: HostService = { name, port, state, ...(isProbed && { downOnly: true }) };
  if (found === null) return { ...service, down: true, reason: 'It has stopped.' };
  if (trouble !== '') return { ...service, reason: trouble, ...(value.health !== 'up' && { down: true }) };
  if (failure === null) return service;
  const { kind, message, remedy } = failure;
  if (kind === 'refused') return { ...service, state: 'refused', reason: message, ...(remedy && { remedy }) };
  const reason = `The agent cannot read it: ${message}.`;
  return isProbed
    ? { ...service, reason, ...(found.remedy && { remedy: found.remedy }) }
    : { ...service, reason, down: true };
}
