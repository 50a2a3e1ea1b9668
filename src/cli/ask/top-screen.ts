// The screen of `vedette top`.
import { instanceName } from '../../core/base/instances.ts';
import { countText } from '../../core/base/text/units.ts';
import { bar, isShare, shorten, sparkline, valueText } from '../common/print/figures-text.ts';
import type { Paint } from '../common/print/paint.ts';
import { printable } from '../common/print/printable.ts';
import type { Json } from '../../actors/base/api/table/json.ts';
import type { Unencoded } from '../common/ask-cluster.ts';

export type TopAnswer = Unencoded<Json<'TopK'>>;

export interface TopView {
  readonly title: string;
  readonly metric: string;
  readonly unit: string;
}

/** Values over time, by host. */
export type Trend = ReadonlyMap<string, readonly number[]>;

/** A host moves up only if it exceeds the host above by this share. Otherwise hosts with similar values would keep changing places. */
const LEAD_TO_MOVE_UP = 0.05;

/** The hosts from top to bottom. Hosts that were shown before keep their order, unless one exceeds the host above by LEAD_TO_MOVE_UP. */
export function stableOrder(before: readonly string[], rows: TopAnswer['rows']): string[] {
  const values = new Map(rows.map(({ hostId, value }) => [hostId, value]));
  const valueOf = (host: string | undefined) => values.get(host ?? '') ?? Number.NEGATIVE_INFINITY;
  const places = before.filter((host) => values.has(host));
  for (const { hostId, value } of rows) {
    if (places.includes(hostId)) continue;
    const at = places.findIndex((other) => valueOf(other) < value);
    places.splice(at < 0 ? places.length : at, 0, hostId);
  }
  for (let end = places.length; end > 1; end--)
    for (let at = 1; at < end; at++) {
      const [above, below] = [valueOf(places[at - 1]), valueOf(places[at])];
      if (below - above > LEAD_TO_MOVE_UP * Math.abs(above))
        places.splice(at - 1, 2, places[at] ?? '', places[at - 1] ?? '');
    }
  return places;
}

const VALUE_WIDTH = 11;
const TREND_WIDTH = 20;
const BAR_MIN = 5;

export function topLines(
  { title, metric, unit }: TopView,
  answer: TopAnswer,
  places: readonly string[],
  trend: Trend,
  width: number,
  paint: Paint,
): string[] {
  const { rows, hostsConsidered, complete, estimateReason, incompleteReason = '' } = answer;
  const values = new Map(rows.map(({ hostId, value }) => [hostId, value]));
  const fullBar = isShare(unit, metric) ? 1 : Math.max(...rows.map(({ value }) => Math.abs(value)));
  const nameOf = (host: string) => printable(instanceName(host));
  const nameWidth = Math.min(Math.max(4, ...places.map((host) => nameOf(host).length)), Math.floor(width / 3));
  const trendWidth = Math.max(0, Math.min(TREND_WIDTH, width - nameWidth - VALUE_WIDTH - BAR_MIN - 6));
  const barWidth = Math.max(BAR_MIN, width - nameWidth - VALUE_WIDTH - trendWidth - 6);
  const lines = places.map((host) => {
    const value = values.get(host) ?? Number.NaN;
    const share = fullBar === 0 ? 0 : Math.abs(value) / fullBar;
    return [
      shorten(nameOf(host), nameWidth).padEnd(nameWidth),
      valueText(value, unit, metric).padStart(VALUE_WIDTH),
      paint('green', bar(share, barWidth).padEnd(barWidth)),
      paint('cyan', sparkline(trend.get(host) ?? [], trendWidth, isShare(unit, metric) ? [0, 1] : undefined)),
    ].join('  ');
  });
  const count = `${rows.length} of ${countText(hostsConsidered, 'host')}`;
  const fits = title.length + 2 + count.length <= width;
  // A narrow terminal shows the metric, the function and the count below each other.
  const head = fits ? [`${paint('bold', title)}  ${paint('dim', count)}`] : [...title.split(', '), paint('dim', count)];
  return [
    ...head,
    '',
    ...(lines.length === 0 ? ['no samples'] : lines),
    ...(complete ? [] : [paint('yellow', `Incomplete: ${incompleteReason}`)]),
    ...(estimateReason === undefined ? [] : [paint('yellow', `Estimate: ${estimateReason}`)]),
  ];
}
