// With --log-patterns: counts the new lines that match each pattern. A counter is there from the start, so a rule sees its first line.
//
// Invariant: each range begins where the last one has ended, so no line counts twice unless the clock is set back. While lines are missed, `log.patterns.ok` is 0.
import { limits } from '../../../../core/base/limits.ts';
import type { FoundLine } from '../../../../core/host/log-search/lines.ts';
import type { Pattern } from '../../../../core/host/log-search/patterns.ts';
import { DEBUG } from '../../../../core/host/log-search/priorities.ts';
import { scopeOf, type Sources } from '../../../../core/host/log-search/scope.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import { labelSets, NO_LABELS } from '../../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import { type LogPorts, readLogs } from './read-logs.ts';

const { countMs, settleMs, countBytesMax, countLinesMax } = limits.logSearch;
const named = labelSets('log.pattern');

function sourcesOf(patterns: readonly Pattern[]): Sources {
  if (patterns.some(({ units, containers }) => units.length + containers.length === 0))
    return { units: [], containers: [] };
  return {
    units: patterns.flatMap(({ units }) => units),
    containers: patterns.flatMap(({ containers }) => containers),
  };
}

export function countPatterns(
  ports: LogPorts & { readonly warn: (message: string) => void },
  patterns: readonly Pattern[],
): Watcher {
  const { clock } = ports;
  const report = createProblemLog('counting log patterns', ports);
  const scope = scopeOf(ports.allowed, sourcesOf(patterns));
  const cost = patterns.reduce((sum, pattern) => sum + pattern.cost, 0);
  const totals = new Map(patterns.map((pattern) => [pattern, 0]));
  let countedToMs = clock.now();
  let dueAt = clock.monotonic() + countMs;
  let isOk = true;

  async function count(): Promise<void> {
    const fromMs = countedToMs + 1;
    const toMs = clock.now() - settleMs;
    countedToMs = toMs;
    // The clock was set back.
    if (toMs < fromMs) return;
    const matched = new WeakMap<FoundLine, Pattern[]>();
    function accepts(line: FoundLine, text: string): boolean {
      const whole = { ...line, text };
      const matching = patterns.filter((pattern) => pattern.matches(whole));
      matched.set(line, matching);
      return matching.length > 0;
    }
    const { lines, hasMore, problems } = await readLogs(ports, {
      fromMs,
      toMs,
      scope,
      text: '',
      priority: DEBUG,
      limit: countLinesMax,
      bytesMax: countBytesMax,
      readBytesMax: countBytesMax,
      test: { cost, accepts },
    });
    for (const line of lines)
      for (const pattern of matched.get(line) ?? []) totals.set(pattern, (totals.get(pattern) ?? 0) + 1);
    const problem = hasMore ? `more than ${countLinesMax} lines match at a time` : (problems[0] ?? '');
    isOk = problem === '';
    report(problem && `${problem}. The counts are too low`);
  }

  return {
    addTo(builder, now) {
      if (now >= dueAt) {
        dueAt = Number.POSITIVE_INFINITY;
        void count().then(() => (dueAt = now + countMs));
      }
      for (const [{ name }, total] of totals) builder.add('log.matches', named(name), total, true);
      builder.add('log.patterns.ok', NO_LABELS, Number(isOk), true);
    },
  };
}
