// Finds items by the definition of a series. A text as the key would take more memory than the definition itself.
//
//   metric and labels ─▶ hash ─▶ the item, or for the few with an equal hash: a text ─▶ the item
//
// Invariant: definitions with an equal hash cost a text each, but no search.
import { remembered } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { hash32 } from '../../base/hash.ts';
import { sameLabels, sortedLabels } from '../model/names.ts';

const HASH_MASK = 2 ** 30 - 1;

/** It does not depend on the order of the labels. It has 30 bits, which V8 keeps as a small integer. Snapshots depend on it. */
export function definitionHash({ metric, labels }: SeriesDefinition): number {
  let hash = hash32(metric);
  for (const name in labels) hash = (hash + Math.imul(hash32(name) | 1, hash32(labels[name] ?? ''))) | 0;
  return hash & HASH_MASK;
}

/** The part of a `definitionHash` that comes from the labels. */
export const labelsHash = ({ metric }: SeriesDefinition, hash: number): number => (hash - hash32(metric)) & HASH_MASK;

/** For a definition that is asked for again and again, as those of schemas are. */
export const rememberedHash = remembered(definitionHash);

export class DefinitionMap<Item extends object> {
  readonly #byHash = new Map<number, Item | Map<string, Item>>();
  readonly #definitionOf: (item: Item) => SeriesDefinition;
  readonly #variantOf: (definition: SeriesDefinition) => string;
  size = 0;

  /** @param variantOf tells apart definitions that differ only in their unit or kind. By default, they are the same. */
  constructor(
    definitionOf: (item: Item) => SeriesDefinition,
    variantOf: (definition: SeriesDefinition) => string = () => '',
  ) {
    this.#definitionOf = definitionOf;
    this.#variantOf = variantOf;
  }

  get(definition: SeriesDefinition, hash = rememberedHash(definition)): Item | undefined {
    const found = this.#byHash.get(hash);
    if (found instanceof Map) return found.get(this.#textOf(definition));
    return found !== undefined && this.#isSame(this.#definitionOf(found), definition) ? found : undefined;
  }

  /** Adds an item whose definition `get` does not know. */
  add(item: Item, hash = rememberedHash(this.#definitionOf(item))): void {
    const other = this.#byHash.get(hash);
    const entryOf = (one: Item) => [this.#textOf(this.#definitionOf(one)), one] as const;
    if (other instanceof Map) other.set(...entryOf(item));
    else this.#byHash.set(hash, other === undefined ? item : new Map([entryOf(other), entryOf(item)]));
    this.size++;
  }

  /** @returns false if the map does not have this very item. */
  delete(item: Item, hash = rememberedHash(this.#definitionOf(item))): boolean {
    const definition = this.#definitionOf(item);
    if (this.get(definition, hash) !== item) return false;
    const found = this.#byHash.get(hash);
    if (found instanceof Map && found.size > 1) found.delete(this.#textOf(definition));
    else this.#byHash.delete(hash);
    this.size--;
    return true;
  }

  #isSame(a: SeriesDefinition, b: SeriesDefinition): boolean {
    if (a.metric !== b.metric || !sameLabels(a.labels, b.labels)) return false;
    return (a.unit === b.unit && a.kind === b.kind) || this.#variantOf(a) === this.#variantOf(b);
  }

  #textOf(definition: SeriesDefinition): string {
    return JSON.stringify([definition.metric, sortedLabels(definition.labels), this.#variantOf(definition)]);
  }
}
