// Measures a part of a shard's log (part-cutter.ts): its series, and the memory that writing it will take.
//
// Invariant: parts end by these figures, so they must stay the same in all versions.
import type { HostId } from '../../base/ids.ts';
import { type HostEntry, valueCountOf } from './host-entries.ts';

/** The history process holds a value as it came, and again with its time. */
const VALUE_BYTES = 24;
const ENTRY_BYTES = 400;
const DEFINITION_BYTES = 150;

export class PartSize {
  /** A host counts with its largest schema, because the schemas of a host share most of their series. */
  series = 0;
  bytes = 0;
  readonly #widths = new Map<HostId, number>();
  readonly #schemas = new Set<string>();

  add(entry: HostEntry): void {
    const { hash, series } = entry.schema;
    const added = series.length - (this.#widths.get(entry.host) ?? 0);
    if (added > 0) {
      this.series += added;
      this.#widths.set(entry.host, series.length);
    }
    this.bytes += ENTRY_BYTES + VALUE_BYTES * valueCountOf(entry);
    if (this.#schemas.has(hash)) return;
    this.#schemas.add(hash);
    this.bytes += DEFINITION_BYTES * series.length;
  }
}
