// Shortens a text without breaking a character.

export const cutText = (text: string, lengthMax: number): string =>
  text.length <= lengthMax ? text : `${text.slice(0, lengthMax).replace(/\p{Surrogate}$/u, '')}…`;
