// Writes numbers as JSON into a buffer. The result is the same as that of JSON.stringify, but several times as fast. Most of the time for
// encoding a row is spent on numbers.

const SCALE = 1e4;

/**
 * Writes a finite number at `at`, and returns the end position. Uses at most `NUMBER_BYTES`. Integers and numbers with up to four decimals are
 * fast, and most samples are rounded to those. Others are converted to a string first.
 */
export function writeNumber(out: Buffer, at: number, value: number): number {
  const size = Math.abs(value);
  const isWhole = Number.isInteger(size);
  if (isWhole ? size >= 9e15 : size >= 1e11) return at + out.write(`${value}`, at, 'latin1');
  const scaled = Math.round(size * SCALE);
  if (!isWhole && scaled / SCALE !== size) return at + out.write(`${value}`, at, 'latin1');
  let to = at;
  if (value < 0) out[to++] = MINUS;
  if (isWhole) return writeWhole(out, to, size);
  const above = Math.floor(scaled / SCALE);
  to = writeWhole(out, to, above);
  out[to++] = POINT;
  let rest = scaled - above * SCALE;
  for (let power = SCALE / 10; rest > 0; power /= 10) {
    const digit = (rest / power) | 0;
    out[to++] = ZERO + digit;
    rest -= digit * power;
  }
  return to;
}

export const NUMBER_BYTES = 25;
const [ZERO, MINUS, POINT] = [48, 45, 46];

function writeWhole(out: Buffer, at: number, value: number): number {
  let length = 1;
  for (let power = 10; power <= value; power *= 10) length++;
  const end = at + length;
  let to = end;
  let rest = value;
  // Six digits at a time, so that 32-bit integer divisions can be used.
  while (rest >= 1e9) {
    const above = Math.floor(rest / 1e6);
    let six = rest - above * 1e6;
    for (let digit = 0; digit < 6; digit++) {
      const next = (six / 10) | 0;
      out[--to] = ZERO + six - next * 10;
      six = next;
    }
    rest = above;
  }
  let small = rest | 0;
  while (to > at) {
    const next = (small / 10) | 0;
    out[--to] = ZERO + small - next * 10;
    small = next;
  }
  return end;
}
