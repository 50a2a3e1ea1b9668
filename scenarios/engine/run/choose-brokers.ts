// Resolves the targets of a step to brokers. This happens once, when the step begins.
import { present } from '../../../src/core/base/assert.ts';
import type { Random } from '../../../src/streams/random.ts';
import { numberOf, type Scenario } from '../format/scenario.ts';
import type { Target } from '../format/targets.ts';
import type { Stage } from './stage.ts';
import { leaderOf, type Timeline } from './timeline.ts';

/** Returns the brokers that were chosen for these targets of the step. */
export type BrokersOf = (targets: readonly Target[]) => string[];

export interface ChoicePorts {
  readonly scenario: Scenario;
  readonly stage: Stage;
  readonly timeline: Timeline;
  readonly random: Random;
}

/** Words such as `random` avoid the brokers chosen for the step's other targets, so `[[minority], [majority]]` are two sides. */
export function chooseBrokers(
  targets: readonly Target[],
  { scenario, stage, timeline, random }: ChoicePorts,
): BrokersOf {
  const all = stage.brokers.map(({ id }) => id);
  const inZone = (zone: string) => all.filter((id) => scenario.cluster.zones[numberOf(id) - 1] === zone);
  const chosen = new Map<Target, readonly string[]>();

  function draw(from: readonly string[], count: number): string[] {
    const taken = [...chosen.values()].flat();
    const left = from.filter((id) => !taken.includes(id));
    while (left.length > count) left.splice(random.integer(0, left.length - 1), 1);
    return left;
  }

  for (const target of targets) {
    if (target.type === 'broker') chosen.set(target, [target.id]);
    if (target.type === 'zone') chosen.set(target, inZone(target.zone));
    if (target.type === 'each') chosen.set(target, present(scenario.chosen, 'a case must be chosen').brokers);
    if (target.type !== 'leader') continue;
    const leader = leaderOf(timeline, target.shard === null ? 'control' : `shard-${target.shard}`);
    if (leader !== null) chosen.set(target, [leader]);
  }
  const running = all.filter((id) => timeline.states.has(`${id}/broker`));
  const followers = running.filter((id) => id !== leaderOf(timeline, 'control'));
  for (const target of targets) {
    if (target.type === 'follower') chosen.set(target, draw(followers, 1));
    if (target.type === 'random') chosen.set(target, draw(running, 1));
    if (target.type === 'minority') chosen.set(target, draw(all, Math.floor((all.length - 1) / 2)));
    if (target.type === 'majority') chosen.set(target, draw(all, Math.floor(all.length / 2) + 1));
  }
  return (some) => [...new Set(some.flatMap((target) => chosen.get(target) ?? []))];
}
