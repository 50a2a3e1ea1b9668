// Finds the resources of OTLP that have the same name, such as `web-0` in production and in staging. Each of them gets further labels, and
// keeps them as long as any resource of that name reports.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { RESOURCE_LABEL, type Sender } from '../../../../core/data/protocols/otlp-sender.ts';
import type { SeriesHost, SeriesStore } from '../series/series-store.ts';

interface Name {
  /** The `resource.hash` of the first resource with this name. */
  readonly hash: string | undefined;
  lastMs: Millis;
  isShared: boolean;
  /** The time of the first resource's last samples without further labels. */
  plainMs?: Millis;
}

/** A label of the data point stays. The hash tells the resources apart anyway. */
export function withLabels(definition: SeriesDefinition, labels: Labels | null): SeriesDefinition {
  if (labels === null) return definition;
  const { [RESOURCE_LABEL]: hash } = labels;
  return {
    ...definition,
    labels: sortedLabels({ ...labels, ...definition.labels, ...(hash && { [RESOURCE_LABEL]: hash }) }),
  };
}

export class ResourceNames {
  readonly #names = new BoundedMap<string, Name>(limits.senders.namesMax);
  /** The resources to which earlier leaders have given further labels. */
  readonly #inherited = new WeakMap<SeriesHost, ReadonlySet<string | undefined>>();

  /** The further labels of the sender's series; null if they need none. */
  labelsOf(store: SeriesStore, host: HostId, sender: Sender, timeMs: Millis): Labels | null {
    const hash = sender.labels[RESOURCE_LABEL];
    const key = `${host} ${sender.name}`;
    let name = this.#names.use(key);
    if (name === undefined || timeMs - name.lastMs > limits.series.endedKeptMs) {
      const stored = store.hosts.get(host);
      const isShared =
        hash !== undefined && stored !== undefined && cached(this.#inherited, stored, hashesOf).has(hash);
      this.#names.set(key, (name = { hash, lastMs: timeMs, isShared }));
    }
    name.lastMs = Math.max(name.lastMs, timeMs);
    name.isShared ||= sender.hasRival || name.hash !== hash;
    if (!name.isShared) name.plainMs = name.lastMs;
    // The deltas of an export come here before its `target_info`, and a join needs both with the same labels.
    if (name.hash === hash && timeMs === name.plainMs && !sender.hasRival) return null;
    return name.isShared && hash !== undefined ? sender.labels : null;
  }
}

function hashesOf({ series }: SeriesHost): Set<string | undefined> {
  const hashes = new Set<string | undefined>();
  for (const { definition } of series.keys()) hashes.add(definition.labels[RESOURCE_LABEL]);
  return hashes;
}
