// Keeps the leader's copy of the fleet's traffic (core/alerts/inhibitions/traffic.ts). Without it, an outage only makes more messages.
import { type Traffic, TRAFFIC_QUERY, trafficOf } from '../../../core/alerts/inhibitions/traffic.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { poll, type Polling } from '../../../streams/time/poll.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { AlertContext } from '../context.ts';

const { everyMs, perHostMs } = limits.alerts.inhibitions.traffic;

export function followTraffic(ports: AlertContext): Polling & { readonly current: () => Traffic } {
  const report = createProblemLog('reading the connections of hosts', ports, LASTING_MS);
  let traffic = trafficOf([]);

  /** Resolves to the pause before the next reading. */
  async function read(signal: AbortSignal): Promise<Millis> {
    if (!ports.isLeading()) return everyMs;
    // Only an agent reports these.
    const agents = [...ports.list.hosts().values()].filter(({ addresses, kernel }) => addresses ?? kernel).length;
    if (agents === 0) return everyMs;
    const now = ports.clock.now();
    try {
      const range = { startMs: now, endMs: now, stepMs: 0 };
      const { value } = await ports.promql.query(TRAFFIC_QUERY, range, { signal, isRule: true });
      traffic = trafficOf(value.type === 'vector' ? value.series : []);
      report('');
    } catch (error) {
      report(describeError(error));
    }
    return Math.max(everyMs, agents * perHostMs);
  }

  const { stop } = poll(ports.clock, { first: everyMs, pauseMs: (ms: Millis) => ms }, read);
  return { stop, current: () => traffic };
}
