// Everything that makes the picture of a panel less than the whole truth.
import { isOverTime } from '../../../src/core/features/saved-dashboards/model.ts';
import { count } from '../parts/format.ts';
import { wantsBuckets } from './heat/bucket-results.ts';
import { hasHistograms, hasNumbers } from './histograms.ts';
import { asWritten, type PanelSettings } from './panel-spec.ts';
import { numberOf, type Result } from './results.ts';

export interface Note {
  readonly text: string;
  /** `none` says that there are no series, which only a fresh answer may. */
  readonly kind: 'problem' | 'warning' | 'remark' | 'none';
}

const thousands = (amount: number) => amount.toLocaleString('en');

function noneOf({ series, type, problem, promql }: Result, panel: PanelSettings): Note[] {
  if (series.length > 0 || problem !== '' || panel.likeGrafana || panel.expectsGaps) return [];
  const when = isOverTime(panel.kind ?? 'chart') && type === 'values' ? 'in this range' : 'at this time';
  const isRate = /\b(?:i?rate|increase|i?delta|deriv)\s*\(/.test(promql);
  return [{ text: `No series ${when}.${isRate ? ' A rate needs two samples within its range.' : ''}`, kind: 'none' }];
}

function remarksOf(result: Result, panel: PanelSettings): string[] {
  const { series, omitted, type, longerRange } = result;
  const { kind = 'chart', likeGrafana, transformations = [] } = panel;
  const isDrawn = isOverTime(kind) && type === 'values';
  // The dashboards of Grafana ask for all that an exporter may have, and expect gaps.
  const drawn = isDrawn && !likeGrafana ? series.flatMap(({ samples }) => samples) : [];
  const undrawn = drawn.filter(([, text]) => !Number.isFinite(numberOf(text))).length;
  const addsUp = kind === 'stack' || kind === 'pie' || kind === 'heatmap' || transformations.length > 0;
  return [
    longerRange !== undefined && series.length > 0 && `Samples are far apart, so the range is ${longerRange / 60} min.`,
    omitted > 0 &&
      `These are the ${thousands(series.length)} largest of ${thousands(series.length + omitted)} series; ${thousands(omitted)} ${omitted === 1 ? 'is' : 'are'} left out${addsUp ? ', also of sums and shares' : ''}.`,
    undrawn > 0 && `${count(undrawn, 'value is', 'values are')} NaN or infinite, and not drawn.`,
    type === 'samples' &&
      kind !== 'table' &&
      !likeGrafana &&
      'These are raw samples. To draw them, remove the range in brackets, or add a function such as rate.',
  ].filter((note) => note !== false);
}

/** @param hasBuckets true if the panel draws the buckets of any native histogram. */
function histogramNotes(result: Result, panel: PanelSettings, hasBuckets: boolean): Note[] {
  const numbers = result.series.filter(hasNumbers).length;
  const histograms = result.series.filter(hasHistograms).length;
  if (hasBuckets && wantsBuckets(result, panel)) {
    const text = `Only native histograms are drawn. The numbers of ${count(numbers, 'series', 'series')} are left out.`;
    return numbers === 0 ? [] : [{ text, kind: 'warning' }];
  }
  if (histograms === 0) return [];
  const what =
    numbers === 0
      ? 'Each histogram is shown as its count of observations.'
      : `The result mixes numbers with histograms, which are shown as their counts (${count(histograms, 'series', 'series')}).`;
  const way = result.type === 'values' ? ' For a quantile, put histogram_quantile(0.99, …) around the query.' : '';
  return [{ text: what + way, kind: 'warning' }];
}

/** A note that all queries have is given once. Others name their query. */
export function notesOf(results: readonly Result[], panel: PanelSettings): Note[] {
  const hasBuckets = results.some((result) => wantsBuckets(result, panel) && result.series.some(hasHistograms));
  const each = results.map((result): Note[] => [
    ...(result.problem === '' ? [] : [{ text: result.problem, kind: 'problem' } as const]),
    ...noneOf(result, panel),
    ...histogramNotes(result, panel, hasBuckets),
    ...remarksOf(result, panel).map((text) => ({ text, kind: 'remark' }) as const),
    ...result.warnings.map((text) => ({ text, kind: 'warning' }) as const),
  ]);
  const isCommon = ({ text }: Note) => each.every((notes) => notes.some((other) => other.text === text));
  const own = results.flatMap((result, at) => {
    const about = result.name && result.name !== '__auto' ? result.name : asWritten(result);
    return (
      each[at]?.filter((note) => !isCommon(note)).map((note) => ({ ...note, text: `${about}: ${note.text}` })) ?? []
    );
  });
  return [...(each[0]?.filter(isCommon) ?? []), ...own];
}
