// Finds the labels that do not tell the series of one host apart, such as the `env` and `team` of a scrape.
import { cached } from '../../base/cached.ts';
import { isDerived } from '../../data/host-figures/derived.ts';
import { hostMetrics } from '../../data/model/host-metrics.ts';
import { labelOf } from '../../data/model/names.ts';
import type { Named } from './topics.ts';

const jobOf = ({ labels }: Named): string => labelOf(labels, 'job') ?? '';

/** The labels of an agent name a disk, a unit or a program, also if there is only one. */
const isOfAgent = (series: Named): boolean =>
  Object.hasOwn(hostMetrics, series.metric) && jobOf(series) === '' && !isDerived(series);

export class CommonLabels {
  /** By job and metric: the labels of the first series, and the names of those that all others share. */
  readonly #jobs = new Map<string, Map<string, { readonly labels: Named['labels']; names: string[] }>>();

  add(series: Named): void {
    const { metric, labels } = series;
    const metrics = cached(this.#jobs, jobOf(series), () => new Map());
    const common = metrics.get(metric);
    if (common === undefined) metrics.set(metric, { labels, names: Object.keys(labels) });
    else common.names = common.names.filter((name: string) => labels[name] === common.labels[name]);
  }

  /** The labels that all series of this metric and job have. `job` is among them only if the host has nothing else. */
  of(series: Named): string[] {
    const names = isOfAgent(series) ? [] : (this.#jobs.get(jobOf(series))?.get(series.metric)?.names ?? []);
    return names.filter((name) => name !== 'job' || this.#jobs.size === 1);
  }
}
