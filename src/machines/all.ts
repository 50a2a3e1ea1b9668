// Every statechart, for `vedette statechart`. A process that runs some of them imports only those.
import type { AnyStateMachine } from 'xstate';
import { agentMachine } from './agent.ts';
import { evidenceMachine } from './alert-evidence.ts';
import { alertMachine } from './alert.ts';
import { brokerMachine } from './broker.ts';
import { childProcessMachine } from './child-process.ts';
import { containerEngineMachine } from './container-engine.ts';
import { hostPlanMachine } from './host-plan.ts';
import { hostSessionMachine } from './host-session.ts';
import { memoryMachine } from './memory.ts';
import { onDemandProcessMachine } from './on-demand-process.ts';
import { outageMachine } from './outage.ts';
import { outboxMachine } from './outbox.ts';
import { overloadMachine } from './overload.ts';
import { paceMachine } from './pace.ts';
import { partWriterMachine } from './part-writer.ts';
import { peerLinkMachine } from './peer-link.ts';
import { raftMachine } from './raft/raft-machine.ts';
import { redisConnectionMachine } from './redis-connection.ts';
import { reportSessionMachine } from './report-session.ts';
import { rowWriterMachine } from './row-writer.ts';
import { serviceMachine } from './service.ts';
import { subscriptionMachine } from './subscription.ts';
import { threadPoolMachine } from './thread-pool.ts';
import { viewerSubscriptionMachine } from './viewer-subscription.ts';

export const ALL_CHARTS: readonly AnyStateMachine[] = [
  agentMachine,
  evidenceMachine,
  alertMachine,
  brokerMachine,
  childProcessMachine,
  containerEngineMachine,
  hostPlanMachine,
  hostSessionMachine,
  memoryMachine,
  onDemandProcessMachine,
  outageMachine,
  outboxMachine,
  overloadMachine,
  paceMachine,
  partWriterMachine,
  peerLinkMachine,
  raftMachine,
  redisConnectionMachine,
  reportSessionMachine,
  rowWriterMachine,
  serviceMachine,
  subscriptionMachine,
  threadPoolMachine,
  viewerSubscriptionMachine,
];
