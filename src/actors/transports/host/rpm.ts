// Asks rpm about the installed packages.
import { execFile } from 'node:child_process';

const OPTIONS = { timeout: 60_000, maxBuffer: 16 * 2 ** 20 };

/** rpm ends with 0 even if it cannot open its database. */
export const rpm = (args: readonly string[]): Promise<string> =>
  new Promise((resolve, reject) =>
    execFile('rpm', args, OPTIONS, (error, output, errors) => {
      if (error === null && !/^error:/m.test(errors)) resolve(output);
      else reject(new Error(`rpm cannot list them: ${errors.trim().split('\n')[0] || error?.message}`));
    }),
  );
