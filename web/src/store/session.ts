// The token with which this browser has logged in. There is none if the dashboard needs no login.
import { createSignal } from 'solid-js';
import { type Json, request } from '../parts/api.ts';

type OwnToken = Json<'Session'>['token'];

const RETRY_MS = 2_000;

/** Undefined until the dashboard has answered. */
const [token, setToken] = createSignal<OwnToken>();
const [needsAuthority, setNeedsAuthority] = createSignal(false);
let isRequested = false;

function load(): void {
  request('GET /api/v1/session').then(
    (session) => {
      setNeedsAuthority(session.needsAuthority === true);
      setToken(session.token);
    },
    () => setTimeout(load, RETRY_MS),
  );
}

export function ownToken(): OwnToken {
  if (!isRequested) load();
  isRequested = true;
  return token() ?? null;
}

/** True if this address has a certificate of the cluster's own authority, which programs trust only when they are told to. */
export function isOwnAuthority(): boolean {
  ownToken();
  return needsAuthority();
}

/** True if the user has at least this role, or needs no login. False until that is known. Pages hide what the user may not do. */
export function may(needed: 'operator' | 'admin'): boolean {
  const role = ownToken()?.role ?? 'admin';
  return token() !== undefined && (role === 'admin' || role === needed);
}
