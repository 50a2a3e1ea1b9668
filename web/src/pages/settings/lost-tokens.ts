// The secret of a token comes only once. So if that answer is lost, nobody can use the token, and the next attempt offers to revoke it.
// The user decides, because another admin may have created a token with the same name and role.
import { unlessGone } from '../../answers/change.ts';
import { ApiError, isTransient, request } from '../../parts/api.ts';
import { whenText } from '../../parts/format.ts';

interface Wanted {
  readonly name: string;
  readonly role: string;
}

/** Returns a function that makes one attempt to create a token or a link. */
export function createTokenMaker() {
  let unanswered: (Wanted & { readonly known: ReadonlySet<string> }) | undefined;
  return async <Created>({ name, role }: Wanted, create: () => Promise<Created>): Promise<Created> => {
    const { tokens, complete, incompleteReason = '' } = await request('GET /api/v1/tokens');
    if (!complete) throw new ApiError('UNAVAILABLE', incompleteReason);
    const candidates = tokens.filter(
      (one) =>
        unanswered?.known.has(one.id) === false &&
        one.name === unanswered.name &&
        one.role === unanswered.role &&
        (one.isLink || !one.person),
    );
    for (const one of candidates) {
      const question =
        `Revoke the ${one.isLink ? 'link' : 'token'} ${one.id} (${one.name}, ${one.role}, created ${whenText(one.createdMs)})?\n\n` +
        'It is probably from your earlier attempt, whose answer was lost. Keep it if a colleague has created it.';
      if (confirm(question)) await request('DELETE /api/v1/tokens/{id}', { params: { id: one.id } }).catch(unlessGone);
    }
    unanswered = { name, role, known: new Set(tokens.map(({ id }) => id)) };
    try {
      const created = await create();
      unanswered = undefined;
      return created;
    } catch (error) {
      if (!isTransient(error)) unanswered = undefined;
      throw error;
    }
  };
}
