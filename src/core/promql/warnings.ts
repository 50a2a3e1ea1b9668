// Warnings that come with the result of a query.

export interface Warning {
  /**
   * - `missing`: the result lacks data, so rules must not take it for the truth.
   * - `warning`: the query probably does not do what was meant.
   * - `info`: the input was repaired.
   */
  readonly kind: 'missing' | 'warning' | 'info';
  readonly message: string;
}

export const isMissingData = ({ kind }: Warning): boolean => kind === 'missing';

/** The texts for Prometheus's HTTP API, each once. */
export const warningTexts = (warnings: readonly Warning[]): string[] => [
  ...new Set(warnings.map(({ kind, message }) => (kind === 'missing' ? message : `PromQL ${kind}: ${message}`))),
];
