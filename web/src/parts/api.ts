// HTTP requests to the dashboard. Their types come from the table of routes.
import type { Answer, Call, CallArguments, Json, RouteAt } from '../../../src/actors/api/table/json.ts';
import { basePath } from '../frame/base-path.ts';

export type { Call, CallArguments, Json };
export type RouteKey = RouteAt<'dashboard' | 'inspect'>;
export type AnswerOf<Key extends RouteKey> = Answer<Key, 'dashboard'>;

/** An error response of the server. */
export class ApiError extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

type Texts = Readonly<Record<string, string>>;

const UNAUTHENTICATED = 401;
/** The routes of Prometheus's API have errors in its format. */
const PROMETHEUS_CODES: Texts = { unavailable: 'UNAVAILABLE', timeout: 'DEADLINE_EXCEEDED', internal: 'INTERNAL' };

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** True if the brokers or the dashboard are unavailable. A retry may help, and the frame around each page shows the reason. */
export const isTransient = (error: unknown): boolean =>
  error instanceof ApiError && ['UNREACHABLE', 'UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(error.code);

/** @throws ApiError with the message of the server; with the code UNREACHABLE if the dashboard does not respond. */
export async function request<Key extends RouteKey>(key: Key, ...[call]: CallArguments<Key>): Promise<AnswerOf<Key>> {
  const { params = {}, query, body } = (call ?? {}) as { params?: Texts; query?: Texts; body?: object };
  const [method = '', pattern = ''] = key.split(' ');
  const search = query === undefined ? '' : `?${new URLSearchParams(query)}`;
  const path = pattern.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name] ?? '')) + search;
  let response: Response;
  try {
    const json = { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
    response = await fetch(basePath + path, { method, ...(body === undefined ? {} : json) });
  } catch {
    throw new ApiError('UNREACHABLE', 'the dashboard does not answer');
  }
  const answer = await response.json().catch(() => null);
  if (response.ok) return answer;
  // The token was revoked, or the login has expired.
  if (response.status === UNAUTHENTICATED)
    location.assign(`${basePath}/login?next=${encodeURIComponent(location.pathname + location.search)}#wrong`);
  if (typeof answer?.error === 'string')
    throw new ApiError(PROMETHEUS_CODES[answer.errorType] ?? 'INVALID_ARGUMENT', answer.error);
  throw new ApiError(answer?.error?.code ?? 'INTERNAL', answer?.error?.message ?? response.statusText);
}
