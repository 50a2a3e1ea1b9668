// Fills a gap for remote write from the history files. A gap is a time whose entries left the log before they were sent, for example
// because the receiver was down for hours.
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { WriteRequestDraft } from '../../../core/data/protocols/encode-write-request.ts';
import type { SentSamples } from '../../../core/data/protocols/sent-histograms.ts';
import type { SentSeries } from '../../../core/data/protocols/sent-series.ts';
import { createPace } from '../../../streams/run-work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RunningRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { Gap } from '../../cluster/shard/shard-reader.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { type FiledSamplesPorts, readFiledSamples, type Slice } from './filed-samples.ts';

export interface FiledGap {
  /** Adds the next samples to the draft, and tells the chart `taken`. If it has none at hand, it reads more, and then tells it `newEntries`. */
  fill(draft: WriteRequestDraft): void;
}

interface FiledGapPorts {
  readonly shard: Shard;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

interface Owner {
  readonly history: FiledSamplesPorts['history'];
  readonly sent: SentSeries;
  readonly machine: Pick<RunningRowWriter, 'sendEvent' | 'fail'>;
  readonly signal: AbortSignal;
  /** Called when the gap is sent up to this time. */
  readonly reached: (timeMs: Millis) => void;
  /** Called when the whole gap is sent. */
  readonly ended: () => void;
}

const { samplesPerRequest } = limits.remoteWrite;

export function openFiledGap(gap: Gap, { shard, clock, warn }: FiledGapPorts, owner: Owner): FiledGap {
  const { history, sent, machine, signal } = owner;
  const startMs = sent.beginFiles(gap.fromMs);
  warn(
    `remote write: rows of shard ${shard.id} ${rangeOf(gap)} have left the log, and are sent from the history files; rows that arrived in that time, but are older than ${new Date(startMs).toISOString()}, are left out`,
  );
  const files = readFiledSamples({ history, shard, gap, startMs, signal, pace: createPace(clock, signal) });
  /** The slice that is being sent, and the index of its next series. */
  let slice: Slice | null = null;
  let at = 0;
  let isReading = false;

  function fill(draft: WriteRequestDraft): void {
    if (slice !== null) {
      const { found, endMs } = slice;
      if (found !== null)
        while (at < found.length && draft.samples < samplesPerRequest) sent.addFiled(found[at++] as SentSamples, draft);
      if (draft.samples > 0) return machine.sendEvent('taken');
      slice = null;
      // Slices begin before the gap, and end after it.
      owner.reached(Math.min(Math.max(endMs, gap.fromMs), gap.toMs));
    }
    if (!isReading) readSlice();
  }

  function readSlice(): void {
    isReading = true;
    files.next().then(
      (next) => {
        slice = next;
        at = 0;
        isReading = false;
        if (next?.lost) warn(notSent(shard.id, next.lost));
        if (next === null) owner.ended();
        machine.sendEvent('newEntries');
      },
      (error: unknown) => {
        isReading = false;
        if (!signal.aborted) machine.fail(unavailable(`the history cannot be read: ${describeError(error)}`));
      },
    );
  }

  return { fill };
}

/** The warning about a gap that cannot be filled. */
export const notSent = (shard: number, gap: Gap): string =>
  `remote write: rows of shard ${shard} ${rangeOf(gap)} were not sent: ${gap.reason}`;

function rangeOf({ fromMs, toMs }: Gap): string {
  const [from, to] = [fromMs, toMs].map((time) => new Date(time).toISOString());
  return fromMs === 0 ? `before ${to}` : `from ${from} to ${to}`;
}
