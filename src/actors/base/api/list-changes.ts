// Lets a caller that polls a long list get only its changes (`since` in docs/protocol.md).
//
// Invariant: a cursor is a hash of all changes that led to it. So another process, or this one after a restart, either has the same list
// for it, or does not know it and answers with the whole list.
import { hash32 } from '../../../core/base/hash.ts';

interface Changes<Item> {
  /** True for the items that the answer must have. */
  readonly has: (item: Item) => boolean;
  readonly fields: { readonly cursor?: string; readonly removed?: string[] };
}

/** A shorter list gets no cursor. */
const ITEMS_MIN = 100;
const CURSORS_MAX = 500;
const REMOVED = '';

/** @param textOf differs whenever a caller must get the item again. */
export function createListChanges<Item>(idOf: (item: Item) => string, textOf: (item: Item) => string) {
  const entries = new Map<string, { readonly text: string; readonly version: number }>();
  /** Newest first. The first one is that of `version`. */
  let cursors: string[] = [];
  let version = 0;

  function update(items: readonly Item[]): void {
    const texts = new Map<string, string>();
    for (const item of items) texts.set(idOf(item), (texts.get(idOf(item)) ?? '') + textOf(item));
    for (const [id, entry] of entries)
      if (entry.text === REMOVED && entry.version <= version - CURSORS_MAX) entries.delete(id);
      else if (!texts.has(id)) texts.set(id, REMOVED);
    const changed = [...texts].filter(([id, text]) => entries.get(id)?.text !== text);
    if (changed.length === 0) return;
    version++;
    for (const [id, text] of changed) entries.set(id, { text, version });
    cursors = [`${version}-${hash32([cursors[0], changed].join()).toString(36)}`, ...cursors].slice(0, CURSORS_MAX);
  }

  return (items: readonly Item[], since: string | null): Changes<Item> => {
    if (items.length < ITEMS_MIN) {
      entries.clear();
      cursors = [];
      return { has: () => true, fields: {} };
    }
    update(items);
    const [cursor = ''] = cursors;
    const age = cursors.indexOf(since ?? '');
    if (age < 0) return { has: () => true, fields: { cursor } };
    const isNewer = (id: string): boolean => (entries.get(id)?.version ?? 0) > version - age;
    const removed = [...entries.keys()].filter((id) => isNewer(id) && entries.get(id)?.text === REMOVED);
    return { has: (item) => isNewer(idOf(item)), fields: { cursor, removed } };
  };
}
