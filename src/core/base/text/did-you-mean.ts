// Suggests the correct spelling of a word, for error messages.

/** Pairs of letters that one search compares, in about 10 ms. A hint is not worth a longer pause, so the other words are left out. */
const CELLS_MAX = 1_000_000;

/** The most similar word in `known`, or undefined if none is similar enough: `host-id` for `id`, `listen` for `listne`. */
export function nearest(word: string, known: readonly string[]): string | undefined {
  const longer = known.find((candidate) => candidate.split('-').includes(word));
  if (longer !== undefined) return longer;
  let best: string | undefined;
  // Two mistakes would turn any very short word into any other.
  let least = Math.min(Math.floor(word.length / 2), Math.max(2, Math.floor(word.length / 3))) + 1;
  let cells = 0;
  for (const candidate of known) {
    if (Math.abs(word.length - candidate.length) >= least) continue;
    cells += word.length * candidate.length;
    if (cells > CELLS_MAX) break;
    const distance = editDistance(word, candidate);
    if (distance < least) {
      least = distance;
      best = candidate;
    }
  }
  return best;
}

/** Two neighbouring letters in the wrong order count as one mistake. */
function editDistance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, at) => at);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swap = isSwapped ? (before[j - 2] ?? 0) + 1 : change;
      next.push(Math.min(change, swap, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    [before, row] = [row, next];
  }
  return row[b.length] ?? 0;
}

/**
 * The end of an error message about an unknown word: `; did you mean X?`. If no word is similar, `otherwise` is used; by default it lists
 * all known words.
 */
export function didYouMean(
  word: string,
  known: readonly string[],
  otherwise = `there are ${known.join(', ')}`,
): string {
  const near = nearest(word, known);
  if (near !== undefined) return `; did you mean ${near}?`;
  return otherwise === '' ? '' : `; ${otherwise}`;
}
