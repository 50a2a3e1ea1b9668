// The secret of a token comes only once. So if that answer is lost, nobody can use the token, and the next attempt revokes it.
import { unlessGone } from '../../answers/change.ts';
import { ApiError, request } from '../../parts/api.ts';

/** Returns a function to call before each attempt to create one token or link. */
export function createTokenCleaner(): (name: string, role: string) => Promise<void> {
  let last: { name: string; role: string; known: ReadonlySet<string> } | undefined;
  return async (name, role) => {
    const { tokens, complete, incompleteReason = '' } = await request('GET /api/v1/tokens');
    if (!complete) throw new ApiError('UNAVAILABLE', incompleteReason);
    const lost = tokens.filter(
      (one) =>
        last?.known.has(one.id) === false &&
        one.name === last.name &&
        one.role === last.role &&
        (one.isLink || !one.person),
    );
    for (const { id } of lost) await request('DELETE /api/v1/tokens/{id}', { params: { id } }).catch(unlessGone);
    last = { name, role, known: new Set(tokens.map(({ id }) => id)) };
  };
}
