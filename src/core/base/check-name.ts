import { invalidArgument } from './errors.ts';

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

/** @throws VedetteError INVALID_ARGUMENT naming `field`. */
export function checkName(name: string, field = 'name'): string {
  if (NAME.test(name)) return name;
  throw invalidArgument(
    field,
    `${field} ${JSON.stringify(name)} must have 1 to 64 letters, digits, dots, dashes or underscores, and begin with a letter or digit`,
  );
}
