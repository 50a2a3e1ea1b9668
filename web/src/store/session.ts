// The token with which this browser has logged in. There is none if the dashboard needs no login.
import { createSignal } from 'solid-js';
import { type Json, request } from '../parts/api.ts';

type OwnToken = Json<'Session'>['token'];

const [token, setToken] = createSignal<OwnToken>(null);
let isRequested = false;

export function ownToken(): OwnToken {
  if (!isRequested) {
    isRequested = true;
    request('GET /api/v1/session').then(
      (session) => setToken(session.token),
      () => {
        isRequested = false;
      },
    );
  }
  return token();
}

/** Properties for buttons that change something: unless the user is an admin, they are disabled and say why. */
export function onlyAdmin(): { readonly disabled?: boolean; readonly title?: string } {
  // Without a token, no login is needed, or the answer has not arrived yet. The buttons are enabled then.
  const role = ownToken()?.role ?? 'admin';
  return role === 'admin' ? {} : { disabled: true, title: `Only admins can do this. You have the role ${role}` };
}
