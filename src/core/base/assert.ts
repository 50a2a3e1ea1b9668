// Assertions stay on in production: a broken invariant must end the process before it writes anything.

export class AssertionError extends Error {
  override readonly name = 'AssertionError';

  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
  }
}

/** The message, or a function that builds it: on hot paths the text is only built when the assertion fails. */
type Message = string | (() => string);

const textOf = (message: Message): string => (typeof message === 'string' ? message : message());

/** @throws AssertionError if `condition` is false. */
export function assert(condition: boolean, message: Message): asserts condition {
  if (!condition) throw new AssertionError(textOf(message));
}

/** Returns `value`, which must not be null or undefined. @throws AssertionError if it is. */
export function present<T>(value: T | undefined | null, message: Message): T {
  if (value === undefined || value === null) throw new AssertionError(textOf(message));
  return value;
}

/** For work that leaves a wrong state if it stops half-way. @throws AssertionError for any error of `work`. */
export function mustSucceed(what: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    throw new AssertionError(`${what} has failed half-way: ${String(error)}`, { cause: error });
  }
}

/** For the default case of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new AssertionError(`unexpected variant: ${JSON.stringify(value)}`);
}
