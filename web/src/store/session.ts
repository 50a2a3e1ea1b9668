// The token with which this browser has logged in. There is none if the dashboard needs no login.
import { createRoot } from 'solid-js';
import { lastValue } from '../answers/answer.ts';
import { createRouteAnswer, type Reading } from '../answers/read.ts';
import type { Json } from '../parts/api.ts';

let reading: Reading<Json<'Session'>> | undefined;

/** It is asked for at its first use, because pages without a dashboard have none. */
const session = () => (reading ??= createRoot(() => createRouteAnswer('GET /api/v1/session'), null))();

export const ownToken = (): Json<'Session'>['token'] => lastValue(session())?.token ?? null;

/** True if this address has a certificate of the cluster's own authority, which programs trust only when they are told to. */
export const isOwnAuthority = (): boolean => lastValue(session())?.needsAuthority === true;

/** True if the user has at least this role, or needs no login. False until that is known. Pages hide what the user may not do. */
export function may(needed: 'operator' | 'admin'): boolean {
  const role = ownToken()?.role ?? 'admin';
  return lastValue(session()) !== undefined && (role === 'admin' || role === needed);
}
