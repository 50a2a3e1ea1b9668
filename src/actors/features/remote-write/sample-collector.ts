// Collects the next samples of a shard into a draft of requests for remote write, and knows how far they are sent. It reads the log, and the
// history files where the log has a gap (filed-gap.ts).
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type FilteredLabels, WriteRequestDraft } from '../../../core/data/protocols/encode-write-request.ts';
import { SentSeries } from '../../../core/data/protocols/sent-series.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { RunningRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { Gap, ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { BrokerHistory } from '../../storage/history/broker-history.ts';
import { type FiledGap, notSent, openFiledGap } from './filed-gap.ts';
import type { FinishedDraft } from './request-sender.ts';

/** The last entry that was sent, and the time before which all entries were sent. The time is 0 if it is not known. */
export type SentPosition = readonly [index: LogIndex, coveredMs: Millis];

export interface SampleCollector {
  /** Adds the next samples to the draft. Tells the chart `taken` when the draft is large or old enough to be sent. */
  take(): void;
  /** Returns the draft, and begins a new one. The position moves when the draft is sent. */
  finishDraft(): FinishedDraft;
  position(): SentPosition;
  /** True while a gap is sent from the files. Then only the time of the position moves, and not its index. */
  isInFiles(): boolean;
  lagMs(): Millis;
  isLagKnown(): boolean;
  stop(): void;
}

type History = Pick<BrokerHistory, 'samples' | 'hosts'>;

export interface SampleCollectorPorts {
  readonly shard: Shard;
  /** Null if the broker keeps no history. */
  readonly history: History | null;
  readonly filtered: FilteredLabels | undefined;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

interface Owner {
  /** Reads the entries after `start`. The collector closes it. */
  readonly reader: ShardReader;
  readonly start: SentPosition;
  readonly machine: RunningRowWriter;
  readonly signal: AbortSignal;
}

const { samplesPerRequest, collectMs } = limits.remoteWrite;

const positionOf = ({ position, coveredMs }: ShardReader): SentPosition => [position, coveredMs];

export function createSampleCollector(ports: SampleCollectorPorts, owner: Owner): SampleCollector {
  const { shard, history, clock, warn } = ports;
  const { reader, machine, signal } = owner;
  let position = owner.start;
  const sent = new SentSeries(position[1]);
  let draft = new WriteRequestDraft();
  let filing: FiledGap | null = null;
  let timer: Timer | null = null;
  /** The timestamp of the oldest entry whose rows were read but not sent; null if there is none. */
  let waitingSince: Millis | null = null;

  function take(): void {
    if (filing !== null) return filing.fill(draft);
    for (let next = reader.peek(); next !== null && draft.samples < samplesPerRequest; next = reader.peek()) {
      if (next.kind === 'entry') {
        sent.addEntry(next.entry, draft);
        if (draft.samples > 0) waitingSince ??= next.entry.stampMs;
      } else if (draft.samples > 0) return machine.sendEvent('taken');
      // Without its start, a gap could mean the whole history.
      else if (history === null || next.gap.fromMs === 0) warn(notSent(shard.id, next.gap));
      else return beginFiles(history, next.gap);
      reader.take();
      // Move past a gap (entries that have left the log) now, so that it is not reported again if the next request fails.
      if (draft.samples === 0) position = positionOf(reader);
    }
    if (draft.samples >= samplesPerRequest) return machine.sendEvent('taken');
    if (reader.isBehind) return reader.readMore();
    if (draft.samples > 0) return takeWhenOld();
    position = positionOf(reader);
    waitingSince = null;
    if (machine.failures() > 0) machine.sendEvent('idle');
  }

  /** The labels are sent once for all rows of a request, so a draft waits until it has the rows of `collectMs`. */
  function takeWhenOld(): void {
    const waited = clock.now() - (waitingSince ?? 0);
    // If a clock was wrong, the time of an entry may be far ahead.
    if (waited >= collectMs || waited < -collectMs) return machine.sendEvent('taken');
    timer ??= clock.after(collectMs - waited, () => {
      timer = null;
      machine.sendEvent('newEntries');
    });
  }

  /** The reader stays before the gap until the files have been sent. */
  function beginFiles(files: History, gap: Gap): void {
    filing = openFiledGap(gap, ports, { history: files, sent, machine, signal, reached, ended: endFiles });
    waitingSince = gap.fromMs;
    filing.fill(draft);
  }

  function reached(timeMs: Millis): void {
    waitingSince = timeMs;
    position = [position[0], timeMs];
  }

  function endFiles(): void {
    filing = null;
    reader.take();
    position = positionOf(reader);
  }

  function finishDraft(): FinishedDraft {
    timer?.cancel();
    timer = null;
    const end = filing === null ? positionOf(reader) : position;
    const requests = draft.requests(ports.filtered);
    draft = new WriteRequestDraft();
    return {
      requests,
      sent() {
        position = end;
        if (filing === null) waitingSince = null;
      },
    };
  }

  return {
    take,
    finishDraft,
    position: () => position,
    isInFiles: () => filing !== null,
    lagMs: () => (waitingSince === null ? 0 : Math.max(0, clock.now() - waitingSince)),
    isLagKnown: () => waitingSince !== null || !reader.isBehind,
    stop() {
      timer?.cancel();
      reader.close();
    },
  };
}
