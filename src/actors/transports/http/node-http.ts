// Node's HTTP module. An `import` of it also loads fetch and WebSocket, which take 11 MB of memory; `require` does not.
import { createRequire } from 'node:module';
import { limits } from '../../../core/base/limits.ts';

export const http = createRequire(import.meta.url)('node:http') as typeof import('node:http');

/** Unused connections are closed before a broker closes them, so that no request is sent on a closing one. */
export const POOL = { keepAlive: true, timeout: limits.http.ownIdleMs };
