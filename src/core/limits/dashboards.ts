// Limits of dashboards and annotations. See limits.ts.
import { KIB, MIB } from './units.ts';

export const dashboards = {
  /** Dashboards in a cluster, and the characters of all together. More are refused. They do not count as `control.documents`. */
  stored: { max: 2_000, lengthMax: 16 * MIB },
  panelsMax: 100,
  /** As many as Explore can show. */
  queriesPerPanelMax: 12,
  /** Characters in the name of a dashboard, in the title of a panel, and in a description. */
  nameLengthMax: 100,
  titleLengthMax: 200,
  descriptionLengthMax: 2_000,
  windowMinMs: 10_000,
  windowMaxMs: 3_650 * 24 * 60 * 60 * 1000,
} as const;

export const annotations = {
  /** Annotations in a cluster, and the characters of all together. Beyond that, the oldest are deleted. They do not count as `control.documents`. */
  stored: { max: 20_000, lengthMax: 8 * MIB },
  textLengthMax: 2_000,
  /** Characters in all names and globs of an annotation. */
  hostsLengthMax: 32 * KIB,
  /** A later time is refused: it is probably in the wrong unit, and would never be the oldest. */
  aheadMaxMs: 366 * 24 * 60 * 60 * 1000,
  /** The annotations in an answer, unless the request has a `limit`. */
  listed: 1_000,
  /** After this time, an annotation is answered without warnings about unknown hosts. */
  hostsDeadlineMs: 1_000,
} as const;
