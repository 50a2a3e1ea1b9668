// Lists of label names or values. They travel as selections of series, and each name or value of the answer is a series with that one label.
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { PART_LABEL } from '../../../core/data/histograms/parts.ts';
import { labelTexts, selectSeries } from '../../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import type { FoundSeries } from '../../../core/data/promql/codec.ts';
import { addHostSeries, type HostSeriesRequest } from './host-series.ts';
import { listedLabel, ownMatchers } from './list-selections.ts';
import { rangeOf } from './thinning.ts';
import { INSTANCE_MARK, namesMark, UNMARKED } from '../../../core/data/prometheus/host-label.ts';
import { runPaced } from '../../../streams/run-work.ts';

/** True if a matching series was sent with `instance`. */
async function hasInstances({ shards, selection, reader, pace, signal }: HostSeriesRequest): Promise<boolean> {
  const selector = await runPaced(selectSeries([UNMARKED, ...selection.matchers]), pace);
  const listed = await reader.labels(shards, { selector, signal, ...rangeOf(selection) }, null, pace);
  for await (const batch of listed.batches) if (batch.includes('instance')) return true;
  return false;
}

/** @throws VedetteError INVALID_ARGUMENT if the list is too long. */
export async function readLabelList(request: HostSeriesRequest): Promise<FoundSeries> {
  const { shards, selection, selector, reader, pace, signal } = request;
  const name = listedLabel(selection);
  const { seriesMax } = limits.promql;
  const texts = new Set<string>();
  function add(some: readonly string[]): void {
    for (const text of some) texts.add(text);
    if (texts.size <= seriesMax) return;
    const what = name === null ? 'label names' : `values of ${name}`;
    throw invalidArgument('match[]', `there are more than ${seriesMax} ${what}: add match[], or query a shorter time`);
  }
  await addHostSeries(request, {
    listsOnly: true,
    hold() {},
    *add(host, labels) {
      add(labelTexts({ ...labels, ...instanceOf(host) }, name));
      yield 100;
    },
  });
  const listed = await reader.labels(shards, { selector, signal, ...rangeOf(selection) }, name, pace);
  const stored = new Set<string>();
  for await (const batch of listed.batches) for (const text of batch) stored.add(text);
  if (!namesMark(ownMatchers(selection))) {
    if (name === INSTANCE_MARK) stored.clear();
    // The stores list `instance` for every series that has a host.
    if (name === null && stored.delete(INSTANCE_MARK) && !(await hasInstances(request))) stored.delete('instance');
  }
  add([...stored]);
  if (name === null) texts.delete(PART_LABEL);
  else if (name === PART_LABEL) texts.clear();
  const none = { values: new Float64Array(0), has: new Uint8Array(0) };
  const series = Array.from(texts, (text) => ({ labels: name === null ? { [text]: '' } : { [name]: text }, ...none }));
  return { series, missingThroughMs: listed.missingThroughMs(), isThinned: false };
}
