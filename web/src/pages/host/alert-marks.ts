// Alerts of a host, as they are drawn on its charts.
import type { AlertMark } from '../../charts/line-marks.ts';
import { activeAlerts, type Alert, pastAlerts, type Rule } from '../../store/alerts.ts';
import type { Table } from '../../store/host-rows.ts';
import { metricOf } from '../../store/metrics.ts';
import { serverNow } from '../../stream/connection.ts';
import type { HostChart } from './host-charts.ts';

export function marksOf({ watch, onAxis }: HostChart, hostId: string, table: Table): AlertMark[] {
  if (watch === undefined) return [];
  const { selector } = metricOf(watch);
  // A rule may watch the devices instead of their total.
  const selectors = [selector, selector.replace('.host.io', '.io')];
  return marksOfRules(hostId, ({ metric }) => selectors.includes(metric)).map((mark) => ({
    ...mark,
    threshold: onAxis?.(mark.threshold, table) ?? mark.threshold,
  }));
}

/** The marks on the chart of one metric. The chart of a counter shows its rate, so only rules about the rate count there. */
export const marksOfMetric = (name: string, isCounter: boolean, hostId: string): AlertMark[] =>
  marksOfRules(hostId, ({ metric, fn }) => metric.split('{')[0] === name && (fn === 'rate') === isCounter);

export function marksOfRules(hostId: string, isCharted: (rule: Rule) => boolean): AlertMark[] {
  const isShown = ({ hostId: alertHost, firedMs, ruleNow }: Alert) =>
    alertHost === hostId && firedMs > 0 && ruleNow !== null && isCharted(ruleNow);
  return [...activeAlerts(), ...pastAlerts()].filter(isShown).map(({ ruleNow, state, firedMs, sinceMs, text }) => {
    const endMs = state === 'ended' ? sinceMs : serverNow();
    return { threshold: ruleNow?.threshold ?? 0, text, fired: [firedMs / 1000, endMs / 1000] };
  });
}
