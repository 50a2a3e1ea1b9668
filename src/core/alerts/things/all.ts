// The built-in rules about the things that an agent watches itself. Those about services are in ../service-rules.ts.
import { OF_CONTAINERS } from './containers.ts';
import { OF_DISKS } from './disks.ts';
import type { Entry } from './entry.ts';
import { OF_PROGRAMS } from './programs.ts';
import { OF_SCRIPTS } from './scripts.ts';
import { OF_UNITS } from './units.ts';

export const THING_RULES: ReadonlyMap<string, Entry> = new Map(
  Object.entries<Entry>({ ...OF_CONTAINERS, ...OF_UNITS, ...OF_PROGRAMS, ...OF_SCRIPTS, ...OF_DISKS }),
);
