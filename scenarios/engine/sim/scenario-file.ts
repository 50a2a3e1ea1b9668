// Reads and writes scenario files. A file describes a run completely: running it again has the same trace. The format is YAML (or JSON, which
// is also YAML):
//
//   version: 1
//   name: a leader dies
//   seed: 17
//   cluster: { brokers: 3 }
//   for: 10s
//   steps:
//     - { at: 1s, fault: crash, target: leader, for: 2s }
//
// The seed decides everything else: when messages arrive, which unsynced writes survive a crash, what clients request.
import { type Codec, duration, field, FieldError, list, record, text, whole } from '../fields.ts';
import { printYaml, readYaml } from '../yaml-file.ts';
import type { DiskOptions, NetworkOptions, SimOptions, WorkloadOptions } from './options.ts';
import { clusterFields, type ClusterOptions, diskFields, networkFields, workloadFields } from './options-fields.ts';
import { type Ending, groupName, memberName, type Schedule, type Step } from './schedule.ts';
import { ending, step } from './schedule-fields.ts';

export interface SimScenario {
  readonly name: string;
  readonly options: SimOptions;
  readonly schedule: Schedule;
}

const VERSION = 1;

interface FileShape {
  readonly version: number;
  readonly name: string;
  readonly seed: string;
  readonly cluster: ClusterOptions;
  readonly network: NetworkOptions;
  readonly disk: DiskOptions;
  readonly workload: WorkloadOptions;
  readonly forMs: number;
  readonly acknowledgedMax: number;
  readonly steps: readonly Step[];
  readonly ending: Ending | null;
}

const version: Codec<number> = {
  read(value, path) {
    const given = whole(1, 1e6).read(value, path);
    if (given > VERSION)
      throw new FieldError(path, `${given} is newer than the version that this program supports, ${VERSION}`);
    return given;
  },
  write: (value) => value,
};

const anyText = (what: string) => text(what, (given) => (given === '' ? undefined : given), String);

/** The default of an object whose fields all have defaults. */
const presetOf = <T>(codec: Codec<T>): T => codec.read({}, []);
const optionalEnding: Codec<Ending | null> = { read: ending.read, write: (value) => value && ending.write(value) };

const file: Codec<FileShape> = record<FileShape>({
  version: field('version', version),
  name: field('name', anyText('name')),
  seed: field('seed', anyText('seed')),
  cluster: field('cluster', clusterFields, presetOf(clusterFields)),
  network: field('network', networkFields, presetOf(networkFields)),
  disk: field('disk', diskFields, presetOf(diskFields)),
  workload: field('workload', workloadFields, presetOf(workloadFields)),
  forMs: field('for', duration, 10_000),
  acknowledgedMax: field('acknowledged', whole(0, 1e6), 1e6),
  steps: field('steps', list(step), []),
  ending: field('ending', optionalEnding, null as Ending | null),
});

/** The default ending: no broker has a fault in the second phase. */
const plainEnding = (size: number): Ending => {
  const core = Array.from({ length: size }, (_, member) => member);
  return { core, others: core.map(() => 'well') };
};

const noFaults: SimOptions['faults'] = { intervalMeanMs: 0, durationMeanMs: 0, weights: {} };

/** Checks that all named brokers and groups exist. */
function checkNames({ cluster, steps, ending: last }: FileShape): void {
  const size = cluster.members + cluster.spares;
  const { core, others } = last ?? plainEnding(size);
  if (new Set(core).size !== size || core.some((member) => member >= size))
    throw new FieldError(['ending', 'core'], `must have each of the ${size} brokers once, in any order`);
  if (others.length !== size)
    throw new FieldError(['ending', 'others'], `must have a state for each of the ${size} brokers`);
  steps.forEach((each, at) => {
    const { field: name, members, groups } = namedBy(each);
    const member = members.find((one) => one >= size);
    if (member !== undefined)
      throw new FieldError(['steps', at, name], `there is no ${memberName(member)}; the last one is broker-${size}`);
    const group = groups.find((one) => one >= cluster.groups);
    if (group !== undefined)
      throw new FieldError(
        ['steps', at, name],
        `there is no ${groupName(group)}; the last group is ${groupName(cluster.groups - 1)}`,
      );
  });
}

interface Named {
  readonly field: string;
  readonly members: readonly number[];
  readonly groups: readonly number[];
}

function namedBy(step: Step): Named {
  if (step.fault === 'partition') return { field: 'groups', members: step.groups.flat(), groups: [] };
  if (step.fault === 'network') return { field: 'target', members: [step.link.from, step.link.to], groups: [] };
  const members = step.targets.flatMap((target) => (target.type === 'member' ? [target.member] : []));
  const groups = step.targets.flatMap((target) => (target.type === 'leader' ? [target.group] : []));
  const named = step.fault === 'membership' || (step.fault === 'disk' && step.group !== null) ? [step.group ?? 0] : [];
  return { field: 'target', members, groups: [...groups, ...named] };
}

/** @param path for messages. @throws VedetteError INVALID_ARGUMENT that names the line and the field, and suggests a valid word. */
export function parseScenario(source: string, path: string): SimScenario {
  const read = readYaml(
    source,
    path,
    (value, fieldPath) => {
      const found = file.read(value, fieldPath);
      checkNames(found);
      return found;
    },
    file.schema,
  );
  const { name, seed, cluster, network, disk, workload, forMs: safetyMs, acknowledgedMax, steps } = read;
  return {
    name,
    options: { seed, ...cluster, network, disk, faults: noFaults, workload, safetyMs, acknowledgedMax },
    schedule: { steps, ending: read.ending ?? plainEnding(cluster.members + cluster.spares) },
  };
}

/** @param comment lines at the beginning of the file. */
export function printScenario({ name, options, schedule }: SimScenario, comment: readonly string[] = []): string {
  const { seed, network, disk, workload, safetyMs: forMs, acknowledgedMax } = options;
  const { steps, ending: last } = schedule;
  const plain = file.write({
    version: VERSION,
    name,
    seed,
    cluster: options,
    network,
    disk,
    workload,
    forMs,
    acknowledgedMax,
    steps,
    ending: last,
  });
  return printYaml(plain, comment);
}
