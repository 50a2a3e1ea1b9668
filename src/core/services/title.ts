// The titles of services have a table of their own, which is small enough for the first page.
import { TITLES } from '../../../gen/services/titles.ts';

/** Returns the name itself for an exporter, or for a service that only a newer agent knows. */
export const titleOfService = (name: string): string => (Object.hasOwn(TITLES, name) && TITLES[name]) || name;
