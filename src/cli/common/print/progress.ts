// The progress of a long command, on standard error.
import { clearLine, clip } from './in-place.ts';

const LINE_EVERY_MS = 5_000;

/** On a terminal, each text replaces the one before. Otherwise, one line is printed every few seconds. */
export function openProgress() {
  const { stderr } = process;
  let newest = '';
  const lines = stderr.isTTY ? null : setInterval(() => stderr.write(`${newest}\n`), LINE_EVERY_MS);
  return {
    say(text: string): void {
      newest = text;
      if (stderr.isTTY) stderr.write(clearLine() + clip(text, stderr.columns - 1));
    },
    end(): void {
      if (lines !== null) clearInterval(lines);
      if (stderr.isTTY) stderr.write(clearLine());
    },
  };
}
