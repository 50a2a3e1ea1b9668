// Finds the names and values of labels in files. One read of a file answers for all labels and all ranges, so its result is kept. That is
// much smaller than the list of the file's series, and has no definitions.
//
//   file and matchers ─▶ host ─▶ name of a label ─▶ each value, with the spans of time in which a series has it
import { statSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { cached } from '../../../core/cached.ts';
import type { SeriesDefinition } from '../../../core/frame.ts';
import { matchDefinitions, type Selection } from '../../../core/history/found-series.ts';
import type { SeriesRun } from '../../../core/history/series-runs.ts';
import { DERIVED_FROM_IN_PROMQL } from '../../../core/host-figures/derived.ts';
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { labelsOf } from '../../../core/prometheus/selector.ts';
import { instanceOf } from '../../../core/prometheus/series.ts';
import type { Matcher } from '../../../core/promql/syntax.ts';
import { BATCH_FILES, type CatalogQuery, OWN_LIST_HOSTS_MAX, readDefinitions } from './catalog.ts';
import { Kept } from './kept.ts';
import { inCondition } from './selection.ts';
import { definitionOf } from './stored-runs.ts';

/** The spans of one label at one host. Each has a value, and two times: of the first sample and of the last one. */
interface Spans {
  readonly values: readonly string[];
  readonly times: readonly Millis[];
}

type FileTexts = ReadonlyMap<string, ReadonlyMap<string, Spans>>;

/** Estimates of the heap. A span takes several times as much until its file is finished. */
const [SPAN_BYTES, LABEL_BYTES, TEXT_BYTES] = [24, 200, 24];
const UNFINISHED_FACTOR = 4;

const kept = new Kept<FileTexts>(() => limits.history.labelBytes);

/** Collects the labels of the series of one file. */
class TextsBuilder {
  /** By host, name and value: the start and the end of each span. */
  readonly #hosts = new Map<string, Map<string, Map<string, Millis[]>>>();
  /** All hosts share one copy of a text. */
  readonly #texts = new Map<string, string>();
  bytes = 0;

  add(host: string, series: SeriesDefinition, fromMs: Millis, toMs: Millis): void {
    const ofHost = cached(this.#hosts, host, () => new Map());
    for (const labels of [labelsOf(series), instanceOf(host)])
      for (const [name, value] of Object.entries(labels)) {
        const values = cached(ofHost, name, () => this.#count(LABEL_BYTES, new Map()));
        const times = values.get(value);
        if (times !== undefined) this.#widen(times, fromMs, toMs);
        else values.set(this.#shared(value), this.#count(SPAN_BYTES, [fromMs, toMs]));
      }
  }

  finish(): FileTexts {
    const spansOf = (values: ReadonlyMap<string, Millis[]>): Spans => ({
      values: [...values].flatMap(([value, times]) => new Array<string>(times.length / 2).fill(value)),
      times: [...values.values()].flat(),
    });
    return mapValues(this.#hosts, (ofHost) => mapValues(ofHost, spansOf));
  }

  /** The spans stay ascending and apart. One that the new span overlaps is joined with it. */
  #widen(times: Millis[], fromMs: Millis, toMs: Millis): void {
    let first = 0;
    for (let high = times.length / 2; first < high; ) {
      const middle = (first + high) >>> 1;
      if ((times[2 * middle + 1] ?? 0) < fromMs) first = middle + 1;
      else high = middle;
    }
    const at = 2 * first;
    let end = at;
    while (end < times.length && (times[end] ?? 0) <= toMs) end += 2;
    if (end === at) return void times.splice(at, 0, fromMs, this.#count(SPAN_BYTES, toMs));
    times[at] = Math.min(fromMs, times[at] ?? 0);
    times[at + 1] = Math.max(toMs, times[end - 1] ?? 0);
    if (end > at + 2) times.splice(at + 2, end - at - 2);
  }

  #shared(text: string): string {
    return cached(this.#texts, text, () => this.#count(TEXT_BYTES + text.length, text));
  }

  #count<Value>(bytes: number, value: Value): Value {
    this.bytes += bytes;
    return value;
  }
}

const mapValues = <From, To>(map: ReadonlyMap<string, From>, change: (value: From) => To): Map<string, To> =>
  new Map(Array.from(map, ([key, value]) => [key, change(value)]));

type VisitMarks = (
  paths: readonly string[],
  visit: (path: string, runs: readonly SeriesRun[]) => void,
) => Promise<void>;

/** @param add gets each value of `label`, or for null each name, perhaps several times. It returns false to end the search. */
export function createTextFinder<Query extends Selection & { readonly label: string | null }>(
  query: Query,
  add: (text: string) => boolean,
) {
  const { label, startMs, endMs } = query;
  // The matchers that every list implies are dropped, so that all lists share one read. The matcher for derived series stays.
  const isImplied = (one: Matcher) =>
    one.op === '!=' &&
    one.value === '' &&
    [label, '__name__'].includes(one.label) &&
    one.label !== DERIVED_FROM_IN_PROMQL;
  const matchers = query.matchers.filter((one) => one.label !== 'instance' && !isImplied(one));
  const skipsEmpty = query.matchers.some((one) => one.label === label && isImplied(one));
  const key = JSON.stringify(matchers);
  const since = new Map(query.hosts.map(({ host, sinceMs }) => [host as string, Math.max(startMs, sinceMs)]));
  let isFull = false;

  function answerFrom(texts: FileTexts): void {
    for (const [host, ofHost] of texts) {
      const fromMs = since.get(host);
      if (fromMs === undefined) continue;
      const isInRange = ({ times }: Spans, at: number) =>
        (times[2 * at] ?? 0) <= endMs && (times[2 * at + 1] ?? 0) >= fromMs;
      const own = label === null ? undefined : ofHost.get(label);
      own?.values.forEach((value, at) => {
        if (isInRange(own, at) && !(skipsEmpty && value === '')) isFull ||= !add(value);
      });
      for (const [name, spans] of label === null ? ofHost : [])
        if (spans.values.some((_, at) => isInRange(spans, at))) isFull ||= !add(name);
    }
  }

  /** Answers from what is kept. Returns the other files. */
  function unknownOf(paths: readonly string[], keysOf: (path: string) => readonly string[]): string[] {
    return paths.filter((path) => {
      const texts = keysOf(path).reduce<FileTexts | undefined>((found, one) => found ?? kept.get(one), undefined);
      if (texts !== undefined) answerFrom(texts);
      return texts === undefined;
    });
  }

  /** @param as the key under which the texts are kept; null if they are not those of a whole file. */
  function finish(builder: TextsBuilder, as: string | null): void {
    const texts = builder.finish();
    answerFrom(texts);
    if (as !== null) kept.set(as, texts, builder.bytes);
  }

  async function read(connection: DuckDBConnection, files: CatalogQuery, keyOf: (path: string) => string) {
    let builders = files.paths.map(() => new TextsBuilder());
    let isWhole = true;
    for await (const listed of readDefinitions(connection, files)) {
      const matches = matchDefinitions(matchers);
      for (const { texts, hosts, numbers } of listed) {
        const { series } = definitionOf(...texts);
        for (const [at, host] of matches(series) ? hosts.entries() : [])
          builders[numbers[4 * at] ?? -1]?.add(host, series, numbers[4 * at + 2] ?? 0, numbers[4 * at + 3] ?? 0);
      }
      if (UNFINISHED_FACTOR * builders.reduce((sum, { bytes }) => sum + bytes, 0) <= limits.history.labelBytes)
        continue;
      for (const builder of builders) finish(builder, null);
      if (isFull) return;
      [builders, isWhole] = [builders.map(() => new TextsBuilder()), false];
    }
    builders.forEach((builder, at) => finish(builder, isWhole ? keyOf(files.paths[at] ?? '') : null));
  }

  return {
    /** The query with the matchers that decide what is read. */
    selection: { ...query, matchers },
    async inRows(connection: DuckDBConnection, files: CatalogQuery): Promise<void> {
      if (since.size === 0) return;
      const own = since.size > OWN_LIST_HOSTS_MAX ? 'true' : inCondition('host', files.hosts);
      const unknown = unknownOf(files.paths, (path) => [`${path} true ${key}`, `${path} ${own} ${key}`]);
      const where = `${files.where} and ${own}`;
      for (let at = 0; at < unknown.length && !isFull; at += BATCH_FILES) {
        const paths = unknown.slice(at, at + BATCH_FILES);
        await read(connection, { ...files, paths, where }, (path) => `${path} ${own} ${key}`);
      }
    },
    /** @param paths files of samples, which need not be checked, as in `keptMarksIn`. */
    async inMarks(paths: readonly string[], visitMarks: VisitMarks): Promise<void> {
      const keyOf = (path: string) => `${path} ${statSync(path, { throwIfNoEntry: false })?.ctimeMs} ${key}`;
      await visitMarks(
        unknownOf(paths, (path) => [keyOf(path)]),
        (path, runs) => {
          const [builder, matches] = [new TextsBuilder(), matchDefinitions(matchers)];
          for (const { host, series, times } of runs)
            if (matches(series)) builder.add(host, series, times[0] ?? 0, times.at(-1) ?? 0);
          finish(builder, keyOf(path));
        },
      );
    },
  };
}
