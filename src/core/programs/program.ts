// A program is all processes of a host that have the same name and the same place: a container, a unit of systemd, or neither.

export const PROGRAM_CPU = 'process.cpu.usage';
export const PROGRAM_MEMORY = 'process.memory.usage';
export const PROGRAM_NAME = 'process.executable.name';
export const UNIT_NAME = 'systemd.unit';
export const CONTAINER_NAME = 'container.name';
/** The name of the rest of a host. It has no place. */
export const OTHER = 'other';

type Labels = Readonly<Record<string, string>>;

/** The label of a unit or of a container, or no label. */
export type Place = Labels;

/** Returns the labels with sorted keys. */
export function programLabels(name: string, place: Place): Labels {
  if (Object.hasOwn(place, CONTAINER_NAME)) return { ...place, [PROGRAM_NAME]: name };
  return { [PROGRAM_NAME]: name, ...place };
}

/** The name of the container or unit in these labels; '' if there is none. */
export const placeName = (labels: Labels): string => labels[CONTAINER_NAME] ?? labels[UNIT_NAME] ?? '';

export const isOther = (labels: Labels): boolean => labels[PROGRAM_NAME] === OTHER && placeName(labels) === '';
