// The agent's side of `vedette count-logs`: has its newest report, and says what is not counted.
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import { services } from '../../../../core/base/limits/services.ts';
import { sites } from '../../../../core/base/limits/sites.ts';
import { OTHER_SITES, type RequestCounts } from '../../../../core/host/sites/slot.ts';
import type { Totals } from '../../../../core/host/log-counts.ts';
import type { HostService } from '../../../../core/data/model/host-service.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { sleep } from '../../../../streams/time/sleep.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { NO_LABELS } from '../../sample-builder.ts';
import type { FindCrashes } from '../units/crashes.ts';
import type { Watcher } from '../watcher.ts';
import type { Report } from './count-logs.ts';

interface Ports {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly warn: (message: string) => void;
  /** Returns the newest report as JSON, or ''. */
  readonly readReport: () => string;
  /** The unit that writes the reports. Its other alerts share a message with `logs-not-read`. */
  readonly unit?: string;
}

interface CountsWatcher extends Watcher {
  totals<Counts>(counter: 'requests' | 'failures'): Totals<Counts> | null;
  reloads(): Report['reloads'];
  /** Entries for the list of services, while logs cannot be read or judged. */
  unwatched(): HostService[];
}

/** A process that crashes soon after each start writes a few reports, too. */
const STEADY_ROUNDS = 5;
/** The time that a line may take from systemd to `vedette count-logs`. */
const JOURNAL_LAG_MS: Millis = 500;
const CRASH_LOOKS = 8;

export const sampledText = (log: string): string => `${log} has too many lines, so a sample is counted`;

type Gap = readonly [name: string, text: string];

/** What is read, but cannot be judged as it should. Each has its own name, so that a dismissal hides no other. */
function gapsOf({ unknownLogs, requests }: Report): Gap[] {
  const unknown =
    'grows, but has no lines with a method, a path and a status. Let its server write these, uncompressed';
  const gaps = unknownLogs.map((file): Gap => [file.slice(-services.nameMax), `${file} ${unknown}`]);
  const tooMany = `this host has more than ${sites.byHeaderMax} sites, and the further ones are judged together. Add a check for each important one`;
  return OTHER_SITES in (requests as RequestCounts) ? [...gaps, ['further-sites', tooMany]] : gaps;
}

export function parseReport(text: string): Report | null {
  try {
    const report = JSON.parse(text) as Report;
    return Array.isArray(report.problems) && Array.isArray(report.unknownLogs) ? report : null;
  } catch {
    return null;
  }
}

/** For an agent that may not read the journal. The next round has the lines up to now, so it waits for that. */
export const crashesInReports =
  ({ clock, readReport }: Pick<Ports, 'readReport'> & { readonly clock: Clock }): FindCrashes =>
  async (withinMs) => {
    const askedMs = clock.now();
    let report = parseReport(readReport());
    for (let looks = 0; looks < CRASH_LOOKS && report !== null && report.readMs < askedMs + JOURNAL_LAG_MS; looks++) {
      await sleep(clock, logCounts.roundMs / 2);
      report = parseReport(readReport());
    }
    return Object.entries(report?.crashes ?? {}).flatMap(([unit, atMs]) => (atMs >= askedMs - withinMs ? unit : []));
  };

export function watchCounts(ports: Ports): CountsWatcher {
  const sayProblem = createProblemLog('reading logs', ports);
  const saySample = createProblemLog('counting every log line', ports);
  let last = { text: '', at: ports.clock.monotonic() };
  const labels = ports.unit === undefined ? NO_LABELS : { 'systemd.unit.name': ports.unit };
  const startedAt = last.at;
  let workedAt: Millis | null = null;
  let report: Report | null = null;
  let problem = '';
  let gaps: readonly Gap[] = [];
  return {
    addTo(builder, now) {
      const text = ports.readReport();
      const next = text === last.text || text === '' ? null : parseReport(text);
      // The first report may be that of a process that hangs.
      if (next !== null && last.text !== '' && next.round >= STEADY_ROUNDS) workedAt = now;
      const hasStopped = now - (workedAt ?? startedAt) > logCounts.staleMs;
      if (hasStopped || workedAt !== null) builder.add('log.counts.stopped', labels, Number(hasStopped));
      if (next !== null) last = { text, at: now };
      const isSilent = now - last.at > logCounts.staleMs;
      report = isSilent ? null : (next ?? report);
      problem = hasStopped ? '"vedette count-logs" has stopped, or hangs' : (report?.problems.join('; ') ?? '');
      gaps = report === null ? [] : next === null ? gaps : gapsOf(report);
      sayProblem([problem, ...gaps.map(([, text]) => text)].filter(Boolean).join('; '));
      if (report !== null || hasStopped)
        builder.add('log.counts.ok', NO_LABELS, Number(problem === '' && gaps.length === 0));
      if (report === null) return;
      saySample(report.sampled && sampledText(report.sampled));
      builder.add('log.lines.read', NO_LABELS, report.linesRead);
      builder.add('log.lines.skipped', NO_LABELS, report.linesSkipped);
    },
    totals: <Counts>(counter: 'requests' | 'failures') =>
      report && { run: report.run, round: report.round, readMs: report.readMs, counts: report[counter] as Counts },
    reloads: () => report?.reloads,
    unwatched() {
      const found = { port: 0, state: 'found' } as const;
      const listed = gaps.map(([name, text]) => ({ ...found, name, reason: `Failures may go untold: ${text}.` }));
      const reason = `Failing requests and new failures may go untold: ${problem}.`;
      if (problem === '') return listed;
      return [{ ...found, name: 'logs', reason, remedy: 'sudo vedette install agent' }, ...listed];
    },
  };
}
