// Tells pages how to connect with WebTransport.
import type { Route } from '../../base/api/http-route.ts';
import type { WebTransportServer } from '../quic/webtransport-server.ts';
import { route } from '../../base/api/route.ts';

export const webTransportRoute = ({ offer }: Pick<WebTransportServer, 'offer'>): Route =>
  route('GET /api/v1/webtransport', ({ headers, caller }) => offer(headers, caller));
