// Every statechart, for `vedette statechart`. A process that runs some of them imports only those.
import type { AnyStateMachine } from 'xstate';
import { agentMachine } from '../../../machines/agent.ts';
import { evidenceMachine } from '../../../machines/alert-evidence.ts';
import { alertMachine } from '../../../machines/alert.ts';
import { brokerMachine } from '../../../machines/broker.ts';
import { childProcessMachine } from '../../../machines/child-process.ts';
import { containerEngineMachine } from '../../../machines/container-engine.ts';
import { hostPlanMachine } from '../../../machines/host-plan.ts';
import { hostSessionMachine } from '../../../machines/host-session.ts';
import { memoryMachine } from '../../../machines/memory.ts';
import { onDemandProcessMachine } from '../../../machines/on-demand-process.ts';
import { outageMachine } from '../../../machines/outage.ts';
import { outboxMachine } from '../../../machines/outbox.ts';
import { overloadMachine } from '../../../machines/overload.ts';
import { paceMachine } from '../../../machines/pace.ts';
import { partWriterMachine } from '../../../machines/part-writer.ts';
import { peerLinkMachine } from '../../../machines/peer-link.ts';
import { raftMachine } from '../../../machines/raft/raft-machine.ts';
import { redisConnectionMachine } from '../../../machines/redis-connection.ts';
import { reportSessionMachine } from '../../../machines/report-session.ts';
import { rowWriterMachine } from '../../../machines/row-writer.ts';
import { serviceMachine } from '../../../machines/service.ts';
import { subscriptionMachine } from '../../../machines/subscription.ts';
import { threadPoolMachine } from '../../../machines/thread-pool.ts';
import { viewerSubscriptionMachine } from '../../../machines/viewer-subscription.ts';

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
