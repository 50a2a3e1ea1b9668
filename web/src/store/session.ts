// The token with which this browser has logged in. There is none if the dashboard needs no login.
import { createSignal } from 'solid-js';
import { type Json, request } from '../parts/api.ts';

type OwnToken = Json<'Session'>['token'];

const RETRY_MS = 2_000;

/** Undefined until the dashboard has answered. */
const [token, setToken] = createSignal<OwnToken>();
let isRequested = false;

function load(): void {
  request('GET /api/v1/session').then(
    (session) => setToken(session.token),
    () => setTimeout(load, RETRY_MS),
  );
}

export function ownToken(): OwnToken {
  if (!isRequested) load();
  isRequested = true;
  return token() ?? null;
}

/** True if the user has at least this role, or needs no login. False until that is known. Pages hide what the user may not do. */
export function may(needed: 'operator' | 'admin'): boolean {
  const role = ownToken()?.role ?? 'admin';
  return token() !== undefined && (role === 'admin' || role === needed);
}

/** Properties for buttons that change something: unless the user is an admin, they are disabled and say why. */
export function onlyAdmin(): { readonly disabled?: boolean; readonly title?: string } {
  // Without a token, no login is needed, or the answer has not arrived yet. The buttons are enabled then.
  const role = ownToken()?.role ?? 'admin';
  return role === 'admin' ? {} : { disabled: true, title: `Only admins can do this. You have the role ${role}` };
}
