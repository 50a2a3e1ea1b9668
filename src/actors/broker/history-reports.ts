// What the brokers tell each other of their history, in their load reports (overload-watch.ts).
import { isComplete } from '../../core/data/history/gaps.ts';
import type { BrokerId } from '../../core/base/ids.ts';
import type { LoadReport } from '../../streams/envelope.ts';
import type { HistoryStatus } from '../cluster/control/cluster-view.ts';
import type { BrokerHistory } from '../storage/history/broker-history.ts';

export type HistoryReport = Pick<LoadReport, 'historyGaps' | 'unconvertedFiles'>;

/** A file that waits for its conversion is no gap. */
export function historyReport(history: Pick<BrokerHistory, 'gaps' | 'unconverted'> | null): HistoryReport {
  if (history === null) return {};
  const historyGaps = history.gaps();
  const unconvertedFiles = history.unconverted();
  return {
    ...(isComplete(historyGaps) && historyGaps.acceptedFiles === 0 ? {} : { historyGaps }),
    ...(unconvertedFiles === 0 ? {} : { unconvertedFiles }),
  };
}

export function historyStatus(reports: ReadonlyMap<BrokerId, HistoryReport | null>): HistoryStatus {
  const all = [...reports.keys()].sort().map((broker) => ({ broker, ...reports.get(broker) }));
  const missingHistory = all.flatMap(({ broker, historyGaps }) => (historyGaps ? { broker, ...historyGaps } : []));
  const convertingHistory = all.flatMap(({ broker, unconvertedFiles: filesLeft }) =>
    filesLeft ? { broker, filesLeft } : [],
  );
  return {
    ...(missingHistory.length === 0 ? {} : { missingHistory }),
    ...(convertingHistory.length === 0 ? {} : { convertingHistory }),
  };
}
