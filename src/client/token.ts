// The option `token`: a text, or a function that returns the current one.
import { ApiError } from './api-error.ts';

type Given = string | undefined;
export type TokenOption = Given | (() => Given | PromiseLike<Given>);

/** Resolves to the token for the next request or connection. Rejects with an ApiError. */
export type GetToken = () => Promise<string | undefined>;

/** @throws ApiError INVALID_ARGUMENT */
export function tokenSource(option: TokenOption): GetToken {
  if (typeof option !== 'function') {
    const token = parseToken(option);
    return async () => token;
  }
  return async () => {
    let given: Given;
    try {
      given = await option();
    } catch (error) {
      // The server that hands out tokens may be down for a moment, which must not end a subscription.
      throw new ApiError('UNAVAILABLE', `the function of the option token has failed: ${String(error)}`, 'token');
    }
    return parseToken(given);
  };
}

/** A token from a file ends with a line break. */
function parseToken(given: Given): string | undefined {
  const token = String(given ?? '').trim();
  if (/^[\w-]*$/.test(token)) return token || undefined;
  throw new ApiError(
    'INVALID_ARGUMENT',
    'the token has characters that no token has; it begins with vedette_',
    'token',
  );
}

/** The server's own advice names VEDETTE_TOKEN, which only commands read. */
export const missingToken = (): ApiError =>
  new ApiError('UNAUTHENTICATED', 'a token is needed; pass it as the option token', 'token');
