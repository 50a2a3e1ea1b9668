// Lets equal texts be one string. Each decoded label is a new one, although thousands of series have the same job, and dozens the same pod.

/** Series with equal labels arrive close together, so it is enough to remember the last few requests. This takes at most 3 MB. */
const TEXTS_MAX = 8_192;
const LENGTH_MAX = 128;

const texts = new Map<string, string>();

/** Returns an equal string. */
export function sharedText(text: string): string {
  if (text.length > LENGTH_MAX) return text;
  const known = texts.get(text);
  if (known !== undefined) return known;
  if (texts.size >= TEXTS_MAX) texts.clear();
  texts.set(text, text);
  return text;
}
