// Finds the results of a panel that are drawn as buckets.
import { hasHistograms } from '../histograms.ts';
import type { PanelSettings } from '../panel-spec.ts';
import { labelOf, type Result } from '../results.ts';
import { asClassic } from './native-buckets.ts';

/** True if the panel draws the buckets of this result's native histograms, and not their counts. */
export const wantsBuckets = ({ format, type }: Result, { kind }: PanelSettings): boolean =>
  (kind === 'heatmap' && type === 'values') || format === 'heatmap';

const isClassic = ({ series }: Result) => series.every(({ labels }) => labelOf(labels, 'le') !== '');

/** Gives these results `format: heatmap`. Classic buckets have other bounds than native ones, so they give way to those. */
export function withBuckets(results: readonly Result[], panel: PanelSettings): Result[] {
  const wanted = results.filter((result) => wantsBuckets(result, panel));
  const converted = wanted.some(({ series }) => series.some(hasHistograms)) ? asClassic(wanted) : [];
  return results.map((given) => {
    const native = converted[wanted.indexOf(given)];
    if (panel.kind !== 'heatmap' || (!native && (panel.likeGrafana || !isClassic(given)))) return native ?? given;
    // The unit of a heat map is that of its rows.
    return { ...(native ?? given), format: 'heatmap', unit: panel.unit || (given.boundUnit ?? given.unit) };
  });
}
