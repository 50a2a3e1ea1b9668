// Reads temperatures from hwmon or, if there is none, from thermal zones. Some sensors, such as those in disks, are slow or hang.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { IsolatedRead } from '../../../base/stores/disk/isolated-reads.ts';
import { namesIn, readWord } from './files.ts';
import { readEvery } from './less-often.ts';
import { watchPaths } from './path-watch.ts';

export interface Temperature {
  /** Unique on this host, e.g. `coretemp/Package id 0`. */
  readonly sensor: string;
  readonly celsius: number;
}

interface Sensor {
  readonly name: string;
  readonly file: string;
}

/** A driver may be loaded after the agent has started. */
const SEARCH_EVERY_MS = 5 * 60_000;

/** @param root the directory with /sys. @returns a function that takes the monotonic time and returns the latest readings. */
export function watchTemperatures(root: string, readNumbers: IsolatedRead): (now: Millis) => readonly Temperature[] {
  const search = readEvery(SEARCH_EVERY_MS, () => findSensors(`${root}/sys/class`));
  const readPaths = watchPaths(readNumbers);
  /** A sensor that has answered keeps its series while it sleeps or hangs. */
  const answered = new Set<string>();
  return (now) => {
    const sensors = search(now);
    return readPaths(sensors, now).flatMap(({ word, hangs }, at) => {
      const sensor = sensors[at]?.name ?? '';
      const celsius = hangs ? Number.NaN : Number.parseInt(word ?? '', 10) / 1_000;
      if (!Number.isNaN(celsius)) answered.add(sensor);
      return answered.has(sensor) ? [{ sensor, celsius }] : [];
    });
  };
}

function findSensors(classes: string) {
  const found = hwmonSensors(`${classes}/hwmon`);
  const sensors = found.length > 0 ? found : thermalZones(`${classes}/thermal`);
  const seen = new Map<string, number>();
  return sensors.slice(0, limits.agent.temperaturesMax).map(({ name, file }) => {
    const count = (seen.get(name) ?? 0) + 1;
    seen.set(name, count);
    return { name: count === 1 ? name : `${name} #${count}`, key: file, path: Buffer.from(file).toString('latin1') };
  });
}

function hwmonSensors(directory: string): Sensor[] {
  return numbered(directory, /^hwmon(\d+)$/).flatMap((entry) => {
    const path = `${directory}/${entry}`;
    const chip = readWord(`${path}/name`) || entry;
    return numbered(path, /^temp(\d+)_input$/).map((input) => {
      const number = input.slice(0, -'_input'.length);
      return { name: `${chip}/${readWord(`${path}/${number}_label`) || number}`, file: `${path}/${input}` };
    });
  });
}

const thermalZones = (directory: string): Sensor[] =>
  numbered(directory, /^thermal_zone(\d+)$/).map((zone) => ({
    name: readWord(`${directory}/${zone}/type`) || zone,
    file: `${directory}/${zone}/temp`,
  }));

/** The names that match, in the order of the number in the pattern's group. */
function numbered(directory: string, pattern: RegExp): string[] {
  const numberOf = (name: string) => Number(pattern.exec(name)?.[1]);
  return namesIn(directory)
    .filter((name) => pattern.test(name))
    .sort((a, b) => numberOf(a) - numberOf(b));
}
