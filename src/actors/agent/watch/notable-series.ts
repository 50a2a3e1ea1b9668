// Series about things of which a host has hundreds. One is reported only while its value is notable, and for some time afterwards, so that
// its alert ends with a value.
import type { HostMetric } from '../../../core/data/model/host-metrics.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import type { SampleBuilder } from '../sample-builder.ts';

export interface Figure {
  /** With sorted keys. */
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface NotableSeries {
  /** Takes all current figures. Of those with the same labels, the highest counts. A series without a figure is 0. */
  update(now: Millis, figures: Iterable<Figure>): void;
  addTo(builder: Pick<SampleBuilder, 'add'>): void;
  /** Returns plain JSON for the next agent. */
  saved(): Record<string, Figure['labels']>;
}

const { notableMax, notableForMs } = limits.agent;
const isLabels = (one: unknown): one is Figure['labels'] =>
  isObject(one) && Object.values(one).every((value) => typeof value === 'string');

/**
 * @param from the least value that is notable.
 * @param saved the series of the agent before. They go on from the first update, so that a problem that has ended meanwhile is reported as 0.
 */
export function notableSeries(metric: HostMetric, from: number, saved?: unknown): NotableSeries {
  const inherited = Object.values(saved ?? {})
    .filter(isLabels)
    .slice(0, notableMax);
  const kept = new Map<string, { readonly labels: Figure['labels']; value: number; notableAt: Millis }>();

  /** A new problem takes the place of one that is over. */
  function makeRoom(now: Millis): boolean {
    if (kept.size < notableMax) return true;
    const [key] = [...kept].find(([, { notableAt }]) => notableAt < now) ?? [];
    return key !== undefined && kept.delete(key);
  }

  return {
    update(now, figures) {
      for (const labels of inherited.splice(0)) kept.set(JSON.stringify(labels), { labels, value: 0, notableAt: now });
      const added: [string, Figure][] = [];
      for (const series of kept.values()) series.value = 0;
      const note = (key: string, { value }: Figure): boolean => {
        const series = kept.get(key);
        if (series === undefined) return false;
        series.value = Math.max(series.value, value);
        if (value >= from) series.notableAt = now;
        return true;
      };
      for (const figure of figures) {
        if (!(figure.value >= (kept.size === 0 ? from : 0))) continue;
        const key = JSON.stringify(figure.labels);
        if (!note(key, figure) && figure.value >= from) added.push([key, figure]);
      }
      for (const [key, figure] of added.sort(([, a], [, b]) => b.value - a.value))
        if (!note(key, figure) && makeRoom(now)) kept.set(key, { ...figure, notableAt: now });
      for (const [key, { notableAt }] of kept) if (now - notableAt > notableForMs) kept.delete(key);
    },
    saved: () => Object.fromEntries(Array.from(kept.values(), ({ labels }, at) => [at, labels])),
    addTo(builder) {
      for (const { labels, value } of kept.values()) builder.add(metric, labels, value, value >= from);
    },
  };
}
