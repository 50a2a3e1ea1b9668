// Wire format of selections (select.ts) and selected series between brokers.
import { type Part, type PartRequest, READ_FROM } from '../compute/codec.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { vedette } from '../proto/proto.ts';
import { decodeInParts, encodeInParts } from '../proto/proto-parts.ts';
import { pack, unpack } from '../model/series-codec.ts';
import type { Work } from '../../base/work.ts';
import { partOf } from './aggregate.ts';
import type { SelectedSeries } from './evaluate.ts';
import { decodeHistograms, encodeHistograms } from './native/codec.ts';
import { isNote } from './native/notes.ts';
import { seriesUnits } from './samples.ts';
import { isKnownFunction, type Selection } from './select.ts';
import type { Matcher } from './syntax.ts';
import { unsupported } from './syntax-errors.ts';

export interface FoundSeries {
  readonly series: readonly SelectedSeries[];
  /** Rows of the range up to this time could not be read. Null if none are missing. */
  readonly missingThroughMs: Millis | null;
  /** True if the values are estimates from rollups. */
  readonly isThinned: boolean;
  /** True if a series of no host was read that may go on with a host (join-moved.ts). */
  readonly mayHaveMoved?: boolean | undefined;
}

export function encodeSelection({ request, shards, readFrom }: PartRequest<Selection>): Uint8Array {
  const { matchers, fn, parameters, rangeMs, offsetMs, atMs, steps, grouping, mayReuse = false } = request;
  return vedette.v1.SelectRequest.encode({
    matchers: [...matchers],
    fn,
    parameters: [...parameters],
    rangeMs,
    offsetMs,
    hasAt: atMs !== null,
    atMs: atMs ?? 0,
    startMs: steps.startMs,
    stepMs: steps.stepMs,
    steps: steps.count,
    shards: [...shards],
    readFrom: READ_FROM.indexOf(readFrom),
    ...(mayReuse && { mayReuse }),
    ...(request.overGaps === true && { overGaps: true }),
    ...(grouping?.k !== undefined && { k: grouping.k }),
    ...(grouping === undefined
      ? {}
      : { aggregation: grouping.op, groupsWithout: grouping.without, groupLabels: [...grouping.labels] }),
  }).finish();
}

/** @throws VedetteError INVALID_ARGUMENT if there are too many steps; UNIMPLEMENTED for an unknown function. */
export function decodeSelection(bytes: Uint8Array): PartRequest<Selection> {
  const message = vedette.v1.SelectRequest.decode(bytes);
  const { fn, parameters, rangeMs, offsetMs, hasAt, atMs, startMs, stepMs, steps, shards, readFrom } = message;
  const { aggregation: op, groupsWithout: without, groupLabels: labels } = message;
  const grouping = partOf({ op, without, labels }, message.k);
  if (!isKnownFunction(fn))
    throw unsupported(fn, 'a broker of an older release has some of the samples. Upgrade all brokers');
  const { subqueryStepsMax } = limits.promql;
  if (steps > subqueryStepsMax)
    throw invalidArgument('steps', `a selection has ${steps} steps; at most ${subqueryStepsMax} are allowed`);
  const matchers = message.matchers.map(
    ({ label, op, value }): Matcher => ({ label: label ?? '', op: (op ?? '=') as Matcher['op'], value: value ?? '' }),
  );
  return {
    request: {
      matchers,
      fn,
      parameters,
      rangeMs,
      offsetMs,
      atMs: hasAt ? atMs : null,
      steps: { startMs, stepMs, count: steps },
      ...(grouping && { grouping }),
      ...(message.mayReuse && { mayReuse: true }),
      ...(message.overGaps && { overGaps: true }),
    },
    shards,
    readFrom: READ_FROM[readFrom] ?? 'confirmed',
  };
}

export function encodeFound({
  partial: { series, missingThroughMs, isThinned, mayHaveMoved },
  missing,
}: Part<FoundSeries>): Work<Uint8Array> {
  const wrap = (some: readonly SelectedSeries[]): vedette.v1.ISelectedPart => ({
    series: some.map(({ labels, values, has, times, counts, histograms, notes }) => ({
      labels: { ...labels },
      values: pack(values),
      has,
      ...(times === undefined ? {} : { times: pack(times) }),
      ...(counts === undefined ? {} : { counts: pack(counts) }),
      ...(histograms && { histograms: encodeHistograms(histograms) }),
      ...(notes && { notes: [...notes] }),
    })),
  });
  return encodeInParts<vedette.v1.ISelectedPart, SelectedSeries>(vedette.v1.SelectedPart, series, seriesUnits, wrap, {
    hasLeft: missingThroughMs !== null,
    missingThroughMs: missingThroughMs ?? 0,
    missingShards: [...missing],
    isThinned,
    knowsFunction: true,
    ...(mayHaveMoved === true && { mayHaveMoved }),
  });
}

export function* decodeFound(bytes: Uint8Array): Work<Part<FoundSeries>> {
  const series: SelectedSeries[] = [];
  const none = new Uint8Array(0);
  const { hasLeft, missingThroughMs, missingShards, isThinned, mayHaveMoved } = yield* decodeInParts(
    vedette.v1.SelectedPart,
    bytes,
    (part) => {
      for (const { labels, values: packed, has, times, counts, histograms, notes } of part.series) {
        const values = unpack(packed ?? none);
        series.push({
          labels: labels ?? {},
          values,
          has: has ?? none,
          ...(times?.length ? { times: unpack(times) } : {}),
          ...(counts?.length ? { counts: unpack(counts) } : {}),
          ...(histograms?.length ? { histograms: decodeHistograms(histograms, values.length) } : {}),
          ...(notes?.length ? { notes: notes.filter(isNote) } : {}),
        });
      }
    },
  );
  return {
    partial: {
      series,
      missingThroughMs: hasLeft ? missingThroughMs : null,
      isThinned,
      ...(mayHaveMoved && { mayHaveMoved }),
    },
    missing: missingShards,
  };
}
