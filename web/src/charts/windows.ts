// The lengths of a live range that users can choose, in seconds.
export const WINDOWS = [
  [60, '1 min'],
  [300, '5 min'],
  [900, '15 min'],
  [3600, '1 h'],
  [6 * 3600, '6 h'],
  [24 * 3600, '24 h'],
  [7 * 86_400, '7 d'],
  [30 * 86_400, '30 d'],
] as const;

export const USUAL_WINDOW = 300;
