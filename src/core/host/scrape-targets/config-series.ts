// The series with which an agent tells the brokers about its --scrape-config. They belong to the agent's host.
import { limits } from '../../base/limits.ts';
import type { TargetLabels } from './target-state.ts';
import { quoteLabel } from '../../base/text/escapes.ts';

/** 1, with the label `error`, while the file has a problem; otherwise 0. */
export const CONFIG_ERROR = 'vedette_scrape_config_error';
/** One series for each of `external_labels`, with the labels `name` and `value`. */
export const EXTERNAL_LABEL = 'vedette_external_label';

const quoted = (text: string): string => quoteLabel(text.replaceAll('\0', '?'));

export function configPage(problem: string, externalLabels: TargetLabels): string {
  return [
    `# TYPE ${CONFIG_ERROR} gauge`,
    `${CONFIG_ERROR}{error=${quoted(problem.slice(0, limits.jobs.valueLengthMax))}} ${Number(problem !== '')}`,
    `# TYPE ${EXTERNAL_LABEL} gauge`,
    ...Object.entries(externalLabels).map(
      ([name, value]) => `${EXTERNAL_LABEL}{name=${quoted(name)},value=${quoted(value)}} 1`,
    ),
  ].join('\n');
}
