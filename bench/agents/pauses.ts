// The pauses that brokers have logged and counted (src/core/data/cluster/pauses.ts).
import type { Millis } from '../../src/core/base/ids.ts';
import type { Report } from '../support/figures.ts';
import type { BrokerCounts } from './target.ts';

const LINE = /^(\S+) INFO +this broker (paused for (\d+) ms.*?)(?: \(and .*)?$/gm;
const LONGEST = 5;

export function printPauseCounts(report: Report, before: BrokerCounts, after: BrokerCounts): void {
  const counts = [...after.pauses]
    .map(([cause, count]) => [cause, count - (before.pauses.get(cause) ?? 0)] as const)
    .filter(([, count]) => count > 0);
  const text = counts.map(([cause, count]) => `${cause} ${count}`).join(', ');
  report.row('  pauses of all brokers since then', text || 'none', Object.fromEntries(counts));
}

/** A log has the longest pause of each minute, to within a tenth. @param beganMs and @param fromMs are times since 1970. */
export function printLongestPauses(report: Report, logs: ReadonlyMap<string, string>, beganMs: Millis, fromMs: Millis) {
  const pauses = [...logs].flatMap(([broker, log]) =>
    Array.from(log.matchAll(LINE), ([, time = '', text = '', ms]) => ({
      broker,
      atSeconds: Math.round((Date.parse(time) - beganMs) / 1_000),
      ms: Number(ms),
      text,
    })),
  );
  const longest = pauses.filter(({ atSeconds }) => beganMs + 1_000 * atSeconds >= fromMs).sort((a, b) => b.ms - a.ms);
  for (const [at, pause] of longest.slice(0, LONGEST).entries())
    report.row(`  longest pause ${at + 1}`, `after ${pause.atSeconds} s, ${pause.broker} ${pause.text}`, pause);
}
