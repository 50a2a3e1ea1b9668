// Finds out whether the agent scrapes a cAdvisor of its own machine, such as that of a kubelet. In PromQL, the agent's
// `container.memory.usage` has the name of one of its series, so a sum would count each container twice.
import { remembered } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { ANY_BOOT, type CounterFile } from '../host/counter-file.ts';
import { keeps } from '../scrape/keeps.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import type { NodeMetrics } from '../scrape/scraper.ts';

interface Ports {
  readonly hostId: string;
  readonly clock: Pick<Clock, 'monotonic'>;
  /** After a restart, queries still see the series of the last scrape. So the finding is kept. */
  readonly file: CounterFile;
  readonly nodeMetrics?: NodeMetrics | undefined;
}

const SHARED = 'container_memory_usage_bytes';
const LINE_START = `\n${SHARED}{`;
/** PromQL looks back this far for a sample. */
const KEPT_MS: Millis = 5 * 60_000;

export function findCadvisor({ hostId, clock, file, nodeMetrics }: Ports) {
  let isSaved = file.load(ANY_BOOT).trim() === 'true';
  let foundUntil = isSaved ? clock.monotonic() + KEPT_MS : Number.NEGATIVE_INFINITY;
  const isLocal = ({ isLoopback, labels }: ScrapedTarget): boolean =>
    isLoopback || labels['instance'] === hostId || labels['node'] === hostId;
  const watch = remembered(
    (target: ScrapedTarget): ScrapedTarget => ({
      ...target,
      async *read(...request) {
        let before = '\n';
        for await (const piece of target.read(...request)) {
          const hasLine =
            piece.includes(LINE_START) || (before + piece.slice(0, LINE_START.length)).includes(LINE_START);
          if (hasLine && keeps(target, [SHARED])) foundUntil = clock.monotonic() + KEPT_MS + target.intervalMs;
          before = (before + piece.slice(-LINE_START.length)).slice(-LINE_START.length);
          yield piece;
        }
      },
    }),
  );
  const beside: NodeMetrics['beside'] = (targets) =>
    (nodeMetrics?.beside(targets) ?? targets).map((target) => (isLocal(target) ? watch(target) : target));
  return {
    nodeMetrics: { read: nodeMetrics?.read, beside },
    hasCadvisor(): boolean {
      const isFound = clock.monotonic() < foundUntil;
      if (isFound !== isSaved) file.save(ANY_BOOT, String(isFound));
      isSaved = isFound;
      return isFound;
    },
  };
}
