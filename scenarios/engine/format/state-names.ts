// The names of all states in the statecharts, so that scenarios with a wrong one are refused.
import { agentMachine } from '../../../src/machines/agent.ts';
import { alertMachine } from '../../../src/machines/alert.ts';
import { brokerMachine } from '../../../src/machines/broker.ts';
import { childProcessMachine } from '../../../src/machines/child-process.ts';
import { hostSessionMachine } from '../../../src/machines/host-session.ts';
import { memoryMachine } from '../../../src/machines/memory.ts';
import { onDemandProcessMachine } from '../../../src/machines/on-demand-process.ts';
import { overloadMachine } from '../../../src/machines/overload.ts';
import { paceMachine } from '../../../src/machines/pace.ts';
import { partWriterMachine } from '../../../src/machines/part-writer.ts';
import { peerLinkMachine } from '../../../src/machines/peer-link.ts';
import { raftMachine } from '../../../src/machines/raft/raft-machine.ts';
import { redisConnectionMachine } from '../../../src/machines/redis-connection.ts';
import { reportSessionMachine } from '../../../src/machines/report-session.ts';
import { rowWriterMachine } from '../../../src/machines/row-writer.ts';
import { subscriptionMachine } from '../../../src/machines/subscription.ts';
import { viewerSubscriptionMachine } from '../../../src/machines/viewer-subscription.ts';
import { didYouMean } from '../../../src/core/base/text/did-you-mean.ts';
import { type Codec, FieldError, text } from '../fields.ts';

interface StateNode {
  readonly states: Readonly<Record<string, StateNode>>;
}

const namesIn = ({ states }: StateNode): string[] =>
  Object.entries(states).flatMap(([name, state]) => [name, ...namesIn(state)]);

const charts: readonly { readonly root: StateNode }[] = [
  agentMachine,
  alertMachine,
  brokerMachine,
  childProcessMachine,
  hostSessionMachine,
  memoryMachine,
  onDemandProcessMachine,
  overloadMachine,
  paceMachine,
  partWriterMachine,
  peerLinkMachine,
  raftMachine,
  redisConnectionMachine,
  reportSessionMachine,
  rowWriterMachine,
  subscriptionMachine,
  viewerSubscriptionMachine,
];
const names = [...new Set(charts.flatMap(({ root }) => namesIn(root)))].sort();

/** A state such as `leader`, or a path such as `leader.serving`. */
export const stateName: Codec<string> = {
  ...text(
    'state',
    (given) => (given.split('.').every((name) => names.includes(name)) ? given : undefined),
    String,
    names,
  ),
  schema: { type: 'string' },
};

/** Patterns that tell which chart an id or a glob refers to. If none matches, it may be any chart. */
const chartsById: readonly (readonly [RegExp, { readonly root: StateNode }])[] = [
  [/\/raft\//, raftMachine],
  [/\/alert\//, alertMachine],
  [/\/host\//, hostSessionMachine],
  [/\/peer\//, peerLinkMachine],
  [/^agent\//, agentMachine],
  [/\/broker$/, brokerMachine],
  [/\/memory$/, memoryMachine],
  [/\/overload$/, overloadMachine],
  [/\/pace$/, paceMachine],
  [/\/storage$/, redisConnectionMachine],
];

const pathsIn = ({ states }: StateNode): string[] =>
  Object.entries(states).flatMap(([name, state]) => [name, ...pathsIn(state).map((path) => `${name}.${path}`)]);

/** @throws FieldError if these statecharts have no such state. */
export function checkState(
  { machine, state }: { readonly machine: string; readonly state: string },
  path: readonly (string | number)[],
): void {
  const chart = chartsById.find(([pattern]) => pattern.test(machine))?.[1];
  const validNames = (chart === undefined ? charts : [chart]).flatMap(({ root }) => [
    ...namesIn(root),
    ...pathsIn(root),
  ]);
  if (!validNames.includes(state))
    throw new FieldError(
      path,
      `is ${state}, which is not a state of ${machine}${didYouMean(state, [...new Set(validNames)])}`,
    );
}
