// Tells whoever saves a silence or a receiver which of the active alerts it selects.
import { type AgreedAlert, alertId } from '../../../core/alerts/alert-log.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Json } from '../../base/api/table/json.ts';

export function matching(
  alerts: readonly AgreedAlert[],
  isSelected: (alert: AgreedAlert) => boolean,
): Json<'Matching'> {
  const selected = alerts.filter(isSelected);
  return {
    count: selected.length,
    of: alerts.length,
    alerts: selected.slice(0, limits.alerts.matchesShown).map((alert) => ({ id: alertId(alert), text: alert.text })),
  };
}
