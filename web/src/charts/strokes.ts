// The colours and patterns that tell the lines of a chart apart.

/** Variables of colours.css. */
export const COLOURS = ['--series-1', '--series-2', '--series-3', '--series-4', '--series-5', '--series-6'];
const PATTERNS = ['solid', 'dashed', 'dotted'] as const;

/** They repeat after 18 lines. */
export const strokeOf = (place: number) => ({
  colour: COLOURS[place % COLOURS.length] ?? '',
  pattern: PATTERNS[Math.floor(place / COLOURS.length) % PATTERNS.length],
});
