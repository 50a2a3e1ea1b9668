// Lets equal texts be one string. Each decoded label is a new one, although thousands of series have the same job, and dozens the same pod.
//
// V8 keeps each name of a property once, and frees it when nothing refers to it. So its table of names serves as the dictionary of labels, and
// nobody has to count their users.

/** A longer text is seldom repeated. */
const LENGTH_MAX = 1_024;

/** False if equal texts of this length stay strings of their own. */
export const isShared = (text: string): boolean => text.length <= LENGTH_MAX;

/** Returns an equal string. */
export function sharedText(text: string): string {
  if (!isShared(text)) return text;
  // Without a prototype, an object is a hash table, and gets no hidden class for the name.
  const holder = Object.create(null) as Record<string, true>;
  holder[text] = true;
  return Object.keys(holder)[0] ?? text;
}
