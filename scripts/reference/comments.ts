// Finds the doc comments of the fields of constant objects. It relies on the formatter, which indents each level by two spaces.
import { readFileSync } from 'node:fs';

/** A doc comment if there is one, and then the start of a constant or of a field. */
const ENTRY = /^(?: *\/\*\*((?:(?!\*\/)[^])*)\*\/\n)?(?:(?:export )?const (\w+)\b|( +)(?:'([^']+)'|(\w+))[:,])/gm;

/** @returns the comments by the path of their field, such as `raft.entryBytesMax`. It begins with the name of the constant. */
export function commentsIn(file: string): Map<string, string> {
  const comments = new Map<string, string>();
  const path: string[] = [];
  for (const [, comment, constant, indentation = '', quoted, word] of readFileSync(file, 'utf8').matchAll(ENTRY)) {
    path.splice(indentation.length / 2, Number.POSITIVE_INFINITY, constant ?? quoted ?? word ?? '');
    if (comment !== undefined) comments.set(path.join('.'), comment.replace(/\s*\n\s*\*?\s*/g, ' ').trim());
  }
  return comments;
}
