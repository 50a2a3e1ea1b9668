// Draws a life in which machines with equal targets are renamed (model/namesakes.ts), with the cluster and the faults of the seed's first life.
import { drawLife, type Life } from './draw-life.ts';

/** The model knows neither hours that pass at once, nor wrong clocks, nor alerts. */
const LEFT_OUT: readonly unknown[] = ['suspend', 'clock', 'acknowledge'];

export function drawNamesakes(seed: number): Life {
  const { name, cluster, simulation, workload, steps } = drawLife(seed);
  return {
    name,
    seed,
    cluster: { ...cluster, config: undefined },
    simulation,
    workload: { hosts: workload['hosts'], metrics: 1, untidy: [] },
    for: '25s',
    steps: steps.filter(({ fault }) => !LEFT_OUT.includes(fault)),
    expect: [{ 'names-match-model': true }],
  };
}
