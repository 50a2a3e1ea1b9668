// Warnings that come with the result of a query.

export interface Warning {
  /**
   * - `missing`: the result lacks data, so rules must not take it for the truth.
   * - `estimate`: rollups have replaced samples that have expired or are too many.
   * - `warning`: the query probably does not do what was meant.
   * - `info`: the input was repaired.
   * - `hint`: the result is right, but another query may be the one that was meant. The API has these in `infos`.
   */
  readonly kind: 'missing' | 'estimate' | 'warning' | 'info' | 'hint';
  readonly message: string;
}

/** Adds a warning about the part of the query that begins at a position. */
export type AddWarning = (at: { readonly from: number }, kind: 'warning' | 'info', message: string) => void;

/** The start of a stream's warning about an unknown metric. */
export const NOT_REPORTED = 'PromQL warning: no host reports';

/** True if an answer of the HTTP API begins its warnings with one of the kind `missing`. */
export const lacksData = (json: string): boolean => /"warnings":\["(?!PromQL )/.test(json);

export const isMissingData = ({ kind }: Warning): boolean => kind === 'missing';

/** The messages that say that a result is an estimate, each once. */
export const estimatesIn = (warnings: readonly Warning[]): string[] => [
  ...new Set(warnings.flatMap(({ kind, message }) => (kind === 'estimate' ? message : []))),
];

/** The texts for Prometheus's HTTP API, each once. */
export const warningTexts = (warnings: readonly Warning[]): string[] => [
  ...new Set(
    warnings.flatMap(({ kind, message }) =>
      kind === 'hint' ? [] : kind === 'missing' ? message : `PromQL ${kind === 'info' ? kind : 'warning'}: ${message}`,
    ),
  ),
];

export const hintTexts = (warnings: readonly Warning[]): string[] => [
  ...new Set(warnings.flatMap(({ kind, message }) => (kind === 'hint' ? message : []))),
];
