// The hash that places hosts and shards: FNV-1a (Fowler, Noll, Vo) over the UTF-16 units of the text, then the mixer of MurmurHash3,
// because FNV alone gives similar names similar low bits. Stored data depends on it: it must never change.

/** A well-mixed unsigned 32-bit number. */
export function hash32(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
