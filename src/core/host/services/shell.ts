// Remedies are pasted into a shell, and any user of a host can choose the titles and paths from which they are made.

export const shellWord = (word: string): string =>
  /^[\w./:=-]+$/.test(word) ? word : `'${word.replace(/\p{Cc}/gu, '?').replaceAll("'", "'\\''")}'`;
