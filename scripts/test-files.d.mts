export function isChosen(file: string, words: readonly string[]): boolean;
