// Splits bytes that arrive in pieces into lines.
import { limits } from '../../base/limits.ts';

const { entryBytesMax } = limits.logSearch;

/** Returns a function that takes the next piece, and returns the lines that it completes. A line loses its end beyond the limit. */
export function createLineSplitter(): (piece: Uint8Array) => string[] {
  const decoder = new TextDecoder();
  let rest = '';
  return (piece) => {
    const lines = decoder.decode(piece, { stream: true }).split('\n');
    lines[0] = rest.length < entryBytesMax ? rest + lines[0] : rest;
    rest = lines.pop() ?? '';
    return lines;
  };
}
