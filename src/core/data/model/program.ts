// A program is all processes of a host that have the same name and the same place: a container, a unit of systemd, or neither.
// In Kubernetes, the place is a container of a workload, in all its pods on the host.

export const PROGRAM_CPU = 'process.cpu.usage';
export const PROGRAM_MEMORY = 'process.memory.usage';
export const PROGRAM_NAME = 'process.executable.name';
export const UNIT_NAME = 'systemd.unit';
export const CONTAINER_NAME = 'container.name';
export const NAMESPACE_NAME = 'k8s.namespace.name';
export const WORKLOAD_NAME = 'k8s.workload.name';
/** The name of the rest of a host. It has no place. */
export const OTHER = 'other';

type Labels = Readonly<Record<string, string>>;

/** The labels of a unit or of a container, with sorted keys, or no label. */
export type Place = Labels;

/** Returns the labels with sorted keys. */
export function programLabels(name: string, place: Place): Labels {
  if (Object.hasOwn(place, CONTAINER_NAME)) return { ...place, [PROGRAM_NAME]: name };
  return { [PROGRAM_NAME]: name, ...place };
}

/** Such as `shop/checkout`; '' outside of Kubernetes. */
export const workloadName = (namespace = '', workload = ''): string => workload && `${namespace}/${workload}`;

/** The name of the workload, container or unit in these labels; '' if there is none. */
export const placeName = (labels: Labels): string =>
  workloadName(labels[NAMESPACE_NAME], labels[WORKLOAD_NAME]) || (labels[CONTAINER_NAME] ?? labels[UNIT_NAME] ?? '');

export const isOther = (labels: Labels): boolean => labels[PROGRAM_NAME] === OTHER && placeName(labels) === '';
