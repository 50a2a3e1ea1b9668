// The last message of a program that fails.
import { fileURLToPath } from 'node:url';
import { describeError, fileProblem, VedetteError } from '../../../core/base/errors.ts';
import { hideSecrets } from '../../../core/base/net/secrets.ts';
import { packageRoot } from './package-root.ts';
import { mapStackToSources } from './source-maps.ts';

/** The innermost place in vedette's own code. */
function placeIn(stack: string): string | undefined {
  const root = fileURLToPath(packageRoot);
  return stack
    .split('\n')
    .filter((line) => /^\s+at /.test(line) && line.includes(root))
    .map((line) => line.slice(line.indexOf(root) + root.length).replace(/:\d+\)?$/, ''))
    .find((place) => !/^node_modules\/|\bcore\/base\/assert\./.test(place));
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return describeError(error);
  const isBug = !(error instanceof VedetteError || 'syscall' in error || fileProblem(error) !== null);
  const stack = () => mapStackToSources(error.stack ?? error.message);
  if (process.env['VEDETTE_STACK'] === '1') return stack();
  if (!isBug) return describeError(error);
  const place = placeIn(stack());
  const [message] = error.message.split('\n');
  return `internal error${place === undefined ? '' : ` at ${place}`}: ${error.name}: ${message} (VEDETTE_STACK=1 shows the stack trace)`;
}

/** Has no secret, and no stack trace unless the user asks for one. A bug is one line with its place in the source code. */
export const errorText = (error: unknown): string => hideSecrets(describe(error));
