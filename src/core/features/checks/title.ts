// The title of a check is what people read. Its name stays in series, labels and URLs, so a new title loses no history.
import { textOf } from '../../base/fields.ts';
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';

/** Returns '' for none. @throws VedetteError INVALID_ARGUMENT */
export function parseTitle(json: Readonly<Record<string, unknown>>): string {
  const title = textOf(json, 'title').trim();
  const { titleMax } = limits.checks;
  if (title.length > titleMax)
    throw invalidArgument('title', `title has ${title.length} characters; at most ${titleMax} are allowed`);
  if (/[\p{Cc}\p{Zl}\p{Zp}]/u.test(title))
    throw invalidArgument(
      'title',
      `title is ${JSON.stringify(title)}; it must be one line, without control characters`,
    );
  return title;
}
