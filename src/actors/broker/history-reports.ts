// What the brokers tell each other of their history, in their load reports (overload-watch.ts).
import { isComplete } from '../../core/data/history/gaps.ts';
import type { BrokerId } from '../../core/base/ids.ts';
import type { LoadReport } from '../../streams/envelope.ts';
import type { HistoryStatus } from '../cluster/control/cluster-view.ts';
import type { BrokerHistory } from '../storage/history/broker-history.ts';

export type HistoryReport = Pick<LoadReport, 'historyGaps'>;

export function historyReport(history: Pick<BrokerHistory, 'gaps'> | null): HistoryReport {
  if (history === null) return {};
  const historyGaps = history.gaps();
  return isComplete(historyGaps) && historyGaps.acceptedFiles === 0 ? {} : { historyGaps };
}

export function historyStatus(reports: ReadonlyMap<BrokerId, HistoryReport | null>): HistoryStatus {
  const all = [...reports.keys()].sort().map((broker) => ({ broker, ...reports.get(broker) }));
  const missingHistory = all.flatMap(({ broker, historyGaps }) => (historyGaps ? { broker, ...historyGaps } : []));
  return missingHistory.length === 0 ? {} : { missingHistory };
}
