// Finds series in the rows of one window. A fleet whose programs change has tens of thousands of schemas, and a query needs few of their
// columns. So each definition has a list of its places: the schemas that have it, and its column in each.
//
//   metric, or label and value ─▶ definitions ─▶ places ─▶ chunks of that schema
//
// Invariant: the index has every schema of which a chunk is in the window, or may still be read by a query (window-budget.ts).
import type { Work } from '../../../../core/base/work.ts';
import type { Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { SeriesPredicate } from '../../../../core/data/series/predicate.ts';
import { type Indexed, SeriesIndex } from '../../../../core/data/series/series-index.ts';

/** Every schema has fewer columns than this. */
const COLUMNS = 2 ** 16;
/** A place is one number, because there are millions of them. */
export const schemaNumberOf = (place: number): number => Math.floor(place / COLUMNS);
export const columnAt = (place: number): number => place - COLUMNS * schemaNumberOf(place);

/** The heap for a place, with the spare room of its list, and for its entry in `positions`. */
const PLACE_BYTES = 14;
const SCHEMA_BYTES = 250;
const PLACES_BYTES = 120;

/** Definitions that PromQL takes for one series may still differ in their unit. Each has its own places. */
export interface Places {
  readonly definition: SeriesDefinition;
  /** In no order. It changes whenever a schema comes or goes, so read it without a pause. */
  readonly places: number[];
}

interface IndexedSchema {
  readonly schema: Schema;
  /** For each column, where its place is in the list of its definition. */
  readonly positions: Int32Array;
  chunks: number;
}

export class SchemaIndex {
  readonly definitions = new SeriesIndex<Places>();
  readonly #schemas = new Map<number, IndexedSchema>();
  /** Definitions that may have no place left. Removing them copies lists of the index, so many are removed at once. */
  #emptied = new Set<Indexed<Places>>();
  readonly #account: (bytes: number) => void;
  #ownBytes = 0;
  #accountedBytes = 0;
  #isClosed = false;

  /** @param account gets each change of the index's memory. */
  constructor(account: (bytes: number) => void) {
    this.#account = account;
  }

  /** Notes a new chunk. @param number that of the schema in shared memory. */
  hold(schema: Schema, number: number): void {
    const known = this.#schemas.get(number);
    if (known !== undefined) {
      known.chunks++;
      return;
    }
    const positions = new Int32Array(schema.series.length);
    schema.series.forEach((definition, column) => {
      positions[column] = this.#placesOf(definition).places.push(number * COLUMNS + column) - 1;
    });
    this.#schemas.set(number, { schema, positions, chunks: 1 });
    this.#resize(SCHEMA_BYTES + PLACE_BYTES * positions.length);
  }

  /** Notes that a chunk is gone. */
  release(number: number): void {
    const known = this.#schemas.get(number);
    if (this.#isClosed || known === undefined || --known.chunks > 0) return;
    known.schema.series.forEach((definition, column) => this.#removePlace(definition, known.positions[column] ?? 0));
    this.#schemas.delete(number);
    if (8 * this.#emptied.size > this.definitions.size) this.#removeEmptied();
    this.#resize(-SCHEMA_BYTES - PLACE_BYTES * known.positions.length);
  }

  /** For a window that is dropped as a whole. The garbage collector frees the index, which takes far less time than `release`. */
  close(): void {
    this.#isClosed = true;
    this.#account(-this.#accountedBytes);
    this.#accountedBytes = 0;
  }

  schemaOf(number: number): Schema | undefined {
    return this.#schemas.get(number)?.schema;
  }

  /** Visits the wanted definitions that have places. */
  visit(wanted: SeriesPredicate, visit: (found: Places, indexed: Indexed<Places>) => void): Work<void> {
    return this.definitions.visit(wanted, (indexed) => {
      let units = 0;
      for (const found of indexed.series) {
        if (found.places.length > 0) visit(found, indexed);
        units += 300 + 3 * found.places.length;
      }
      return units;
    });
  }

  /** It stops at the first wanted definition. */
  *hasAny(wanted: SeriesPredicate): Work<boolean> {
    let isFound = false;
    const untilFound: SeriesPredicate = {
      ...wanted,
      hasMetric: (metric) => !isFound && wanted.hasMetric(metric),
      hasSeries: (definition, inPromql) => !isFound && wanted.hasSeries(definition, inPromql),
    };
    yield* this.visit(untilFound, () => (isFound = true));
    return isFound;
  }

  #placesOf(definition: SeriesDefinition): Places {
    const indexed = this.definitions.find(definition) ?? this.definitions.add(definition);
    for (const found of indexed.series)
      if (found.definition.unit === definition.unit && found.definition.kind === definition.kind) return found;
    const added = { definition, places: [] };
    indexed.add(added);
    this.#ownBytes += PLACES_BYTES;
    return added;
  }

  /** The last place of the list fills the gap. */
  #removePlace(definition: SeriesDefinition, position: number): void {
    const { places } = this.#placesOf(definition);
    const last = places.pop() ?? 0;
    if (position < places.length) {
      places[position] = last;
      const moved = this.#schemas.get(schemaNumberOf(last));
      if (moved !== undefined) moved.positions[columnAt(last)] = position;
    }
    const indexed = places.length === 0 ? this.definitions.find(definition) : undefined;
    if (indexed !== undefined) this.#emptied.add(indexed);
  }

  #removeEmptied(): void {
    const isEmpty = ({ places }: Places) => places.length === 0;
    for (const { series } of this.#emptied) this.#ownBytes -= PLACES_BYTES * series.filter(isEmpty).length;
    this.definitions.remove(this.#emptied, isEmpty);
    this.#emptied = new Set();
  }

  #resize(ownBytes: number): void {
    this.#ownBytes += ownBytes;
    const bytes = this.#ownBytes + this.definitions.bytes;
    this.#account(bytes - this.#accountedBytes);
    this.#accountedBytes = bytes;
  }
}
