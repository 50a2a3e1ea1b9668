// The pages' client of the dashboard (src/client), and its HTTP requests. Their types come from the table of routes.
import type { RouteAt } from '../../../src/actors/base/api/table/json.ts';
import {
  type AnswerOf,
  ApiError,
  type Call,
  type CallArguments,
  connect,
  isTransient,
  type Json,
} from '../../../src/client/browser.ts';
import { basePath, dashboardUrl } from '../frame/base-path.ts';
import { hasWebTransport, openWebTransport } from '../stream/webtransport.ts';

export { type AnswerOf, ApiError, type Call, type CallArguments, isTransient, type Json };
export { messageOf } from '../answers/words.ts';
export type RouteKey = RouteAt<'dashboard' | 'inspect'>;

/** `?transport=websocket` in the address forces that transport. */
const forced = new URLSearchParams(location.search).get('transport');

export const client = connect(dashboardUrl, {
  transport: (['pull', 'websocket', 'webtransport'] as const).find((kind) => kind === forced),
  openWebTransport: hasWebTransport ? openWebTransport : undefined,
});

/** Opens the login page if the error says that the token was revoked, or the login has expired. */
export function logInIfNeeded(error: unknown): void {
  if (error instanceof ApiError && error.code === 'UNAUTHENTICATED')
    location.assign(`${basePath}/login?next=${encodeURIComponent(location.pathname + location.search)}#wrong`);
}

/** @throws ApiError with the message of the server; with the code UNREACHABLE if the dashboard does not respond. */
export async function request<Key extends RouteKey>(key: Key, ...call: CallArguments<Key>): Promise<AnswerOf<Key>> {
  try {
    return await client.request(key, ...call);
  } catch (error) {
    logInIfNeeded(error);
    throw error;
  }
}

/** The HTML with which every page begins. */
export async function fetchFirstPage(signal: AbortSignal): Promise<string> {
  const response = await fetch(`${basePath}/`, { signal }).catch(() => null);
  if (response?.ok) return response.text();
  throw new ApiError('UNREACHABLE', 'the dashboard does not answer');
}
