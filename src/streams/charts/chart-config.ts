// A statechart as a config for xstate's `createMachine`, in plain JSON. Guards, actions and delays are code, so only their names remain.
import type { AnyStateMachine, AnyStateNode } from 'xstate';

export interface ChartConfig {
  readonly initial?: string;
  readonly states?: Readonly<Record<string, ChartConfig>>;
  readonly on?: Readonly<Record<string, unknown>>;
  readonly after?: Readonly<Record<string, unknown>>;
  readonly always?: unknown;
}

/** The first event of each statechart in the lists of transitions. */
export const STARTED = 'started';

/** The config as it is written. xstate runs it only with an implementation of each guard and delay. */
export function writtenConfig({ config }: AnyStateMachine): ChartConfig {
  const withoutCode = (key: string, value: unknown) => {
    if (typeof value !== 'function') return value;
    return key === 'context' || key === 'params' ? undefined : value.name;
  };
  return JSON.parse(JSON.stringify(config, withoutCode));
}

/**
 * A config that xstate starts without any implementation. It differs from the written one in two ways:
 *
 *   1. xstate takes a delay that it does not know for 0. So each timer is a plain event, with the name that xstate gives the timer's event.
 *   2. xstate fails on a guard that it does not know. So the guarded transitions that the chart takes at its start wait for STARTED.
 */
export const runnableConfig = (machine: AnyStateMachine): ChartConfig =>
  runnableState(writtenConfig(machine), machine.root, true);

/** Where a chart waits for STARTED if its initial state is a choice, in which it cannot stay. */
const USUAL_START: Readonly<Record<string, string>> = { raft: 'follower' };

function runnableState({ after = {}, ...written }: ChartConfig, node: AnyStateNode, isFirst: boolean): ChartConfig {
  const config = { ...written };
  for (const [delay, transitions] of Object.entries(after))
    config.on = { ...config.on, [`xstate.after.${delay}.${node.id}`]: transitions };
  if (isFirst && config.always !== undefined) {
    config.on = { ...config.on, [STARTED]: config.always };
    delete config.always;
  }
  const usualStart = USUAL_START[node.id];
  if (usualStart !== undefined) {
    config.on = { ...config.on, [STARTED]: `.${config.initial}` };
    config.initial = usualStart;
  }
  if (config.states === undefined) return config;
  const states = Object.entries(config.states).map(([name, state]) => {
    const isEntered = isFirst && (node.type === 'parallel' || name === config.initial);
    return [name, runnableState(state, node.states[name] as AnyStateNode, isEntered)];
  });
  return { ...config, states: Object.fromEntries(states) };
}
