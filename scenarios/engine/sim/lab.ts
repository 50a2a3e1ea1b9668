// A simulated cluster that a user can break while it runs. The seed and the list of the user's acts determine everything, so a run can be
// repeated, rewound, and saved as a scenario file that gives the same run.
//
// One run at a time: runs share memory (arena.ts).
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { beginRun } from './arena.ts';
import { createClients } from './clients.ts';
import { createCluster } from './cluster.ts';
import type { LinkFault } from './network.ts';
import { parseScenario, printScenario } from './scenario-file.ts';
import { plainLink, type Step } from './schedule.ts';
import type { DiskTrouble } from './storage/store.ts';
import { createTrace } from './trace.ts';

/** Each fault, and the act that ends it. */
export const endings = { crash: 'start', pause: 'resume', cut: 'join', slow: 'mend' } as const;
export type LabFault = keyof typeof endings;
export type ActKind = LabFault | (typeof endings)[LabFault];

export interface Act {
  readonly atMs: Millis;
  readonly kind: ActKind;
  readonly member: number;
}

export interface LabOptions {
  readonly seed: string;
  /** Acts to be repeated, in order. */
  readonly acts?: readonly Act[];
  readonly recorder: Recorder;
  /** Called with every line of the trace. */
  readonly trace?: (line: string) => void;
}

const MEMBERS = 3;
const SLOW_FACTOR = 100;
const FOR_EVER_MS = 24 * 3_600_000;

/**
 * The latency between brokers is high, so that their messages can be seen in transit. Crashes are noticed by silence, not by a closed
 * connection.
 */
const fileOf = (seed: string): string => `
version: 1
name: from the lab
seed: ${JSON.stringify(seed)}
cluster: { brokers: ${MEMBERS} }
network: { delay-least: 22ms, delay: 2ms, close-noticed: 0 }
disk: { store: memory }
workload: { clients: 1, every: 50ms }
`;

export function createLab({ seed, acts = [], recorder, trace: line }: LabOptions) {
  beginRun();
  const scenario = parseScenario(fileOf(seed), 'lab');
  const options = { ...scenario.options, safetyMs: FOR_EVER_MS };
  const clock = createVirtualClock();
  const epoch = clock.now();
  const random = createRandom(options.seed).fork('run');
  const trace = createTrace(clock, undefined, line);
  const cluster = createCluster(options, clock, random, trace, {}, true, {}, recorder);
  cluster.checkers.forEach((checker, group) => {
    const { names, processes } = cluster;
    const chance = random.fork(`clients of ${group}`);
    createClients({ group, clock, random: chance, names, processes, checker, trace, options: options.workload });
  });
  for (let member = 0; member < cluster.size; member++) cluster.start(member);

  const done: Act[] = [];
  let coming = [...acts];
  const cuts = new Map<number, LinkFault>();
  const slow = new Map<number, DiskTrouble>();
  const othersOf = (member: number) => cluster.names.map((_, other) => other).filter((other) => other !== member);

  function perform({ kind, member }: Act): void {
    const process = cluster.process(member);
    const cut = cuts.get(member);
    const trouble = slow.get(member);
    if (kind === 'crash') cluster.crash(member);
    if (kind === 'start') cluster.start(member);
    if (kind === 'pause') process.pause();
    if (kind === 'resume') process.resume();
    if (kind === 'cut' && cut === undefined) {
      const fault: LinkFault = { cut: true, change: plainLink, touched: 0 };
      cuts.set(member, fault);
      for (const other of othersOf(member)) {
        cluster.inject(member, other, fault);
        cluster.inject(other, member, fault);
      }
    }
    if (kind === 'join' && cut !== undefined) {
      cuts.delete(member);
      for (const other of othersOf(member)) {
        cluster.lift(member, other, cut);
        cluster.lift(other, member, cut);
      }
    }
    if (kind === 'slow' && trouble === undefined) {
      const fault: DiskTrouble = { kind: 'slow', factor: SLOW_FACTOR, touched: 0 };
      slow.set(member, fault);
      process.troubleDisk(fault, 'all');
    }
    if (kind === 'mend' && trouble !== undefined) {
      slow.delete(member);
      process.mendDisk(trouble, 'all');
    }
  }

  /** Like a step of a scenario, an act comes before all other events of its moment. */
  function reach(act: Act): void {
    clock.reach(act.atMs);
    done.push(act);
    perform(act);
  }

  /** Returns the faults so far, each with its end time, which is `until` if it has not ended. */
  function faults(until: Millis) {
    return done.flatMap((act, at) => {
      const end = (endings as Partial<Record<ActKind, ActKind>>)[act.kind];
      if (end === undefined) return [];
      const ended = done.slice(at).find(({ kind, member }) => kind === end && member === act.member);
      return [{ ...act, kind: act.kind as LabFault, toMs: ended?.atMs ?? until }];
    });
  }

  return {
    epoch,
    names: cluster.names,
    /** The time since the cluster was started. */
    now: () => clock.monotonic(),
    /** Continues the run, and repeats recorded acts when their time comes. */
    advance(ms: Millis): void {
      const to = clock.monotonic() + ms;
      for (let next = coming[0]; next !== undefined && next.atMs <= to; next = coming[0]) {
        coming = coming.slice(1);
        reach(next);
      }
      clock.advanceTo(to);
    },
    /** Performs an act at the next millisecond, and forgets the recorded acts after it, because the run continues differently. */
    act(kind: ActKind, member: number): void {
      coming = [];
      // Whole milliseconds, so that a scenario file has the exact time.
      reach({ atMs: Math.floor(clock.monotonic()) + 1, kind, member });
    },
    acts: (): readonly Act[] => [...done, ...coming],
    faults,
    has(fault: LabFault, member: number): boolean {
      if (fault === 'crash') return !cluster.process(member).isUp();
      if (fault === 'pause') return cluster.process(member).isPaused();
      return fault === 'cut' ? cuts.has(member) : slow.has(member);
    },
    /** The run so far as a scenario file. */
    save(): string {
      const now = Math.ceil(clock.monotonic());
      const steps = faults(now).map(stepOf);
      const { ending } = scenario.schedule;
      return printScenario({
        name: scenario.name,
        options: { ...options, safetyMs: now },
        schedule: { steps, ending },
      });
    },
  };
}

export type Lab = ReturnType<typeof createLab>;

function stepOf({ atMs, toMs, kind, member }: Act & { readonly kind: LabFault; readonly toMs: Millis }): Step {
  const common = { atMs, forMs: toMs - atMs, targets: [{ type: 'member', member }] } as const;
  switch (kind) {
    case 'crash':
      return { ...common, fault: 'crash', moment: 'now' };
    case 'pause':
      return { ...common, fault: 'pause' };
    case 'cut':
      return { ...common, fault: 'isolate', direction: 'both' };
    case 'slow':
      return { ...common, fault: 'disk', kind: 'slow', files: 'all', group: null, factor: SLOW_FACTOR };
  }
}
