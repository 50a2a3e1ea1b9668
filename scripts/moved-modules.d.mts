export function readMoves(): { from: string; to: string }[];
export function placeIn(checkout: string, path: string): string;
