// Limits of the services that an agent finds on its host.
import { KIB } from './units.ts';

export const services = {
  /** The services in the list of one host, and their size. The later ones are left out. */
  listMax: 64,
  listBytesMax: 32 * KIB,
  /** The characters of a name and of a reason. Longer ones are cut. */
  nameMax: 64,
  reasonMax: 300,
  /** The characters of a remedy. A longer one is left out, because a part of a command may do harm. */
  remedyMax: 1_000,
  /** An agent sends its list with the first heartbeat after a change, and again at this interval. */
  repeatMs: 20_000,
} as const;
