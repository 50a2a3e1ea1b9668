// A figure computes some metrics of an agent from series of another program, one scrape at a time.
//
// Invariant: a counter without a last value begins at zero. The files may have earlier values that were not found, or get them from a later import.
// After those, zero reads as a reset without growth, and any other value as a peak.
import { cached } from '../../base/cached.ts';
import type { HostMetric } from '../model/host-metrics.ts';

export type Labels = Readonly<Record<string, string>>;

/** A series of the other program, with the labels that it has in PromQL. */
export interface Input {
  readonly labels: Labels;
}

export type Output = readonly [metric: HostMetric, labels?: Labels];

/** A missing value is NaN. */
export interface Scrape {
  readonly timeMs: number;
  /** The time since the scrape before. */
  readonly seconds: number;
  /** The values of the inputs in this scrape, and in the one before. */
  readonly now: Float64Array;
  readonly before: Float64Array;
  /** The last value of each output. */
  readonly last: readonly number[];
}

export interface Figure<In extends Input = Input> {
  readonly inputs: readonly In[];
  readonly outputs: readonly Output[];
  /** Returns a value for each output. Those that are not finite are left out. */
  compute(scrape: Scrape): readonly number[];
}

type Formula<Name extends string> = readonly [
  metric: HostMetric,
  value: (of: Readonly<Record<Name, number>>, timeMs: number) => number,
  labels?: Labels,
];

/** Computes gauges from the values of one scrape. An input that the host does not have is NaN. */
export function gauges<In extends Input, Name extends string>(
  named: Readonly<Record<Name, In | undefined>>,
  formulas: readonly Formula<Name>[],
): Figure<In> {
  const entries = Object.entries<In | undefined>(named);
  const inputs = entries.flatMap(([, input]) => input ?? []);
  const places = entries.map(([name, input]) => [name, input === undefined ? -1 : inputs.indexOf(input)] as const);
  return {
    inputs,
    outputs: formulas.map(([metric, , labels = {}]) => [metric, labels]),
    compute({ now, timeMs }) {
      const values: Record<string, number> = {};
      for (const [name, at] of places) values[name] = now[at] ?? Number.NaN;
      return formulas.map(([, value]) => value(values as Record<Name, number>, timeMs));
    },
  };
}

/** Adds up gauges, such as the sizes of all page files. */
export function sums<In extends Input, Name extends string>(
  named: Readonly<Record<Name, readonly In[]>>,
  formulas: readonly Formula<Name>[],
): Figure<In> {
  const entries = Object.entries<readonly In[]>(named);
  return {
    inputs: entries.flatMap(([, inputs]) => inputs),
    outputs: formulas.map(([metric, , labels = {}]) => [metric, labels]),
    compute({ now, timeMs }) {
      const values: Record<string, number> = {};
      let at = 0;
      for (const [name, { length }] of entries) values[name] = sumOf(now.subarray(at, (at += length)));
      return formulas.map(([, value]) => value(values as Record<Name, number>, timeMs));
    },
  };
}

/** NaN if there are no values. */
function sumOf(values: Iterable<number>): number {
  let sum = Number.NaN;
  for (const value of values) if (!Number.isNaN(value)) sum = (sum || 0) + value;
  return sum;
}

/** Adds up counters by their growth, so that the total does not jump when a device appears, disappears or is reset. */
export function total<In extends Input>(inputs: readonly In[], output: Output): Figure<In> {
  return {
    inputs,
    outputs: [output],
    compute({ now, before, last: [last = Number.NaN] }) {
      if (Number.isNaN(last)) return [0];
      const growths = now.map((value, at) => (value < (before[at] ?? 0) ? value : value - (before[at] ?? 0)));
      return [last + sumOf(growths)];
    },
  };
}

/** The agent's name for a mode of the processor. */
const MODES: Labels = { irq: 'interrupt', wait: 'iowait', dpc: 'softirq', privileged: 'system' };
const modeOf = ({ labels }: Input): string => {
  const mode = labels['mode'] ?? labels['state'] ?? labels['cpu_mode'] ?? labels['system_cpu_state'] ?? '';
  return Object.hasOwn(MODES, mode) ? (MODES[mode] ?? mode) : mode;
};
const coreOf = ({ labels }: Input): string =>
  labels['cpu'] ?? labels['core'] ?? labels['cpu_logical_number'] ?? labels['system_cpu_logical_number'] ?? '';
const isIdle = (mode: string): boolean => mode === 'idle' || mode === 'iowait';

/** The modes of all inputs, and for each core the positions of its inputs in that order; -1 where one is missing. */
function coresOf(inputs: readonly Input[]): { readonly modes: string[]; readonly cores: number[][] } {
  const modes = [...new Set(inputs.map(modeOf))].sort();
  const cores = new Map<string, number[]>();
  inputs.forEach((input, at) => {
    cached(cores, coreOf(input), () => modes.map(() => -1))[modes.indexOf(modeOf(input))] = at;
  });
  return { modes, cores: [...cores.values()] };
}

/** @param inputs counters of seconds, one for each core and mode. */
export function cpuFromTimes<In extends Input>(inputs: readonly In[]): Figure<In> {
  const { modes, cores } = coresOf(inputs);
  // Windows counts interrupts also as privileged time.
  const isWindows = inputs.some(({ labels }) => labels['mode'] === 'privileged');
  const hasCores = inputs.some((input) => coreOf(input) !== '');
  const timeOutputs = modes.length > 1 ? modes.map((mode): Output => ['system.cpu.time', { 'cpu.mode': mode }]) : [];
  return {
    inputs: modes.includes('idle') ? inputs : [],
    outputs: [['system.cpu.utilization'], ['system.cpu.logical.count'], ...timeOutputs],
    compute({ now, before, last, seconds }) {
      const grown = modes.map(() => 0);
      let [present, counted] = [0, 0];
      for (const core of cores) {
        let [sum, sumBefore] = [0, 0];
        for (const at of core) {
          sum += now[at] ?? Number.NaN;
          sumBefore += before[at] ?? Number.NaN;
        }
        if (!Number.isNaN(sum)) present++;
        // A core counts only with all its modes. After a reboot, its times are those since then.
        if (Number.isNaN(sum - sumBefore)) continue;
        counted++;
        core.forEach((at, mode) => {
          const since = sum < sumBefore ? 0 : (before[at] ?? 0);
          grown[mode] = (grown[mode] ?? 0) + Math.max(0, (now[at] ?? 0) - since);
        });
      }
      if (present === 0) return [];
      const of = (mode: string) => grown[modes.indexOf(mode)] ?? 0;
      if (isWindows) grown[modes.indexOf('system')] = Math.max(0, of('system') - of('interrupt') - of('softirq'));
      // Some people keep only the idle time.
      const all = modes.length > 1 ? sumOf(grown) : counted * seconds;
      return [
        Math.max(0, 1 - (of('idle') + of('iowait')) / all),
        hasCores ? present : Number.NaN,
        ...timeOutputs.map((_, mode) => (last[2 + mode] || 0) + (grown[mode] ?? 0)),
      ];
    },
  };
}

/** @param inputs shares from 0 to 1, one for each core and mode. */
export function cpuFromShares<In extends Input>(inputs: readonly In[]): Figure<In> {
  const { modes, cores } = coresOf(inputs);
  const hasIdle = modes.includes('idle');
  return {
    inputs,
    outputs: [['system.cpu.utilization']],
    compute({ now }) {
      const busy = cores.flatMap((core) => {
        const shares = core.filter((_, mode) => isIdle(modes[mode] ?? '') === hasIdle).map((at) => now[at]);
        const sum = shares.reduce((all: number, share) => all + (share ?? Number.NaN), 0);
        return Number.isNaN(sum) ? [] : [hasIdle ? 1 - sum : sum];
      });
      return [Math.min(1, Math.max(0, sumOf(busy) / busy.length))];
    },
  };
}
