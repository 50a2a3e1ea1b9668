// Samples the host at every interval, and adds the row to the queue on disk.
import { describeError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { vedette } from '../../core/data/proto/proto.ts';
import { pack } from '../../core/data/model/series-codec.ts';
import type { Clock, Timer } from '../../streams/time/clock.ts';
import type { SampleQueue } from '../base/stores/queue/queue.ts';
import type { Collector, Sample } from './collector.ts';
import type { SchemaTable } from './schema-table.ts';

export interface Recorder {
  readonly rows: number;
  stop(): void;
}

export interface RecorderPorts {
  readonly clock: Clock;
  readonly collector: Collector;
  readonly queue: SampleQueue;
  readonly schemas: SchemaTable;
  readonly intervalMs: Millis;
  /** Called when a row was added to the queue. */
  readonly recorded: (sample: Sample) => void;
  readonly warn: (message: string) => void;
}

export function addToQueue({ queue, schemas }: Pick<RecorderPorts, 'queue' | 'schemas'>, sample: Sample): void {
  const schemaId = schemas.idOf(sample.series);
  const { timestamp } = sample;
  const row = vedette.v1.QueuedRow.encode({ schemaId, timestampMs: timestamp, packed: pack(sample.values) }).finish();
  queue.append(row, 1, timestamp, schemas.isDurable(schemaId));
}

/**
 * Samples are taken when the wall clock is at a multiple of the interval, and have exactly that timestamp. So the rows of all hosts line up,
 * and the times compress well. A sample that is late by more than half an interval, because the process was paused, gets its real time.
 */
export function startRecorder(ports: RecorderPorts): Recorder {
  const { clock, collector, intervalMs } = ports;
  let timer: Timer | null = null;
  let stopped = false;
  let rows = 0;
  let failing = false;

  /** Schedules the next sample. Timers may fire slightly early, but two samples must not get the same time, unless the clock was set back. */
  function schedule(lastTimestamp: Millis): void {
    const now = clock.now();
    const from = lastTimestamp - now < intervalMs ? Math.max(now, lastTimestamp) : now;
    const next = (Math.floor(from / intervalMs) + 1) * intervalMs;
    timer = clock.after(next - now, () => sampleAt(next));
  }

  function sampleAt(instant: Millis): void {
    if (stopped) return;
    const now = clock.now();
    const onTime = now >= instant - intervalMs / 2 && now - instant <= intervalMs / 2;
    try {
      record(onTime ? instant : now);
      if (failing) ports.warn('sampling works again');
      failing = false;
    } catch (error) {
      // Keep trying: the problem may be temporary. Logged once, not every second.
      if (!failing) ports.warn(`could not record a sample: ${describeError(error)}`);
      failing = true;
    }
    schedule(instant);
  }

  function record(timestamp: Millis): void {
    const sample = collector.collect(timestamp);
    addToQueue(ports, sample);
    rows++;
    ports.recorded(sample);
  }

  // Rates need an earlier reading, so the first sample is dropped.
  collector.collect(clock.now());
  schedule(clock.now());
  return {
    get rows() {
      return rows;
    },
    stop() {
      stopped = true;
      timer?.cancel();
    },
  };
}
