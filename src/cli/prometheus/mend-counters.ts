// Removes the jumps from derived counters. It needs only vedette, which also has the exporters' counters that they are derived from.
//
//   stored   81 82 83 14 15 16      the fall reads as a reset, and so as a growth of 14
//   mended   11 12 13 14 15 16
//
// Invariants
//   1. It goes back in time, and never changes the newest sample. So live samples continue the mended ones.
//   2. A sample changes only if the step after it shows more growth than the exporter had. So a second run changes nothing, or continues a
//      run that was stopped.
import { compressSnappy } from '../../actors/base/stores/snappy.ts';
import { roundTo } from '../../core/base/text/decimals.ts';
import { unavailable } from '../../core/base/errors.ts';
import { sourceOf } from '../../core/data/host-figures/sources.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { fromPromqlLabels } from '../../core/data/prometheus/series.ts';
import { WriteRequestDraft } from '../../core/data/protocols/encode-write-request.ts';
import { hostIdFrom } from '../../core/data/protocols/reported-series.ts';
import type { SliceCopy } from './copy-slice.ts';
import { decimalsOfFigure, ImportFigures } from './import-figures.ts';
import { COUNTERS, readStored, type Sample, type Stored, type StoredSeries } from './stored-counters.ts';
import type { Api, Point } from './systems.ts';

export interface MendPorts extends Pick<SliceCopy, 'vedette' | 'store'> {
  /** Gets the time that the work has reached, and the oldest one. */
  readonly progress: (atMs: Millis, oldestMs: Millis) => void;
}

/** The oldest sample of a counter that was checked so far. */
interface Checked {
  readonly time: Millis;
  readonly stored: number;
  readonly mended: number;
}

interface Host {
  readonly instance: string;
  readonly oldestMs: Millis;
  /** The matchers for the exporter's series. */
  readonly inputs: string;
  readonly checked: Map<string, Checked>;
  /** The exporter's samples at the times of `checked`. */
  later: readonly StoredSeries[];
  corrected: number;
}

const { sliceMs } = limits.imports;
/** Counters are rounded at each scrape. */
const isAtMost = (growth: number, most: number): boolean => growth <= 1.001 * most + 0.1;
const matcherOf = (instance: string): string => `instance=${JSON.stringify(instance)}`;

const valuesOf = async (vedette: Api, label: string, matchers: string): Promise<string[]> =>
  (await vedette<string[]>(`label/${label}/values`, { 'match[]': `{${matchers}}`, start: '0' })).data;

/** Limits the search for jumps. A correction still goes as far back as it must. */
export interface Suspects {
  readonly instances: readonly string[];
  readonly fromMs: Millis;
}

const isSettled = ({ checked }: Host, fromMs: Millis): boolean =>
  checked.size > 0 && [...checked.values()].every(({ time, stored, mended }) => time < fromMs && stored === mended);

/** @returns the number of corrected samples of each instance. @throws VedetteError */
export async function mendCounters(ports: MendPorts, suspects?: Suspects): Promise<Map<string, number>> {
  const hosts: Host[] = [];
  for (const instance of suspects?.instances ?? (await valuesOf(ports.vedette, 'instance', COUNTERS)))
    hosts.push(await hostOf(ports.vedette, instance));
  const oldestMs = hosts.reduce((least, host) => Math.min(least, host.oldestMs), Number.POSITIVE_INFINITY);
  for (let startMs = Math.floor(Date.now() / sliceMs) * sliceMs; startMs + sliceMs > oldestMs; startMs -= sliceMs)
    for (const host of hosts.filter(
      (one) => one.oldestMs < startMs + sliceMs && !isSettled(one, suspects?.fromMs ?? 0),
    )) {
      await mendSlice(ports, host, [startMs, startMs + sliceMs - 1]);
      ports.progress(startMs, oldestMs);
    }
  return new Map(hosts.map(({ instance, corrected }) => [instance, corrected]));
}

async function hostOf(vedette: Api, instance: string): Promise<Host> {
  const query = `min(ts_of_first_over_time({${matcherOf(instance)},${COUNTERS}}[20y]))`;
  const [oldest] = (await vedette<{ result: { value: Point }[] }>('query', { query })).data.result;
  const names = await valuesOf(vedette, '__name__', matcherOf(instance));
  const needed = names.filter((name) => sourceOf(name) !== null && /_total$|^node_(?:network|bonding)_/.test(name));
  return {
    instance,
    oldestMs: 1000 * Number(oldest?.value[1] ?? Number.POSITIVE_INFINITY),
    inputs: `${matcherOf(instance)},__name__=~${JSON.stringify(needed.join('|'))}`,
    checked: new Map(),
    later: [],
    corrected: 0,
  };
}

async function mendSlice({ vedette, store }: MendPorts, host: Host, range: readonly [Millis, Millis]): Promise<void> {
  const stopped = (reason: string) =>
    unavailable(
      `the counters of ${host.instance} are not mended before ${new Date(range[1]).toISOString()}: ${reason}`,
    );
  async function read(matchers: string): Promise<Stored['series']> {
    const { series, warnings } = await readStored(vedette, matchers, range);
    if (warnings[0] !== undefined) throw stopped(warnings[0]);
    return series;
  }
  const counters = await read(`${matcherOf(host.instance)},${COUNTERS}`);
  if (counters.size === 0) return;
  const inputs = [...(await read(host.inputs)).values(), ...host.later];
  const figures = new ImportFigures(Number.POSITIVE_INFINITY);
  for (const { labels, samples } of inputs) {
    const input = figures.inputOf(labels);
    for (const [time, value] of samples) input?.(time, value);
  }
  const computed = new Map([...figures.byHost()].flat().map(({ key, samples }) => [key, new Map(samples)]));
  const draft = new WriteRequestDraft();
  for (const [key, { labels, samples }] of counters) {
    const series = { host: hostIdFrom(host.instance), definition: fromPromqlLabels(labels).series };
    const corrections: Sample[] = [];
    for (const [time, stored] of samples.toReversed()) {
      const value = mendedValue([time, stored], host.checked.get(key), computed.get(key));
      const mended = roundTo(value, decimalsOfFigure(series.definition));
      host.checked.set(key, { time, stored, mended });
      if (mended !== stored) corrections.push([time, mended]);
    }
    for (const [time, value] of corrections.reverse()) draft.add(series, time, value);
    host.corrected += corrections.length;
  }
  for (const { body } of draft.requests()) {
    const { rejected, reason } = await store(compressSnappy(body));
    if (rejected > 0) throw stopped(reason);
  }
  const times = new Set(Array.from(host.checked.values(), ({ time }) => time));
  host.later = inputs
    .map(({ labels, samples }) => ({ labels, samples: samples.filter(([time]) => times.has(time)) }))
    .filter(({ samples }) => samples.length > 0);
}

/** The result is never negative: where it would be, the step counts as a reset. @param computed the same counter, derived anew. */
function mendedValue([time, value]: Sample, next: Checked | undefined, computed?: ReadonlyMap<Millis, number>): number {
  if (next === undefined) return value;
  const end = computed?.get(next.time);
  // Without the exporter's samples, only a fall is known to be wrong.
  const growth = end === undefined ? Math.max(0, next.stored - value) : end - (computed?.get(time) ?? end);
  const shown = next.mended < value ? next.mended : next.mended - value;
  return isAtMost(shown, growth) ? value : next.mended - growth;
}
