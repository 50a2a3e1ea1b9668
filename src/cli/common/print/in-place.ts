// Redraws lines in place on a terminal.
import { ownSequences } from './printable.ts';

const sequence = (code: string): string => ownSequences(`\x1b[${code}`);

/** Moves to the start of the line, and clears it. */
export const clearLine = (): string => sequence('G') + sequence('2K');

export interface Drawing {
  draw(lines: readonly string[]): void;
  /** Removes the lines. What is printed next stays above the lines that are drawn later. */
  clear(): void;
  end(): void;
}

export function drawInPlace(out: NodeJS.WriteStream): Drawing {
  let height = 0;
  const backToTop = () => (height === 0 ? '' : sequence(`${height}A`));
  // A new width wraps the lines differently, so the screen is cleared.
  const resized = () => {
    height = 0;
    out.write(sequence('2J') + sequence('H'));
  };
  out.prependListener('resize', resized);
  return {
    draw(lines) {
      // One line less than the height of the terminal, so that it does not scroll.
      const shown = lines
        .slice(0, Math.max(1, out.rows - 1))
        .map((line) => `${sequence('2K')}${clip(line, out.columns)}\n`);
      out.write(`${backToTop()}${shown.join('')}${sequence('0J')}`);
      height = shown.length;
    },
    clear() {
      out.write(`${backToTop()}${sequence('0J')}`);
      height = 0;
    },
    end() {
      out.off('resize', resized);
    },
  };
}

/** The first `width` characters of a line, not counting colour codes. */
export function clip(line: string, width: number): string {
  let room = width;
  let kept = '';
  let isColor = false;
  for (const character of line) {
    if (character === '\x1b') isColor = true;
    else if (!isColor && --room < 0) return kept + sequence('0m');
    else if (character === 'm') isColor = false;
    kept += character;
  }
  return kept;
}
