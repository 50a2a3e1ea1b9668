// Limits of dashboards and annotations. See limits.ts.
import { KIB, MIB } from './units.ts';

export const dashboards = {
  /** Dashboards in a cluster, and the characters of all together. More are refused. They do not count as `control.documents`. */
  stored: { max: 2_000, lengthMax: 16 * MIB },
  /** One dashboard as JSON, which must fit into a request and into an entry of the log. A larger one is refused. */
  bytesMax: 960 * KIB,
  /** Panels and rows in a dashboard, its variables, and the queries of a panel. More are refused. */
  panelsMax: 2_000,
  variablesMax: 100,
  queriesPerPanelMax: 100,
  /** The items of other lists, such as the choices of a variable or the overrides of a panel. More are refused. */
  itemsMax: 2_000,
  /** The instructions of all different regular expressions in a dashboard. More are refused; a panel of Grafana is then not drawn. */
  regexSizesMax: 200_000,
  /** The characters that the translation of a dashboard of Grafana copies, as for a panel that takes the queries of another. More are refused. */
  copiesLengthMax: 8 * MIB,
  /** The levels of rows and tabs in a dashboard of Grafana. More are refused. */
  nestedSectionsMax: 20,
  /** Characters in the name of a dashboard, in the title of a panel, and in a description. */
  nameLengthMax: 100,
  titleLengthMax: 200,
  descriptionLengthMax: 2_000,
  /** The time range that a dashboard opens with. */
  windowMinMs: 10_000,
  windowMaxMs: 3_650 * 24 * 60 * 60 * 1000,
} as const;

export const annotations = {
  /** Annotations in a cluster, and the characters of all together. Beyond that, the oldest are deleted. They do not count as `control.documents`. */
  stored: { max: 20_000, lengthMax: 8 * MIB },
  /** The same for each token that is not an admin's. Beyond that, its own oldest are deleted. If more of its requests wait at a broker, they are refused. */
  ofToken: { max: 2_000, lengthMax: 800 * KIB, waitingMax: 1_000 },
  /** Characters in the text of an annotation, and in all its names and globs. More are refused. */
  textLengthMax: 2_000,
  hostsLengthMax: 32 * KIB,
  /** A later time is refused: it is probably in the wrong unit, and would never be the oldest. */
  aheadMaxMs: 366 * 24 * 60 * 60 * 1000,
  /** The annotations in an answer, unless the request has a `limit`. */
  listed: 1_000,
  /** After this time, an annotation is answered without warnings about unknown hosts. */
  hostsDeadlineMs: 1_000,
} as const;
