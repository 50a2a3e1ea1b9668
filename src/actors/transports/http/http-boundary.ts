// Gives each HTTP request its boundary (../boundary.ts).
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { Boundary, catchServerListeners } from '../boundary.ts';
import { sendError } from './http-response.ts';

/** It may throw, or return a promise that is rejected. The caller then gets the error. */
export type Handler = (request: IncomingMessage, response: ServerResponse, boundary: Boundary) => unknown;

/** Makes `handle` answer the requests of a server. */
export function serveRequests<Given extends Server>(server: Given, handle: Handler): Given {
  catchServerListeners(server);
  const listener: RequestListener = (request, response) => {
    const boundary = new Boundary(
      (failure) => sendError(request, response, failure),
      () => response.destroy(),
    );
    boundary.enclose(request, response).run(() => handle(request, response, boundary));
  };
  return server.on('request', listener);
}
