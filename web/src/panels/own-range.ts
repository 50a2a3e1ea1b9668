// The time range of a panel that has a `window` or a `shift`. Days, weeks and months are those of the browser.
import {
  type CalendarUnit,
  isNoTime,
  type TimeSpan,
  timeSpanOf,
} from '../../../src/core/features/saved-dashboards/time-span.ts';
import type { Range, TimeView } from '../charts/time-view.ts';
import { dayAndTime, spanText } from '../parts/format.ts';
import type { PanelSettings } from './panel-spec.ts';

type Settings = Pick<PanelSettings, 'window' | 'shift'>;

/** 1 is Monday, and 7 is Sunday. Some browsers do not tell. */
const firstWeekday = (): number =>
  (new Intl.Locale(navigator.language) as { getWeekInfo?(): { firstDay: number } }).getWeekInfo?.().firstDay ?? 1;

/** @param later 1 for the start of the next one. */
function startOf(date: Date, unit: CalendarUnit, later: number): number {
  const year = date.getFullYear();
  const month = date.getMonth();
  if (unit === 'h') return date.setMinutes(0, 0, 0) + later * 3_600_000;
  if (unit === 'y') return new Date(year + later, 0).getTime();
  if (unit === 'M') return new Date(year, month + later).getTime();
  const days = unit === 'd' ? later : 7 * later - ((date.getDay() + 7 - firstWeekday()) % 7);
  return new Date(year, month, date.getDate() + days).getTime();
}

function before(time: number, { seconds, days, months, whole }: TimeSpan, isEnd = false): number {
  const date = new Date((time - seconds) * 1000);
  if (days + months > 0) {
    // A month before 31 March is the last day of February.
    const last = new Date(date.getFullYear(), date.getMonth() - months + 1, 0);
    date.setFullYear(last.getFullYear(), last.getMonth(), Math.min(date.getDate(), last.getDate()) - days);
  }
  return (whole === undefined ? date.getTime() : startOf(date, whole, Number(isEnd))) / 1000;
}

function spanOf(text = ''): TimeSpan | null {
  const span = timeSpanOf(text);
  return span === null || isNoTime(span) ? null : span;
}

/** As in Grafana, a panel follows a zoom, and then has only its shift. A paused page is not zoomed. */
const isZoomed = ({ range, window }: TimeView): boolean => Math.abs(range()[1] - range()[0] - window()) >= 0.01;

export function ownRange(panel: Settings, page: TimeView): Range {
  const window = isZoomed(page) ? null : spanOf(panel.window);
  const shift = spanOf(panel.shift);
  const to = page.range()[1];
  const from = window === null ? page.range()[0] : Math.min(to - 1, before(to, window));
  if (shift === null) return [from, to];
  const end = before(to, shift, true);
  const start = before(from, shift);
  // Two days of one month may be the same day of another.
  return [start < end ? start : end - (to - from), end];
}

/** The cursor and a zoom mean the same place in a shifted panel as in the others. */
export function ownView(panel: Settings, page: TimeView): TimeView {
  const range = () => ownRange(panel, page);
  const offset = () => (panel.shift === undefined ? 0 : page.range()[1] - range()[1]);
  const moved = (given: Range | null, by: number): Range | null => given && [given[0] + by, given[1] + by];
  const isPlain = () => panel.shift === undefined && spanOf(panel.window)?.whole === undefined;
  return {
    ...page,
    range,
    liveWindow: () => (isPlain() ? Math.round(range()[1] - range()[0]) : null),
    cursor: () => (page.cursor() === null ? null : (page.cursor() ?? 0) - offset()),
    setCursor: (time) => page.setCursor(time === null ? null : time + offset()),
    dragged: () => moved(page.dragged(), -offset()),
    setDragged: (given) => page.setDragged(moved(given, offset())),
    zoom: (given) => page.zoom(moved(given, offset()) ?? given),
  };
}

/** A variable may have any value. */
export const rangeProblems = (panel: Settings): string[] =>
  (['window', 'shift'] as const).flatMap((field) =>
    panel[field] && timeSpanOf(panel[field]) === null
      ? `Its ${field} is ignored: "${panel[field]}" is no duration such as 24h.`
      : [],
  );

/** Such as `last 24 h, 7 d earlier`; empty if the panel has the range of the page. */
export function rangeText(panel: Settings, page: TimeView): string {
  const window = isZoomed(page) ? null : spanOf(panel.window);
  const shift = spanOf(panel.shift);
  if (window?.whole !== undefined || shift?.whole !== undefined) {
    const [from = '', to = ''] = ownRange(panel, page).map((time) => dayAndTime(time * 1000));
    return shift === null ? `since ${from}` : `${from} to ${to}`;
  }
  const words = (text = '') =>
    spanText(text.replace(/^now-/, '')).replace(/^(\d+)([wMy])$/, (_, count: string, unit: 'w' | 'M' | 'y') => {
      return `${count} ${{ w: 'week', M: 'month', y: 'year' }[unit]}${count === '1' ? '' : 's'}`;
    });
  return [window && `last ${words(panel.window)}`, shift && `${words(panel.shift)} earlier`].filter(Boolean).join(', ');
}
