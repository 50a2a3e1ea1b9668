// The route of the Model Context Protocol. The rest of this folder is loaded by the first request.
import type { Clock } from '../../../streams/time/clock.ts';
import type { Route } from '../../base/api/http-route.ts';
import { relayRoute } from '../../base/api/route.ts';

export interface McpPorts {
  /** The dashboard's routes, which the tools call. */
  readonly routes: readonly Route[];
  readonly version: string;
  readonly clock: Clock;
}

export const mcpRoute = (ports: McpPorts): Route =>
  relayRoute('POST /mcp', async (request) => (await import('./protocol.ts')).answerMessage(ports, request));
