// Chooses the test files for the words after `npm test --`. Must run on old versions of Node, like setup.mjs.

/** These folders take minutes. They run only if a word starts with their path, as in `npm run test:redis`. */
const SLOW = ['test/redis', 'test/prometheus', 'test/install', 'test/long'];

/** @param file its path from the root of the repository. */
export function isChosen(file, words) {
  if (!file.endsWith('.test.ts')) return false;
  const slow = SLOW.find((folder) => file.startsWith(folder + '/'));
  if (slow !== undefined) return words.some((word) => word.startsWith(slow) && file.includes(word));
  return words.length === 0 || words.some((word) => file.includes(word));
}
