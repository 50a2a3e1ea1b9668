// The output that commands share.
import type { Values } from '../flags.ts';
import { jsonLine, printable } from './printable.ts';

export const print = (text: string): boolean => process.stdout.write(text);

/** Prints the answer if the command has `--json`, and otherwise the text. */
export function printAnswer(values: Values, answer: unknown, text: string | (() => string)): void {
  if (values.switch('json')) print(jsonLine(answer));
  else print(typeof text === 'string' ? text : text());
}

/** Ends an action that has succeeded, with its answer or a line for people. Returns the exit code. */
export function succeed(values: Values, answer: unknown, line: string): number {
  printAnswer(values, answer, `${printable(line)}\n`);
  return 0;
}

/** `2026-01-31 12:00:00`, in the time zone of this host. */
export const timeText = (ms: number): string => new Date(ms).toLocaleString('sv');
