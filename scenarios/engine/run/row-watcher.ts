// Subscribes to rows through the dashboard, and records what arrives. After a broken connection, it continues from the last cursor.
import type { Millis } from '../../../src/core/base/ids.ts';
import { METRIC } from './agents.ts';
import type { Stage, Viewer } from './stage.ts';

export interface RowWatcher {
  /** The timestamps of each host, in the order in which they came. */
  readonly rows: ReadonlyMap<string, readonly Millis[]>;
  /** The reasons of gaps, and the errors, that the dashboard reported. */
  readonly gaps: readonly string[];
  readonly connections: number;
  readonly delivery: 'every' | 'latest';
  /** The times at which messages with rows came. */
  readonly arrivals: readonly Millis[];
  /** Pauses or continues reading. */
  read(isReading: boolean): void;
  /** Closes the connection, and opens another one a moment later. */
  reconnect(): void;
  stop(): void;
}

interface DataMessage {
  readonly op: string;
  readonly cursor?: string;
  readonly reason?: string;
  readonly frames?: readonly {
    readonly hostId: string;
    readonly timestamps: readonly Millis[];
    readonly columns: readonly {
      readonly metric: string;
      readonly labels: Readonly<Record<string, string>>;
      readonly values: readonly (number | null)[];
    }[];
  }[];
}

const RETRY_MS = 200;
const BACKFILL_MS = 10 * 60_000;

/** @param metric a name or a glob. @param heard called with each message. */
export function startRowWatcher(
  stage: Stage,
  delivery: RowWatcher['delivery'],
  metric = METRIC,
  heard: (message: DataMessage) => void = () => {},
): RowWatcher {
  const rows = new Map<string, Millis[]>();
  const gaps: string[] = [];
  let cursor: string | null = null;
  let connections = 0;
  const arrivals: Millis[] = [];
  let isStopped = false;
  let viewer = connect();

  function connect(): Viewer {
    connections++;
    const opened = stage.openViewer();
    const again = () => {
      if (!isStopped)
        stage.clock.after(RETRY_MS, () => {
          if (!isStopped) viewer = connect();
        });
    };
    opened.messages.subscribe({ next: take, error: again, complete: again });
    const backfillMs = delivery === 'every' && cursor === null ? BACKFILL_MS : 0;
    const request = { op: 'subscribe', id: 'rows', metrics: [metric], delivery, cursor, backfillMs };
    opened.send(JSON.stringify(request));
    return opened;
  }

  function take(text: string): void {
    const message = JSON.parse(text) as DataMessage;
    heard(message);
    if (message.op === 'gap') gaps.push(message.reason ?? '');
    if (message.op === 'error') gaps.push(text);
    if ((message.frames?.length ?? 0) > 0) arrivals.push(stage.clock.monotonic());
    for (const { hostId, timestamps } of message.frames ?? []) {
      const received = rows.get(hostId) ?? [];
      rows.set(hostId, received);
      received.push(...timestamps);
    }
    if (message.cursor !== undefined && message.cursor !== '') cursor = message.cursor;
  }

  return {
    rows,
    gaps,
    get connections() {
      return connections;
    },
    delivery,
    arrivals,
    read: (isReading) => viewer.read(isReading),
    reconnect: () => viewer.close(),
    stop() {
      isStopped = true;
      viewer.close();
    },
  };
}
