// Implements --connections: which programs of this host talk to which addresses, and which of them wait. Brokers follow these waits from
// host to host (core/waits).
import { describeError } from '../../../core/errors.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { SOCKETS } from '../../../core/waits/series.ts';
import { FIELDS, groupSockets, type SocketList, type Unanswered } from '../../../core/waits/socket-list.ts';
import type { ContainerNames } from '../host/container-names.ts';
import { NO_LABELS } from '../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import { createPeerSeries } from './peer-series.ts';
import { createSocketOwners } from './socket-owners.ts';

export interface ConnectionPorts {
  readonly listSockets: () => Promise<SocketList>;
  /** The directory with /proc, /sys and /etc. */
  readonly root: string;
  readonly names: ContainerNames;
  /** Takes the reason why nothing is reported, or ''. */
  readonly report: (problem: string) => void;
}

const { scanEveryMs, quickScanEveryMs, pausePerSocketMs, socketsMax } = limits.connections;
/** A sample may come a little early. */
const EARLY_MS = 100;
/** After the number of waits has changed, scans are quick for this time. */
const QUICK_FOR_MS = 15_000;

export function watchConnections({ listSockets, root, names, report }: ConnectionPorts): Watcher {
  const withOwners = createSocketOwners(root, names);
  const series = createPeerSeries();
  /** Null unless the last scan has succeeded. */
  let sockets: number | null = null;
  let unanswered: Unanswered = new Map();
  let changedAt = Number.NEGATIVE_INFINITY;
  let nextAt = Number.NEGATIVE_INFINITY;

  async function scan(now: Millis): Promise<void> {
    nextAt = Number.POSITIVE_INFINITY;
    try {
      const list = await listSockets();
      const counted = groupSockets(list, unanswered);
      if (counted.unanswered.size !== unanswered.size) changedAt = now;
      unanswered = counted.unanswered;
      series.update(now, await withOwners(counted.groups, now));
      sockets = list.numbers.length / FIELDS.length;
      report('');
    } catch (error) {
      sockets = null;
      report(describeError(error));
    }
    const everyMs = now - changedAt < QUICK_FOR_MS ? quickScanEveryMs : scanEveryMs;
    nextAt = now + Math.max(everyMs, pausePerSocketMs * (sockets ?? socketsMax)) - EARLY_MS;
  }

  return {
    addTo(builder, now) {
      if (now >= nextAt) void scan(now);
      if (sockets === null) return;
      builder.add(SOCKETS, NO_LABELS, sockets, true);
      series.addTo(builder);
    },
  };
}
